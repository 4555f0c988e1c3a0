/**
 * One of three etcd members is partitioned while objects are deleted. Its API server keeps serving stale data, but no
 * controller may recreate a deleted object.
 */
import { type Cluster, scenario } from 'kube-orrery'
import { createWebDeployment } from './web.ts'

const CONFIG_MAP_NAMES = Array.from({ length: 12 }, (_, i) => `note-${i + 1}`)
const PARTITIONED_HOST = 'cp-3'

export const partitionedEtcdMinorityScenario = scenario(
  'an etcd minority is partitioned during deletes',
  { nodes: 2, controlPlanes: 3 },
  ({ cluster, kubectl, faults, apply, run, runUntil, always, eventually, sometimes }) => {
    const deleted = new Set<string>()

    apply(createWebDeployment({ replicas: 3, image: 'nginx:1.27' }))
    apply(
      CONFIG_MAP_NAMES.map((name) => ({
        apiVersion: 'v1',
        kind: 'ConfigMap',
        metadata: { name, namespace: 'default' },
      })),
    )
    runUntil((c) => c.deployment('web').available, { within: '10m' })
    always('deleted ConfigMaps stay deleted', () => [...deleted].every((name) => cluster.get('cm', name) === undefined))
    sometimes(
      'the partitioned member lags behind',
      () => getEtcdRevision(cluster, PARTITIONED_HOST) < cluster.revision - 5,
    )

    faults.partition('cp-1', PARTITIONED_HOST)
    faults.partition('cp-2', PARTITIONED_HOST)
    // A command fails if it meets the script's own fault, so wait until the majority commits writes again.
    run('10s')
    const { revision } = cluster
    runUntil((c) => c.revision > revision)
    for (const name of CONFIG_MAP_NAMES) {
      kubectl.delete(`cm/${name}`)
      deleted.add(name)
      run('700ms')
    }
    kubectl.delete('deployment/web')
    run('20s')
    faults.heal('cp-1', PARTITIONED_HOST)
    faults.heal('cp-2', PARTITIONED_HOST)
    run('30s')
    eventually('all deleted objects and their dependents are gone', () => {
      const isEmpty = cluster.pods().length === 0 && cluster.get('replicasets').length === 0
      return isEmpty && CONFIG_MAP_NAMES.every((name) => cluster.get('cm', name) === undefined)
    })
    eventually(
      'the partitioned member catches up',
      () => getEtcdRevision(cluster, PARTITIONED_HOST) >= cluster.revision - 2,
    )
  },
)

const getEtcdRevision = (cluster: Cluster, host: string): number =>
  (
    cluster.system.snapshot(`etcd/${host}`)?.context as
      | { readonly replica: { readonly store: { readonly revision: number } } }
      | undefined
  )?.replica.store.revision ?? 0
