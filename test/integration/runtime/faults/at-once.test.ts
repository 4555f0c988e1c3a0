/** The next call of a test cannot overtake the start or the end of a fault. */
import { beforeAll, describe, expect, test } from 'vitest'
import { createMachine } from 'xstate'
import { TEST_ADDRESS } from '#runtime/actor-system/actor-system'
import { FAULT_KINDS } from '#runtime/faults/kinds'
import { FAULT_CLIENT } from '#runtime/faults/senders'
import { type Cluster, createCluster, type Fault } from '#runtime/public-api/index'

const pods = 'pod/web'
const host = 'node-1'
const REFLECTOR = 'reflector/cp-2/kube-scheduler/pods'
const WEB = `
apiVersion: v1
kind: Pod
metadata: {name: web}
spec:
  nodeName: ${host}
  containers: [{name: web, image: nginx, readinessProbe: {httpGet: {port: 80}}}]`

function createWithPod(options: Parameters<typeof createCluster>[0]): Cluster {
  const cluster = createCluster({ nodes: 2, ...options })
  cluster.apply(WEB)
  cluster.kubectl('create configmap settings')
  cluster.waitForReady({ stableFor: '2s' })
  return cluster
}

let small: Cluster
let large: Cluster
beforeAll(() => {
  // A fault that travels as an ordinary message loses every race on this network.
  const slow = { base: '500ms', jitter: 0 }
  small = createWithPod({ latencies: { pairs: { 'outside>cp-1': slow, [`outside>${host}`]: slow } } })
  large = createWithPod({ controlPlanes: 3, cloud: 'aws', zones: 2, metricsServer: true })
  large.spawn(createMachine({ id: 'helper' }))
})

const canList = ({ kubectl }: Cluster) => kubectl.attempt('get nodes', { within: '200ms' }).exitCode === 0
const canExec = ({ kubectl }: Cluster) => kubectl.attempt('exec web -- true', { within: '200ms' }).exitCode === 0
const answers = (cluster: Cluster) => cluster.request(`http://${cluster.pod('web').ip}`).failure === undefined
const hasSettings = ({ kubectl }: Cluster) => kubectl.attempt('get configmap settings').exitCode === 0

test.each<[Fault, (cluster: Cluster) => boolean]>([
  [{ kind: 'stop', process: 'etcd' }, canList],
  [{ kind: 'stop', process: 'apiserver' }, canList],
  [{ kind: 'stop', process: `kubelet/${host}` }, canExec],
  [{ kind: 'crash', process: 'etcd' }, canList],
  [{ kind: 'pause', process: 'etcd' }, canList],
  [{ kind: 'power', host }, answers],
  [{ kind: 'crash', pods }, answers],
  [{ kind: 'pause', pods }, answers],
  [{ kind: 'fail-http', pods }, answers],
  [{ kind: 'slow-http', pods, latency: '2s' }, answers],
  [{ kind: 'partition', pods }, answers],
  [{ kind: 'fail-request', verb: 'list', resource: 'nodes' }, canList],
  [{ kind: 'delete', object: 'configmap/settings' }, hasSettings],
  [{ kind: 'delete', object: 'configmap/settings' }, (cluster) => cluster.exists('configmap', 'settings')],
])('the next call meets %j', (fault, works) => {
  expect(works(small.fork())).toBe(true)
  const cluster = small.fork()
  cluster.faults.inject(fault)
  expect(works(cluster)).toBe(false)
})

test.each<[Fault, (cluster: Cluster) => boolean]>([
  [{ kind: 'stop', process: 'scheduler' }, (cluster) => cluster.system.peek('kube-scheduler/cp-1') !== undefined],
  [{ kind: 'pause', process: 'etcd' }, canList],
  [{ kind: 'pause', pods }, answers],
  [{ kind: 'fail-http', pods }, answers],
  [{ kind: 'slow-http', pods, latency: '2s' }, answers],
  [{ kind: 'partition', pods }, answers],
  [{ kind: 'fail-request', verb: 'list', resource: 'nodes' }, canList],
])('the end of %j takes no time', (fault, works) => {
  const cluster = small.fork()
  const handle = cluster.faults.inject(fault)
  cluster.run(10)
  handle.stop()
  cluster.run(0)
  expect(works(cluster)).toBe(true)
})

test.each(['stop', 'restart'] as const)('the process has ended when %s returns', (kind) => {
  const cluster = small.fork()
  cluster.faults.inject({ kind, process: 'etcd' })
  expect(cluster.system.peek('etcd/cp-1')).toBeUndefined()
})

test.each([{}, { systemPods: true }])('a process runs again after a stop that ends at once, with %j', (options) => {
  const cluster = createCluster({ nodes: 1, ...options })
  cluster.faults.stop(`kube-proxy/${host}`)
  cluster.faults.start(`kube-proxy/${host}`)
  cluster.runUntil(({ system }) => system.peek(`kube-proxy/${host}`) !== undefined, { within: '15s' })
})

describe.each<[string, (cluster: Cluster) => unknown]>([
  ['restart', ({ faults }) => faults.inject({ kind: 'restart', process: 'scheduler' })],
  ['a stop that ends at once', ({ faults }) => faults.inject({ kind: 'stop', process: 'scheduler' }).stop()],
  [
    'start',
    (cluster) => {
      cluster.faults.stop('scheduler')
      cluster.run(10)
      cluster.faults.start('scheduler')
    },
  ],
])('directly after %s', (_, start) => {
  test.each(['pause', 'crash', 'restart'] as const)('a %s meets the new process', (kind) => {
    const cluster = small.fork()
    start(cluster)
    expect(cluster.faults.inject({ kind, process: 'scheduler' } as Fault).injected).toBe(1)
  })
})

