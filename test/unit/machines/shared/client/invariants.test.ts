import { describe, expect, test } from 'vitest'
import { SortedMap } from '#actor-model/base/sorted-map'
import { call, type Effect } from '#actor-model/contract'
import { createInformerCache } from '#client/cache/store'
import {
  findRelistViolation,
  findWatchViolation,
  findWriteAfterLeaseDeadline,
  hasRenewedLease,
} from '#client/invariants'
import { buildLeaderLease, NO_OBSERVED_LEASE } from '#client/leader-election/election-record'
import { leaderElectorMachine } from '#client/leader-election/leader-elector'
import { buildDeleteRequest } from '#client/requests'
import type { WatchChange } from '#protocol/api'
import type { ApiObject } from '#protocol/objects'
import { startMachine } from '#test/support/machine-harness'
import { errorResponse, okResponse } from './response-fixtures.ts'

const pod = (name: string, version: number): ApiObject => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, namespace: 'default', resourceVersion: `${version}` },
})
const baseStep = {
  self: 'a/b',
  at: 0,
  from: '',
  previousState: '',
  state: '',
  effects: [] as readonly Effect[],
  event: { type: '' },
}
const buildCache = (version: string, objects: readonly ApiObject[]) => ({
  ...createInformerCache('pods', []),
  resourceVersion: version,
  objects: SortedMap.of(objects.map((object) => [`default/${object.metadata.name}`, object] as const)),
})

describe('watch invariant', () => {
  const [a, b] = [pod('a', 6), pod('b', 7)]
  const changes: readonly WatchChange[] = [
    { type: 'ADDED', key: 'default/a', object: a },
    { type: 'ADDED', key: 'default/b', object: b },
  ]
  const committed = [
    { type: 'ADDED', key: 'default/a', revision: 6 },
    { type: 'ADDED', key: 'default/b', revision: 7 },
  ] as const
  const step = (events: readonly WatchChange[], objects: readonly ApiObject[]) => ({
    ...baseStep,
    event: { type: 'watch.events', changes: events, resourceVersion: '7' },
    before: { cache: buildCache('5', []) },
    after: { cache: buildCache('7', objects) },
  })

  test('holds when the events match the committed changes', () => {
    expect(findWatchViolation(step(changes, [a, b]), committed)).toBeUndefined()
  })
  test('detects a missed event', () => {
    expect(findWatchViolation(step(changes.slice(1), [b]), committed)).toBe(
      'received ADDED default/b at 7 where ADDED default/a at 6 was committed',
    )
    expect(findWatchViolation(step(changes.slice(0, 1), [a]), committed)).toBe(
      'received nothing where ADDED default/b at 7 was committed',
    )
  })
  test('detects reordered and uncommitted events', () => {
    expect(findWatchViolation(step(changes.toReversed(), [a, b]), committed)).toMatch(/^received ADDED default\/b/)
    expect(findWatchViolation(step(changes, [a, b]), committed.slice(0, 1))).toBe(
      'received ADDED default/b at 7 where nothing more was committed',
    )
  })
  test('detects a change that was not applied to the cache', () => {
    expect(findWatchViolation(step(changes, [a]), committed)).toBe(
      'holds version none of default/b after ADDED default/b at 7',
    )
    const gone = [{ type: 'DELETED', key: 'default/a', object: pod('a', 7) }] as const
    const deleted = [{ type: 'DELETED', key: 'default/a', revision: 7 }] as const
    expect(findWatchViolation(step(gone, []), deleted)).toBeUndefined()
    expect(findWatchViolation(step(gone, [a]), deleted)).toBe(
      'holds version 6 of default/a after DELETED default/a at 7',
    )
  })
})

describe('a relist', () => {
  const listed = [pod('a', 6), pod('b', 7)]
  const step = (version: string, objects: readonly ApiObject[]) => ({
    ...baseStep,
    event: { type: 'api.response', code: 200, list: buildCache('9', listed) },
    before: undefined,
    after: { cache: buildCache(version, objects) },
  })
  test('must leave the cache equal to the list response', () => {
    expect(findRelistViolation(step('9', listed))).toBeUndefined()
    expect(findRelistViolation(step('8', listed))).toBe('is at 8 after a list of 9')
    expect(findRelistViolation(step('9', [pod('a', 5), pod('b', 7)]))).toBe('does not hold default/a as it was listed')
    expect(findRelistViolation(step('9', [...listed, pod('c', 3)]))).toBe('holds 1 objects more than were listed')
  })
})

describe('a leader', () => {
  const user = { name: 'u', groups: [] }
  const write = [
    call('kube-apiserver/cp-1', buildDeleteRequest(user, { resource: 'pods', namespace: 'default', name: 'a' })),
  ]
  const at = (ms: number, effects: readonly Effect[] = write) => ({
    ...baseStep,
    at: ms,
    effects,
    before: undefined,
    after: {},
  })
  const never = Number.NEGATIVE_INFINITY

  test('may act for the retry period and the renew deadline after it renewed', () => {
    const leadership = { renewedAt: 1_000, thawedAt: never }
    expect(findWriteAfterLeaseDeadline(at(13_000), leadership)).toBeUndefined()
    expect(findWriteAfterLeaseDeadline(at(13_001), leadership)).toMatch(/^tried to delete pods default\/a at 13\.001s/)
    expect(findWriteAfterLeaseDeadline(at(99_000, []), leadership)).toBeUndefined()
  })
  test('that was frozen may act for the renew deadline', () => {
    const leadership = { renewedAt: 1_000, thawedAt: 50_000 }
    expect(findWriteAfterLeaseDeadline(at(60_000), leadership)).toBeUndefined()
    expect(findWriteAfterLeaseDeadline(at(60_001), leadership)).toMatch(/frozen until 50\.000s/)
  })
  test('counts as renewed on acquiring the Lease and after each successful renewal', () => {
    const T0 = 86_400_000
    const lease = buildLeaderLease(NO_OBSERVED_LEASE, 'cp-1_a', 'l', T0)
    const input = { apiserver: 'a', user, lease: 'l', identity: 'cp-1_a', notify: 'p', recorder: 'r' }
    const candidate = startMachine(leaderElectorMachine, input).on(errorResponse(404, 'NotFound'))
    const leader = candidate.on(okResponse(lease))
    const holding = leader.on(okResponse(lease))
    const renewing = holding.after('retry period')
    const toStateValue = (path: string): unknown =>
      path.split('.').reduceRight<unknown>((inner, name) => (inner === '' ? name : { [name]: inner }), '')
    const renewed = (previous: typeof leader, current: typeof leader): boolean =>
      hasRenewedLease({
        ...baseStep,
        before: previous.context,
        after: current.context,
        previousState: toStateValue(previous.state),
        state: toStateValue(current.state),
      })
    expect(renewed(candidate, leader)).toBe(true)
    expect(renewed(leader, holding)).toBe(true)
    expect(renewed(holding, renewing)).toBe(false)
    expect(renewed(candidate, candidate)).toBe(false)
  })
})
