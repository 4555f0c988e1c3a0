/** Tests etcd with slow disk syncs. An entry is committed once a majority has synced it. */
import { beforeEach, describe, expect, test } from 'vitest'
import type { EventObject } from 'xstate'
import { getAddressHost } from '#actor-model/contract'
import type { EtcdResponse } from '#protocol/etcd'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import { createEtcdCluster, getEtcdMemberContext } from '#test/support/etcd/etcd-cluster'

const MEMBERS = ['etcd/m-1', 'etcd/m-2', 'etcd/m-3']
let system: ActorSystem
let leader: string
let followers: readonly string[]
let responses: Map<number, { readonly at: number; readonly event: EventObject }>

beforeEach(() => {
  system = createEtcdCluster({ members: 3 })
  responses = new Map()
  system.bindExternal('client/c', ({ number, event }) => responses.set(number, { at: system.now, event }))
  system.run(3_000)
  leader = getEtcdMemberContext(system, MEMBERS[0] as string)?.lead ?? ''
  followers = MEMBERS.filter((member) => member !== leader)
  expect(followers).toHaveLength(2)
})

const slowDisks = (ms: number, ...members: readonly string[]): void => {
  for (const member of members) system.operate({ op: 'slowDisk', host: getAddressHost(member), ms })
}
const sendRequest = (to: string, event: EventObject): number =>
  system.operate({ op: 'call', to, event, from: 'client/c' })
const put = (to: string, key: string): number => sendRequest(to, { type: 'etcd.Put', key, value: key } as EventObject)
/** Returns the latency of a successful request, or undefined if it has not succeeded. */
const getLatencyMs = (call: number, since: number): number | undefined => {
  const response = responses.get(call)
  return response?.event.type === 'etcd.response' ? response.at - since : undefined
}
const listKeys = (member: string): readonly string[] =>
  getEtcdMemberContext(system, member)?.replica.store.keys.keys() ?? []
const leaders = (): readonly (string | undefined)[] =>
  MEMBERS.map((member) => getEtcdMemberContext(system, member)?.lead)
const terms = (): readonly (number | undefined)[] => MEMBERS.map((member) => getEtcdMemberContext(system, member)?.term)

describe('a leader with a slow disk', () => {
  test('commits through its followers before its own sync, and the entry survives its power loss', () => {
    slowDisks(700, leader)
    const call = put(followers[0] as string, 'a')
    system.run(system.now + 100)
    const { commit, stable, log } = getEtcdMemberContext(system, leader) ?? expect.fail()
    expect([commit, stable]).toEqual([log.last.index, log.last.index - 1])
    system.operate({ op: 'powerOff', host: getAddressHost(leader), survivingWrites: 0 })
    system.run(system.now + 5_000)
    for (const follower of followers) expect(listKeys(follower)).toEqual(['a'])
    expect(responses.get(call)?.event.type).toBe('etcd.response')
  })

  test('responds only after its own sync, so write latency equals disk latency', () => {
    slowDisks(700, leader)
    const since = system.now
    const calls = [put(leader, 'near'), put(followers[0] as string, 'far')]
    system.run(since + 600)
    expect(MEMBERS.map(listKeys)).toEqual([[], [], []])
    system.run(since + 3_000)
    // The second request waits for the first one's sync and then for its own.
    const times = calls.map((call) => getLatencyMs(call, since) ?? 0).sort((a, b) => a - b)
    expect(times[0]).toBeGreaterThanOrEqual(700)
    expect(times[0]).toBeLessThan(720)
    expect(times[1]).toBeGreaterThanOrEqual(1_400)
    expect(times[1]).toBeLessThan(1_440)
  })

  test('stays leader while each sync is shorter than the election timeout', () => {
    const before = terms()
    slowDisks(850, leader)
    const calls = Array.from({ length: 8 }, (_, i) => {
      const call = put(followers[0] as string, `${i}`)
      system.run(system.now + 400)
      return call
    })
    system.run(system.now + 3_000)
    for (const call of calls) expect(responses.get(call)?.event.type).toBe('etcd.response')
    expect(leaders()).toEqual([leader, leader, leader])
    expect(terms()).toEqual(before)
  })

  // etcd's own loop neither ticks nor sends while it saves: heartbeats wait for the disk, too.
  test('is replaced when a sync exceeds the election timeout, without losing replicated entries', () => {
    slowDisks(4_000, leader)
    const call = put(followers[0] as string, 'a')
    system.run(system.now + 3_500)
    expect(followers).toContain(getEtcdMemberContext(system, followers[0] as string)?.lead)
    expect(responses.get(call)?.event.type).toBe('etcd.response')
    system.run(system.now + 10_000)
    expect(new Set(leaders()).size).toBe(1)
    expect(leaders()).not.toContain(leader)
    expect(MEMBERS.map(listKeys)).toEqual([['a'], ['a'], ['a']])
  })

  test('serves reads quickly and stays leader when there are no writes', () => {
    slowDisks(4_000, leader)
    const read = sendRequest(leader, { type: 'etcd.Range', key: 'a' } as EventObject)
    const since = system.now
    system.run(since + 20_000)
    expect(getLatencyMs(read, since)).toBeLessThan(20)
    expect(leaders()).toEqual([leader, leader, leader])
  })
})

test('one follower with a slow disk does not delay writes', () => {
  slowDisks(2_000, followers[0] as string)
  const since = system.now
  const calls = [put(leader, 'a'), put(followers[1] as string, 'b')]
  system.run(since + 100)
  for (const call of calls) expect(getLatencyMs(call, since)).toBeLessThan(20)
})

describe('a majority of slow disks', () => {
  test('delays writes and batches the waiting ones into the next sync', () => {
    slowDisks(300, ...followers)
    const since = system.now
    const first = put(leader, 'first')
    system.run(since + 50)
    const laterCalls = Array.from({ length: 20 }, (_, i) => put(leader, `more/${i}`))
    system.run(since + 2_000)
    expect(getLatencyMs(first, since)).toBeGreaterThanOrEqual(300)
    for (const call of laterCalls) {
      expect(getLatencyMs(call, since)).toBeGreaterThanOrEqual(600)
      expect(getLatencyMs(call, since)).toBeLessThan(700)
    }
  })

  test('loses no acknowledged write on power loss during a sync', () => {
    slowDisks(400, ...followers)
    const since = system.now
    const calls = Array.from({ length: 12 }, (_, i) => {
      const call = put(leader, `k/${String(i).padStart(2, '0')}`)
      system.run(since + (i + 1) * 100)
      return call
    })
    const acknowledged = calls.flatMap((call, i) =>
      getLatencyMs(call, since) === undefined ? [] : [`k/${String(i).padStart(2, '0')}`],
    )
    expect(acknowledged.length).toBeGreaterThan(0)
    expect(acknowledged.length).toBeLessThan(12)
    for (const member of MEMBERS) system.operate({ op: 'powerOff', host: getAddressHost(member), survivingWrites: 0 })
    for (const member of MEMBERS) system.operate({ op: 'powerOn', host: getAddressHost(member) })
    slowDisks(1, ...MEMBERS)
    system.run(system.now + 6_000)
    const read = sendRequest(followers[0] as string, { type: 'etcd.Range', key: 'k/', rangeEnd: 'k0' } as EventObject)
    system.run(system.now + 100)
    const { reply } = responses.get(read)?.event as unknown as EtcdResponse
    const storedKeys = (reply as { readonly kvs: readonly { readonly key: string }[] }).kvs.map(({ key }) => key)
    expect(storedKeys.slice(0, acknowledged.length)).toEqual(acknowledged)
  })
})
