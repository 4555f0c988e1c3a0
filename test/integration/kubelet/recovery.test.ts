/** What a kubelet does without its API server or its runtime. */
import { describe, expect, test } from 'vitest'
import type { core } from '#protocol/objects'
import { createCluster } from '#runtime/cluster/create'
import { createSingleNodeCluster, execScript, getPodStatus, listEvents, makeSleepingPod } from './helpers.ts'

function startServer(container: Partial<core.Container> = {}, spec: Partial<core.PodSpec> = {}) {
  const cluster = createSingleNodeCluster()
  cluster.kubectl('create secret generic key --from-literal=KEY=old')
  cluster.apply(makeSleepingPod('web', {}, { containers: [{ name: 'c', image: 'nginx:1.27', ...container }], ...spec }))
  cluster.kubectl('label pod web app=web')
  cluster.kubectl('expose pod web --port=80')
  cluster.run('20s')
  return cluster
}
const FROM_SECRET = { envFrom: [{ secretRef: { name: 'key' } }] }

describe('the watch cache', () => {
  test.each([
    ['variables', FROM_SECRET, {}],
    ['a missing optional source', { envFrom: [{ configMapRef: { name: 'absent', optional: true } }] }, {}],
    [
      'a volume',
      { volumeMounts: [{ name: 'v', mountPath: '/v' }] },
      { volumes: [{ name: 'v', secret: { secretName: 'key' } }] },
    ],
    ['a missing pull secret', {}, { imagePullSecrets: [{ name: 'absent' }] }],
  ])('restarts a container with %s while the API server hangs', (_, container, spec) => {
    const cluster = startServer(container, spec)
    cluster.faults.pause('kube-apiserver/cp-1')
    cluster.faults.crash('pod/web')
    cluster.run('5s')
    const traffic = cluster.traffic('http://web', { perSecond: 2, requests: 10 })
    cluster.run('10s')
    expect(traffic.succeeded).toBe(10)
  })

  test('follows the deletion and the return of a Secret', () => {
    const cluster = startServer(FROM_SECRET)
    cluster.kubectl('delete secret key')
    cluster.faults.crash('pod/web')
    cluster.run('5s')
    expect(listEvents(cluster, 'Failed')[0]?.message).toBe('Error: secret "key" not found')
    cluster.kubectl('create secret generic key --from-literal=KEY=new')
    cluster.run('1m')
    expect(execScript(cluster, 'web', 'echo $KEY')).toBe('new\n')
  })
})

test('an overwritten pod status is restored at the next tick, whenever it was overwritten', () => {
  const [first = 0, second = 0] = [0, 3_000].map((offsetMs) => {
    const cluster = startServer()
    cluster.run(offsetMs)
    cluster.kubectl(
      `patch pod web --subresource=status -p '{"status":{"conditions":[{"type":"Ready","status":"False"}]}}'`,
    )
    cluster.runUntil(() => cluster.pod('web').ready, { within: '11s' })
    return cluster.now
  })
  expect([0, 10]).toContain(Math.round(Math.abs(second - first) / 1_000))
})

test('a restarted kubelet notices an exit that precedes its list of pods', () => {
  const cluster = createSingleNodeCluster()
  cluster.apply(makeSleepingPod('task', { command: ['sleep', '25'] }, { restartPolicy: 'Never' }))
  cluster.run('10s')
  cluster.faults.inject({ kind: 'partition', from: 'node-1', duration: '25s' })
  cluster.faults.crash('kubelet/node-1')
  cluster.run('2m')
  expect(getPodStatus(cluster, 'task').phase).toBe('Succeeded')
})

describe('without its runtime', () => {
  test('a deletion that has backed off goes on as soon as the runtime is back', () => {
    const cluster = startServer()
    cluster.faults.inject({ kind: 'stop', process: 'containerd/node-1', duration: '22s' })
    cluster.run('1s')
    cluster.kubectl('delete pod web --wait=false')
    cluster.run('26s')
    expect(cluster.exists('pods', 'web')).toBe(false)
  })

  test('a node is NotReady two minutes into a hang, and an exec probe restarts nothing', () => {
    const cluster = startServer({ livenessProbe: { exec: { command: ['true'] } } })
    cluster.run('1h')
    cluster.faults.inject({ kind: 'pause', process: 'containerd/node-1', duration: '280s' })
    cluster.run('119s')
    expect(cluster.node('node-1').ready).toBe(true)
    cluster.run('17s')
    expect(cluster.node('node-1').ready).toBe(false)
    cluster.run('140s')
    expect(JSON.stringify(cluster.node('node-1').object?.status?.conditions)).toContain('PLEG is not healthy')
    cluster.run('1m')
    expect(cluster.node('node-1').ready).toBe(true)
    expect(getPodStatus(cluster, 'web').containerStatuses).toMatchObject([{ restartCount: 0 }])
  })

  test('a failed probe takes effect only when the runtime is back', () => {
    const cluster = startServer({ readinessProbe: { httpGet: { port: 80 }, periodSeconds: 5 } })
    cluster.faults.inject({ kind: 'stop', process: 'containerd/node-1', duration: '80s' })
    cluster.run('45s')
    cluster.faults.pause('pod/web')
    cluster.run('34s')
    expect(cluster.pod('web').ready).toBe(true)
    cluster.run('12s')
    expect(cluster.pod('web').ready).toBe(false)
  })

  test.each([{ kind: 'stop' }, { kind: 'pause' }] as const)(
    'a kubelet that starts during a $kind sends no heartbeat',
    (fault) => {
      const cluster = createSingleNodeCluster()
      cluster.faults.inject({ ...fault, process: 'containerd/node-1', duration: '75s' })
      cluster.faults.crash('kubelet/node-1')
      cluster.run('70s')
      expect(cluster.node('node-1').object?.status?.conditions).toContainEqual(
        expect.objectContaining({ type: 'Ready', status: 'Unknown' }),
      )
      cluster.run('20s')
      expect(cluster.node('node-1').ready).toBe(true)
    },
  )
})

test.each([2_000, 0])('a host that boots in %d ms does not start a stopped process', (bootMs) => {
  const cluster = createCluster({ nodes: 1, cloud: 'aws', bootTime: bootMs })
  const name = cluster.addNode()
  cluster.faults.inject({ kind: 'stop', process: `kubelet/${name}`, duration: '2m' })
  cluster.run('119s')
  expect(cluster.exists('nodes', name)).toBe(false)
  expect(cluster.system.internals.incarnations.has(`kubelet/${name}`)).toBe(false)
  cluster.run('10s')
  expect(cluster.exists('nodes', name)).toBe(true)
})
