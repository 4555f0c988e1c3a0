import { expect, test } from 'vitest'
import {
  applyAlarmRequest,
  checkEtcdAlarms,
  computeEtcdBackendQuotaCost,
} from '#machines/control-plane/etcd/maintenance/alarms'
import type { AlarmRequest } from '#protocol/etcd-admin'
import type { RaftWriteRequest } from '#protocol/raft'

const alarm = (action: AlarmRequest['action'], memberId: number, kind: AlarmRequest['alarm']): AlarmRequest => ({
  type: 'etcd.Alarm',
  action,
  memberId,
  alarm: kind,
})
const put: RaftWriteRequest = { type: 'etcd.Put', key: 'k', value: 'four' }
const nospace = { memberId: 1, alarm: 'nospace' } as const
const corrupt = { memberId: 2, alarm: 'corrupt' } as const

test('activates an alarm once, lists alarms by kind and disarms them by member ID', () => {
  expect(applyAlarmRequest([], alarm('activate', 1, 'nospace'))).toEqual([[nospace], [nospace]])
  expect(applyAlarmRequest([nospace], alarm('activate', 1, 'nospace'))).toEqual([[nospace], [nospace]])
  expect(applyAlarmRequest([nospace], alarm('activate', 1, 'none'))).toEqual([[nospace], []])
  expect(applyAlarmRequest([nospace, corrupt], alarm('get', 0, 'none'))[1]).toEqual([nospace, corrupt])
  expect(applyAlarmRequest([nospace, corrupt], alarm('get', 0, 'corrupt'))[1]).toEqual([corrupt])
  expect(applyAlarmRequest([nospace], alarm('deactivate', 0, 'nospace'))).toEqual([[nospace], []])
  expect(applyAlarmRequest([nospace], alarm('deactivate', 1, 'nospace'))).toEqual([[], [nospace]])
})

test('NOSPACE blocks writes that add data, and CORRUPT blocks all store writes', () => {
  const remove: RaftWriteRequest = { type: 'etcd.DeleteRange', key: 'k' }
  expect(checkEtcdAlarms([], put)).toBeUndefined()
  expect(checkEtcdAlarms([nospace], put)?.error).toContain('space exceeded')
  expect(checkEtcdAlarms([nospace], { type: 'etcd.LeaseGrant', id: 1, ttlSeconds: 5 })?.code).toBe(8)
  expect(checkEtcdAlarms([nospace], remove)).toBeUndefined()
  expect(checkEtcdAlarms([corrupt], remove)?.error).toBe('etcdserver: corrupt cluster')
  expect(checkEtcdAlarms([corrupt], alarm('get', 0, 'none'))).toBeUndefined()
})

test('a transaction costs as much as its larger branch', () => {
  expect(computeEtcdBackendQuotaCost(put)).toBe(256 + 1 + 4)
  const two = { type: 'etcd.Txn' as const, compare: [], success: [put, put], failure: [put] }
  expect(computeEtcdBackendQuotaCost(two)).toBe(2 * 261)
  expect(computeEtcdBackendQuotaCost({ type: 'etcd.Txn', compare: [], success: [], failure: [two] })).toBe(2 * 261)
})
