/** Threads that hang, die or are evicted, and instances that do not repeat their effects. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { requireWorkingNode } from '#cli/programs/self-test'
import { ProgramThread } from '#cli/programs/thread'
import { provideWorkerFile } from '#cli/programs/worker-file'
import type { Program, ProgramInstance } from '#protocol/program'
import { registerProgram, requireProgram } from '#protocol/program-registry'
import { type Cluster, createCluster, scenario } from '#runtime/public-api/index'
import { checkScenario } from '#runtime/testing/search/seeds'
import { loadSource } from '#test/support/program-instance'

const POD =
  '{apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {restartPolicy: Never, containers: [{name: a, image: a}]}}'
const COUNTER = `import { createServer } from 'node:http'
  let count = 0
  createServer((_, response) => response.end(String(++count))).listen(80)`
const PRINT_KEY = `import { generateKeyPairSync } from 'node:crypto'
  console.log('key', generateKeyPairSync('ed25519').publicKey.export({ format: 'jwk' }).x)`

const toOptions = (program: Program) => ({ nodes: 1, images: [{ image: 'a', program }] })
const count = (cluster: Cluster) => cluster.request(`http://${cluster.pod('a').object?.status?.podIP}`).body

function deploy(program: Program): Cluster {
  const cluster = createCluster(toOptions(program))
  cluster.apply(POD)
  cluster.run('10s')
  return cluster
}

function search(program: Program, holds: boolean) {
  const test = scenario('s', toOptions(program), ({ apply, run, assert }) => {
    apply(POD)
    run('10s')
    assert(holds)
  })
  return checkScenario(test, { seeds: 2, faults: 'none' })
}

function trackInstances(program: Program): ProgramInstance[] {
  const { createInstance } = requireProgram(program)
  const instances: ProgramInstance[] = []
  registerProgram(program, () => {
    const instance = createInstance()
    instances.push(instance)
    return instance
  })
  return instances
}

test.for(['for (;;);', 'for (;;) await null', "import fs from 'node:fs'; while (!fs.existsSync('/ready'));"])(
  '%s ends the test with the name of the program',
  async (text) => {
    const program = await loadSource(text)
    const workerFile = await provideWorkerFile()
    registerProgram(program, () => new ProgramThread({ ...program, workerFile, timeoutMs: 1000 }))
    expect(() => deploy(program)).toThrow(/^the program \S+main\.mjs has not become idle within 1 s/)
  },
)

test('a thread that dies ends the test with the name of the program', async () => {
  const program = await loadSource('process.exit()')
  const workerFile = join(program.source.root, 'main.mjs')
  registerProgram(program, () => new ProgramThread({ ...program, workerFile }))
  expect(() => deploy(program)).toThrow(/^the program \S+main\.mjs has lost its thread/)
  expect(() => requireWorkingNode(workerFile)).toThrow(/cannot run on Node\.js .* They work on Node\.js 26/)
})

test('a version of Node.js whose randomness escapes the seed is refused', async () => {
  // Containment would refuse the functions that are no longer seeded.
  const installers = /(?<!function )install(?:Crypto|Containment)\(\)/g
  const code = readFileSync(await provideWorkerFile(), 'utf8').replaceAll(installers, 'undefined')
  const { source } = await loadSource({ 'worker.cjs': code })
  expect(() => requireWorkingNode(join(source.root, 'worker.cjs'))).toThrow("can read this computer's real randomness")
})

test('only an untested version of Node.js gets a warning', async () => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  onTestFinished(() => warn.mockRestore())
  for (const version of ['26.1.0', '27.1.0']) requireWorkingNode(await provideWorkerFile(), version)
  expect(warn.mock.calls).toEqual([[expect.stringContaining('not tested on Node.js 27.1.0')]])
})

test('the threads of abandoned forks and of killed processes end, and a fork that returns has its state', async () => {
  const program = await loadSource(COUNTER)
  const instances = trackInstances(program)
  const cluster = deploy(program)
  const forks = Array.from({ length: 10 }, () => cluster.fork())
  expect([cluster, ...forks].map(count)).toEqual(Array(11).fill('1'))
  expect(instances.filter(({ isDisposed }) => !isDisposed)).toHaveLength(9)
  expect(count(cluster)).toBe('2')
  cluster.kubectl.delete('pod/a')
  cluster.run('40s')
  expect(instances[11]?.isDisposed).toBe(true)
})

describe('a leak', () => {
  const LEAK =
    /main\.mjs is not deterministic: its input 1 \(start\) gave first .*"key .*then .*"key .*It generates a key/

  test.for([true, false])('in a process that has exited makes a search inconclusive (passing: %s)', async (holds) => {
    const { status, inconclusive } = search(await loadSource(PRINT_KEY), holds)
    expect(status).toBe('inconclusive')
    expect(inconclusive).toMatchObject([{ message: expect.stringMatching(LEAK) }])
  })

  test('is found if it shows only in a later input', async () => {
    const program = await loadSource(`await new Promise((resolve) => setTimeout(resolve, 100))\n${PRINT_KEY}`)
    expect(search(program, true).inconclusive[0]?.message).toContain('its input 2 (timer)')
  })

  test('is looked for once in a search', async () => {
    const program = await loadSource('console.log(Math.random())')
    const instances = trackInstances(program)
    expect(search(program, true).status).toBe('passed')
    expect(instances).toHaveLength(3)
  })

  test('in a fork makes even a single run inconclusive', async () => {
    const program = await loadSource(`${PRINT_KEY}; setInterval(() => {}, 1000)`)
    const forking = scenario('s', toOptions(program), ({ apply, run, cluster, assert }) => {
      apply(POD)
      run('10s')
      cluster.fork().run('2s')
      run('5s')
      assert(cluster.pod('a').ready)
    })
    const { status, inconclusive } = checkScenario(forking, { seeds: 1, faults: 'none' })
    expect([status, inconclusive[0]?.message]).toEqual(['inconclusive', expect.stringMatching(LEAK)])
  })
})
