/**
 * Runs the same program, written with each common client library. It creates the ConfigMap `example`, patches its key
 * `step`, and prints the output of `hostname` in the pod `box`. It then becomes the leader, if the library can elect
 * one, and prints each `step` that its informer sees.
 */

import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { expect, onTestFinished, test } from 'vitest'
import { type RunningServer, startServer } from '#cli/serve/start-server'
import { listWatchedResources } from '#runtime/faults/kinds/clients'
import { buildGoProgram } from '#test/support/go-operator'
import { skipUnlessInstalled } from '#test/support/prerequisites'
import { IS_SOAK } from '#test/support/soak'
import { CONFIG_MAPS, createClient } from '../serve/client.ts'

type Command = readonly [file: string, ...args: string[]]

interface ClientProgram {
  readonly name: string
  /** A command that succeeds if the toolchain is installed. */
  readonly probe: Command
  /** The API path of the object that leader election locks. */
  readonly lock?: string
  /** Installs the program in `folder`, and returns the command that starts it. */
  install(folder: string): Command
}

const SOURCE = 'test/e2e/clients'
const LEASE = '/apis/coordination.k8s.io/v1/namespaces/default/leases/example'

const PROGRAMS: readonly ClientProgram[] = [
  {
    name: 'client-node',
    probe: [process.execPath, '--version'],
    install: () => [process.execPath, `${SOURCE}/client-node.mjs`],
  },
]

const SOAK_PROGRAMS: readonly ClientProgram[] = [
  {
    name: 'client-go',
    probe: ['go', 'version'],
    lock: LEASE,
    install: (folder) => [buildGoProgram(`${SOURCE}/go`, folder)],
  },
  {
    name: 'Python',
    probe: ['python3', '-m', 'pip', '--version'],
    lock: LEASE,
    install(folder) {
      const script = `${SOURCE}/python/main.py`
      const flags = ['--quiet', '--no-compile', '--target', folder, '--requirements-from-script', script]
      execFileSync('python3', ['-m', 'pip', 'install', ...flags], { stdio: 'pipe' })
      return ['env', `PYTHONPATH=${folder}`, 'python3', '-u', script]
    },
  },
  {
    name: 'fabric8',
    probe: ['mvn', '--version'],
    lock: LEASE,
    install(folder) {
      const flags = ['--quiet', '--file', `${SOURCE}/java/pom.xml`, `-DoutputDirectory=${folder}`]
      execFileSync('mvn', [...flags, 'validate', 'dependency:copy-dependencies'], { stdio: 'inherit' })
      return ['java', '-XX:TieredStopAtLevel=1', '-cp', join(folder, '*'), `${SOURCE}/java/Main.java`]
    },
  },
]

const poll = <T>(read: () => T) => expect.poll(read, { timeout: 90_000 })
const succeeds = ([file, ...args]: Command): boolean => spawnSync(file, args).status === 0

/** Returns a function that lists the distinct lines that the program has printed. */
function start([file, ...args]: Command, { kubeconfig }: RunningServer): () => readonly string[] {
  // A proxy or a pod's service account in the environment would redirect the client.
  const child = spawn(file, args, { env: { PATH: process.env['PATH'], KUBECONFIG: kubeconfig } })
  onTestFinished(() => void child.kill())
  const lines = new Set<string>()
  createInterface(child.stdout).on('line', (line) => lines.add(line))
  createInterface(child.stderr).on('line', console.error)
  return () => [...lines]
}

test.for(IS_SOAK ? [...PROGRAMS, ...SOAK_PROGRAMS] : PROGRAMS)(
  '$name writes, runs a command, renews its lock if it has one, and survives broken watches',
  { timeout: 900_000 },
  async ({ probe, install, lock }, context) => {
    skipUnlessInstalled(context, probe.slice(0, -1).join(' '), succeeds(probe))
    const folder = mkdtempSync(join(tmpdir(), 'orrery-client-'))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    const command = install(folder)
    const server = await startServer({ nodes: 1 })
    onTestFinished(() => server.close())
    const { cluster, faults } = server
    cluster.apply('{apiVersion: v1, kind: Pod, metadata: {name: box}, spec: {containers: [{name: c, image: nginx}]}}')
    cluster.waitForReady()
    const { send } = createClient(server)
    const setStep = (step: string) =>
      send('PUT', `${CONFIG_MAPS}/example`, { metadata: { name: 'example' }, data: { step } })
    const readLines = start(command, server)
    const expectWatchingAfter = async (step: string) => {
      await poll(readLines).toContain(step)
      await poll(() => listWatchedResources(cluster.system, 'kubernetes-admin')).toContain('configmaps')
    }

    await expectWatchingAfter('patched')
    for (const [step, fields] of [
      ['reset', {}],
      ['expired', { status: 410 }],
    ] as const) {
      // The event is lost with the watch, so the client must ask again.
      const hold = faults.inject({ kind: 'hold-watch', clients: 'external' })
      await setStep(step)
      expect(
        await send('POST', '/orrery/faults/inject', {
          kind: 'break-watch',
          clients: 'external',
          resource: 'configmaps',
          ...fields,
        }),
      ).toMatchObject({ injected: 1 })
      hold.stop()
      await expectWatchingAfter(step)
    }
    await setStep('watched')
    await poll(readLines).toEqual(['box', 'patched', 'reset', 'expired', 'watched'])

    if (lock === undefined) return
    const held = await send('GET', lock)
    expect(JSON.stringify(held)).toContain('candidate')
    await poll(async () => (await send('GET', lock)).metadata.resourceVersion).not.toBe(held.metadata.resourceVersion)
  },
)
