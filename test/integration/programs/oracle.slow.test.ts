/**
 * Real Node is the oracle: each program in oracle/ runs under Node and in a pod, and must give the same standard output
 * and exit code. A program ends by itself, and prints the responses and error codes that it sees. It may listen on
 * `process.env.PORT` of 127.0.0.1, and write to the folder `process.env.DATA`.
 */
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { constants, tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { beforeAll, expect, test } from 'vitest'
import { loadProgram } from '#cli/programs/load-program'
import { type Cluster, createCluster } from '#machines/index'

const FOLDER = 'test/integration/programs/oracle'

const AREAS = readdirSync(FOLDER).filter((name) => name !== 'package.json' && name !== 'public')
const PROGRAMS = AREAS.flatMap((area) => readdirSync(join(FOLDER, area)).map((file) => `${area}/${file}`))

let base: Cluster

async function findFreePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  await once(server.close(), 'close')
  return port
}

beforeAll(async () => {
  const images = []
  for (const name of PROGRAMS) images.push({ image: name, program: await loadProgram(join(FOLDER, name)) })
  base = createCluster({ nodes: 1, images })
})

function runInNode(name: string, port: string) {
  const folder = mkdtempSync(join(tmpdir(), 'orrery-oracle-'))
  const env = { PORT: port, DATA: folder, TZ: 'UTC' }
  const { stdout, status, signal } = spawnSync(process.execPath, [name], { cwd: FOLDER, env, timeout: 60_000 })
  rmSync(folder, { recursive: true })
  return { log: String(stdout).trimEnd(), exitCode: signal === null ? status : 128 + constants.signals[signal] }
}

function runInPod(name: string, port: string) {
  const cluster = base.fork()
  const container = {
    name: 'main',
    image: name,
    // Under a shell the program is not PID 1, as it is not on the host.
    command: ['sh', '-c', `node ${basename(name)} 2>/dev/null; exit $?`],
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

test.for(PROGRAMS)('%s behaves as under Node', async (name) => {
  const port = String(await findFreePort())
  expect(runInPod(name, port)).toEqual(runInNode(name, port))
})
