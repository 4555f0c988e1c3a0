import { expect, test } from 'vitest'
import type { PersistentVolume, PersistentVolumeClaim } from '#protocol/objects'
import { createCluster } from '#runtime/cluster/create'

const DATABASE = `
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: db }
spec:
  serviceName: db
  replicas: 2
  selector: { matchLabels: { app: db } }
  template:
    metadata: { labels: { app: db } }
    spec:
      containers: [{ name: db, image: postgres:17, env: [{ name: POSTGRES_PASSWORD, value: example }], volumeMounts: [{ name: data, mountPath: /data }] }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
`
const IN_DEFAULT_NAMESPACE = { namespace: 'default' }

test('each StatefulSet pod gets a node-local volume, which is deleted with its claim', () => {
  const cluster = createCluster({ nodes: 2 })
  cluster.apply(DATABASE)
  const isReady = (name: string) => () => cluster.pod(name).ready
  cluster.runUntil(isReady('db-1'), { within: '2m' })
  const claims = cluster.get<PersistentVolumeClaim>('persistentvolumeclaims')
  expect(claims.map(({ spec, status }) => [spec.storageClassName, status?.phase])).toEqual([
    ['standard', 'Bound'],
    ['standard', 'Bound'],
  ])
  const nodes = cluster.get<PersistentVolume>('persistentvolumes').map(({ spec }) => JSON.stringify(spec.nodeAffinity))
  expect(nodes.filter((node) => node.includes('node-'))).toHaveLength(2)

  cluster.kubectl.scale('statefulset/db', 1, IN_DEFAULT_NAMESPACE)
  cluster.run('40s')
  cluster.kubectl.delete('persistentvolumeclaim/data-db-1', IN_DEFAULT_NAMESPACE)
  cluster.run('10s')
  expect(cluster.get('persistentvolumes')).toHaveLength(1)
})
test('localVolumes: false installs no StorageClass', () => {
  const cluster = createCluster({ nodes: 0, localVolumes: false })
  expect(cluster.get('storageclasses.storage.k8s.io')).toEqual([])
})
