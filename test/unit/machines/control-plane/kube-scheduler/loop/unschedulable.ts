/** Tests how the scheduler reports and retries unschedulable pods. */
import { describe, expect, test } from 'vitest'
import { createChangeEvent, makeNode, makePodWithRequests } from '#test/support/fixtures/scheduler'
import {
  CALL_LOST_EVENT,
  getEventMessages,
  getLoopState,
  getRegionState,
  LARGE_NODE,
  makeApiResponse,
  OVERSIZED_POD,
  START_TIME_MS,
  startSyncedScheduler,
} from './fixtures.ts'

export default (): void => {
  describe('an unschedulable pod', () => {
    const failed = () =>
      startSyncedScheduler([makeNode('node-1')], [makePodWithRequests('web', OVERSIZED_POD)]).after(
        'scheduling algorithm duration',
      )
    const MESSAGE =
      '0/1 nodes are available: 1 Insufficient cpu. preemption: 0/1 nodes are available: 1 No preemption victims found for incoming pod.'
    test('gets a FailedScheduling event and the PodScheduled=False condition', () => {
      const actor = failed()
      expect(getLoopState(actor)).toBe('loop.scheduling.reportingFailure.waitingForRateLimiter')
      expect(getEventMessages(actor)).toEqual([MESSAGE])
      const reporting = actor.after('client rate limit')
      expect(getLoopState(reporting)).toBe('loop.scheduling.reportingFailure.patchingStatus')
      expect(reporting.effectsOfType('call')[0]?.event).toMatchObject({
        verb: 'patch',
        resource: 'pods',
        subresource: 'status',
        name: 'web',
        body: {
          status: {
            conditions: [
              {
                type: 'PodScheduled',
                status: 'False',
                reason: 'Unschedulable',
                message: MESSAGE,
                lastTransitionTime: '1970-01-02T00:00:00Z',
              },
            ],
          },
        },
      })
    })
    test('blocks the loop until the status patch succeeds or fails', () => {
      const reporting = failed().after('client rate limit')
      expect(getLoopState(reporting.on(makeApiResponse(200)))).toBe('loop.idle')
      expect(getLoopState(reporting.on(CALL_LOST_EVENT))).toBe('loop.idle')
      expect(getLoopState(reporting.after('request timeout'))).toBe('loop.idle')
    })
    test('does not get the same condition twice', () => {
      const condition = { type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message: MESSAGE }
      const podWithCondition = makePodWithRequests('web', {
        ...OVERSIZED_POD,
        status: { conditions: [condition] },
      } as object)
      const actor = startSyncedScheduler([makeNode('node-1')], [podWithCondition]).after(
        'scheduling algorithm duration',
      )
      expect([getLoopState(actor), getEventMessages(actor)]).toEqual(['loop.idle', [MESSAGE]])
    })
    test('is retried after its backoff when a suitable node is added', () => {
      const waiting = failed().after('client rate limit').on(makeApiResponse(200))
      expect(waiting.context.queue.unschedulable.values()).toEqual(['default/web'])
      const soon = waiting.on(createChangeEvent('nodes', undefined, makeNode('node-2', LARGE_NODE)), {
        at: START_TIME_MS + 200,
      })
      expect(getRegionState(soon, 'backOffQueue')).toBe('backOffQueue.waitingToFlush')
      const early = soon.after('backoff queue flush interval', { at: START_TIME_MS + 500 })
      expect(getRegionState(early, 'backOffQueue')).toBe('backOffQueue.waitingToFlush')
      const expired = soon.after('backoff queue flush interval', { at: START_TIME_MS + 1_000 })
      expect(getLoopState(expired)).toBe('loop.scheduling.attempting')
      const late = waiting.on(createChangeEvent('nodes', undefined, makeNode('node-2', LARGE_NODE)), {
        at: START_TIME_MS + 1_200,
      })
      expect(getLoopState(late)).toBe('loop.scheduling.attempting')
    })
    test('is retried after five minutes without a cluster event', () => {
      const waiting = failed().after('client rate limit').on(makeApiResponse(200))
      expect(getRegionState(waiting, 'unschedulablePods')).toBe('unschedulablePods.waitingToFlush')
      const early = waiting.after('flush of unschedulable pods', { at: START_TIME_MS + 300_000 })
      expect(getRegionState(early, 'unschedulablePods')).toBe('unschedulablePods.waitingToFlush')
      expect(getLoopState(waiting.after('flush of unschedulable pods', { at: START_TIME_MS + 330_000 }))).toBe(
        'loop.scheduling.attempting',
      )
    })
    test('backs off when the cluster has no nodes', () => {
      const actor = startSyncedScheduler([], [makePodWithRequests('web')]).after('scheduling algorithm duration')
      expect(getEventMessages(actor)).toEqual(['no nodes available to schedule pods'])
      expect(actor.context.queue.pods.get('default/web')?.subQueue).toBe('backingOff')
    })
    test('may be rejected in PreFilter', () => {
      const names = (...values: string[]) => ({ key: 'metadata.name', operator: 'In', values })
      const terms = [{ matchFields: [names('a'), names('b')] }]
      const conflicting = {
        nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: terms } },
      }
      const actor = startSyncedScheduler(
        [makeNode('node-1')],
        [makePodWithRequests('web', { spec: { affinity: conflicting } } as object)],
      )
      expect(getEventMessages(actor.after('scheduling algorithm duration'))).toEqual([
        '0/1 nodes are available: pod affinity terms conflict. preemption: 0/1 nodes are available: 1 Preemption is not helpful for scheduling.',
      ])
    })
    test('backs off after a plugin error', () => {
      const term = { matchExpressions: [{ key: 'gen', operator: 'Gt', values: ['-1'] }] }
      const preferred = { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 1, preference: term }] }
      const invalidPod = makePodWithRequests('web', { spec: { affinity: { nodeAffinity: preferred } } } as object)
      const actor = startSyncedScheduler([makeNode('node-1'), makeNode('node-2')], [invalidPod]).after(
        'scheduling algorithm duration',
      )
      expect(actor.context.attempt?.failure?.reason).toBe('SchedulerError')
      expect(getEventMessages(actor)[0]).toMatch(
        /^running PreScore plugin "NodeAffinity": \[0\]\.matchExpressions\[0\]/,
      )
      expect(actor.context.queue.pods.get('default/web')?.subQueue).toBe('backingOff')
    })
  })
}