test.each<[string, (cluster: Cluster, callback: () => void) => unknown]>([
  ['a condition', (cluster, callback) => cluster.runUntil(() => callback() === undefined)],
  ['a subscriber that gets its first value', (cluster, callback) => cluster.watch$('configmaps').subscribe(callback)],
  [
    'a subscriber that a fault notifies',
    (cluster, complete) => {
      cluster.actor(`kubelet/${host}`).subscribe({ complete })
      cluster.faults.powerOff(host)
    },
  ],
])('a deletion in %s takes no time', (_, call) => {
  const cluster = small.fork()
  call(cluster, () => {
    if (cluster.faults.list().some(({ fault }) => fault.kind === 'delete')) return
    cluster.faults.inject({ kind: 'delete', object: 'configmap/settings' })
  })
  expect(cluster.now).toBe(small.now)
  cluster.run(100)
  expect(cluster.exists('configmap', 'settings')).toBe(false)
})

test('a shutdown of a host that is off does not reach its next boot', () => {
  const cluster = small.fork()
  cluster.faults.powerOff(host)
  cluster.faults.inject({ kind: 'shutdown', host })
  cluster.faults.powerOn(host)
  cluster.run('5s')
  expect(cluster.system.isUp(host)).toBe(true)
})

test('a deletion that another fault holds up goes on after a second', () => {
  const cluster = small.fork()
  cluster.faults.inject({ kind: 'delay-request', verb: 'delete', delay: '3s' })
  const startMs = cluster.now
  const fault = cluster.faults.inject({ kind: 'delete', object: 'configmap/settings' })
  expect([Math.round(cluster.now - startMs), fault.injected]).toEqual([1_000, 0])
  cluster.run('3s')
  expect(fault.injected).toBe(1)
})

const EVERY_FAULT = [
  ...(['crash', 'restart', 'stop', 'pause', 'lose-disk'] as const).map((kind) => ({ kind, process: 'etcd/cp-2' })),
  ...(['crash', 'pause', 'fail-http', 'partition', 'reset', 'delete'] as const).map((kind) => ({ kind, pods })),
  ...(['power', 'shutdown', 'fill-disk'] as const).map((kind) => ({ kind, host })),
  ...(['stop-instance', 'delete-instance', 'interrupt-spot'] as const).map((kind) => ({ kind, node: host })),
  ...(['stale-cache', 'missed-event'] as const).map((kind) => ({ kind, address: REFLECTOR })),
  ...(['hold-watch', 'drop-watch', 'break-watch', 'stale-list'] as const).map((kind) => ({ kind, resource: 'pods' })),
  ...(['fail-request', 'lose-response', 'conflict', 'hold-request', 'crash-client'] as const).map((kind) => ({
    kind,
    resource: 'pods',
  })),
  ...(['delay-request', 'delay-response'] as const).map((kind) => ({ kind, resource: 'pods', delay: 5 })),
  ...(['fail-dns', 'fail-image-pull', 'fail-cloud-api', 'throttle-cloud-api'] as const).map((kind) => ({ kind })),
  ...(['consume-memory', 'consume-disk'] as const).flatMap((kind) => [
    { kind, host, quantity: '1Mi' },
    { kind, pods, quantity: '1Mi' },
  ]),
  { kind: 'stop', process: 'deployment-controller' },
  { kind: 'restart', process: 'deployment-controller' },
  { kind: 'skew', host, offset: '1m' },
  { kind: 'slow-disk', host, latency: 5 },
  { kind: 'fail-probe', pods, probe: 'readiness' },
  { kind: 'slow-http', pods, latency: 5 },
  { kind: 'consume-cpu', pods, quantity: '1' },
  { kind: 'partition', from: host },
  { kind: 'reset', from: host },
  { kind: 'delay', from: host, latency: 5 },
  { kind: 'delete', object: 'configmap/settings' },
  { kind: 'concurrent-write', resource: 'pods', action: { verb: 'delete', resource: 'pods', name: 'web' } },
  { kind: 'stale-restart', process: `kubelet/${host}`, apiserver: 'kube-apiserver/cp-2', duration: '1m' },
  { kind: 'duplicate-events', process: 'scheduler' },
  { kind: 'resync', address: 'deployment-controller' },
  { kind: 'downtime', process: 'scheduler', resource: 'pods' },
  { kind: 'stale-client-restart', user: 'operator', duration: '1m' },
  { kind: 'disconnect', process: 'helper' },
  { kind: 'fail-launch', pool: 'default' },
  { kind: 'zone-outage', zone: 'eu-west-1a' },
] as Fault[]

test('the table has every kind of fault', () => {
  expect(new Set(EVERY_FAULT.map(({ kind }) => kind))).toEqual(new Set(FAULT_KINDS))
})

const listMessagesInFlight = ({ system }: Cluster): string[] =>
  system.internals.eventQueue.items
    .filter(({ from, link }) => link !== '' && (from === TEST_ADDRESS || from === FAULT_CLIENT))
    .map(({ event, to }) => `${event.type} to ${to}`)

test.each(EVERY_FAULT)('neither the start nor the end of %j is still on the network when it returns', (fault) => {
  const cluster = large.fork()
  const handle = cluster.faults.inject(fault)
  const ofStart = listMessagesInFlight(cluster)
  cluster.run(5)
  handle.stop()
  expect({ ofStart, ofEnd: listMessagesInFlight(cluster) }).toEqual({ ofStart: [], ofEnd: [] })
})
