/** What a node must repair after its kubelet, its runtime or its host was interrupted. */
import { describe, expect, test } from 'vitest'
import type { ContainerdContext } from '#machines/node/container-runtime/containerd/context'
import type { PodWorkerContext } from '#machines/node/kubelet/pod/worker'
import type { podWorkerMachine } from '#machines/node/kubelet/pod-worker'
import type { core } from '#protocol/objects'
import { isInState } from '#protocol/states'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { forcePodSyncs } from '#test/support/recovery/force-pod-syncs'
import { createSingleNodeCluster, getPodStatus, listEvents, makeSleepingPod } from './helpers.ts'

const makeServer = (spec: Partial<core.PodSpec> = {}) =>
  makeSleepingPod('web', {}, { containers: [{ name: 'c', image: 'nginx:1.27' }], ...spec })

const withVolume = (source: Omit<core.Volume, 'name'>): Partial<core.PodSpec> => ({
  containers: [{ name: 'c', image: 'nginx:1.27', volumeMounts: [{ name: 'data', mountPath: '/data' }] }],
  volumes: [{ name: 'data', ...source }],
})
const WITH_NFS = withVolume({ nfs: { server: 'nfs.example.com', path: '/' } })

function startServer(spec: Partial<core.PodSpec> = {}, cluster = createSingleNodeCluster()): Cluster {
  cluster.apply(makeServer(spec))
  cluster.runUntil(() => cluster.pod('web').ready)
  cluster.run('2s')
  return cluster
}
const restartKubelet = ({ faults }: Cluster) => faults.inject({ kind: 'restart', process: 'kubelet/node-1' })
const listActors = ({ system }: Cluster, machine: string): string[] =>
  [...system.addresses].filter((address) => address.startsWith(`${machine}/node-1/`))
const getRuntime = ({ system }: Cluster) => system.peek('containerd/node-1')?.context as ContainerdContext

describe('a restarted kubelet', () => {
  test('restores the readiness that a later partition has cost', () => {
    const cluster = startServer()
    restartKubelet(cluster)
    cluster.run('10s')
    cluster.faults.inject({ kind: 'partition', from: 'node-1', duration: '70s' })
    cluster.run('69s')
    expect(cluster.pod('web').ready).toBe(false)
    cluster.run('2m')
    expect(cluster.pod('web').ready).toBe(true)
  })

  function startSidecar(cluster: Cluster, periodSeconds: number): void {
    const startupProbe = { exec: { command: ['true'] }, initialDelaySeconds: 20, periodSeconds }
    const initContainers = [{ name: 'proxy', image: 'shop/proxy:1', restartPolicy: 'Always', startupProbe }]
    cluster.apply(makeServer({ initContainers }))
    cluster.runUntil(() => getPodStatus(cluster, 'web').initContainerStatuses?.[0]?.state?.running !== undefined)
  }

  test.each([1, 10])('runs the pending startup probe of a sidecar, with a period of %d s', (periodSeconds) => {
    const cluster = createSingleNodeCluster()
    startSidecar(cluster, periodSeconds)
    restartKubelet(cluster)
    cluster.run('15s')
    expect(getPodStatus(cluster, 'web').initContainerStatuses).toMatchObject([{ started: false }])
    cluster.run('30s')
    expect(cluster.pod('web').ready).toBe(true)
  })

  test('goes on after a sidecar that is just old enough to keep its status', () => {
    const cluster = createCluster({ nodes: 1, kubernetesVersion: '1.35' })
    startSidecar(cluster, 10)
    // The status rounds the start time down, so only there is the sidecar more than 10 s old at the restart.
    const startedAt = getRuntime(cluster).containers.values()[0]?.startedAt ?? 0
    cluster.run(startedAt + 9_990 - cluster.system.options.epochMs - cluster.now)
    restartKubelet(cluster)
    cluster.run('45s')
    expect(cluster.pod('web').ready).toBe(true)
  })

  test('stops a running pod that it rejects, and unmounts its volume', () => {
    const cluster = startServer({ ...WITH_NFS, nodeSelector: { disk: 'ssd' } }, labelNode('disk=ssd'))
    restartKubelet(labelNode('disk-', cluster))
    cluster.run('10s')
    expect(getPodStatus(cluster, 'web')).toMatchObject({
      reason: 'NodeAffinity',
      containerStatuses: [{ ready: false }],
    })
    expect(
      ['container', 'pod-sandbox', 'remote-filesystem'].flatMap((machine) => listActors(cluster, machine)),
    ).toEqual([])
  })

  function labelNode(label: string, cluster = createSingleNodeCluster()): Cluster {
    cluster.kubectl(`label node node-1 ${label}`)
    return cluster
  }

  test.each(['--wait=false', '--force --grace-period=0'])('unmounts the volume of a pod deleted with %s', (flags) => {
    const cluster = startServer(WITH_NFS)
    cluster.faults.crash('kubelet/node-1')
    cluster.kubectl(`delete pod web ${flags}`)
    expect(listActors(cluster, 'remote-filesystem')).toHaveLength(1)
    cluster.run('30s')
    expect(listActors(cluster, 'remote-filesystem')).toEqual([])
  })

  test('unmounts the volume of a deleted pod that never had a sandbox', () => {
    const cluster = createSingleNodeCluster()
    cluster.apply(makeServer(WITH_NFS))
    cluster.runUntil(() => listActors(cluster, 'remote-filesystem').length > 0)
    cluster.run(50)
    cluster.faults.crash('kubelet/node-1')
    cluster.kubectl('delete pod web --force --grace-period=0')
    cluster.run('30s')
    expect(listActors(cluster, 'remote-filesystem')).toEqual([])
  })

  test('reports a volume in use although it registers after mounting it', () => {
    const cluster = createCluster({ nodes: 1, cloud: 'aws' })
    const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
    cluster.apply({ apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'data' }, spec })
    startServer(withVolume({ persistentVolumeClaim: { claimName: 'data' } }), cluster)
    cluster.faults.inject({ kind: 'fail-request', verb: 'create', resource: 'nodes', duration: '5s' })
    restartKubelet(cluster)
    cluster.run('90s')
    expect(cluster.node('node-1').object?.status?.volumesInUse).toHaveLength(1)
  })

  test('evicts a pod whose usage it has learnt long before its list of pods', () => {
    const resources = { limits: { 'ephemeral-storage': '1Gi' } }
    const cluster = startServer({ containers: [{ name: 'c', image: 'nginx:1.27', resources }] })
    cluster.faults.inject({ kind: 'partition', from: 'node-1', duration: '20s' })
    restartKubelet(cluster)
    cluster.faults.inject({ kind: 'consume-disk', pods: 'pod/web', quantity: '2Gi' })
    cluster.run('90s')
    expect(listEvents(cluster, 'Evicted')).toHaveLength(1)
  })
})

