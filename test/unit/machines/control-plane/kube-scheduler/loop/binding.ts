/** Tests how the scheduler handles the result of a binding cycle. */
import { describe, expect, test } from 'vitest'
import { createChangeEvent, makeNode, makePodWithRequests } from '#test/support/fixtures/scheduler'
import { getBindingCycleInput, getLoopState, LARGE_NODE, START_TIME_MS, startSyncedScheduler } from './fixtures.ts'

export default (): void => {
  describe('after the binding cycle', () => {
    const assumed = () =>
      startSyncedScheduler([makeNode('node-1')], [makePodWithRequests('web')]).after('scheduling algorithm duration')
    const finished = (bound: boolean, uid = 'uid-web') => ({ type: 'binding.finished', key: 'default/web', uid, bound })
    test('a bound pod leaves the queue and stays in the cache', () => {
      const actor = assumed().on(finished(true))
      expect(actor.context.queue.pods.size).toBe(0)
      expect(actor.context.cache.podStates.has('default/web')).toBe(true)
      const seen = actor.on(
        createChangeEvent(
          'pods',
          makePodWithRequests('web'),
          makePodWithRequests('web', { spec: { nodeName: 'node-1' } }),
        ),
      )
      expect(seen.context.cache.podStates.get('default/web')?.assumed).toBe(false)
      expect(seen.context.cache.nodes.get('node-1')?.requested.milliCpu).toBe(1_000)
    })
    test('a pod whose binding failed is unreserved and backs off', () => {
      const actor = assumed().on(finished(false))
      expect(actor.context.cache.podStates.size).toBe(0)
      expect(actor.context.cache.nodes.get('node-1')?.requested.milliCpu).toBe(0)
      expect(actor.context.queue.pods.get('default/web')?.subQueue).toBe('backingOff')
    })
    test('the result for an earlier pod of the same name is ignored', () => {
      const actor = assumed().on(finished(false, 'uid-of-old'))
      expect(actor.context.cache.podStates.has('default/web')).toBe(true)
      expect(assumed().on(finished(true, 'uid-of-old')).context.queue.pods.size).toBe(1)
    })
    test('a new pod of the same name stops the binding cycle of the old one', () => {
      const again = makePodWithRequests('web', { metadata: { uid: 'uid-again' } })
      const actor = assumed()
        .on(createChangeEvent('pods', makePodWithRequests('web'), undefined))
        .on(createChangeEvent('pods', undefined, again))
      expect(getLoopState(actor)).toBe('loop.scheduling.attempting')
      const after = actor.after('scheduling algorithm duration')
      expect(after.context.cache.podStates.get('default/web')?.info.pod.metadata.uid).toBe('uid-again')
      expect(after.effectsOfType('stop')).toEqual([{ do: 'stop', address: 'binding-cycle/cp/default/web' }])
      expect(after.effectsOfType('spawn')).toHaveLength(1)
    })
    test('a retry stops the failed binding cycle if it is still reporting its failure', () => {
      const again = assumed()
        .on(finished(false))
        .after('backoff queue flush interval', { at: START_TIME_MS + 1_000 })
      expect(again.after('scheduling algorithm duration').effectsOfType('stop')).toEqual([
        { do: 'stop', address: 'binding-cycle/cp/default/web' },
      ])
    })
    test('the rate limiter delays bindings beyond the burst', () => {
      const pods = ['a', 'b', 'c'].map((name) => makePodWithRequests(name))
      let actor = startSyncedScheduler([makeNode('node-1', LARGE_NODE)], pods, { client: { qps: 50, burst: 1 } })
      const waits: number[] = []
      for (const _ of pods) {
        actor = actor.after('scheduling algorithm duration')
        waits.push(getBindingCycleInput(actor).waitMs)
      }
      expect(waits).toEqual([0, 20, 40])
    })
  })
}
