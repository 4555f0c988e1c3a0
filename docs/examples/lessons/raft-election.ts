import { scenario } from 'kube-orrery'

export default scenario('a Raft election', { nodes: 1, controlPlanes: 3 }, ({ cluster, faults, run, assert }) => {
  run('10s')
  cluster.note('A Raft election in etcd. A term is a numbered period with at most one leader.')
  run('200ms')
  const { host } = cluster.actor('etcd')
  faults.powerOff(host)
  cluster.note('A follower times out, and first asks whether it could win the next term.', {
    message: 'etcd preCandidate',
  })
  cluster.note('The candidate needs a majority: its own vote and one more.', { message: 'MsgVote' })
  run('3s')
  assert.ok(cluster.actor('etcd').host !== host)
})
