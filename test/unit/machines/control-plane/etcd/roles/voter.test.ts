import { expect, test } from 'vitest'
import type { EtcdMemberContext } from '#machines/control-plane/etcd/context'
import * as role from '#machines/control-plane/etcd/roles/voter'
import type { MsgVote } from '#protocol/raft'
import { MEMBER_1, MEMBER_2, MEMBER_3, START_TIME_MS, startFollower } from '../member/fixtures.ts'
import { fromTwo } from './fixtures.ts'

const base: EtcdMemberContext = { ...startFollower().context, term: 2, lead: '', vote: '' }
const request: MsgVote = { type: 'MsgVote', term: 3, index: 3, logTerm: 1 }

test('a message for a former member at this address is misdirected', () => {
  expect(role.isMisdirectedRaftMessage(base, { ...request, to: MEMBER_1 }, fromTwo)).toBe(false)
  expect(role.isMisdirectedRaftMessage(base, { ...request, to: 'former' }, fromTwo)).toBe(true)
})

test('a removal notice names the removed member if its id is not its address', () => {
  const from = `${MEMBER_2}#2`
  const replica = { ...base.replica, membership: { ...base.replica.membership, removed: [from] } }
  expect(role.notifySenderOfMemberRemoval({ ...base, replica }, { ...request, from }, fromTwo)).toMatchObject([
    { event: { type: 'member.gone', to: from } },
  ])
})

test.each([
  [MEMBER_3, 900, true],
  [MEMBER_3, 1_000, false],
  [MEMBER_1, 1_000, true],
])('the lease of leader %s, last seen %i ms ago, blocks votes: %s', (lead, elapsedMs, blocks) => {
  expect(role.shouldIgnoreVoteRequest({ ...base, lead }, request, { ...fromTwo, at: START_TIME_MS + elapsedMs })).toBe(
    blocks,
  )
})

test.each([
  [1, '', false],
  [2, '', true],
  [2, MEMBER_3, false],
  [3, MEMBER_3, true],
])('a pre-vote for term %i, after voting for "%s" in term 2, is granted: %s', (term, vote, granted) => {
  expect(role.shouldGrantPreVote({ ...base, vote }, { ...request, type: 'MsgPreVote', term }, fromTwo)).toBe(granted)
})

test('a shorter log gets the vote only if its last term is higher', () => {
  expect(role.shouldGrantVote(base, { ...request, index: 2, logTerm: 2 }, fromTwo)).toBe(true)
  expect(role.shouldGrantVote(base, { ...request, index: 2, logTerm: 1 }, fromTwo)).toBe(false)
})

test('granting a vote or becoming a follower resets the election timer', () => {
  const later = { ...fromTwo, at: START_TIME_MS + 500 }
  expect(role.grantVote(base, request, later).electionTimer?.resetAt).toBe(later.at)
  expect(role.startElectionTimer(base, {}, later)[0].electionTimer.resetAt).toBe(later.at)
})
