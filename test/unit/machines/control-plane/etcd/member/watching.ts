/** Tests of watch streams. */
import { describe, expect, test } from 'vitest'
import type { EventObject } from 'xstate'
import type { EtcdWatchResponse } from '#protocol/etcd'
import { putRequest } from '#test/support/etcd/test-cluster'
import { buildEvent, DISK_SYNCED, FROM_CLIENT, startMember, startSingleLeader } from './fixtures.ts'

export default () => {
  describe('a watch', () => {
    const watch = (rest: object): EventObject => buildEvent('etcd.Watch', { key: '/a/', rangeEnd: '/a0', ...rest })

    test('receives changes applied after its creation', () => {
      const member = startSingleLeader().on(watch({ prevKv: true }), FROM_CLIENT)
      expect(member.effectsOfType('push')).toMatchObject([{ stream: 7, event: { created: true, revision: 1 } }])
      const notified = member.on(putRequest('/a/x', 1), FROM_CLIENT).on(DISK_SYNCED)
      expect(notified.effectsOfType('push')).toMatchObject([
        { stream: 7, event: { revision: 2, events: [{ type: 'PUT' }] } },
      ])
      expect(member.on(buildEvent('stream.closed', { stream: 7 })).context.watchers.all.size).toBe(0)
    })

    test('from an earlier revision catches up, or is canceled if that was compacted', () => {
      const written = startSingleLeader()
        .on(putRequest('/a/x', 1), FROM_CLIENT)
        .on(DISK_SYNCED)
        .on(putRequest('/a/x', 2), FROM_CLIENT)
        .on(DISK_SYNCED)
      const member = written.on(watch({ startRevision: 2 }), FROM_CLIENT)
      expect(member.state).toContain('catchingUp')
      const caughtUp = member.after('watch sync interval')
      expect(caughtUp.effectsOfType('push')).toMatchObject([{ event: { revision: 3, events: [{}, {}] } }])
      expect(caughtUp.state).toContain('synced')
      const compacted = member.on(buildEvent('etcd.Compact', { revision: 3 }), FROM_CLIENT).on(DISK_SYNCED)
      const canceled = compacted.after('watch sync interval')
      expect(canceled.effectsOfType('push')).toMatchObject([{ event: { canceled: '', compactRevision: 3 } }])
      expect(canceled.effectsOfType('end')).toEqual([{ do: 'end', stream: 7 }])
    })

    test('fragments large historical and live responses only on request', () => {
      const big = (key: string): EventObject => putRequest(key, 'x'.repeat(1_200_000))
      const written = startSingleLeader()
        .on(big('/a/x'), FROM_CLIENT)
        .on(DISK_SYNCED)
        .on(big('/a/y'), FROM_CLIENT)
        .on(DISK_SYNCED)
      const pushesFor = (rest: object) => {
        const opened = written.on(watch({ startRevision: 2, ...rest }), FROM_CLIENT)
        return opened.after('watch sync interval').effectsOfType('push')
      }
      expect(pushesFor({})).toMatchObject([{ event: { events: [{}, {}], revision: 3 } }])
      expect(pushesFor({ fragment: true })).toMatchObject([
        { stream: 7, event: { events: [{}], fragment: true, revision: 3 } },
        { stream: 7, event: { events: [{}], revision: 3 } },
      ])
      // Previous values count too: two of them push the deletion's response over the limit.
      const syncedWatch = written.on(watch({ fragment: true, prevKv: true }), FROM_CLIENT)
      const gone = syncedWatch
        .on(buildEvent('etcd.DeleteRange', { key: '/a/', rangeEnd: '/a0' }), FROM_CLIENT)
        .on(DISK_SYNCED)
      expect(gone.effectsOfType('push').map(({ event: response }) => (response as EtcdWatchResponse).fragment)).toEqual(
        [true, undefined],
      )
      const both = syncedWatch
        .on(putRequest('/a/z'), FROM_CLIENT)
        .on(big('/a/x'), FROM_CLIENT)
        .on(big('/a/y'), FROM_CLIENT)
        .on(DISK_SYNCED)
        .on(DISK_SYNCED)
      expect(both.effectsOfType('push')).toMatchObject([{ event: { revision: 5 } }, { event: { revision: 6 } }])
      expect(both.effectsOfType('push').map(({ event: response }) => (response as EtcdWatchResponse).fragment)).toEqual(
        [undefined, undefined],
      )
    })

    test('on an empty range is canceled immediately', () => {
      const member = startMember().on(watch({ rangeEnd: '/' }), FROM_CLIENT)
      expect(member.effectsOfType('push')).toMatchObject([
        { event: { created: true, canceled: 'mvcc: watcher range is empty' } },
      ])
      expect(member.effectsOfType('end')).toHaveLength(1)
    })

    test('receives progress notifications on request and periodically', () => {
      const member = startSingleLeader().on(watch({ progressNotify: true }), FROM_CLIENT)
      expect(member.effectsOfType('setTimer')).toMatchObject([{ key: 'progress', afterMs: 600_000 }])
      const requested = member.on(buildEvent('etcd.WatchProgress', { key: '/a/' }), FROM_CLIENT)
      expect(requested.effectsOfType('push')).toMatchObject([{ stream: 7, event: { revision: 1, events: [] } }])
      expect(member.on(buildEvent('progress.due')).effectsOfType('push')).toHaveLength(1)
      expect(startMember().on(buildEvent('progress.due')).effects).toEqual([])
    })
  })
}
