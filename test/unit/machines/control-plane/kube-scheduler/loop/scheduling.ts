/** Tests the scheduling loop from popping a pod to starting its binding cycle. */
import { describe, expect, test } from 'vitest'
import { createChangeEvent, createListEvent, makeNode, makePodWithRequests } from '#test/support/fixtures/scheduler'
import {
  getBindingCycleInput,
  getEventMessages,
  getLoopState,
  startScheduler,
  startSyncedScheduler,
} from './fixtures.ts'

export default (): void => {
  describe('the scheduling loop', () => {
    test('does not schedule until all informer caches are synced', () => {
      const actor = startScheduler().on(createListEvent('pods', [makePodWithRequests('web')]))
      expect(getLoopState(actor)).toBe('loop.waitingForCaches')
      expect(getLoopState(startSyncedScheduler([], []))).toBe('loop.idle')
    })
    test('assumes a pod on its node and starts a binding cycle', () => {
      const actor = startSyncedScheduler([makeNode('node-1')], [makePodWithRequests('web')])
      expect(getLoopState(actor)).toBe('loop.scheduling.attempting')
      const after = actor.after('scheduling algorithm duration')
      expect(getLoopState(after)).toBe('loop.idle')
      expect(after.effectsOfType('spawn')).toMatchObject([
        {
          address: 'binding-cycle/cp/default/web',
          machine: 'binding-cycle',
          input: { node: 'node-1', key: 'default/web', waitMs: 0 },
        },
      ])
      expect(after.context.cache.podStates.get('default/web')).toMatchObject({ node: 'node-1', assumed: true })
      expect(after.context.attempt).toBeUndefined()
    })
    test('accounts for assumed pods when scheduling the next pod', () => {
      const three = { spec: { containers: [{ name: 'main', resources: { requests: { cpu: '3' } } }] } }
      const actor = startSyncedScheduler(
        [makeNode('node-1'), makeNode('node-2')],
        [makePodWithRequests('a', three), makePodWithRequests('b', three)],
      )
      const first = actor.after('scheduling algorithm duration')
      const second = first.after('scheduling algorithm duration')
      const nodes = [first, second].map((step) => getBindingCycleInput(step).node)
      expect(nodes.sort()).toEqual(['node-1', 'node-2'])
    })
    test('schedules the higher-priority pod first', () => {
      const actor = startSyncedScheduler(
        [makeNode('node-1')],
        [makePodWithRequests('low'), makePodWithRequests('high', { spec: { priority: 10 } })],
      )
      expect(actor.context.attempt?.key).toBe('default/high')
      expect(actor.after('scheduling algorithm duration').context.attempt?.key).toBe('default/low')
    })
    test('ignores pods of other schedulers', () => {
      const actor = startSyncedScheduler(
        [makeNode('node-1')],
        [makePodWithRequests('web', { spec: { schedulerName: 'mine' } })],
      )
      expect(getLoopState(actor)).toBe('loop.idle')
      const customScheduler = startSyncedScheduler(
        [makeNode('node-1')],
        [makePodWithRequests('web', { spec: { schedulerName: 'mine' } })],
        {
          profile: { schedulerName: 'mine' },
        },
      )
      expect(getLoopState(customScheduler)).toBe('loop.scheduling.attempting')
    })
    test('drops a pod that was deleted or bound during the attempt', () => {
      const actor = startSyncedScheduler([makeNode('node-1')], [makePodWithRequests('web')])
      const deleted = actor
        .on(createChangeEvent('pods', makePodWithRequests('web'), undefined))
        .after('scheduling algorithm duration')
      expect([getLoopState(deleted), deleted.effectsOfType('spawn').length]).toEqual(['loop.idle', 0])
      const bound = actor
        .on(
          createChangeEvent(
            'pods',
            makePodWithRequests('web'),
            makePodWithRequests('web', { spec: { nodeName: 'node-1' } }),
          ),
        )
        .after('scheduling algorithm duration')
      expect([getLoopState(bound), bound.effectsOfType('spawn').length, bound.context.queue.pods.size]).toEqual([
        'loop.idle',
        0,
        0,
      ])
    })
    test('does not schedule a pod that is being deleted', () => {
      const terminating = makePodWithRequests('web', { metadata: { deletionTimestamp: '2026-01-01T00:00:00Z' } })
      const after = startSyncedScheduler([makeNode('node-1')], [terminating]).after('scheduling algorithm duration')
      expect(getLoopState(after)).toBe('loop.idle')
      expect(getEventMessages(after)).toEqual(['skip schedule deleting pod: default/web'])
      expect(after.context.queue.pods.size).toBe(0)
    })
    test('does not schedule a pod until its last scheduling gate is removed', () => {
      const gated = makePodWithRequests('web', { spec: { schedulingGates: [{ name: 'example.com/quota' }] } })
      const actor = startSyncedScheduler([makeNode('node-1')], [gated])
      expect(getLoopState(actor)).toBe('loop.idle')
      expect(actor.context.queue.pods.get('default/web')?.subQueue).toBe('gated')
      expect(getLoopState(actor.on(createChangeEvent('pods', gated, makePodWithRequests('web'))))).toBe(
        'loop.scheduling.attempting',
      )
    })
  })
}
