/** A profile with `dependsOn` has the outages and restarts of a Node.js program that makes the same calls. */
import { beforeAll, expect, test } from 'vitest'
import type { Cluster, ImageBehaviour } from '#runtime/public-api/index'
import { loadSource } from '#test/support/program-instance'
import { countRestarts, createService, deployServices } from '#test/support/services'
import { sampleRows } from '#test/support/soak'

const SOURCE = `
import { once } from 'node:events'
import net from 'node:net'
const http = process.getBuiltinModule('node:http')
const within = (call, event) => once(call.on('error', () => {}), event, { signal: AbortSignal.timeout(5000) }).finally(() => call.destroy())
const callDatabase = () => within(net.connect(5432, 'db'), 'connect')
const callStock = async () => (await within(http.get('http://stock/items', { agent: false }), 'response'))[0].statusCode < 500 || Promise.reject()
const handle = (path) => callDatabase().then(() => path === '/live' || callStock())
process.on('SIGTERM', () => process.exit(0))
await callDatabase().catch(() => process.exit(1))
http.createServer(async ({ url }, response) => response.writeHead(await handle(url).then(() => 200, () => 503)).end()).listen(80)
`
const dependsOn = [{ url: 'db:5432', paths: ['/orders', '/live'], atStart: true }, 'http://stock/items']

function deploy(profile: Partial<ImageBehaviour>): Cluster {
  const livenessProbe = { httpGet: { port: 80, path: '/live' }, periodSeconds: 5 }
  const cluster = deployServices(
    { cni: 'calico', images: [{ image: 'shop/api', ...profile }] },
    createService('db', { port: 5432, pod: { nodeName: 'node-2' } }),
    createService('stock', { pod: { nodeName: 'node-1' } }),
    createService('api', { container: { livenessProbe }, pod: { nodeName: 'node-1' } }),
  )
  // Both clusters start at the same time. It is early, because each fork replays the probes that the program has answered.
  cluster.run(210_000 - cluster.now)
  return cluster
}

let withProgram: Cluster
let withProfile: Cluster
beforeAll(async () => {
  withProgram = deploy({ program: await loadSource(SOURCE) })
  withProfile = deploy({ dependsOn })
})

type Script = (cluster: Cluster) => unknown
const inject =
  (fault: Parameters<Cluster['faults']['inject']>[0]): Script =>
  (cluster) =>
    cluster.faults.inject(fault)
const forHalfAMinute =
  (start: Script, end: string): Script =>
  (cluster) => {
    start(cluster)
    cluster.run('30s')
    cluster.kubectl(end)
  }
const DENY_DATABASE = {
  apiVersion: 'networking.k8s.io/v1',
  kind: 'NetworkPolicy',
  metadata: { name: 'deny' },
  spec: { podSelector: { matchLabels: { app: 'db' } } },
}

const SCRIPTS: Readonly<Record<string, Script>> = {
  'a database without pods': forHalfAMinute(
    (c) => c.kubectl.scale('deployment/db', 0),
    'scale deployment/db --replicas=1',
  ),
  'a deleted Service': forHalfAMinute((c) => c.kubectl('delete service stock'), 'expose deployment stock --port=80'),
  'a NetworkPolicy': forHalfAMinute((c) => c.apply(DENY_DATABASE), 'delete networkpolicy deny'),
  'a lost node': inject({ kind: 'power', host: 'node-2', duration: '30s' }),
  'a short partition': inject({ kind: 'partition', pods: 'deployment/db', duration: '8s' }),
  'failing DNS': inject({ kind: 'fail-dns', pods: 'deployment/api', duration: '30s' }),
  'a dependency with errors': inject({ kind: 'fail-http', pods: 'deployment/stock', duration: '20s' }),
  'a slow dependency': inject({ kind: 'slow-http', pods: 'deployment/stock', latency: '6s', duration: '20s' }),
  'a paused dependency': inject({ kind: 'pause', pods: 'deployment/stock', duration: '20s' }),
  'a crash during calls': (cluster) => {
    cluster.faults.inject({ kind: 'slow-http', pods: 'deployment/stock', latency: '3s', duration: '20s' })
    cluster.faults.inject({ kind: 'crash', pods: 'deployment/api', start: { after: '10s' } })
  },
}

function observe(deployed: Cluster, script: Script) {
  const cluster = deployed.fork()
  const traffic = cluster.traffic('http://api/orders', { perSecond: 1, timeout: '15s' })
  cluster.run('2.5s')
  script(cluster)
  cluster.run('2m')
  const outages = traffic.outages.map(({ startMs, endMs, error }) => ({ startMs, endMs, error }))
  return { outages, restarts: countRestarts(cluster, 'api') }
}

// CI has a refused call and a crash. calls.test.ts checks what a profile does after the other failures.
test.each(sampleRows(Object.entries(SCRIPTS), 2))('%s has the same effect on both', (_, script) => {
  const expected = observe(withProgram, script)
  expect(expected.outages).not.toEqual([])
  expect(observe(withProfile, script)).toEqual(expected)
})
