import { describe, expect, test } from 'vitest'
import { assumePod, upsertCachedNode } from '#machines/control-plane/kube-scheduler/cache/cache'
import { toPodInfo } from '#machines/control-plane/kube-scheduler/cache/pod-info'
import { findNodesThatFitPod, runPreFilterPlugins } from '#machines/control-plane/kube-scheduler/framework/find-nodes'
import { DEFAULT_SCHEDULER_PROFILE } from '#machines/control-plane/kube-scheduler/framework/profile'
import {
  addPodToQueue,
  EMPTY_SCHEDULING_QUEUE,
  popNextPod,
  type QueuedPod,
  type SchedulingQueue,
} from '#machines/control-plane/kube-scheduler/queue/queue'
import {
  createSchedulerContext,
  getInFlightPod,
  scoreAndSelectHost,
  startSchedulingAttempt,
} from '#machines/control-plane/kube-scheduler/scheduling-cycle'
import { makeNode, makePodWithRequests, makeSchedulerCache } from '#test/support/fixtures/scheduler'

const [queued, queue] = popNextPod(addPodToQueue(EMPTY_SCHEDULING_QUEUE, makePodWithRequests('web'), 0)) as readonly [
  QueuedPod,
  SchedulingQueue,
]

describe('a scheduling attempt', () => {
  test('applies only to the in-flight pod with the same UID', () => {
    expect(getInFlightPod(queue, startSchedulingAttempt(queued, [DEFAULT_SCHEDULER_PROFILE]))?.key).toBe('default/web')
    expect(
      getInFlightPod(queue, { ...startSchedulingAttempt(queued, [DEFAULT_SCHEDULER_PROFILE]), uid: 'other' }),
    ).toBeUndefined()
    expect(
      getInFlightPod(EMPTY_SCHEDULING_QUEUE, startSchedulingAttempt(queued, [DEFAULT_SCHEDULER_PROFILE])),
    ).toBeUndefined()
    expect(getInFlightPod(queue, undefined)).toBeUndefined()
  })
  test('breaks score ties randomly but deterministically for a given seed', () => {
    const snapshot = makeSchedulerCache(['a', 'b', 'c'].map((name) => makeNode(name)))
    const info = toPodInfo(makePodWithRequests('web'))
    const pre = runPreFilterPlugins(info, snapshot)
    const attempt = {
      ...startSchedulingAttempt(queued, [DEFAULT_SCHEDULER_PROFILE]),
      snapshot,
      filtered: findNodesThatFitPod(info, snapshot, pre, 0, DEFAULT_SCHEDULER_PROFILE),
    }
    const picks = Array.from({ length: 40 }, (_, seed) => scoreAndSelectHost(attempt, seed).node)
    expect(new Set(picks)).toEqual(new Set(['a', 'b', 'c']))
    expect(scoreAndSelectHost(attempt, 7)).toEqual(scoreAndSelectHost(attempt, 7))
    const second = { ...attempt, ordinal: 2 }
    expect(picks).not.toEqual(Array.from({ length: 40 }, (_, seed) => scoreAndSelectHost(second, seed).node))
  })
  test('uses default settings unless they are overridden', () => {
    const input = { apiserver: 'a', user: { name: 'u', groups: [] }, recorder: 'r' }
    expect(createSchedulerContext(input, 5)).toMatchObject({
      startedAt: 5,
      profiles: [DEFAULT_SCHEDULER_PROFILE],
      client: { qps: 50, burst: 100 },
    })
    expect(createSchedulerContext({ ...input, profile: { percentageOfNodesToScore: 7 } }, 0).profiles).toMatchObject([
      { percentageOfNodesToScore: 7 },
    ])
    const backOff = { initialMs: 5, maxMs: 50 }
    expect(createSchedulerContext({ ...input, backOff, profiles: [] }, 0)).toMatchObject({
      queue: { backOff },
      profiles: [],
    })
  })
  test('uses the profile that the pod names', () => {
    const customProfile = { ...DEFAULT_SCHEDULER_PROFILE, schedulerName: 'mine' }
    const named = { ...queued, pod: makePodWithRequests('web', { spec: { schedulerName: 'mine' } }) }
    expect(startSchedulingAttempt(named, [DEFAULT_SCHEDULER_PROFILE, customProfile]).profile).toBe(customProfile)
    expect(startSchedulingAttempt(named, []).profile).toBe(DEFAULT_SCHEDULER_PROFILE)
  })
  test('an assumed pod is on one node only', () => {
    const cache = upsertCachedNode(makeSchedulerCache([makeNode('a')]), makeNode('b'))
    const twice = assumePod(
      assumePod(cache, toPodInfo(makePodWithRequests('web')), 'a'),
      toPodInfo(makePodWithRequests('web')),
      'b',
    )
    expect(twice.nodes.get('a')?.pods.size).toBe(0)
  })
})
