import { type Lease, scenario } from 'kube-orrery'

export default scenario(
  'leader failover',
  { nodes: 1, controlPlanes: 3 },
  ({ cluster, faults, apply, run, runUntil, assert }) => {
    const getLeader = () =>
      cluster.get<Lease>('leases', 'kube-scheduler', { namespace: 'kube-system' })?.spec?.holderIdentity?.split('_')[0]
    run('20s')
    cluster.note('Leader failover: of the replicas of the scheduler, only the holder of the Lease works.')
    run('2s')
    const leader = getLeader()
    faults.crash(`kube-scheduler/${leader}`)
    cluster.note('A crash does not release the Lease. A new pod stays Pending until the Lease expires.')
    apply('{ apiVersion: v1, kind: Pod, metadata: { name: web }, spec: { containers: [{ name: web, image: nginx }] } }')
    cluster.note('The first standby to update the Lease leads, and does the waiting work.', {
      message: 'leader-elector updatingLease',
    })
    runUntil(() => cluster.pod('web').object?.spec.nodeName !== undefined)
    assert.notEqual(getLeader(), leader)
  },
)
