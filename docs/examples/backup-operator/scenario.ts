import { scenario } from 'kube-orrery'

export default scenario('a backup starts one Job', { nodes: 1 }, ({ apply, runUntil }) => {
  apply({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'backup-db' } })
  runUntil((c) => c.get('configmaps', 'backup-db')?.data?.['started'] === 'true')
})
