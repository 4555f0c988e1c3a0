/** Tests of the leader role. */
import { describe, expect, test } from 'vitest'
import type { EventObject } from 'xstate'
import { putRequest } from '#test/support/etcd/test-cluster'
import {
  acknowledgeAppend,
  appendMessage,
  buildEvent,
  DISK_SYNCED,
  FROM_CLIENT,
  fireElectionTimer,
  getRaftRole,
  getResponses,
  getSentMessages,
  getWrittenDiskKeys,
  heartbeatMessage,
  logEntry,
  MEMBER_2,
  MEMBER_3,
  putProposal,
  raftMessage,
  startFollower,
  startLeader,
  startMember,
  startNewLeader,
  startSingleLeader,
} from './fixtures.ts'

export default () => {
  describe('a leader', () => {
    test('replicates a proposal while persisting it, and responds once a quorum has it', () => {
      const member = startLeader().on(putRequest('a'), FROM_CLIENT)
      expect(getSentMessages(member)).toMatchObject([
        { type: 'MsgApp', index: 4, entries: [{ index: 5 }] },
        { type: 'MsgApp', index: 4, entries: [{ index: 5 }] },
      ])
      expect(getResponses(member.on(DISK_SYNCED))).toEqual([])
      const committed = acknowledgeAppend(member.on(DISK_SYNCED), MEMBER_3, 5)
      expect(getResponses(committed)).toMatchObject([{ type: 'etcd.response', revision: 2 }])
      expect(getSentMessages(committed, MEMBER_2)).toMatchObject([{ type: 'MsgApp', entries: [], commit: 5 }])
    })

    test('does not commit entries of earlier terms by counting', () => {
      // Raft paper, section 5.4.2: entry 4 is from term 1 and uncommitted; the leader of term 2 appends entry 5.
      const member = fireElectionTimer(
        startFollower()
          .on(appendMessage({ entries: [logEntry(4, 1)] }), { from: MEMBER_2 })
          .on(DISK_SYNCED),
      )
        .on(raftMessage({ type: 'MsgPreVoteResp', term: 2, reject: false }), { from: MEMBER_2 })
        .on(DISK_SYNCED)
        .on(raftMessage({ type: 'MsgVoteResp', term: 2, reject: false }), { from: MEMBER_2 })
        .on(DISK_SYNCED)
      expect(acknowledgeAppend(member, MEMBER_2, 4).context.commit).toBe(3)
      expect(acknowledgeAppend(member, MEMBER_2, 5).context.commit).toBe(5)
    })

    test('takes proposals that followers forward', () => {
      const forwarded = raftMessage({ type: 'MsgProp', proposals: [putProposal('a') as never] })
      expect(getSentMessages(startLeader().on(forwarded, { from: MEMBER_2 }), MEMBER_3)).toMatchObject([
        { entries: [{ data: { origin: MEMBER_2 } }] },
      ])
    })

    test('retries from the rejection hint and ignores a stale rejection', () => {
      const rejection = (index: number, rejectHint: number): EventObject =>
        raftMessage({ type: 'MsgAppResp', term: 2, index, reject: true, rejectHint, logTerm: 1 })
      const member = startNewLeader().on(rejection(3, 1), { from: MEMBER_2 }).on(DISK_SYNCED)
      expect(getSentMessages(member, MEMBER_2)).toMatchObject([
        { type: 'MsgApp', index: 1, entries: [{ index: 2 }, { index: 3 }, {}] },
      ])
      expect(getSentMessages(startLeader().on(rejection(3, 1), { from: MEMBER_2 }))).toEqual([])
    })

    test('steps down on a message with a higher term', () => {
      const later = raftMessage({ type: 'MsgAppResp', term: 9, index: 0, reject: false, rejectHint: 0, logTerm: 0 })
      const member = startLeader().on(later, { from: MEMBER_2 })
      expect(getRaftRole(member)).toBe('follower.withoutLeader')
      expect(member.context).toMatchObject({ term: 9, vote: '', progress: {}, lead: '' })
      expect(startMember().on(later, { from: MEMBER_2 }).context.term).toBe(9)
      const snapshot = { index: 9, term: 3, state: startMember().context.replica }
      expect(
        startLeader().on(raftMessage({ type: 'MsgSnap', term: 3, snapshot }), { from: MEMBER_2 }).context.lead,
      ).toBe(MEMBER_2)
      expect(startLeader().on(appendMessage({ term: 3 }), { from: MEMBER_2 }).context.lead).toBe(MEMBER_2)
      expect(
        startLeader().on(raftMessage({ type: 'MsgHeartbeatResp', term: 3, context: '' }), { from: MEMBER_2 }).context
          .term,
      ).toBe(2)
    })

    test('sends heartbeats from one timer, and an up-to-date response leaves its context unchanged', () => {
      const member = startLeader().on(buildEvent('heartbeat.due'))
      expect(member.effectsOfType('setTimer')).toMatchObject([{ key: 'heartbeat', afterMs: 100 }])
      expect(getSentMessages(member)).toEqual([heartbeatMessage(2, 4), heartbeatMessage(2, 4)])
      const resp = raftMessage({ type: 'MsgHeartbeatResp', term: 2, context: '' })
      const acknowledged = member.on(resp, { from: MEMBER_2 })
      expect(acknowledged.context).toBe(member.context)
      expect(getSentMessages(startNewLeader().on(DISK_SYNCED).on(resp, { from: MEMBER_2 }), MEMBER_2)).toMatchObject([
        { type: 'MsgApp' },
      ])
    })

    test('steps down if a quorum is inactive for an election timeout', () => {
      let member = startLeader()
      for (let tick = 0; tick < 19; tick++) member = member.on(buildEvent('heartbeat.due'))
      expect(getRaftRole(member)).toBe('leader')
      expect(getRaftRole(member.on(buildEvent('heartbeat.due')))).toBe('follower.withoutLeader')
    })

    test('probes a follower whose connection refused', () => {
      const member = startLeader()
        .on(putRequest('a'), FROM_CLIENT)
        .on(buildEvent('send.refused', { to: MEMBER_2, event: 'MsgApp' }))
      expect(member.context.progress[MEMBER_2]).toMatchObject({ state: 'probe', next: 5 })
      const again = buildEvent('send.refused', { to: MEMBER_2, event: 'MsgApp' })
      expect(member.on(again).context.progress[MEMBER_2]).toEqual(member.context.progress[MEMBER_2])
    })

    test('renews leases, reports their TTL and revokes expired ones', () => {
      const granted = startSingleLeader()
        .on(buildEvent('etcd.LeaseGrant', { id: 5, ttlSeconds: 10 }), FROM_CLIENT)
        .on(DISK_SYNCED)
      expect(getResponses(granted)).toMatchObject([{ reply: { id: 5, ttlSeconds: 10 } }])
      const grantedAt = (granted.context.lessor.expiresAt.get('5') as number) - 10_000
      const ttlRequest = buildEvent('etcd.LeaseTimeToLive', { id: 5, keys: true })
      expect(getResponses(granted.on(ttlRequest, { ...FROM_CLIENT, at: grantedAt + 3_500 }))).toMatchObject([
        { reply: { ttlSeconds: 6 } },
      ])
      const renewed = granted.on(buildEvent('etcd.LeaseKeepAlive', { id: 5 }), {
        ...FROM_CLIENT,
        at: grantedAt + 3_500,
      })
      expect(getResponses(renewed)).toMatchObject([{ reply: { ttlSeconds: 10 } }])
      expect(getResponses(renewed.on(ttlRequest, { ...FROM_CLIENT, at: grantedAt + 3_500 }))).toMatchObject([
        { reply: { ttlSeconds: 9 } },
      ])
      expect(getResponses(granted.on(buildEvent('etcd.LeaseLeases'), FROM_CLIENT))).toMatchObject([
        { reply: { leases: [5] } },
      ])
      const expired = granted.on(buildEvent('lease.due'), { at: grantedAt + 14_000 })
      expect(getWrittenDiskKeys(expired.effects)).toHaveLength(1)
      const gone = expired.on(DISK_SYNCED)
      expect(getResponses(gone.on(ttlRequest, FROM_CLIENT))).toMatchObject([{ reply: { ttlSeconds: -1 } }])
      expect(getResponses(gone.on(buildEvent('etcd.LeaseKeepAlive', { id: 5 }), FROM_CLIENT))).toMatchObject([
        { reply: { ttlSeconds: 0 } },
      ])
      expect(
        getResponses(gone.on(buildEvent('etcd.LeaseRevoke', { id: 5 }), FROM_CLIENT).on(DISK_SYNCED)),
      ).toMatchObject([{ code: 5 }])
    })
  })
}
