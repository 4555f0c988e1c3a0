import { scenario } from 'kube-orrery'

export default scenario('a Raft election', { nodes: 1, controlPlanes: 3 }, ({ cluster, faults, run, assert }) => {
  const findLeader = () =>
    ['etcd/cp-1', 'etcd/cp-2', 'etcd/cp-3'].find((member) => cluster.state(member)?.includes('role.leader'))
  run('10s')
  cluster.note('A Raft election in etcd. A term is a numbered period with at most one leader.')
  run('200ms')
  faults.powerOff(findLeader()?.split('/')[1] ?? '')
  cluster.note('A follower times out, and first asks whether it could win the next term.', {
    message: 'etcd preCandidate',
  })
  cluster.note('The candidate needs a majority: its own vote and one more.', { message: 'MsgVote' })
  run('3s')
  assert.ok(findLeader())
})
