import { describe, expect, test } from 'vitest'
import type { EtcdMemberContext } from '#machines/control-plane/etcd/context'
import { getLogEntries } from '#machines/control-plane/etcd/raft/log'
import {
  acceptSenderAsLeader,
  handleAppendEntries,
  handleHeartbeat,
  installSnapshot,
} from '#machines/control-plane/etcd/roles/follower'
import type { MsgApp, MsgHeartbeat } from '#protocol/raft'
import { appendMessage, heartbeatMessage, logEntry, MEMBER_2, MEMBER_3, startFollower } from '../member/fixtures.ts'
import { createLog, fromTwo, pendingWrite, queuedMessage } from './fixtures.ts'

const base: EtcdMemberContext = {
  ...startFollower().context,
  term: 2,
  log: createLog(1, 1, 1, 1, 1),
  commit: 3,
  stable: 5,
}
const acknowledgement = (index: number) => [{ to: MEMBER_2, message: { index, reject: false } }]

test.each([
  [MEMBER_2, 1],
  [MEMBER_3, 2],
])('only a change of leader is counted (previous leader %s)', (lead, count) => {
  expect(acceptSenderAsLeader({ ...base, lead, leadersSeen: 1 }, {}, fromTwo).leadersSeen).toBe(count)
})

describe('a heartbeat', () => {
  test.each([
    [2, 3],
    [4, 4],
  ])('with commit index %i leaves the follower at %i', (commit, expected) => {
    const [change, effects] = handleHeartbeat(base, heartbeatMessage(2, commit) as MsgHeartbeat, fromTwo)
    expect({ ...base, ...change }.commit).toBe(expected)
    expect(effects).toMatchObject([{ do: 'send', to: MEMBER_2 }])
  })
  test.each([{ writing: pendingWrite(5), outbox: [] }, { outbox: [queuedMessage] }])(
    'is answered after disk writes and earlier messages (%#)',
    (busy) => {
      expect(handleHeartbeat({ ...base, ...busy }, heartbeatMessage(2) as MsgHeartbeat, fromTwo)).toMatchObject([
        { outbox: [...busy.outbox, { to: MEMBER_2 }] },
        [],
      ])
    },
  )
})

describe('an append', () => {
  test('below the commit index is answered with the commit index', () => {
    expect(handleAppendEntries(base, appendMessage({ index: 2 }) as MsgApp, fromTwo).outbox).toMatchObject(
      acknowledgement(3),
    )
  })
  test('replaces a conflicting last entry, which then no longer counts as written', () => {
    const message = appendMessage({ entries: [logEntry(4, 1), logEntry(5, 2)] }) as MsgApp
    const next = { ...base, ...handleAppendEntries({ ...base, writing: pendingWrite(5) }, message, fromTwo) }
    expect(getLogEntries(next.log, 1, 9).map(({ term }) => term)).toEqual([1, 1, 1, 1, 2])
    expect(next).toMatchObject({ stable: 4, writing: { last: 4 } })
  })
})

describe('a snapshot', () => {
  const restore = (context: EtcdMemberContext, index: number, term: number): EtcdMemberContext => ({
    ...context,
    ...installSnapshot(
      context,
      { type: 'MsgSnap', term: 2, snapshot: { ...base.snapshot, index, term, state: base.replica } },
      fromTwo,
    ),
  })
  test('that the log contains only advances the commit index', () => {
    expect(restore(base, 4, 1)).toMatchObject({ commit: 4, log: { last: { index: 5 } }, outbox: acknowledgement(4) })
  })
  test('that conflicts with the log replaces it, and limits a write in progress', () => {
    expect(restore(base, 4, 2)).toMatchObject({ log: { last: { index: 4, term: 2 } }, writing: undefined })
    expect(restore({ ...base, writing: pendingWrite(5) }, 4, 2).writing).toEqual(pendingWrite(4))
  })
})
