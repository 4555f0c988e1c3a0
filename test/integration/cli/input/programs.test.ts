import { readFileSync, writeFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { assert, beforeAll, describe, expect, test } from 'vitest'
import { checkCommand } from '#cli/commands/check'
import { replayCommand } from '#cli/commands/replay'
import { runCommand } from '#cli/commands/run'
import { testCommand } from '#cli/commands/test'
import { whyCommand } from '#cli/commands/why'
import { loadProgramsOfJob } from '#cli/input/programs'
import { hashPackage } from '#cli/programs/package-hash'
import { loadProgram } from '#cli/public-api/node'
import { readRecording } from '#cli/testing/runs/recording'
import { findProgram } from '#protocol/program-registry'
import { createTempDirectory, runCliCommand, WEB_DEPLOYMENT_YAML } from '#test/support/cli'

const directory = createTempDirectory()
function write(name: string, text: string): string {
  writeFileSync(join(directory, name), text)
  return relative('.', join(directory, name))
}
write('package.json', '{}')
const manifest = write('web.yaml', WEB_DEPLOYMENT_YAML.replace('replicas: 2', 'replicas: 1'))
const crashing = write('crashing.js', "console.log('connecting')\nthrow new TypeError('no database')")
const crashingFlag = `nginx=${crashing}`
const idleFlag = `nginx=${write('idle.js', 'setInterval(() => {}, 1e6)')}`
const findReplayArguments = (out: string) => /Replay: +orrery replay (.*)/.exec(out)?.[1]?.split(' ') ?? []

/** Writes a copy of a recording in which each hash of a program is replaced, as if the program had been another. */
const withOtherHash = (file: string, edit = (text: string) => text) =>
  write('other.json', edit(JSON.stringify(readRecording(file)).replaceAll(/"hash":"\w{64}-\w{64}"/g, '"hash":"0"')))

describe('a failed run with --program', () => {
  let out: string
  let recording: string
  beforeAll(async () => {
    const flags = ['--nodes=1', '--until=ready', '--for=20s', '--program', crashingFlag]
    out = (await runCliCommand(runCommand(), manifest, ...flags)).out
    recording = findReplayArguments(out)[0] ?? ''
  })

  test('reports the crash with its source line and the log', () => {
    expect(out).toMatch(/crashed: TypeError: no database at \S*crashing\.js:2:7\n.*its last log lines: connecting\n/)
  })
  test('is repeated by the printed command, from a recording without code', async () => {
    expect(findReplayArguments(out)).toEqual([recording, '--program', crashingFlag])
    expect(JSON.stringify(readRecording(recording))).not.toContain('"root":')
    const replay = await runCliCommand(replayCommand(), ...findReplayArguments(out))
    expect(replay.code).toBe(1)
    expect(replay.out).not.toContain('diverged')
  })
  test('is explained by why', async () => {
    const why = await runCliCommand(whyCommand(), 'deployment/web', recording, '--program', crashingFlag)
    expect(why.out).toMatch(/crashed: TypeError: no database at \S*crashing\.js:2:7\n.*its last log lines: connecting/)
  })
  test('is judged again with a repaired program', async () => {
    const { code, out } = await runCliCommand(replayCommand(), recording, '--program', idleFlag)
    expect([code, out]).toEqual([0, expect.stringContaining('idle.js" differs from the one in the recording')])
  })
  test('is not stepped through with a changed program, or replayed without one', async () => {
    const changed = await runCliCommand(
      replayCommand(),
      withOtherHash(recording),
      '--until=9',
      '--program',
      crashingFlag,
    )
    expect(changed.err).toContain('has changed since this recording was made')
    const renamed = withOtherHash(recording, (text) => text.replaceAll(crashing, 'gone.js'))
    expect((await runCliCommand(replayCommand(), renamed)).err).toMatch(
      /needs the program "gone.js".*--program nginx=gone.js/,
    )
  })
  test.for([
    [process.version, 'v26.0.0-other', `first ran on Node.js v26.0.0-other, and this is ${process.version}`],
    [/(?<=\w{64}-)\w{64}/g, '0', 'other files differ'],
  ] as const)('is replayed with a warning if %s has changed', async ([from, to, warning]) => {
    const edited = write('other.json', JSON.stringify(readRecording(recording)).replaceAll(from, to))
    expect((await runCliCommand(replayCommand(), edited, '--program', crashingFlag)).out).toContain(warning)
  })
  test('cannot name the files to run', async () => {
    const source = JSON.stringify({ root: directory, entry: 'idle.js' })
    const hostile = withOtherHash(recording, (text) => text.replaceAll('"hash":"0"', `"hash":"0","source":${source}`))
    expect((await runCliCommand(replayCommand(), hostile)).code).toBe(2)
    expect(findProgram({ name: '', hash: '0' })).toBeUndefined()
  })
})

const writeScenario = (name: string, images: string, body: string) =>
  write(
    name,
    `import { scenario } from 'kube-orrery'
     import { loadProgram } from 'kube-orrery/node'
     export default scenario('s', { nodes: 1, images: ${images} }, ({ cluster, run, assert }) => { ${body} })`,
  )

test("--program adds to a scenario's profiles", async () => {
  const body = "run('8s'); assert.deepEqual(cluster.options.images.map(({ image }) => image), ['nginx', 'other'])"
  const scenario = writeScenario('profiles.mjs', "[{ image: 'other', pullTime: 1 }]", body)
  const flags = ['--seeds=1', '--faults=none', '--program', idleFlag]
  expect((await runCliCommand(testCommand(), scenario, manifest, ...flags)).out).toContain('PASS')
})

test("the replay of a scenario judges the program of --program in place of the scenario's", async () => {
  const images = `[{ image: 'nginx', program: await loadProgram(${JSON.stringify(crashing)}) }]`
  const scenario = writeScenario(
    'replaced.mjs',
    images,
    "run('8s'); assert(cluster.deployment('web').pods[0].restarts === 0)",
  )
  const failed = await runCliCommand(runCommand(), scenario, manifest)
  const { code, out } = await runCliCommand(replayCommand(), ...findReplayArguments(failed.out), '--program', idleFlag)
  expect([failed.code, code, out]).toEqual([1, 0, expect.stringContaining('idle.js" differs')])
})

test('the replay of a failed model judges the present code of its program', async () => {
  const program = write('greeting.js', "console.log('bad'); setInterval(() => {}, 1e6)")
  const model = write(
    'model.mjs',
    `import { createCluster } from 'kube-orrery'
     import { loadProgram } from 'kube-orrery/node'
     import { createMachine } from 'xstate'
     export default {
       machine: createMachine({ id: 'm', initial: 'a', states: { a: { on: { deploy: 'b' } }, b: { type: 'final' } } }),
       setup: async () => createCluster({ nodes: 1, images: [{ image: 'nginx', program: await loadProgram(${JSON.stringify(program)}) }] }),
       events: { deploy: (c) => c.apply(${JSON.stringify(WEB_DEPLOYMENT_YAML)}) },
       states: { a: (c) => c.node('node-1').ready, b: (c) => c.deployment('web').available },
       assertions: { b(c) { if (c.logs(c.deployment('web').pods[0].name) !== 'good\\n') throw new Error('wrong greeting') } },
       stableFor: '1s',
     }`,
  )
  const replayArguments = findReplayArguments((await runCliCommand(testCommand(), model, '--faults=none')).out)
  const same = await runCliCommand(replayCommand(), ...replayArguments)
  expect([same.code, same.out]).toEqual([1, expect.stringContaining('wrong greeting')])
  expect(same.out).not.toMatch(/differs from the one|diverged/)
  write('greeting.js', readFileSync(program, 'utf8').replace('bad', 'good'))
  const repaired = await runCliCommand(replayCommand(), ...replayArguments)
  expect([repaired.code, repaired.out]).toEqual([0, expect.stringContaining('greeting.js" differs')])
})

test("a scenario's program is recorded as a hash, and a replay says that it has changed", async () => {
  const program = write('own.js', 'setInterval(() => {}, 1e6)')
  const images = `[{ image: 'nginx', program: await loadProgram(${JSON.stringify(program)}) }]`
  const scenario = writeScenario('own.mjs', images, "run('1s'); assert(false)")
  const replayArguments = findReplayArguments((await runCliCommand(runCommand(), scenario, manifest)).out)
  expect(replayArguments.slice(1)).toEqual([scenario])
  expect(JSON.stringify(readRecording(replayArguments[0] ?? ''))).not.toContain('setInterval')
  write('own.js', `${readFileSync(program, 'utf8')}; console.log(1)`)
  expect((await runCliCommand(replayCommand(), ...replayArguments)).out).toMatch(
    /own\.js" differs from the one in the recording/,
  )
})

test('a check of a program that makes an unsupported call is inconclusive, and has no findings', async () => {
  const program = write('spawning.js', "require('node:child_process').execSync('ls')")
  const flags = [
    '--nodes=1',
    '--experiment=deploy',
    '--no-verify',
    '--look-ahead=0',
    '--json',
    '--program',
    `nginx=${program}`,
  ]
  const { status, findings, inconclusive } = JSON.parse((await runCliCommand(checkCommand(), manifest, ...flags)).out)
  expect([status, findings]).toEqual(['inconclusive', []])
  expect(inconclusive[0].message).toMatch(/execSync.* at \S*spawning\.js:1:\d+.*alias/)
})

test.each([
  ['code', '{ name: a.js, hash: inline, code: "1" }'],
  ['a reference', '{ name: a.js, hash: inline }'],
])('a config file cannot hold %s', async (_, program) => {
  const config = write('config.yaml', `images:\n- image: a\n  program: ${program}`)
  const { err } = await runCliCommand(runCommand(), manifest, '--config', config)
  expect(err).toMatch(/config\.yaml:3: .*cannot be set in a config file; pass --program/)
  expect(findProgram({ name: '', hash: 'inline' })).toBeUndefined()
})

test('a worker loads its own copy of a program, which must have the same code and Node.js', async () => {
  const name = write('job.js', "console.log('job')")
  const { source, image } = await loadProgram(name)
  write('settings.txt', 'changed')
  assert(image)
  const hash = hashPackage(source, image)
  const job = { name, hash, nodeVersion: process.version }
  await loadProgramsOfJob([job])
  expect(findProgram(job)?.hash).toBe(hash)
  await expect(loadProgramsOfJob([{ ...job, hash: 'other' }])).rejects.toThrow('differs from the copy of the command')
  await expect(loadProgramsOfJob([{ ...job, nodeVersion: 'v26.0.0-other' }])).rejects.toThrow(
    'on Node.js v26.0.0-other',
  )
})
