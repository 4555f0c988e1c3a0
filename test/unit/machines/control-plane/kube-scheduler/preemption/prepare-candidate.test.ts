import { expect, test } from 'vitest'
import { toPodInfo } from '#machines/control-plane/kube-scheduler/cache/pod-info'
import { DEFAULT_SCHEDULER_PROFILE } from '#machines/control-plane/kube-scheduler/framework/profile'
import type { PreemptionCandidate } from '#machines/control-plane/kube-scheduler/preemption/dry-run'
import type { VictimEvictionInput } from '#machines/control-plane/kube-scheduler/preemption/eviction'
import type { PostFilterResult } from '#machines/control-plane/kube-scheduler/preemption/post-filter'
import {
  recordEvictionResult,
  selectPreemptionCandidate,
  startVictimEvictions,
} from '#machines/control-plane/kube-scheduler/preemption/prepare-candidate'
import {
  addPodToQueue,
  EMPTY_SCHEDULING_QUEUE,
  popNextPod,
  type QueuedPod,
  type SchedulingQueue,
} from '#machines/control-plane/kube-scheduler/queue/queue'
import {
  createSchedulerContext,
  type SchedulingAttempt,
  startSchedulingAttempt,
} from '#machines/control-plane/kube-scheduler/scheduling-cycle'
import { makePodWithRequests } from '#test/support/fixtures/scheduler'

const [queued] = popNextPod(addPodToQueue(EMPTY_SCHEDULING_QUEUE, makePodWithRequests('high'), 0)) as readonly [
  QueuedPod,
  SchedulingQueue,
]
const candidate = (node: string, ...names: string[]): PreemptionCandidate => ({
  node,
  violations: 0,
  victims: names.map((name) => toPodInfo(makePodWithRequests(name))),
})
const best = [candidate('a', 'p', 'q'), candidate('b', 'r')]
const attempt = {
  ...startSchedulingAttempt(queued, [DEFAULT_SCHEDULER_PROFILE]),
  postFiltered: { best } as unknown as PostFilterResult,
} as SchedulingAttempt

test('picks a lowest-cost candidate randomly but deterministically for a given seed', () => {
  const nodes = Array.from({ length: 40 }, (_, seed) => selectPreemptionCandidate(attempt, seed).nominate)
  expect(new Set(nodes)).toEqual(new Set(['a', 'b']))
  expect(selectPreemptionCandidate(attempt, 3)).toEqual(selectPreemptionCandidate(attempt, 3))
})
test('each victim uses two rate limiter tokens', () => {
  const input = { apiserver: 'a', user: { name: 'u', groups: [] }, recorder: 'r', client: { qps: 50, burst: 1 } }
  const selected = { ...attempt, node: 'a' }
  const [change, effects] = startVictimEvictions(
    { ...createSchedulerContext(input, 0), attempt: selected },
    'scheduler/cp',
    { at: 1_000_000, skewMs: 0 },
  )
  const sendTimes = effects.map((effect) => (effect as unknown as { input: VictimEvictionInput }).input.sendTimes)
  expect(sendTimes.flat().map((time) => time - 1_000_000)).toEqual([0, 20, 40, 60])
  expect(change.client).toBeDefined()
})
test('the first error is kept', () => {
  const afterFirst = recordEvictionResult(
    { ...attempt, evicting: ['x', 'y'] },
    { type: 'eviction.finished', key: 'x', error: 'no' },
  )
  expect([afterFirst.evicting, afterFirst.evictionError]).toEqual([['y'], 'no'])
  expect(recordEvictionResult(afterFirst, { type: 'eviction.finished', key: 'y', error: 'nor' }).evictionError).toBe(
    'no',
  )
})
