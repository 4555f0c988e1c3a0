import { describe, expect, test } from 'vitest'
import {
  addWorkQueueKey,
  addWorkQueueKeyAfter,
  createWorkQueue,
  enqueueKeyWithElapsedDelay,
  forgetWorkQueueKey,
  getNextWorkQueueKey,
  markWorkQueueKeyDone,
  numRequeues,
  recordWorkQueueKeyFailure,
} from '#client/work-queue'

describe('the work queue', () => {
  test('holds a key once, however often it is added', () => {
    const queue = addWorkQueueKey(addWorkQueueKey(addWorkQueueKey(createWorkQueue(0), 'a'), 'b'), 'a')
    const [first, rest] = getNextWorkQueueKey(queue) ?? []
    expect(first).toBe('a')
    const [second, none] = getNextWorkQueueKey(rest ?? createWorkQueue(0)) ?? []
    expect(second).toBe('b')
    expect(getNextWorkQueueKey(none ?? createWorkQueue(0))).toBeUndefined()
  })

  test('holds back a key added during processing until it is marked done', () => {
    const [, processing] = getNextWorkQueueKey(addWorkQueueKey(createWorkQueue(0), 'a')) ?? []
    if (processing === undefined) throw new Error('Expected a queued key')
    const dirty = addWorkQueueKey(addWorkQueueKey(processing, 'a'), 'a')
    expect(getNextWorkQueueKey(dirty)).toBeUndefined()
    const again = markWorkQueueKeyDone(dirty, 'a')
    expect(again.processingCount).toBe(0)
    expect(getNextWorkQueueKey(again)?.[0]).toBe('a')
    expect(getNextWorkQueueKey(markWorkQueueKeyDone(processing, 'a'))).toBeUndefined()
  })

  test('keeps the earliest of several delayed adds', () => {
    const [queue, first] = addWorkQueueKeyAfter(createWorkQueue(0), 'a', 1_000, 0)
    expect(first).toBe(1_000)
    expect(addWorkQueueKeyAfter(queue, 'a', 2_000, 0)[1]).toBeUndefined()
    expect(addWorkQueueKeyAfter(queue, 'a', 200, 0)[1]).toBe(200)
    expect(getNextWorkQueueKey(enqueueKeyWithElapsedDelay(queue, 'a'))?.[0]).toBe('a')
    expect(enqueueKeyWithElapsedDelay(queue, 'a').due.size).toBe(0)
  })

  test('doubles the backoff from 5 ms to 1000 s and resets it on forget', () => {
    let queue = createWorkQueue(0)
    const waits: number[] = []
    for (let i = 0; i < 20; i++) {
      // The failures are far enough apart that the shared token bucket adds no delay.
      const [next, ms] = recordWorkQueueKeyFailure(queue, 'a', i * 10_000_000)
      queue = next
      waits.push(ms)
    }
    expect(waits.slice(0, 5)).toEqual([5, 10, 20, 40, 80])
    expect(waits[19]).toBe(1_000_000)
    expect(numRequeues(queue, 'a')).toBe(20)
    expect(numRequeues(forgetWorkQueueKey(queue, 'a'), 'a')).toBe(0)
    expect(forgetWorkQueueKey(queue, 'b')).toBe(queue)
  })

  test('limits retries across all keys to a burst of 100, then 10 per second', () => {
    let queue = createWorkQueue(0)
    let last = 0
    for (let i = 0; i < 102; i++) [queue, last] = recordWorkQueueKeyFailure(queue, `${i}`, 0)
    expect(last).toBe(200)
  })
})
