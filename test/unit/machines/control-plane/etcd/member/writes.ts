/** Tests of client write requests. */
import { describe, expect, test } from 'vitest'
import { putRequest, rangeRequest } from '#test/support/etcd/test-cluster'
import {
  buildEvent,
  DISK_SYNCED,
  FROM_CLIENT,
  getResponses,
  START_TIME_MS,
  startMember,
  startSingleLeader,
} from './fixtures.ts'

export default () => {
  describe('a request', () => {
    const emptyTxn = { compare: [], success: [], failure: [] }
    test('is rejected immediately if malformed', () => {
      const malformed = [
        putRequest(''),
        buildEvent('etcd.DeleteRange', { key: '' }),
        rangeRequest(''),
        buildEvent('etcd.Txn', { ...emptyTxn, success: [putRequest('a'), putRequest('a')] }),
      ]
      for (const request of malformed)
        expect(getResponses(startMember().on(request, FROM_CLIENT))).toMatchObject([{ type: 'etcd.failed', code: 3 }])
    })

    test('fails on timeout and is no longer proposed', () => {
      const member = startMember()
        .on(putRequest('a'), FROM_CLIENT)
        .on(putRequest('b'), { ...FROM_CLIENT, call: 8, at: START_TIME_MS + 1_000 })
      const timedOut = member.on(buildEvent('request.overdue'), { at: START_TIME_MS + 7_000 })
      expect(timedOut.effectsOfType('respond')).toMatchObject([
        { call: 7, event: { code: 4, error: 'context deadline exceeded' } },
      ])
      expect(timedOut.effectsOfType('setTimer')).toMatchObject([{ key: 'overdue', afterMs: 1_000 }])
      expect(timedOut.context.proposals).toHaveLength(1)
    })

    test('goes through the log if it is a delete, a transaction or a compaction', () => {
      let member = startSingleLeader().on(putRequest('a'), FROM_CLIENT).on(DISK_SYNCED)
      member = member.on(buildEvent('etcd.DeleteRange', { key: 'a' }), FROM_CLIENT).on(DISK_SYNCED)
      expect(getResponses(member)).toMatchObject([{ revision: 3, reply: { deleted: 1 } }])
      member = member
        .on(buildEvent('etcd.Txn', { ...emptyTxn, success: [putRequest('b')] }), FROM_CLIENT)
        .on(DISK_SYNCED)
      expect(getResponses(member)).toMatchObject([{ revision: 4, reply: { succeeded: true } }])
      member = member.on(buildEvent('etcd.Compact', { revision: 3 }), FROM_CLIENT).on(DISK_SYNCED)
      expect(getResponses(member)).toMatchObject([{ revision: 4, reply: {} }])
    })
  })
}
