import { describe, expect, test } from 'vitest'
import type { EventObject } from 'xstate'
import type { RangeReply } from '#protocol/etcd'
import { EtcdTestCluster, putRequest, rangeRequest } from '#test/support/etcd/test-cluster'

describe.each([1, 3, 5])('a cluster of %i', (count) => {
  test('elects one leader in its first second or two', () => {
    const cluster = new EtcdTestCluster(count)
    cluster.until(() => cluster.leaders.length === 1, 2_500)
    cluster.run(3_000)
    expect(cluster.leaders).toHaveLength(1)
    expect(cluster.names.map((name) => cluster.context(name).term)).toEqual(cluster.names.map(() => 2))
  })

  test('serves a put and a read through any member', () => {
    const cluster = new EtcdTestCluster(count)
    cluster.run(3_000)
    for (const name of cluster.names) {
      cluster.reply(name, putRequest(`/registry/${name}`, name))
      const { kvs } = cluster.reply<RangeReply>(name, rangeRequest(`/registry/${name}`))
      expect(kvs).toMatchObject([{ value: name, version: 1 }])
    }
    cluster.run(1_000)
    expect(new Set(cluster.names.map((name) => cluster.context(name).replica)).size).toBe(1)
  })

  test('keeps acknowledged writes when all members restart', () => {
    const cluster = new EtcdTestCluster(count)
    cluster.run(3_000)
    cluster.reply(cluster.leader, putRequest('a', 'kept'))
    for (const name of cluster.names) cluster.kill(name)
    for (const name of cluster.names) cluster.boot(name)
    cluster.run(4_000)
    expect(cluster.reply<RangeReply>(cluster.follower ?? cluster.leader, rangeRequest('a')).kvs).toMatchObject([
      { value: 'kept' },
    ])
  })
})

describe('three members', () => {
  const clusterWithLeader = (seed = 1): EtcdTestCluster => {
    const cluster = new EtcdTestCluster(3, seed)
    cluster.run(3_000)
    return cluster
  }

  test('a single put costs at most 16 deliveries, and at most 5 with 64 in flight', () => {
    const cluster = clusterWithLeader()
    const cost = (name: string): number => {
      const before = cluster.deliveries
      cluster.reply(name, putRequest('a'))
      cluster.run(90)
      return cluster.deliveries - before
    }
    expect(cost(cluster.leader)).toBeLessThanOrEqual(16)
    expect(cost(cluster.follower)).toBeLessThanOrEqual(16)
    const concurrentCost = (name: string): number => {
      const before = cluster.deliveries
      const open = Array.from({ length: 64 }, (_, i) => cluster.request(name, putRequest(`k${i}`)))
      for (let i = 0; i < 640; i++) {
        cluster.until(() => open.some((call) => cluster.responses.has(call)))
        const at = open.findIndex((call) => cluster.responses.has(call))
        open[at] = cluster.request(name, putRequest(`k${i}`))
      }
      cluster.until(() => open.every((call) => cluster.responses.has(call)))
      return (cluster.deliveries - before) / 704
    }
    expect(concurrentCost(cluster.leader)).toBeLessThanOrEqual(5)
    expect(concurrentCost(cluster.follower)).toBeLessThanOrEqual(5)
  })

  test('elects a new leader and accepts writes after the leader is killed', () => {
    const cluster = clusterWithLeader()
    cluster.reply(cluster.leader, putRequest('a', 1))
    const old = cluster.leader
    cluster.kill(old)
    cluster.until(() => cluster.leader !== '', 4_000)
    cluster.reply(cluster.follower, putRequest('a', 2))
    cluster.boot(old)
    cluster.run(2_000)
    expect(cluster.context(old).replica.store.keys.get('a')).toMatchObject({ latest: { value: 2 } })
  })

  test('a write sent to a lost leader fails after 7 s', () => {
    const cluster = clusterWithLeader()
    cluster.kill(cluster.leader)
    const followers = cluster.names.filter((name) => cluster.role(name) === 'follower')
    const calls = followers.map((name) => cluster.request(name, putRequest('a')))
    const before = cluster.now
    cluster.run(7_100)
    for (const call of calls) expect((cluster.respondedAt.get(call) as number) - before).toBe(7_001)
    const errors = calls.map((call) => (cluster.responses.get(call) as { error: string }).error).toSorted()
    expect(errors).toEqual([
      'etcdserver: request timed out',
      'etcdserver: request timed out, possibly due to previous leader failure',
    ])
  })

  test('a member that falls too far behind receives a snapshot', () => {
    const cluster = clusterWithLeader()
    cluster.checks = false
    const offline = cluster.follower
    cluster.kill(offline)
    for (let i = 0; i < 21; i++) {
      const calls = Array.from({ length: 500 }, (_, k) => cluster.request(cluster.leader, putRequest(`k${k}`, i)))
      cluster.until(() => calls.every((call) => cluster.responses.has(call)))
    }
    expect(cluster.context(cluster.leader).snapshot.index).toBeGreaterThan(10_000)
    cluster.boot(offline)
    cluster.run(3_000)
    expect(cluster.context(offline).snapshot.index).toBeGreaterThan(10_000)
    const contents = (name: string): unknown => cluster.context(name).replica.store.keys.toJSON()
    expect(contents(offline)).toEqual(contents(cluster.leader))
    cluster.kill(offline)
    cluster.boot(offline)
    expect(cluster.context(offline).applied).toBe(cluster.context(cluster.leader).applied)
  })

  test('the leader expires a lease with its keys, and a new leader resets the TTL', () => {
    const cluster = clusterWithLeader()
    const grant = (id: number): unknown =>
      cluster.reply(cluster.follower, { type: 'etcd.LeaseGrant', id, ttlSeconds: 5 } as EventObject)
    const exists = (key: string): boolean =>
      cluster.reply<RangeReply>(cluster.follower, rangeRequest(key)).kvs.length > 0
    grant(1)
    cluster.reply(cluster.leader, putRequest('a', 1, { lease: 1 }))
    cluster.run(4_900)
    expect(exists('a')).toBe(true)
    cluster.run(700)
    expect(exists('a')).toBe(false)
    grant(2)
    cluster.reply(cluster.leader, putRequest('b', 1, { lease: 2 }))
    cluster.run(4_000)
    cluster.kill(cluster.leader)
    cluster.until(() => cluster.leaders.length === 1)
    cluster.run(5_500)
    expect(exists('b')).toBe(true)
    cluster.run(1_500)
    expect(exists('b')).toBe(false)
  })

  test('a leader that is paused too long is replaced and resumes as a follower', () => {
    const cluster = clusterWithLeader()
    const old = cluster.leader
    cluster.pause(old, 5_000)
    cluster.until(() => cluster.leaders.length === 2, 4_000)
    cluster.run(5_000)
    expect(cluster.role(old)).toBe('follower')
    expect(cluster.leaders).toHaveLength(1)
  })

  test('a partitioned member rejoins without disrupting the leader', () => {
    const cluster = clusterWithLeader()
    const [isolated, leader] = [cluster.follower, cluster.leader]
    for (const name of cluster.names) {
      cluster.partition(isolated, name)
      cluster.partition(name, isolated)
    }
    const { term } = cluster.context(leader)
    cluster.run(10_000)
    expect(cluster.role(isolated)).toBe('preCandidate')
    cluster.heal()
    cluster.run(3_000)
    expect(cluster.role(isolated)).toBe('follower')
    expect(cluster.context(isolated).term).toBe(term)
    expect(cluster.leader).toBe(leader)
  })
})
