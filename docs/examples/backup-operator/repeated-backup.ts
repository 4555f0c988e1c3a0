import { type Cluster, scenario } from 'kube-orrery'

const backup = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'backup-db' } }
const isStarted = (cluster: Cluster) => cluster.get('configmaps', 'backup-db')?.data?.['started'] === 'true'

export default scenario('a backup is cancelled and requested again', { nodes: 1 }, ({ apply, kubectl, runUntil }) => {
  apply(backup)
  runUntil(isStarted)
  kubectl.delete('configmap/backup-db')
  runUntil((c) => c.get('jobs', { namespace: 'default' }).length === 0)
  apply(backup)
  runUntil(isStarted)
})
