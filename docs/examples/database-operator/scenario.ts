import { type Cluster, type CustomObject, scenario } from 'kube-orrery'

const database = { apiVersion: 'example.com/v1', kind: 'Database', metadata: { name: 'db' } }
const isReady = (cluster: Cluster) =>
  cluster.get<CustomObject<unknown, { ready?: boolean }>>('databases', 'db')?.status?.ready === true

export default scenario(
  'a Database is created, deleted and recreated',
  { nodes: 1 },
  ({ apply, kubectl, runUntil }) => {
    apply(database)
    runUntil(isReady)
    kubectl.delete('database/db')
    runUntil((c) => !c.exists('configmaps', 'db.default', { namespace: 'kube-public' }))
    apply(database)
    runUntil(isReady)
  },
)
