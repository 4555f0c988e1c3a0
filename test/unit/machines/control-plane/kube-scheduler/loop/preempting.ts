/** Tests preemption in the scheduler machine. */
import { describe, expect, test } from 'vitest'
import { createChangeEvent, makeNode, makePodWithRequests } from '#test/support/fixtures/scheduler'
import {
  CALL_LOST_EVENT,
  getBindingCycleInput,
  getEventMessages,
  getLoopState,
  makeApiResponse,
  type SchedulerHarness,
  START_TIME_MS,
  startSyncedScheduler,
} from './fixtures.ts'

export default (): void => {
  describe('a preempting pod', () => {
    const low = (name: string, overrides: object = {}) =>
      makePodWithRequests(name, { spec: { nodeName: 'node-1', containers: main('2') }, ...overrides } as object)
    const main = (cpu: string) => [{ name: 'main', resources: { requests: { cpu } } }]
    const high = makePodWithRequests('high', { spec: { priority: 10, containers: main('4') } } as object)
    const startPreemption = (pods: readonly object[] = [], others: Readonly<Record<string, readonly object[]>> = {}) =>
      startSyncedScheduler([makeNode('node-1')], [low('low-1'), low('low-2'), high, ...pods], {}, others).after(
        'scheduling algorithm duration',
      )
    const evicted = (key: string, error?: string) => ({ type: 'eviction.finished', key: `default/${key}`, error })
    const finishEvictions = (actor: SchedulerHarness) => actor.on(evicted('low-1')).on(evicted('low-2'))

    test('has all its victims evicted concurrently', () => {
      const actor = startPreemption()
      expect(getLoopState(actor)).toBe('loop.scheduling.preempting.evicting')
      expect(
        actor
          .effectsOfType('spawn')
          .map(({ address, input }) => [address, (input as { sendTimes: number[] }).sendTimes]),
      ).toEqual([
        ['eviction/cp/default/low-2', [START_TIME_MS, START_TIME_MS]],
        ['eviction/cp/default/low-1', [START_TIME_MS, START_TIME_MS]],
      ])
      expect(getLoopState(actor.on(evicted('low-1')))).toBe('loop.scheduling.preempting.evicting')
    })
    test('is nominated in memory immediately and then in its status', () => {
      const actor = finishEvictions(startPreemption())
      expect(getLoopState(actor)).toBe('loop.scheduling.reportingFailure.waitingForRateLimiter')
      expect(getEventMessages(actor)).toEqual(['0/1 nodes are available: 1 Insufficient cpu.'])
      expect(actor.context.cache.nominations.nodes.get('default/high')).toBe('node-1')
      expect(actor.after('client rate limit').effectsOfType('call')[0]?.event).toMatchObject({
        body: { status: { nominatedNodeName: 'node-1', conditions: [{ reason: 'Unschedulable' }] } },
      })
    })
    test('is bound to its nominated node once the victims are deleted', () => {
      const nominee = { ...high, status: { nominatedNodeName: 'node-1' } }
      const waiting = finishEvictions(startPreemption())
        .after('client rate limit')
        .on(makeApiResponse(200))
        .on(createChangeEvent('pods', high, nominee))
      const free = waiting
        .on(createChangeEvent('pods', low('low-1'), undefined), { at: START_TIME_MS + 2_000 })
        .on(createChangeEvent('pods', low('low-2'), undefined), { at: START_TIME_MS + 2_000 })
      const bound = free.after('scheduling algorithm duration')
      expect(getBindingCycleInput(bound)).toMatchObject({ key: 'default/high', node: 'node-1' })
      expect(bound.context.cache.nominations.nodes.size).toBe(0)
    })
    test('is requeued if a victim was deleted during the attempt', () => {
      const soon = startPreemption().on(createChangeEvent('pods', low('low-1'), undefined))
      expect(finishEvictions(soon).context.queue.pods.get('default/high')?.subQueue).toBe('backingOff')
      expect(finishEvictions(startPreemption()).context.queue.pods.get('default/high')?.subQueue).toBe('unschedulable')
      const labelled = { ...high, metadata: { ...high.metadata, labels: { a: 'b' } } }
      expect(
        finishEvictions(startPreemption().on(createChangeEvent('pods', high, labelled))).context.attempt
          ?.inFlightEvents,
      ).toHaveLength(1)
    })
    test('is not requeued if it was deleted during the attempt', () => {
      const gone = finishEvictions(startPreemption().on(createChangeEvent('pods', high, undefined)))
      expect([gone.context.queue.pods.size, gone.context.cache.nominations.nodes.size]).toEqual([0, 0])
    })
    test('is not nominated if an eviction fails', () => {
      const actor = startPreemption().on(evicted('low-1', 'not allowed')).on(evicted('low-2', 'nor this'))
      expect(getEventMessages(actor)).toEqual(['0/1 nodes are available: 1 Insufficient cpu. preemption: not allowed'])
      expect(actor.context.cache.nominations.nodes.size).toBe(0)
    })
    test('clears the nominations of lower-priority pods', () => {
      const nominee = makePodWithRequests('mid', {
        spec: { priority: 5, containers: main('4') },
        status: { nominatedNodeName: 'node-1' },
      } as object)
      const actor = finishEvictions(startPreemption([nominee]))
      expect(getLoopState(actor)).toBe('loop.scheduling.preempting.waitingForRateLimiter')
      const clearing = actor.after('client rate limit')
      expect(clearing.effectsOfType('call')[0]?.event).toMatchObject({
        name: 'mid',
        body: { status: { nominatedNodeName: null } },
      })
      expect(getLoopState(clearing.on(makeApiResponse(200)))).toBe(
        'loop.scheduling.reportingFailure.waitingForRateLimiter',
      )
      expect(getLoopState(clearing.on(CALL_LOST_EVENT))).toBe('loop.scheduling.reportingFailure.waitingForRateLimiter')
      expect(getLoopState(clearing.after('request timeout'))).toBe(
        'loop.scheduling.reportingFailure.waitingForRateLimiter',
      )
    })
    test('loses its nomination when preemption can no longer help', () => {
      const cordoned = { ...makeNode('node-1'), spec: { unschedulable: true } }
      const actor = startSyncedScheduler([cordoned], [{ ...high, status: { nominatedNodeName: 'node-1' } }]).after(
        'scheduling algorithm duration',
      )
      expect(actor.after('client rate limit').effectsOfType('call')[0]?.event).toMatchObject({ name: 'high' })
      expect(actor.context.attempt?.nominate).toBe('')
    })
  })
}