describe('the runtime', () => {
  test('has no unsynced record that a power loss could erase', () => {
    const disk = startServer().system.internals.disks.get('containerd/node-1')
    expect(disk?.unsynced).toEqual([])
  })

  test('keeps one container after it has hung in CreateContainer', () => {
    const cluster = createSingleNodeCluster()
    cluster.apply(makeServer())
    const { system } = cluster
    const getState = () => system.peek('pod-worker/node-1/default/web')?.value
    const deadlineMs = cluster.now + 10_000
    while (!isInState<typeof podWorkerMachine>(getState(), 'syncing.startingContainer.creating')) {
      expect(cluster.now).toBeLessThan(deadlineMs)
      system.step()
    }
    cluster.faults.inject({ kind: 'pause', process: 'containerd/node-1', duration: '150s' })
    cluster.run('4m')
    expect(cluster.pod('web').ready).toBe(true)
    expect(getRuntime(cluster).containers.values()).toMatchObject([{ config: { metadata: { attempt: 1 } } }])
  })

  test('keeps no sandbox whose removal it has missed', () => {
    const cluster = createSingleNodeCluster()
    cluster.apply(makeSleepingPod('task', { command: ['true'] }, { restartPolicy: 'Never' }))
    cluster.run('10s')
    cluster.faults.inject({ kind: 'stop', process: 'containerd/node-1', duration: '5s' })
    cluster.kubectl('delete pod task')
    cluster.run('10s')
    expect(getRuntime(cluster).sandboxes.size).toBe(0)
  })

  test('keeps no sandbox that becomes ready after its pod has gone', () => {
    const hung = createSingleNodeCluster()
    hung.faults.pause('containerd/node-1')
    hung.apply(makeServer())
    hung.run('5s')
    hung.kubectl('delete pod web --wait=false')
    hung.run('125s')
    // The sandbox takes at least 200 ms, so one of these moments lets the worker's last relist precede it.
    for (const offsetMs of [0, 170, 340, 510, 680, 850]) {
      const cluster = hung.fork()
      cluster.run(offsetMs)
      cluster.faults.resume('containerd/node-1')
      cluster.run('2s')
      expect(listActors(cluster, 'pod-sandbox')).toEqual([])
    }
  })
})

test('an eviction stops a pod at once', () => {
  const cluster = startServer()
  const startMs = cluster.now
  let delayMs = Infinity
  cluster.watch$('events').subscribe(({ object }) => {
    if (object.reason === 'Killing') delayMs = cluster.now - startMs
  })
  cluster.kubectl('drain node-1 --force')
  expect(delayMs).toBeLessThan(100)
})

test('a full disk evicts pods, and its pressure outlasts a reboot and lesser usage until it is freed', () => {
  const cluster = startServer()
  const getPressure = () =>
    cluster.node('node-1').object?.status?.conditions?.find(({ type }) => type === 'DiskPressure')?.status
  const fullDisk = cluster.faults.inject({ kind: 'fill-disk', host: 'node-1' })
  cluster.run('30s')
  expect(listEvents(cluster, 'Evicted')).toHaveLength(1)
  expect(listActors(cluster, 'container')).toEqual([])
  cluster.faults.inject({ kind: 'consume-disk', host: 'node-1', quantity: '1Mi' })
  cluster.faults.inject({ kind: 'power', host: 'node-1', duration: '5s' })
  cluster.run('7m')
  expect(getPressure()).toBe('True')
  fullDisk.stop()
  cluster.run('6m')
  expect(getPressure()).toBe('False')
})

test('a forced sync takes place, and changes nothing at rest', () => {
  const cluster = startServer()
  const getWorker = () => cluster.system.peek('pod-worker/node-1/default/web')?.context as PodWorkerContext
  const pod = cluster.pod('web').object
  const { syncedAt } = getWorker()
  forcePodSyncs(cluster)
  cluster.run('3s')
  expect(getWorker().syncedAt).toBeGreaterThan(syncedAt)
  expect(cluster.pod('web').object).toEqual(pod)
  expect(getRuntime(cluster).streams).toHaveLength(1)
})
