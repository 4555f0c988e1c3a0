/** What each kind of volume keeps under each kind of restart. One pod mounts them all. */
import { expect, test } from 'vitest'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'

const CLAIM = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
const WRITABLE = {
  disk: { emptyDir: {} },
  memory: { emptyDir: { medium: 'Memory' } },
  ephemeral: { ephemeral: { volumeClaimTemplate: { spec: CLAIM } } },
  host: { hostPath: { path: '/var/data' } },
  local: { persistentVolumeClaim: { claimName: 'local' } },
  csi: { persistentVolumeClaim: { claimName: 'csi' } },
  nfs: { nfs: { server: 'nas', path: '/data' } },
}
const PROJECTED = {
  config: { configMap: { name: 'data' } },
  secret: { secret: { secretName: 'data' } },
  projected: { projected: { sources: [{ configMap: { name: 'data' } }] } },
  downward: { downwardAPI: { items: [{ path: 'log', fieldRef: { fieldPath: "metadata.labels['log']" } }] } },
}
const VOLUMES = Object.entries({ ...WRITABLE, ...PROJECTED }).map(([name, source]) => ({ name, ...source }))
/** `/tmp` is in the container's writable layer. The emptyDir is last, so that no later write can flush it. */
const WRITTEN = ['tmp', ...Object.keys(WRITABLE).reverse()]
const WRITE = `for d in ${WRITTEN.join(' ')}; do for i in a b c; do printf $i >> /$d/log; sleep 1; done; done`

const object = (kind: string, name: string, fields: object) => ({
  apiVersion: 'v1',
  kind,
  metadata: { name },
  ...fields,
})
const toPod = (name: string, ...scripts: string[]) =>
  object('Pod', name, {
    metadata: { name, labels: { log: 'abc' } },
    spec: {
      terminationGracePeriodSeconds: 1,
      volumes: VOLUMES,
      containers: scripts.map((script, i) => ({
        name: `c${i}`,
        image: 'busybox:1.36',
        command: ['sh', '-c', `${script}; sleep 99999`],
        volumeMounts: VOLUMES.map((volume) => ({ name: volume.name, mountPath: `/${volume.name}` })),
      })),
    },
  })

const base = createCluster({ nodes: 1 })
base.apply([
  object('StorageClass', 'disk', { apiVersion: 'storage.k8s.io/v1', provisioner: 'disk.example.com' }),
  object('PersistentVolumeClaim', 'local', { spec: CLAIM }),
  object('PersistentVolumeClaim', 'csi', { spec: { ...CLAIM, storageClassName: 'disk' } }),
  object('ConfigMap', 'data', { data: { log: 'abc' } }),
  object('Secret', 'data', { stringData: { log: 'abc' } }),
])

function start(...scripts: string[]): Cluster {
  const cluster = base.fork()
  cluster.apply(toPod('app', ...scripts))
  cluster.runUntil(() => cluster.pod('app').ready)
  return cluster
}

const exec = (cluster: Cluster, script: string, container = 'c0') =>
  cluster.kubectl(['exec', 'app', '-c', container, '--', 'sh', '-c', script])

function expectLost(cluster: Cluster, lost: readonly string[], container?: string): void {
  const names = [...WRITTEN, ...Object.keys(PROJECTED)]
  const output = exec(cluster, `for d in ${names.join(' ')}; do echo $d=$(cat /$d/log); done`, container)
  expect(output.trim().split('\n')).toEqual(names.map((name) => `${name}=${lost.includes(name) ? '' : 'abc'}`))
}

function cyclePower({ faults }: Cluster): void {
  faults.powerOff('node-1')
  for (const handle of faults.list()) if (handle.fault.kind === 'slow-disk') handle.stop()
  faults.powerOn('node-1')
}
const crashContainer = ({ faults }: Cluster) => faults.crash('pod/app')
const crashRuntime = ({ faults }: Cluster) => faults.crash('containerd/node-1')
const crashKubelet = ({ faults }: Cluster) => faults.crash('kubelet/node-1')
const deletePod = ({ kubectl }: Cluster) => kubectl.delete('pod/app')
const applyPod = (cluster: Cluster) => cluster.apply(toPod('app', 'true'))
const shutDown = ({ faults }: Cluster) => faults.shutdown('node-1', { gracePeriod: '30s' })
const powerOn = ({ faults }: Cluster) => faults.powerOn('node-1')
const POD_SCOPED = ['tmp', 'memory', 'disk', 'ephemeral']

const running = start('true')

test.each<[string, string[], ((cluster: Cluster) => unknown)[]]>([
  ['a restart of the container', ['tmp'], [crashContainer]],
  ['a restart of the kubelet', [], [crashKubelet]],
  ['a restart of the runtime', [], [crashRuntime]],
  ['a restart of all three', ['tmp'], [crashKubelet, crashRuntime, crashContainer]],
  ['a power loss', ['tmp', 'memory'], [cyclePower]],
  ['a new pod', POD_SCOPED, [deletePod, applyPod]],
  ['a new pod after a graceful shutdown', POD_SCOPED, [shutDown, powerOn, deletePod, applyPod]],
])('%s empties only %j', (_, lost, steps) => {
  const cluster = running.fork()
  exec(cluster, WRITE)
  for (const step of steps) {
    step(cluster)
    cluster.run('1m')
  }
  expectLost(cluster, lost)
})

test('a power loss keeps the completed writes to a slow disk', () => {
  const cluster = running.fork()
  cluster.faults.inject({ kind: 'slow-disk', host: 'node-1', latency: '1m' })
  exec(cluster, WRITE)
  cyclePower(cluster)
  cluster.run('1m')
  expectLost(cluster, ['tmp', 'memory'])
})

test('the writes and deletions of several containers while the runtime is down are kept', () => {
  const once = (script: string) => `if [ ! -f /disk/log ]; then sleep 30; ${script}; fi`
  const cluster = start(once(WRITE), once('rm /disk/old; touch /disk/new'))
  exec(cluster, 'touch /disk/old')
  cluster.faults.stop('containerd/node-1')
  cluster.run('70s')
  cluster.faults.start('containerd/node-1')
  cluster.run('30s')
  expectLost(cluster, ['tmp'], 'c1')
  cyclePower(cluster)
  cluster.run('1m')
  expectLost(cluster, ['tmp', 'memory'])
  expect(exec(cluster, 'ls /disk')).toBe('log\nnew\n')
})

test('a container sees the files that are written while it starts, and a restart of the runtime keeps them', () => {
  const cluster = start('for i in $(seq 100); do touch /disk/$i; sleep 0.02; done', 'true')
  cluster.run('5s')
  crashRuntime(cluster)
  cluster.run('30s')
  const counts = ['c0', 'c1'].map((container) => Number(exec(cluster, 'ls /disk | wc -l', container)))
  expect(counts).toEqual([100, 100])
})
