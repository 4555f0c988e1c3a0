import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import {
  addPodToQueue,
  addUnschedulablePod,
  calculatePodBackoffMs,
  deleteQueuedPod,
  EMPTY_SCHEDULING_QUEUE,
  flushBackoffQueue,
  flushUnschedulablePods,
  getNextUnschedulableFlushTime,
  listPodsRejectedByPlugins,
  movePodToActiveOrBackoffQueue,
  popNextPod,
  type SchedulingQueue,
  updateQueuedPod,
} from '#machines/control-plane/kube-scheduler/queue/queue'
import { makePodWithRequests } from '#test/support/fixtures/scheduler'

const peekKey = (queue: SchedulingQueue) => popNextPod(queue)?.[0].key
const pop = (queue: SchedulingQueue): SchedulingQueue => popNextPod(queue)?.[1] ?? queue
const queueWithRejectedPod = (plugins: readonly string[], at = 0) =>
  addUnschedulablePod(pop(addPodToQueue(EMPTY_SCHEDULING_QUEUE, makePodWithRequests('a'), 0)), 'default/a', plugins, at)
const getSubQueue = (queue: SchedulingQueue, key = 'default/a') => queue.pods.get(key)?.subQueue

describe('the scheduling queue', () => {
  test('pops the highest priority first, then the oldest', () => {
    const low = addPodToQueue(
      addPodToQueue(EMPTY_SCHEDULING_QUEUE, makePodWithRequests('b'), 5),
      makePodWithRequests('a'),
      10,
    )
    expect(peekKey(low)).toBe('default/b')
    expect(peekKey(addPodToQueue(low, makePodWithRequests('c', { spec: { priority: 1 } }), 20))).toBe('default/c')
    expect(peekKey(addPodToQueue(low, makePodWithRequests('d', { spec: { priority: -1 } }), 0))).toBe('default/b')
    expect(popNextPod(EMPTY_SCHEDULING_QUEUE)).toBeUndefined()
  })
  test('pods added at the same time are popped in insertion order', () => {
    const both = addPodToQueue(
      addPodToQueue(EMPTY_SCHEDULING_QUEUE, makePodWithRequests('z'), 0),
      makePodWithRequests('a'),
      0,
    )
    expect(peekKey(both)).toBe('default/z')
  })
  test.each([
    [0, 0],
    [1, 1_000],
    [2, 2_000],
    [3, 4_000],
    [4, 8_000],
    [5, 10_000],
    [40, 10_000],
  ])('after %i attempts a pod backs off for %i ms', (attempts, ms) => {
    expect(calculatePodBackoffMs(attempts)).toBe(ms)
  })
  test('after an error a pod backs off from the end of its attempt', () => {
    const queue = queueWithRejectedPod([], 300)
    expect(getSubQueue(queue)).toBe('backingOff')
    expect(getSubQueue(flushBackoffQueue(queue, 1_299))).toBe('backingOff')
    expect(getSubQueue(flushBackoffQueue(queue, 1_300))).toBe('active')
  })
  test('a rejected pod stays unschedulable until an event moves it', () => {
    const queue = queueWithRejectedPod(['NodeAffinity'])
    expect(getSubQueue(queue)).toBe('unschedulable')
    expect(listPodsRejectedByPlugins(queue, ['NodeAffinity', 'NodePorts'])).toEqual(['default/a'])
    expect(listPodsRejectedByPlugins(queue, ['NodePorts'])).toEqual([])
    expect(getSubQueue(movePodToActiveOrBackoffQueue(queue, 'default/a', 500))).toBe('backingOff')
    expect(getSubQueue(movePodToActiveOrBackoffQueue(queue, 'default/a', 1_000))).toBe('active')
    expect(movePodToActiveOrBackoffQueue(EMPTY_SCHEDULING_QUEUE, 'default/a', 0)).toBe(EMPTY_SCHEDULING_QUEUE)
  })
  test('an unschedulable pod is flushed after five minutes', () => {
    const queue = queueWithRejectedPod(['NodeAffinity'])
    expect(getNextUnschedulableFlushTime(queue)).toBe(300_000)
    expect(getNextUnschedulableFlushTime(EMPTY_SCHEDULING_QUEUE)).toBeUndefined()
    expect(getSubQueue(flushUnschedulablePods(queue, 300_000))).toBe('unschedulable')
    expect(getSubQueue(flushUnschedulablePods(queue, 300_001))).toBe('active')
  })
  test('a gated pod is never flushed', () => {
    const queue = addPodToQueue(EMPTY_SCHEDULING_QUEUE, makePodWithRequests('a'), 0, 'SchedulingGates')
    expect(getSubQueue(flushUnschedulablePods(queue, 1_000_000))).toBe('gated')
    expect(getSubQueue(movePodToActiveOrBackoffQueue(queue, 'default/a', 0))).toBe('active')
  })
  test('an update does not move a pod, and a deletion removes it from its sub-queue', () => {
    const queue = addPodToQueue(EMPTY_SCHEDULING_QUEUE, makePodWithRequests('a'), 0)
    const labelled = updateQueuedPod(queue, makePodWithRequests('a', { metadata: { labels: { x: 'y' } } } as object))
    expect(labelled.pods.get('default/a')?.pod.metadata.labels).toEqual({ x: 'y' })
    expect(updateQueuedPod(EMPTY_SCHEDULING_QUEUE, makePodWithRequests('a'))).toBe(EMPTY_SCHEDULING_QUEUE)
    expect(deleteQueuedPod(queue, 'default/a').active.size).toBe(0)
    expect(deleteQueuedPod(queue, 'default/b')).toBe(queue)
    expect(addUnschedulablePod(queue, 'default/a', [], 0)).toBe(queue)
  })
})

test('after any sequence of operations a pod is in exactly one sub-queue', async () => {
  const step = fc.record({ what: fc.nat(6), pod: fc.nat(3) })
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 40 }), (steps) => {
      let queue = EMPTY_SCHEDULING_QUEUE
      steps.forEach(({ what, pod: n }, at) => {
        const key = `default/p${n}`
        const ms = at * 400
        const changes = [
          () => addPodToQueue(queue, makePodWithRequests(`p${n}`), ms),
          () => pop(queue),
          () => addUnschedulablePod(queue, key, ['NodeAffinity', 'NodePorts'], ms),
          () => addUnschedulablePod(queue, key, [], ms),
          () => movePodToActiveOrBackoffQueue(queue, key, ms),
          () => flushBackoffQueue(queue, ms),
          () => deleteQueuedPod(queue, key),
        ]
        queue = (changes[what] as () => SchedulingQueue)()
      })
      const { active, backingOff, unschedulable } = queue
      const queuedKeys = [...active.values(), ...backingOff.values(), ...unschedulable.values()].sort()
      expect(new Set(queuedKeys).size).toBe(queuedKeys.length)
      const expected = queue.pods.entries().filter(([, { subQueue }]) => subQueue !== 'inFlight')
      expect(queuedKeys).toEqual(expected.map(([key]) => key).sort())
      expect(listPodsRejectedByPlugins(queue, ['NodePorts'])).toEqual(unschedulable.values().sort())
    }),
    { numRuns: 60 },
  )
})
