/** Hand-written histories of one key, for the linearizability and watch checkers. */
import { describe, expect, test } from 'vitest'
import type { EtcdRequest, EtcdResponse, EtcdWatchResponse, KeyValue } from '#protocol/etcd'
import { findLinearizabilityViolations } from '#runtime/actor-system/simulation/explore/linearizable'
import { splitEtcdHistoryByKey } from '#test/support/etcd/history/key-operations'
import type { RecordedEtcdOperation, RecordedEtcdWatch } from '#test/support/etcd/history/recorder'
import { createKeyRegisterModel } from '#test/support/etcd/history/register'
import { findEtcdWatchViolations } from '#test/support/etcd/history/watch-violations'

const kv = (value: unknown, modRevision: number, version = 1, createRevision = modRevision): KeyValue => ({
  key: 'a',
  value,
  modRevision,
  version,
  createRevision,
})
const success = (revision: number, reply: object): EtcdResponse => ({
  type: 'etcd.response',
  revision,
  reply: reply as EtcdResponse['reply'],
})
const failure = (code: number): RecordedEtcdOperation['response'] => ({ type: 'etcd.failed', code, error: 'no' })
const operation = (
  began: number,
  ended: number | undefined,
  request: object,
  response?: RecordedEtcdOperation['response'],
): RecordedEtcdOperation => ({
  request: request as EtcdRequest,
  from: 'client/c-1',
  member: 'etcd/m-1',
  began,
  ended,
  response,
})
const put = (began: number, ended: number | undefined, value: unknown, revision?: number): RecordedEtcdOperation =>
  operation(
    began,
    ended,
    { type: 'etcd.Put', key: 'a', value },
    revision === undefined ? undefined : success(revision, {}),
  )
const range = (
  began: number,
  ended: number,
  revision: number,
  result: KeyValue | undefined,
  rest = {},
): RecordedEtcdOperation =>
  operation(
    began,
    ended,
    { type: 'etcd.Range', key: 'a', ...rest },
    success(revision, { kvs: result === undefined ? [] : [result], count: 1, more: false }),
  )
const deletion = (began: number, ended: number | undefined, revision: number, deleted: number): RecordedEtcdOperation =>
  operation(began, ended, { type: 'etcd.DeleteRange', key: 'a' }, success(revision, { deleted, prevKvs: [] }))
/** Puts the value if the key has the given modRevision, and otherwise reads the key. */
const compareAndSwap = (
  began: number,
  ended: number | undefined,
  than: number,
  value: unknown,
  response?: RecordedEtcdOperation['response'],
): RecordedEtcdOperation =>
  operation(
    began,
    ended,
    {
      type: 'etcd.Txn',
      compare: [{ key: 'a', target: 'mod', result: 'equal', than }],
      success: [{ type: 'etcd.Put', key: 'a', value }],
      failure: [{ type: 'etcd.Range', key: 'a' }],
    },
    response,
  )
const txn = (revision: number, succeeded: boolean, replies: readonly object[]) =>
  success(revision, { succeeded, replies })

const buildHistory = (operations: readonly RecordedEtcdOperation[]) => ({
  operations: new Map(operations.map((item, i) => [i, item])),
})
const isLinearizable = (...operations: readonly RecordedEtcdOperation[]): boolean =>
  findLinearizabilityViolations(splitEtcdHistoryByKey(buildHistory(operations)), createKeyRegisterModel()).length === 0

describe('linearizable histories', () => {
  test.each([
    ['a put, and a read of it', [put(1, 2, 'x', 2), range(3, 4, 2, kv('x', 2))]],
    ['a read that misses a concurrent put', [put(1, 9, 'x', 2), range(3, 4, 1, undefined)]],
    [
      'an unacknowledged put that is read later',
      [put(1, undefined, 'x'), range(3, 4, 1, undefined), range(5, 6, 2, kv('x', 2))],
    ],
    [
      'a put that definitely failed',
      [operation(1, 2, { type: 'etcd.Put', key: 'a', value: 'x' }, failure(3)), range(3, 4, 1, undefined)],
    ],
    [
      'a put that took effect despite an indeterminate error',
      [operation(1, 2, { type: 'etcd.Put', key: 'a', value: 'x' }, failure(14)), range(3, 4, 2, kv('x', 2))],
    ],
    ['a deletion', [put(1, 2, 'x', 2), deletion(3, 4, 3, 1), range(5, 6, 3, undefined), deletion(7, 8, 3, 0)]],
    [
      'a successful compare-and-swap',
      [put(1, 2, 'x', 2), compareAndSwap(3, 4, 2, 'y', txn(3, true, [{}])), range(5, 6, 3, kv('y', 3, 2, 2))],
    ],
    [
      'a failed compare-and-swap',
      [put(1, 2, 'x', 2), compareAndSwap(3, 4, 9, 'y', txn(2, false, [{ kvs: [kv('x', 2)], count: 1, more: false }]))],
    ],
    [
      'an unacknowledged compare-and-swap',
      [put(1, 2, 'x', 2), compareAndSwap(3, undefined, 2, 'y'), range(5, 6, 3, kv('y', 3, 2, 2))],
    ],
    ['a stale serializable read', [put(1, 2, 'x', 2), range(3, 4, 1, undefined, { serializable: true })]],
    ['a read at an earlier revision', [put(1, 2, 'x', 2), range(3, 4, 2, undefined, { revision: 1 })]],
    [
      'a key that expired with its lease',
      [
        operation(1, 2, { type: 'etcd.Put', key: 'a', value: 'x', lease: 7 }, success(2, {})),
        range(3, 4, 3, undefined),
      ],
    ],
    ['a count-only read', [put(1, 2, 'x', 2), range(3, 4, 2, undefined, { countOnly: true })]],
    [
      'an unacknowledged nested transaction',
      [
        operation(1, undefined, {
          type: 'etcd.Txn',
          compare: [],
          failure: [],
          success: [
            { type: 'etcd.Txn', compare: [], success: [{ type: 'etcd.Put', key: 'a', value: 'x' }], failure: [] },
          ],
        }),
        range(3, 4, 2, kv('x', 2)),
        range(5, 6, 2, kv('x', 2)),
      ],
    ],
  ] as const)('%s', (_, operations) => expect(isLinearizable(...operations)).toBe(true))
})

