import { scenario } from 'kube-orrery'
import { web } from './web.ts'

const createReport = (version: number) =>
  `{ apiVersion: v1, kind: ConfigMap, metadata: { name: report }, data: { text: v${version}${'.'.repeat(900_000)} } }`

export default scenario('a full etcd', { nodes: 2, etcdQuota: '3Mi' }, ({ cluster, apply, run, runUntil, assert }) => {
  apply(web)
  runUntil(() => cluster.deployment('web').rolledOut)
  run('5s')
  const traffic = cluster.traffic('http://web', { perSecond: 3 })
  cluster.note('A full etcd: one large ConfigMap is rewritten again and again, and etcd keeps every version.')
  for (let version = 1; version <= 3; version++)
    cluster.kubectl.attempt('apply --server-side -f -', { stdin: createReport(version) })
  run('5s')
  cluster.note('Now even the smallest write is refused. The pods need no writes, and go on serving.')
  assert.ok(cluster.kubectl.attempt('scale deployment/web --replicas=4').stderr.includes('database space exceeded'))
  run('20s')
  cluster.note('The repair: drop the old versions, shrink the file, and only then clear the alarm.')
  cluster.etcd.compact()
  cluster.etcd.defragment()
  cluster.etcd.disarm()
  cluster.kubectl('scale deployment/web --replicas=4')
  runUntil(() => cluster.deployment('web').availableReplicas === 4)
  cluster.note(`Writes work again. Of ${traffic.sent} requests to the pods, ${traffic.failed} failed.`)
  assert.equal(traffic.failed, 0)
})
