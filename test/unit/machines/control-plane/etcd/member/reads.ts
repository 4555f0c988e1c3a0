/** Tests of serializable and linearizable reads. */

import { describe, expect, test } from 'vitest'
import type { EventObject } from 'xstate'
import { etcdMachine } from '#machines/control-plane/etcd/member'
import { createEtcdMachineWithBug } from '#test/support/etcd/injectable-bugs'
import { rangeRequest } from '#test/support/etcd/test-cluster'
import { startMachine } from '#test/support/machine-harness'
import {
  acknowledgeAppend,
  appendMessage,
  buildEvent,
  DISK_SYNCED,
  FROM_CLIENT,
  getResponses,
  getSentMessages,
  heartbeatMessage,
  logEntry,
  MEMBER_1,
  MEMBER_2,
  MEMBER_3,
  type MemberHarness,
  raftMessage,
  startFollower,
  startLeader,
  startMember,
  startNewLeader,
  startSingleLeader,
} from './fixtures.ts'

interface WithReadContext {
  readonly context: string
}

export default () => {
  describe('a read', () => {
    const readTxn = (serializable: boolean): EventObject =>
      buildEvent('etcd.Txn', { compare: [], success: [{ ...rangeRequest('a', { serializable }) }], failure: [] })

    test('is served immediately if serializable or on a single-member leader', () => {
      expect(getResponses(startMember().on(rangeRequest('a', { serializable: true }), FROM_CLIENT))).toMatchObject([
        { reply: { count: 0 } },
      ])
      expect(getResponses(startMember().on(readTxn(true), FROM_CLIENT))).toMatchObject([{ reply: { succeeded: true } }])
      expect(getResponses(startSingleLeader().on(rangeRequest('a'), FROM_CLIENT))).toMatchObject([
        { reply: { count: 0 } },
      ])
    })

    test('waits for a heartbeat round that confirms leadership', () => {
      const member = startLeader()
        .on(rangeRequest('a'), FROM_CLIENT)
        .on(readTxn(false), { ...FROM_CLIENT, call: 8 })
      const [first] = getSentMessages(startLeader().on(rangeRequest('a'), FROM_CLIENT), MEMBER_2) as unknown as [
        { context: string },
      ]
      expect(first).toMatchObject({ type: 'MsgHeartbeat', context: expect.stringContaining(MEMBER_1) })
      const resp = raftMessage({ type: 'MsgHeartbeatResp', term: 2, context: first.context })
      const confirmed = member.on(resp, { from: MEMBER_2 })
      expect(confirmed.effectsOfType('respond')).toMatchObject([{ call: 7 }])
      expect(confirmed.context.batch?.reads).toMatchObject([{ call: 8 }])
      expect(getResponses(confirmed.on(resp, { from: MEMBER_3 }))).toEqual([])
    })

    test('on a follower requests the read index from the leader', () => {
      const member = startFollower().on(rangeRequest('a'), FROM_CLIENT)
      const [{ context }] = getSentMessages(member, MEMBER_2) as unknown as [{ context: string }]
      const resp = (index: number, name = context): EventObject =>
        raftMessage({ type: 'MsgReadIndexResp', term: 1, index, context: name })
      expect(getResponses(member.on(resp(3, 'another')))).toEqual([])
      expect(getResponses(member.on(resp(3)))).toMatchObject([{ type: 'etcd.response' }])
      const early = member.on(resp(4))
      expect(getResponses(early)).toEqual([])
      const caughtUp = early
        .on(appendMessage({ entries: [logEntry(4, 1)], commit: 4 }), { from: MEMBER_2 })
        .on(DISK_SYNCED)
      expect(getResponses(caughtUp)).toMatchObject([{ revision: 2, reply: { count: 1 } }])
    })

    test('is retried with a new ID, and a response to either attempt is accepted', () => {
      const readWithRetry = (machine: typeof etcdMachine): readonly [string, MemberHarness, string] => {
        const member = startMachine(machine, { name: 'cp-1', members: [MEMBER_1, MEMBER_2, MEMBER_3] }, MEMBER_1)
          .on(DISK_SYNCED)
          .on(heartbeatMessage(1), { from: MEMBER_2 })
          .on(rangeRequest('a'), FROM_CLIENT)
        const again = member.after('ReadIndex retry interval')
        const [[first], [second]] = [
          getSentMessages(member, MEMBER_2),
          getSentMessages(again, MEMBER_2),
        ] as unknown as [[WithReadContext], [WithReadContext]]
        return [first.context, again, second.context]
      }
      const [first, again, second] = readWithRetry(etcdMachine)
      expect(second).not.toBe(first)
      for (const context of [first, second])
        expect(
          getResponses(
            again.on(raftMessage({ type: 'MsgReadIndexResp', term: 1, index: 3, context }), { from: MEMBER_2 }),
          ),
        ).toMatchObject([{ type: 'etcd.response' }])
      const [old, , same] = readWithRetry(createEtcdMachineWithBug('stale-read-index'))
      expect(same).toBe(old)
    })

    test('through a new leader waits for the first commit of its term', () => {
      const readIndexRequest = raftMessage({ type: 'MsgReadIndex', context: 'a read' })
      const early = startNewLeader().on(readIndexRequest, { from: MEMBER_2 })
      expect(early.context.postponed).toHaveLength(1)
      const committed = acknowledgeAppend(early.on(DISK_SYNCED), MEMBER_2, 4)
      expect(getSentMessages(committed, MEMBER_2)).toMatchObject([
        { type: 'MsgHeartbeat', context: 'a read' },
        { type: 'MsgApp' },
      ])
      const resp = raftMessage({ type: 'MsgHeartbeatResp', term: 2, context: 'a read' })
      expect(getSentMessages(committed.on(resp, { from: MEMBER_3 }), MEMBER_2)).toMatchObject([
        { type: 'MsgReadIndexResp', index: 4 },
      ])
    })

    test('fails on a timeout or a leader change', () => {
      const waits = startMember().on(rangeRequest('a'), FROM_CLIENT)
      expect(getResponses(waits.after('request timeout'))).toMatchObject([{ error: 'etcdserver: request timed out' }])
      expect(getResponses(waits.on(heartbeatMessage(1), { from: MEMBER_2 }))).toMatchObject([
        { error: 'etcdserver: leader changed' },
      ])
    })
  })
}
