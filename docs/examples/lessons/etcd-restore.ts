import { scenario } from 'kube-orrery'
import { createDeployment } from './web.ts'

export default scenario('a restore of etcd', { nodes: 1 }, ({ cluster, apply, run, runUntil, assert }) => {
  apply(createDeployment(1))
  runUntil(() => cluster.deployment('web').rolledOut)
  const backup = cluster.etcd.snapshot()
  run('2m')
  cluster.note(
    `A restore of etcd: the backup has revision ${backup.revision}, and the caches have seen ${cluster.revision}.`,
  )
  cluster.etcd.restore(backup)
  run('5s')
  cluster.kubectl('scale deployment/web --replicas=2')
  cluster.note(
    `The write gets revision ${cluster.revision}. No watch reports so old a revision, and no controller acts.`,
  )
  run('1m')
  assert.equal(cluster.pods({ namespace: 'default' }).length, 1)
  cluster.note('The repair: restore with a revision bump. Every watch fails, and every cache is filled again.')
  cluster.etcd.restore(backup, { bumpRevision: 1_000_000_000 })
  run('5s')
  cluster.kubectl('scale deployment/web --replicas=2')
  runUntil(() => cluster.deployment('web').availableReplicas === 2, { within: '30s' })
})
