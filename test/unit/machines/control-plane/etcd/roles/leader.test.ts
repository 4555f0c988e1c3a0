import { describe, expect, test } from 'vitest'
import type { EtcdMemberContext } from '#machines/control-plane/etcd/context'
import { compactLog, getLogEntries } from '#machines/control-plane/etcd/raft/log'
import { type FollowerProgress, newProgress } from '#machines/control-plane/etcd/raft/progress'
import * as role from '#machines/control-plane/etcd/roles/leader'
import type { MsgAppResp, RaftProposal } from '#protocol/raft'
import { MEMBER_2, MEMBER_3, putProposal, startLeader } from '../member/fixtures.ts'
import { createLog, fromTwo, pendingWrite, queuedMessage } from './fixtures.ts'

const base: EtcdMemberContext = { ...startLeader().context, log: createLog(1, 1, 1, 2, 2, 2), stable: 6 }
/** A leader of term 2 with six entries, four committed. The second member has four, and the third never responded. */
const withPeer = (
  progress: Partial<FollowerProgress> = {},
  rest: Partial<EtcdMemberContext> = {},
): EtcdMemberContext => ({
  ...base,
  progress: {
    [MEMBER_2]: { ...newProgress(4), state: 'replicate', match: 4, recentlyActive: true, ...progress },
    [MEMBER_3]: newProgress(3),
  },
  ...rest,
})
const response = (index: number): MsgAppResp => ({
  type: 'MsgAppResp',
  term: 2,
  index,
  reject: false,
  rejectHint: 0,
  logTerm: 0,
})
const heartbeatTimer = { do: 'setTimer', event: { type: 'heartbeat.due' } }

describe('leadership', () => {
  test('starts heartbeats only if there are peers, none of which counts as active yet', () => {
    expect(role.becomeLeader({ ...base, leadersSeen: 3 }, {}, fromTwo)).toMatchObject([
      { leadersSeen: 4, progress: { [MEMBER_2]: { recentlyActive: false } } },
      [heartbeatTimer],
    ])
    expect(role.becomeLeader({ ...base, peers: [] }, {}, fromTwo)[1]).toEqual([])
  })
  test('ends without a known leader or pending reads', () => {
    expect(role.clearLeaderState()).toMatchObject({ lead: '', rounds: [], postponed: [] })
  })
  test.each([true, false])('passes check-quorum only if one of two peers was active: %s', (recentlyActive) => {
    expect(role.isQuorumInactive(withPeer({ recentlyActive }, { ticks: 9 }))).toBe(!recentlyActive)
  })
  test('ignores responses from non-members', () => {
    expect(role.isFromTrackedPeer(base, response(5), fromTwo)).toBe(true)
    expect(role.isFromTrackedPeer(base, response(5), { ...fromTwo, from: 'etcd/other' })).toBe(false)
  })
})

test.each([
  [4, [true, true, false, true], 8],
  [5, [true, false, false, true], 5],
])('only one membership change is pending at a time (applied 4, last change %i)', (pendingChange, kept, after) => {
  const put = putProposal('a') as RaftProposal
  const removal = { ...put, request: { type: 'etcd.MemberRemove', id: MEMBER_3 } } as unknown as RaftProposal
  const next = {
    ...base,
    ...role.appendProposals({
      ...base,
      applied: 4,
      pendingConfIndex: pendingChange,
      proposals: [put, removal, removal, put],
    }),
  }
  expect(getLogEntries(next.log, 7, 9).map(({ data }) => data !== undefined)).toEqual(kept)
  expect(next.pendingConfIndex).toBe(after)
})