describe('non-linearizable histories', () => {
  test.each([
    ['a read that misses a completed put', [put(1, 2, 'x', 2), range(3, 4, 1, undefined)]],
    ['a read of an overwritten value', [put(1, 2, 'x', 2), put(3, 4, 'y', 3), range(5, 6, 2, kv('x', 2))]],
    ['a value with the wrong revision', [put(1, 2, 'x', 2), range(3, 4, 3, kv('x', 3))]],
    ['a version that is too high', [put(1, 2, 'x', 2), range(3, 4, 2, kv('x', 2, 2))]],
    ['a delete that removes a nonexistent key', [deletion(1, 2, 2, 1)]],
    ['a delete that misses an existing key', [put(1, 2, 'x', 2), deletion(3, 4, 2, 0)]],
    [
      'a compare-and-swap that should have failed',
      [put(1, 2, 'x', 2), compareAndSwap(3, 4, 7, 'y', txn(3, true, [{}]))],
    ],
    [
      'a compare-and-swap that should have succeeded',
      [put(1, 2, 'x', 2), compareAndSwap(3, 4, 2, 'y', txn(2, false, [{ kvs: [kv('x', 2)], count: 1, more: false }]))],
    ],
    [
      'two swaps on one revision',
      [
        put(1, 2, 'x', 2),
        compareAndSwap(3, 9, 2, 'y', txn(3, true, [{}])),
        compareAndSwap(4, 8, 2, 'z', txn(4, true, [{}])),
      ],
    ],
    ['a revision given twice', [put(1, 2, 'x', 2), put(3, 4, 'y', 2), range(5, 6, 2, kv('x', 2))]],
    [
      'a range read that omits an existing key',
      [put(1, 2, 'x', 2), range(3, 4, 2, undefined, { key: '', rangeEnd: 'b' })],
    ],
  ] as const)('%s', (_, operations) => expect(isLinearizable(...operations)).toBe(false))
})

describe('watch checker', () => {
  const watchResponse = (rest: Partial<EtcdWatchResponse>): EtcdWatchResponse => ({
    type: 'etcd.watchResponse',
    revision: 1,
    events: [],
    ...rest,
  })
  const event = (modRevision: number, type: 'PUT' | 'DELETE' = 'PUT', key = 'a'): Partial<EtcdWatchResponse> => ({
    revision: modRevision,
    events: [{ type, kv: { ...kv('x', modRevision), key } }],
  })
  const violations = (
    responses: readonly Partial<EtcdWatchResponse>[],
    rest: object = {},
    ...operations: readonly RecordedEtcdOperation[]
  ) => {
    const watch: RecordedEtcdWatch = {
      request: { type: 'etcd.Watch', key: 'a', startRevision: 2, ...rest },
      from: 'client/c-1',
      member: 'etcd/m-1',
      began: 0,
      responses: [watchResponse({ created: true }), ...responses.map(watchResponse)].map((response, at) => ({
        at,
        response,
      })),
    }
    return findEtcdWatchViolations({ ...buildHistory(operations), watches: new Map([[1, watch]]) })
  }
  const written = [put(1, 2, 'x', 2), deletion(3, 4, 3, 1), put(5, 6, 'x', 4)]

  test('accepts a watch that has delivered all events so far', () => {
    expect(violations([event(2), event(3, 'DELETE')], {}, ...written)).toEqual([])
    expect(violations([event(2), event(3, 'DELETE'), event(4), { revision: 4 }], {}, ...written)).toEqual([])
    expect(violations([event(2), event(4)], { filters: ['nodelete'] }, ...written)).toEqual([])
    expect(violations([event(4)], { startRevision: 0 }, ...written).length).toBe(2)
    expect(violations([{ canceled: '', compactRevision: 9 }], {}, ...written)).toEqual([])
  })
  test('detects missed events', () => {
    expect(violations([event(2), event(4)], {}, ...written).join()).toContain('left out DELETE a at 3')
    expect(violations([{ revision: 4 }], {}, ...written)).toHaveLength(3)
    expect(violations([event(4, 'PUT', 'b')], { key: 'b' }, ...written)).toEqual([])
  })
  test('detects reordered events, duplicates and premature progress notifications', () => {
    expect(violations([event(3), event(2)]).join()).toContain('delivered a at 2 after 3')
    expect(violations([event(2), event(2)]).join()).toContain('twice')
    expect(violations([event(2), { revision: 3 }, event(3)]).join()).toContain('after a progress notification of 3')
  })
})
