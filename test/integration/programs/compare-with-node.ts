/** Runs a program under Node and in a pod, which must give the same standard output and exit code. */
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect } from 'vitest'
import { formatCrashCause, listProgramCrashes } from '#runtime/cluster-state/queries/programs'
import type { Cluster } from '#runtime/public-api/index'
import type { Launcher } from '#test/support/launcher'

async function findFreePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  await once(server.close(), 'close')
  return port
}

async function runInNode(launch: Launcher, cwd: string, name: string, port: string) {
  const folder = mkdtempSync(join(tmpdir(), 'orrery-oracle-'))
  const env = { PORT: port, DATA: folder, TZ: 'UTC' }
  const { stdout, exitCode } = await launch(process.execPath, [name], { cwd, env, timeout: 60_000 })
  rmSync(folder, { recursive: true })
  return { log: stdout.trimEnd(), exitCode }
}

function runInPod(cluster: Cluster, name: string, port: string) {
  const container = {
    name: 'main',
    image: name,
    // Under a shell the program is not PID 1, as it is not on the host.
    command: ['sh', '-c', `node ${name} 2>/dev/null; exit $?`],
    env: Object.entries({ PORT: port, DATA: '/data' }).map(([name, value]) => ({ name, value })),
    volumeMounts: [{ name: 'data', mountPath: '/data' }],
  }
  const spec = { restartPolicy: 'Never', containers: [container], volumes: [{ name: 'data', emptyDir: {} }] }
  cluster.apply(JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'program' }, spec }))
  const getExitCode = () => cluster.pod('program').object?.status?.containerStatuses?.[0]?.state?.terminated?.exitCode
  cluster.runUntil(() => getExitCode() !== undefined)
  expect(cluster.assumptions.filter(({ feature }) => feature === 'unsupported-call')).toEqual([])
  return { log: cluster.logs('program').trimEnd(), exitCode: getExitCode() }
}

/**
 * Returns the result on which both agree.
 *
 * @param name The program's path in `packageFolder`, and the name of its image in the cluster `base`.
 */
export async function expectSameAsNode(launch: Launcher, base: Cluster, packageFolder: string, name: string) {
  const port = String(await findFreePort())
  const expected = await runInNode(launch, packageFolder, name, port)
  const cluster = base.fork()
  const actual = runInPod(cluster, name, port)
  expect(actual, listProgramCrashes(cluster.system).map(formatCrashCause).join()).toEqual(expected)
  return expected
}