describe('responses to appends', () => {
  test.each([
    [4, undefined],
    [5, undefined],
    [6, 6],
  ])('a quorum at %i moves commit index 5 to %s', (match, commit) => {
    expect(role.maybeCommit(withPeer({ match }, { commit: 5 })).commit).toBe(commit)
  })
  test.each([
    [1, 4],
    [0, 6],
  ])('a rejection with log term %i is retried from entry %i', (logTerm, next) => {
    const rejection = { ...response(6), reject: true, rejectHint: 5, logTerm }
    expect(
      role.handleAppendRejection(withPeer({ state: 'probe', match: 0, next: 7 }), rejection, fromTwo),
    ).toMatchObject({
      progress: { [MEMBER_2]: { next } },
      pendingAppends: { [MEMBER_2]: true },
    })
  })
  // In `owed`, true means an append even if it is empty, and false an append only if there are entries.
  test.each<[string, Partial<FollowerProgress>, number, boolean | undefined]>([
    ['a duplicate triggers nothing', {}, 4, undefined],
    ['a lagging follower gets the rest', {}, 5, false],
    ['a follower that caught up gets nothing', {}, 6, undefined],
    ['a paused follower gets the commit index', { state: 'probe', probeSent: true }, 6, true],
  ])('%s', (_, progress, index, owed) => {
    expect(
      role.handleAppendAcknowledgement(withPeer(progress, { commit: 6 }), response(index), fromTwo).pendingAppends?.[
        MEMBER_2
      ],
    ).toBe(owed)
  })
  test('an append that was already due stays due', () => {
    const owed = { [MEMBER_2]: true }
    expect(
      role.handleAppendAcknowledgement(withPeer({}, { commit: 6, pendingAppends: owed }), response(5), fromTwo)
        .pendingAppends,
    ).toEqual(owed)
  })
  test('only an unreachable peer that is not being probed falls back to probing', () => {
    expect(role.handlePeerUnreachable(withPeer(), { to: MEMBER_2 }).progress?.[MEMBER_2]?.state).toBe('probe')
    expect(role.handlePeerUnreachable(withPeer(), { to: MEMBER_3 })).toEqual({})
    expect(role.handlePeerUnreachable(withPeer(), { to: 'etcd/other' })).toEqual({})
  })
})

describe('heartbeats', () => {
  test.each([
    [{ match: 6 }, true, undefined],
    [{ match: 5 }, false, true],
    [{ match: 6, recentlyActive: false }, false, undefined],
  ])('a response from a peer with %j can be skipped: %s', (progress, skipped, owed) => {
    const message = { type: 'MsgHeartbeatResp', term: 2, context: '' } as const
    expect(role.isFollowerUpToDate(withPeer(progress), message, fromTwo)).toBe(skipped)
    expect(role.handleHeartbeatResponse(withPeer(progress), message, fromTwo).pendingAppends?.[MEMBER_2]).toBe(owed)
  })
  test('repeat the latest read index request', () => {
    const rounds = ['a', 'b', 'c'].map((context) => ({ context }) as EtcdMemberContext['rounds'][number])
    const send = { do: 'send', event: { context: 'c' } }
    expect(role.sendHeartbeats({ ...base, rounds })[1]).toMatchObject([heartbeatTimer, send, send])
  })
  test.each([{ writing: pendingWrite(6), outbox: [] }, { outbox: [queuedMessage] }])(
    'queue behind disk writes and earlier messages (%#)',
    (busy) => {
      expect(role.sendHeartbeats({ ...base, ...busy })).toMatchObject([
        { outbox: [...busy.outbox, { to: MEMBER_2 }, { to: MEMBER_3 }] },
        [heartbeatTimer],
      ])
    },
  )
  test.each([
    ['snapshot', false, 'probe'],
    ['snapshot', true, 'snapshot'],
    ['replicate', false, 'replicate'],
  ] as const)(
    'after an election timeout, a peer in state %s (active: %s) is in state %s',
    (state, recentlyActive, after) => {
      const [{ progress }] = role.sendHeartbeats(withPeer({ state, recentlyActive }, { ticks: 9 }))
      expect(progress?.[MEMBER_2]).toMatchObject({ state: after, recentlyActive: false })
    },
  )
})

test.each<[string, Partial<FollowerProgress>, readonly string[], string]>([
  ['entries if the log has them', { next: 5 }, ['MsgApp'], 'replicate'],
  ['a snapshot if they are compacted', { match: 3, next: 4 }, ['MsgSnap'], 'snapshot'],
  ['no snapshot while it is inactive', { match: 3, next: 4, recentlyActive: false }, [], 'replicate'],
])('a lagging follower gets %s', (_, progress, types, state) => {
  const { change, messages } = role.buildPendingRaftAppends(
    withPeer(progress, { log: compactLog(base.log, 4), pendingAppends: { [MEMBER_2]: false, 'etcd/removed': true } }),
  )
  expect(messages.map(({ message }) => message.type)).toEqual(types)
  expect(change.progress?.[MEMBER_2]?.state).toBe(state)
})
