/** Cluster-level tests of membership changes, disk loss and leadership transfer. */
import { describe, expect, test } from 'vitest'
import type { EventObject } from 'xstate'
import { toNumericMemberId } from '#machines/control-plane/etcd/membership/identity'
import type { RangeReply } from '#protocol/etcd'
import type { EtcdMember, EtcdMembersReply, EtcdStatusReply } from '#protocol/etcd-admin'
import { EtcdTestCluster, putRequest, rangeRequest } from '#test/support/etcd/test-cluster'

const event = (type: string, rest: object = {}): EventObject => ({ type, ...rest })
const toPeerUrl = (name: string): string => `http://${name.slice(5)}:2380`
const add = (name: string, isLearner = false): EventObject =>
  event('etcd.MemberAdd', { peerUrls: [toPeerUrl(name)], isLearner })
const clusterWithLeader = (count = 3, seed = 1): EtcdTestCluster => {
  const cluster = new EtcdTestCluster(count, seed)
  cluster.run(8_000)
  return cluster
}
const requestError = (cluster: EtcdTestCluster, name: string, request: EventObject): unknown => {
  const call = cluster.request(name, request)
  cluster.until(() => cluster.responses.has(call), 10_000)
  return (cluster.responses.get(call) as { error?: string }).error
}
const addMember = (cluster: EtcdTestCluster, name: string, isLearner = false): EtcdMember => {
  const { member } = cluster.reply<EtcdMembersReply>(
    cluster.names.length === 1 ? cluster.leader : cluster.follower,
    add(name, isLearner),
  )
  cluster.prepare(name)
  return member as EtcdMember
}
const addAndStartMember = (cluster: EtcdTestCluster, name: string, isLearner = false): EtcdMember => {
  const member = addMember(cluster, name, isLearner)
  cluster.boot(name, { initialClusterState: 'existing' })
  cluster.run(3_000)
  return member
}
const MEMBER_4 = 'etcd/cp-4'

describe('a member that is added', () => {
  test('catches up and votes once it is started', () => {
    const cluster = clusterWithLeader()
    cluster.reply(cluster.leader, putRequest('a', 1))
    const { id } = addAndStartMember(cluster, MEMBER_4)
    expect(cluster.role(MEMBER_4)).toBe('follower')
    expect(cluster.context(MEMBER_4).voters).toHaveLength(4)
    expect(cluster.reply<RangeReply>(MEMBER_4, rangeRequest('a')).kvs).toMatchObject([{ value: 1 }])
    const { members } = cluster.reply<EtcdMembersReply>(MEMBER_4, event('etcd.MemberList'))
    expect(members.find((member) => member.id === id)).toMatchObject({ name: 'cp-4', isLearner: false })
    cluster.kill(cluster.leader)
    cluster.until(() => cluster.leaders.length === 1, 5_000)
    cluster.kill(MEMBER_4)
    cluster.boot(MEMBER_4)
    cluster.run(1_500)
    expect(cluster.role(MEMBER_4)).toMatch(/follower|leader/)
  })

  test('is rejected if the started or connected members would not form a quorum', () => {
    const cluster = clusterWithLeader()
    addMember(cluster, MEMBER_4)
    addMember(cluster, 'etcd/cp-5')
    expect(requestError(cluster, cluster.leader, add('etcd/cp-6'))).toContain('not enough started members')
    const other = clusterWithLeader()
    other.kill(other.follower)
    expect(requestError(other, other.leader, add(MEMBER_4))).toBe('etcdserver: unhealthy cluster')
    const young = new EtcdTestCluster(3)
    young.until(() => young.leaders.length === 1)
    expect(requestError(young, young.leader, add(MEMBER_4))).toBe('etcdserver: unhealthy cluster')
  })

  test('as a learner, catches up without voting, rejects clients and is promoted once in sync', () => {
    const cluster = clusterWithLeader()
    for (let i = 0; i < 50; i++) cluster.reply(cluster.leader, putRequest('a', i))
    const learner = addMember(cluster, MEMBER_4, true)
    expect(requestError(cluster, cluster.leader, event('etcd.MemberPromote', { id: learner.id }))).toContain('in sync')
    expect(requestError(cluster, cluster.leader, add('etcd/cp-5', true))).toContain('too many learner')
    cluster.boot(MEMBER_4, { initialClusterState: 'existing' })
    cluster.run(3_000)
    expect(cluster.role(MEMBER_4)).toBe('learner')
    expect(requestError(cluster, MEMBER_4, putRequest('a'))).toBe('etcdserver: rpc not supported for learner')
    expect(cluster.reply<RangeReply>(MEMBER_4, rangeRequest('a', { serializable: true })).kvs).toMatchObject([
      { value: 49 },
    ])
    expect(cluster.reply<EtcdStatusReply>(MEMBER_4, event('etcd.Status')).isLearner).toBe(true)
    cluster.reply(cluster.follower, event('etcd.MemberPromote', { id: learner.id }))
    cluster.run(500)
    expect(cluster.role(MEMBER_4)).toBe('follower')
    expect(requestError(cluster, cluster.leader, event('etcd.MemberPromote', { id: learner.id }))).toBe(
      'etcdserver: can only promote a learner member',
    )
  })

  test('grows a cluster of one to three', () => {
    const cluster = clusterWithLeader(1)
    addAndStartMember(cluster, 'etcd/cp-2')
    cluster.run(5_000)
    addAndStartMember(cluster, 'etcd/cp-3')
    cluster.reply('etcd/cp-3', putRequest('a', 1))
    const old = cluster.leader
    cluster.kill(old)
    cluster.until(() => cluster.leaders.length === 1, 6_000)
    cluster.reply(cluster.leader, putRequest('a', 2))
  })
})

