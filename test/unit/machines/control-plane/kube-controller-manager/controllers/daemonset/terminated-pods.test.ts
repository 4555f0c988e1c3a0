import { expect, test } from 'vitest'
import {
  type FailedPodBackoffs,
  NO_FAILED_POD_BACKOFFS,
  planTerminatedPodRemoval,
} from '#machines/control-plane/kube-controller-manager/controllers/daemonset/terminated-pods'
import { makeDaemonPod, makeDaemonSet } from './fixtures.ts'

const failed = makeDaemonPod('one', 'a', { phase: 'Failed' })
const planAt = (second: number, backOffs: FailedPodBackoffs, pods = [failed], generation = 1) =>
  planTerminatedPodRemoval(makeDaemonSet({}, { observedGeneration: generation }), pods, backOffs, second * 1_000)

test('deletes the first failed pod immediately and later ones on that node after 1, 2, 4 … s', () => {
  const first = planAt(0, NO_FAILED_POD_BACKOFFS)
  expect(first.surplus).toEqual([failed])
  expect(first.events).toMatchObject([
    {
      kind: 'Warning',
      reason: 'FailedDaemonPod',
      message: 'Found failed daemon pod default/one on node a, will try to kill it',
    },
  ])
  const early = planAt(0.5, first.backOffs)
  expect([early.surplus, early.events, early.requeueAfterMs]).toEqual([[], [], 1_000])
  const second = planAt(1, early.backOffs)
  expect([second.surplus.length, planAt(2, second.backOffs).requeueAfterMs]).toEqual([1, 2_000])
  expect(planAt(3, second.backOffs).surplus).toHaveLength(1)
})

test('the backoff is capped at 15 min and resets after 30 min without a failure', () => {
  let [backOffs, now] = [NO_FAILED_POD_BACKOFFS, 0]
  for (let i = 0; i < 12; i++) {
    backOffs = planAt(now, backOffs).backOffs
    now += 900
  }
  expect(planAt(now - 899, backOffs).requeueAfterMs).toBe(900_000)
  expect(planAt(now + 901, backOffs, []).backOffs.size).toBe(0)
})

test('the backoff is tracked per node and generation', () => {
  const { backOffs } = planAt(0, NO_FAILED_POD_BACKOFFS)
  expect(planAt(0, backOffs, [makeDaemonPod('two', 'b', { phase: 'Failed' })]).surplus).toHaveLength(1)
  expect(planAt(0, backOffs, [failed], 2).surplus).toHaveLength(1)
  const others = [failed, makeDaemonPod('two', 'a', { phase: 'Failed' })]
  expect(planAt(1, backOffs, others)).toMatchObject({ surplus: [failed], requeueAfterMs: 2_000 })
})

test('deletes a succeeded pod without backoff', () => {
  const succeededPod = makeDaemonPod('one', 'a', { phase: 'Succeeded' })
  const { surplus, events } = planAt(0, planAt(0, NO_FAILED_POD_BACKOFFS).backOffs, [succeededPod])
  expect(surplus).toEqual([succeededPod])
  expect(events).toMatchObject([
    {
      reason: 'SucceededDaemonPod',
      message: 'Found succeeded daemon pod default/one on node a, will try to delete it',
    },
  ])
})
