import { expect, test } from 'vitest'
import type { ApiRequest } from '#protocol/api'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { createSingleNodeCluster, getPodStatus, listEvents, makeSleepingPod } from './helpers.ts'

const CRITICAL = { priorityClassName: 'system-node-critical' }
const listTaints = (cluster: Cluster) => (cluster.node('node-1').object?.spec?.taints ?? []).map(({ key }) => key)
const formatPhase = (cluster: Cluster, name: string): string => {
  const { phase, reason = '', conditions = [] } = getPodStatus(cluster, name)
  return [phase, reason, conditions.find(({ type }) => type === 'DisruptionTarget')?.reason].filter(Boolean).join(' ')
}

test('only known usage above the memory limit is an OOM kill', () => {
  const cluster = createSingleNodeCluster()
  const limit = (memory: string) => ({ resources: { limits: { memory } } })
  const stress = { image: 'polinux/stress', command: ['stress', '--vm', '1', '--vm-bytes', '250M'] }
  const pods = [
    makeSleepingPod('over', limit('64Mi'), {}, 'memory: 200Mi'),
    makeSleepingPod('under', limit('512Mi'), {}, 'memory: 200Mi'),
    makeSleepingPod('assumed', { image: 'mysql', command: ['mysqld'], ...limit('8Mi') }),
    makeSleepingPod('stress-over', { ...stress, ...limit('100Mi') }),
    makeSleepingPod('stress-under', { ...stress, ...limit('300Mi') }),
    makeSleepingPod('child', { command: ['sh', '-c', 'tail /dev/zero; sleep 1000'], ...limit('64Mi') }),
  ]
  cluster.apply(pods)
  cluster.run('1m')
  const killed = pods
    .map(({ metadata }) => metadata.name)
    .filter((name) => getPodStatus(cluster, name).containerStatuses?.[0]?.lastState?.terminated?.reason === 'OOMKilled')
  expect(killed).toEqual(['over', 'stress-over', 'child'])
  expect(cluster.assumptions.filter(({ category }) => category === 'unmodelled')).toEqual([])
})

test('with cgroups 1, an OOM kill ends only the process that caused it', () => {
  const cluster = createCluster({ nodes: 1, cgroups: 1 })
  const command = ['sh', '-c', 'tail /dev/zero; echo "exit $?"; sleep 1000']
  cluster.apply(makeSleepingPod('child', { command, resources: { limits: { memory: '64Mi' } } }))
  cluster.run('30s')
  expect(getPodStatus(cluster, 'child').containerStatuses).toMatchObject([{ ready: true, restartCount: 0 }])
  expect(cluster.logs('pod/child')).toContain('exit 137')
})

test('a container that the kubelet evicts gets two seconds to exit', () => {
  const cluster = createSingleNodeCluster()
  cluster.apply(makeSleepingPod('a'))
  cluster.runUntil((c) => c.pod('a').ready)
  cluster.faults.inject({ kind: 'fill-disk', host: 'node-1' })
  cluster.runUntil((c) => listEvents(c, 'Killing').length > 0)
  const killingMs = cluster.now
  cluster.runUntil((c) => getPodStatus(c, 'a').phase === 'Failed')
  expect(cluster.now - killingMs).toBeGreaterThan(1_900)
  expect(cluster.now - killingMs).toBeLessThan(5_000)
})

test('memory pressure evicts by excess over requests, then priority, until there is enough', () => {
  const cluster = createSingleNodeCluster()
  cluster.apply('{apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: high}, value: 10}')
  cluster.apply([
    makeSleepingPod('within', { resources: { requests: { memory: '3Gi' } } }, {}, 'memory: 2Gi'),
    makeSleepingPod('high', {}, { priorityClassName: 'high' }, 'memory: 2Gi; termCode: 0'),
    makeSleepingPod('a-small', {}, {}, 'memory: 512Mi'),
    makeSleepingPod('large', {}, {}, 'memory: 1Gi; ignoresTerm: true'),
    makeSleepingPod('critical', {}, CRITICAL, 'memory: 1Gi'),
  ])
  cluster.run('20s')
  cluster.faults.inject({ kind: 'consume-memory', host: 'node-1', quantity: '1536Mi' })
  // The new kubelet has to learn all usage again.
  cluster.faults.crash('kubelet/node-1')
  cluster.run('30s')
  // Each amount fills the node exactly. With more, the kernel would act before the kubelet.
  for (const quantity of ['2560Mi', '3Gi']) {
    cluster.faults.inject({ kind: 'consume-memory', host: 'node-1', quantity })
    cluster.run('20s')
  }
  const evictions = listEvents(cluster, 'Evicted')
  expect(evictions.map(({ involvedObject }) => involvedObject.name)).toEqual(['large', 'a-small', 'high'])
  expect(evictions[0]?.message).toBe(
    'The node was low on resource: memory. Threshold quantity: 100Mi, available: 0. Container c was using 1Gi, request is 0, has larger consumption of memory. ',
  )
  expect(formatPhase(cluster, 'large')).toBe('Failed Evicted TerminationByKubelet')
  expect(formatPhase(cluster, 'high')).toBe('Succeeded TerminationByKubelet')

  cluster.apply([
    makeSleepingPod('best-effort', {}, { nodeName: 'node-1' }),
    makeSleepingPod('burstable', { resources: { requests: { cpu: '1' } } }, { nodeName: 'node-1' }),
  ])
  cluster.run('4m')
  expect(getPodStatus(cluster, 'best-effort').message).toBe(
    'Pod was rejected: The node had condition: [MemoryPressure]. ',
  )
  expect(formatPhase(cluster, 'burstable')).toBe('Running')
  expect(listTaints(cluster)).toEqual(['node.kubernetes.io/memory-pressure'])
  cluster.run('1m')
  expect(listTaints(cluster)).toEqual([])
})

