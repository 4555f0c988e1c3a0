/** Tests of the follower role. */
import { describe, expect, test } from 'vitest'
import type { EtcdResponse } from '#protocol/etcd'
import type { RaftEntry } from '#protocol/raft'
import { putRequest } from '#test/support/etcd/test-cluster'
import {
  appendMessage,
  buildEvent,
  DISK_SYNCED,
  FROM_CLIENT,
  getRaftRole,
  getResponses,
  getSentMessages,
  getWrittenDiskKeys,
  heartbeatMessage,
  logEntry,
  MEMBER_1,
  MEMBER_2,
  MEMBER_3,
  putProposal,
  raftMessage,
  startCandidate,
  startFollower,
  startMember,
  startPreCandidate,
  startSingleLeader,
} from './fixtures.ts'

export default () => {
  describe('a follower', () => {
    test('acknowledges an append after persisting it, and applies committed entries', () => {
      const member = startFollower().on(appendMessage({ entries: [logEntry(4, 1)], commit: 4 }), { from: MEMBER_2 })
      expect(getSentMessages(member)).toEqual([])
      expect(member.context).toMatchObject({ commit: 4, applied: 3 })
      const done = member.on(DISK_SYNCED)
      expect(getSentMessages(done, MEMBER_2)).toMatchObject([{ type: 'MsgAppResp', index: 4, reject: false }])
      expect(done.context.applied).toBe(4)
    })

    test('batches entries that arrive during a write into the next write', () => {
      const member = startFollower()
        .on(appendMessage({ entries: [logEntry(4, 1)] }), { from: MEMBER_2 })
        .on(appendMessage({ index: 4, entries: [logEntry(5, 1)] }), { from: MEMBER_2 })
      expect(member.effects).toEqual([])
      const first = member.on(DISK_SYNCED)
      expect(getSentMessages(first)).toMatchObject([{ index: 4 }])
      expect(getWrittenDiskKeys(first.effects)).toEqual(['log/000000000000'])
      expect(getSentMessages(first.on(DISK_SYNCED))).toMatchObject([{ index: 5 }])
    })

    test('rejects a mismatched append with a hint', () => {
      const member = startFollower().on(appendMessage({ index: 8, logTerm: 1, entries: [logEntry(9, 1)] }), {
        from: MEMBER_2,
      })
      expect(getSentMessages(member)).toMatchObject([
        { type: 'MsgAppResp', index: 8, reject: true, rejectHint: 3, logTerm: 1 },
      ])
    })

    test('truncates entries that conflict with a newer leader', () => {
      const member = startFollower()
        .on(appendMessage({ entries: [logEntry(4, 1), logEntry(5, 1)] }), { from: MEMBER_2 })
        .on(DISK_SYNCED)
        .on(appendMessage({ term: 2, entries: [logEntry(4, 2, 'b')] }), { from: MEMBER_3 })
      expect(member.context.log.last).toEqual({ index: 4, term: 2 })
      expect(getWrittenDiskKeys(member.effects)).toEqual(['log/000000000000', 'hard-state'])
      expect(member.context.lead).toBe(MEMBER_3)
    })

    test('accepts the first leader that contacts it in its term', () => {
      expect(getRaftRole(startMember().on(appendMessage({}), { from: MEMBER_2 }))).toBe('follower.withLeader')
      const snapshot = { index: 9, term: 1, state: startMember().context.replica }
      const member = startMember().on(raftMessage({ type: 'MsgSnap', term: 1, snapshot }), { from: MEMBER_2 })
      expect(member.context).toMatchObject({ lead: MEMBER_2, applied: 9, commit: 9 })
      expect(getWrittenDiskKeys(member.effects)).toEqual(['snapshot', 'log/000000000000'])
      expect(getSentMessages(member.on(DISK_SYNCED))).toMatchObject([{ type: 'MsgAppResp', index: 9 }])
    })

    test('installs a snapshot only if it is ahead of the log, and sends watchers the skipped events', () => {
      const state = startSingleLeader().on(putRequest('a'), FROM_CLIENT).on(DISK_SYNCED).context.replica
      const watching = startFollower().on(buildEvent('etcd.Watch', { key: 'a' }), FROM_CLIENT)
      const old = watching.on(raftMessage({ type: 'MsgSnap', term: 1, snapshot: { index: 2, term: 1, state } }), {
        from: MEMBER_2,
      })
      expect(getSentMessages(old)).toMatchObject([{ index: 3 }])
      const updated = watching.on(raftMessage({ type: 'MsgSnap', term: 2, snapshot: { index: 9, term: 2, state } }), {
        from: MEMBER_2,
      })
      expect(updated.context.watchers.unsynced.size).toBe(1)
      const caughtUp = updated.on(DISK_SYNCED).after('watch sync interval')
      expect(caughtUp.effectsOfType('push')).toMatchObject([
        { stream: 7, event: { events: [{ type: 'PUT', kv: { key: 'a' } }] } },
      ])
    })

    test('adopts a higher term and sends its term to a stale leader', () => {
      expect(startFollower().on(heartbeatMessage(3), { from: MEMBER_3 }).context).toMatchObject({
        term: 3,
        lead: MEMBER_3,
      })
      const late = startFollower().on(heartbeatMessage(3), { from: MEMBER_3 }).on(DISK_SYNCED)
      expect(getSentMessages(late.on(heartbeatMessage(1), { from: MEMBER_2 }))).toMatchObject([
        { type: 'MsgAppResp', term: 3 },
      ])
      expect(getSentMessages(late.on(appendMessage({}), { from: MEMBER_2 }))).toMatchObject([
        { type: 'MsgAppResp', term: 3 },
      ])
    })

    test('panics when its leader knows of entries that it has lost', () => {
      expect(startFollower().on(heartbeatMessage(1, 29), { from: MEMBER_2 }).done).toBe(true)
      expect(startFollower().on(heartbeatMessage(2, 29), { from: MEMBER_2 }).state).toBe('panicked')
      expect(startMember().on(heartbeatMessage(1, 29), { from: MEMBER_2 }).state).toBe('panicked')
    })

    test('holds writes until it knows a leader, and forwards them', () => {
      const member = startMember().on(putRequest('a'), FROM_CLIENT)
      expect(member.context.proposals).toHaveLength(1)
      const updated = member.on(heartbeatMessage(1), { from: MEMBER_2 })
      expect(getSentMessages(updated, MEMBER_2)).toMatchObject([{ type: 'MsgHeartbeatResp' }, { type: 'MsgProp' }])
      expect(getSentMessages(startFollower().on(putRequest('a'), FROM_CLIENT), MEMBER_2)).toMatchObject([
        { type: 'MsgProp', proposals: [{ origin: MEMBER_1, request: { key: 'a' } }] },
      ])
    })

    test('relays forwarded proposals to the leader', () => {
      const forwarded = raftMessage({ type: 'MsgProp', proposals: [putProposal('a') as never] })
      expect(getSentMessages(startFollower().on(forwarded, { from: MEMBER_3 }), MEMBER_2)).toEqual([forwarded])
    })

    test('responds to its client after applying the entry locally', () => {
      const member = startFollower().on(putRequest('a'), FROM_CLIENT)
      const [data] = (getSentMessages(member, MEMBER_2)[0] as { proposals: readonly RaftEntry['data'][] }).proposals
      const applied = member
        .on(appendMessage({ entries: [{ index: 4, term: 1, data }], commit: 4 }), { from: MEMBER_2 })
        .on(DISK_SYNCED)
      expect(applied.effectsOfType('respond')).toMatchObject([
        { to: FROM_CLIENT.from, call: 7, event: { type: 'etcd.response', revision: 2 } },
      ])
    })

    test('forwards lease requests to the leader, and fails them if there is none', () => {
      for (const type of ['etcd.LeaseKeepAlive', 'etcd.LeaseTimeToLive']) {
        const request = buildEvent(type, { id: 5 })
        const member = startFollower().on(request, FROM_CLIENT)
        const [{ to, channel }] = member.effectsOfType('call') as unknown as [{ to: string; channel: string }]
        expect(to).toBe(MEMBER_2)
        const reply: EtcdResponse = { type: 'etcd.response', revision: 1, reply: { id: 5, ttlSeconds: 9 } }
        expect(getResponses(member.on(reply, { channel }))).toEqual([reply])
        expect(getResponses(member.on(buildEvent('etcd.failed', { code: 14, error: 'x' }), { channel }))).toHaveLength(
          1,
        )
        expect(getResponses(member.on(buildEvent('call.lost', { channel, reason: 'reset' })))).toMatchObject([
          { code: 14 },
        ])
        for (const startLeaderless of [startMember, startPreCandidate, startCandidate])
          expect(getResponses(startLeaderless().on(request, FROM_CLIENT))).toMatchObject([
            { type: 'etcd.failed', code: 14 },
          ])
      }
    })
  })
}