describe('a member that is removed', () => {
  const remove = (name: string): EventObject => event('etcd.MemberRemove', { id: toNumericMemberId(name) })

  test('stops a second later while the cluster keeps working', () => {
    const cluster = clusterWithLeader()
    const name = cluster.follower
    cluster.reply(cluster.leader, remove(name))
    cluster.run(20)
    expect(cluster.state(name)).toContain('leaving')
    cluster.run(1_200)
    expect(cluster.state(name)).toBe('dead')
    cluster.reply(cluster.leader, putRequest('a'))
    expect(requestError(cluster, cluster.leader, remove(name))).toBe('etcdserver: member not found')
  })

  test('triggers an election if it was the leader', () => {
    const cluster = clusterWithLeader()
    const old = cluster.leader
    cluster.reply(cluster.follower, remove(old))
    cluster.run(5_000)
    expect(cluster.state(old)).toBe('dead')
    expect(cluster.leaders).toHaveLength(1)
    cluster.reply(cluster.leader, putRequest('a'))
  })

  test('while down stops when it next contacts a peer', () => {
    const cluster = clusterWithLeader()
    const name = cluster.follower
    cluster.kill(name)
    cluster.reply(cluster.leader, remove(name))
    cluster.boot(name)
    cluster.run(4_000)
    expect(cluster.state(name)).toBe('dead')
  })

  test('is kept if the remaining members would not form a quorum', () => {
    const cluster = clusterWithLeader()
    const [first, second] = cluster.names.filter((name) => name !== cluster.leader) as [string, string]
    cluster.kill(first)
    expect(requestError(cluster, cluster.leader, remove(second))).toBe('etcdserver: unhealthy cluster')
    cluster.reply(cluster.leader, remove(first))
  })

  test('gets a new ID when re-added with an empty disk', () => {
    const cluster = clusterWithLeader()
    const name = cluster.follower
    cluster.kill(name)
    cluster.wipe(name)
    cluster.reply(cluster.leader, remove(name))
    cluster.run(1_000)
    addAndStartMember(cluster, name)
    expect(cluster.context(name).id).toMatch(/#\d+$/)
    expect(cluster.role(name)).toBe('follower')
    cluster.reply(name, putRequest('a', 2))
    cluster.kill(cluster.leader)
    cluster.until(() => cluster.leaders.length === 1, 5_000)
    cluster.reply(name, putRequest('a', 3))
  })
})

describe('a lost disk', () => {
  test('is detected when the member bootstraps with cluster state new', () => {
    const cluster = new EtcdTestCluster(3, 1, { initialClusterState: 'new' })
    cluster.run(5_000)
    expect(cluster.leaders).toHaveLength(1)
    const name = cluster.follower
    cluster.kill(name)
    cluster.wipe(name)
    cluster.boot(name)
    cluster.run(1_000)
    expect(cluster.state(name)).toBe('dead')
  })

  test('makes the member panic when it rejoins with cluster state existing', () => {
    const cluster = clusterWithLeader()
    cluster.reply(cluster.leader, putRequest('a'))
    const name = cluster.follower
    cluster.kill(name)
    cluster.wipe(name)
    cluster.boot(name, { initialClusterState: 'existing' })
    cluster.run(1_000)
    expect(cluster.state(name)).toBe('dead')
    cluster.reply(cluster.leader, putRequest('a'))
  })
})

describe('leadership transfer', () => {
  const move = (name: string): EventObject => event('etcd.MoveLeader', { targetId: toNumericMemberId(name) })

  test('completes without an election timeout', () => {
    const cluster = clusterWithLeader()
    const [old, transferee] = [cluster.leader, cluster.follower]
    const before = cluster.now
    cluster.reply(old, move(transferee))
    expect(cluster.now - before).toBeLessThan(250)
    expect(cluster.leader).toBe(transferee)
    expect(cluster.role(old)).toBe('follower')
    cluster.reply(old, putRequest('a'))
  })

  test('is aborted if the transferee is unreachable, and the client gets no response', () => {
    const cluster = clusterWithLeader()
    const transferee = cluster.follower
    const leader = cluster.leader
    cluster.partition(leader, transferee)
    const call = cluster.request(leader, move(transferee))
    cluster.run(100)
    expect(requestError(cluster, leader, putRequest('a'))).toBe('raft proposal dropped')
    cluster.run(1_500)
    cluster.reply(leader, putRequest('a'))
    cluster.run(6_000)
    expect(cluster.responses.get(call)).toBeUndefined()
  })

  test('must be requested from the leader and target a voter', () => {
    const cluster = clusterWithLeader()
    expect(requestError(cluster, cluster.follower, move(cluster.follower))).toBe('etcdserver: not leader')
    expect(requestError(cluster, cluster.leader, event('etcd.MoveLeader', { targetId: 5 }))).toContain('bad leader')
  })
})