test('an emptyDir above its sizeLimit evicts its pod, and a full disk all but critical pods', () => {
  const cluster = createSingleNodeCluster()
  const writer = {
    command: ['sh', '-c', 'dd if=/dev/zero of=/v/f bs=1M count=20; sleep 1000'],
    volumeMounts: [{ name: 'v', mountPath: '/v' }],
  }
  const volume = (sizeLimit: string) => ({ volumes: [{ name: 'v', emptyDir: { sizeLimit } }] })
  cluster.apply([
    makeSleepingPod('over', writer, volume('5Mi')),
    makeSleepingPod('full', writer, volume('20Mi')),
    makeSleepingPod('critical', {}, CRITICAL),
  ])
  cluster.faults.inject({ kind: 'consume-disk', host: 'node-1', quantity: '84Gi' })
  cluster.run('90s')
  expect(getPodStatus(cluster, 'over').message).toBe('Usage of EmptyDir volume "v" exceeds the limit "5Mi". ')
  expect(['over', 'full'].map((name) => formatPhase(cluster, name))).toEqual(['Failed Evicted', 'Running'])
  cluster.faults.inject({ kind: 'consume-disk', host: 'node-1', quantity: '86Gi' })
  cluster.run('30s')
  expect(['full', 'critical'].map((name) => formatPhase(cluster, name))).toEqual([
    'Failed Evicted TerminationByKubelet',
    'Running',
  ])
  expect(listTaints(cluster)).toEqual(['node.kubernetes.io/disk-pressure'])
})

test('a graceful shutdown ends regular pods, then critical pods, then the host', () => {
  const cluster = createSingleNodeCluster()
  cluster.apply([makeSleepingPod('regular'), makeSleepingPod('critical', {}, CRITICAL)])
  cluster.run('10s')
  cluster.faults.shutdown('node-1')
  cluster.run('1s')
  expect(cluster.node('node-1').object?.status?.conditions).toContainEqual(
    expect.objectContaining({ type: 'Ready', message: 'node is shutting down' }),
  )
  cluster.run('21s')
  const terminated = 'Failed Terminated TerminationByKubelet'
  expect(['regular', 'critical'].map((name) => formatPhase(cluster, name))).toEqual([terminated, 'Running'])
  cluster.run('11s')
  expect(() => cluster.faults.shutdown('node-1')).toThrow('powered off')
  cluster.faults.powerOn('node-1')
  cluster.run('1m')
  expect(cluster.node('node-1').ready).toBe(true)
  expect(['regular', 'critical'].map((name) => formatPhase(cluster, name))).toEqual([terminated, terminated])
})

test('the kubelet completes the deletion of a pod that it has rejected', () => {
  const cluster = createSingleNodeCluster()
  cluster.apply(makeSleepingPod('huge', { resources: { requests: { cpu: '1000' } } }, { nodeName: 'node-1' }))
  cluster.run('5s')
  expect(formatPhase(cluster, 'huge')).toBe('Failed OutOfcpu')
  // The finalizer keeps the marked pod, as does a deletion that times out between its two writes.
  cluster.kubectl.patch('pod/huge', { metadata: { finalizers: ['example.com/hold'] } })
  const deleters: string[] = []
  cluster.trace$.subscribe(({ to, event }) => {
    const { verb, name, user } = event as Partial<ApiRequest>
    if (to === 'kube-apiserver/cp-1' && verb === 'delete' && name === 'huge') deleters.push(String(user?.name))
  })
  cluster.kubectl.delete('pod/huge', { wait: false })
  cluster.run('1m')
  expect(deleters).toEqual(['kubernetes-admin', 'system:node:node-1'])
})
