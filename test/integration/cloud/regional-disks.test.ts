import { expect, test } from 'vitest'
import { createCluster } from '#runtime/cluster/create'

const PROVISIONERS = { gcp: 'pd.csi.storage.gke.io', azure: 'disk.csi.azure.com' }

function deployDatabase(cloud: 'gcp' | 'azure', parameters: string, zones: number) {
  const cluster = createCluster({ cloud, zones, nodes: zones })
  cluster.apply(`
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: { name: custom }
provisioner: ${PROVISIONERS[cloud]}
parameters: { ${parameters} }
volumeBindingMode: WaitForFirstConsumer
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: db }
spec:
  serviceName: db
  selector: { matchLabels: { app: db } }
  template:
    metadata: { labels: { app: db } }
    spec: { containers: [{ name: db, image: nginx, volumeMounts: [{ name: data, mountPath: /data }] }] }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { storageClassName: custom, accessModes: [ReadWriteOnce], resources: { requests: { storage: 200Gi } } }`)
  cluster.run('1m')
  return cluster
}

test.each([
  ['gcp', 'replication-type: regional-pd', 2],
  ['azure', 'skuName: Premium_ZRS', undefined],
] as const)('on %s, a disk with "%s" follows its pod out of a failed zone', (cloud, parameters, zones) => {
  const cluster = deployDatabase(cloud, parameters, 3)
  expect(cluster.get('persistentvolumes')[0]?.spec?.nodeAffinity?.required?.nodeSelectorTerms.length).toBe(zones)
  cluster.exec('db-0', 'echo row > /data/table')
  cluster.run('1s')
  const node = cluster.pod('db-0').object?.spec.nodeName ?? ''
  cluster.faults.inject({
    kind: 'zone-outage',
    zone: cluster.node(node).object?.metadata.labels?.['topology.kubernetes.io/zone'] ?? '',
  })
  const taints = [{ key: 'node.kubernetes.io/out-of-service', effect: 'NoExecute' }]
  cluster.kubectl.patch(`node/${node}`, { spec: { taints } })
  cluster.run('3m')
  expect(cluster.exec('db-0', 'cat /data/table').stdout).toBe('row\n')
  expect(cluster.assumptions).toEqual([])
})

test('a regional disk is not provisioned in a single zone', () => {
  const events = deployDatabase('gcp', 'replication-type: regional-pd', 1).events()
  expect(events.find(({ reason }) => reason === 'ProvisioningFailed')?.message).toContain('needs 2 zones')
})

test('an ignored StorageClass parameter is reported', () => {
  expect(deployDatabase('azure', 'maxShares: "2"', 1).assumptions).toMatchObject([{ feature: 'storage-parameter' }])
})
