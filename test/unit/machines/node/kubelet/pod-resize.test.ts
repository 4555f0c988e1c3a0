import { expect, test } from 'vitest'
import { resolveFeatures } from '#api/versions/features'
import { podResizeMachine } from '#machines/node/kubelet/pod-resize'
import { KUBELET_DEPENDENCIES, makePendingPod } from '#test/support/fixtures/kubelet'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { getSentEvents } from './worker/helpers.ts'

const delivery = { environment: resolveFeatures({ kubernetesVersion: '1.36' }) }
const start = () =>
  startMachine(
    podResizeMachine,
    { parts: KUBELET_DEPENDENCIES, pod: makePendingPod() },
    'pod-resize/node-1/default/web',
  )
type Actor = ReturnType<typeof start>

function decide(actor: Actor, decision: string, generation: number, release = delivery): Actor {
  const pod = makePendingPod({}, { generation })
  return actor.on({ type: 'resize.decided', decision, message: 'no room', desired: pod, pod }, release)
}
const getConditions = ({ effects }: Actor) => getSentEvents(effects, 'pod.updated')[0]?.['resizeConditions']
const getReasons = ({ effects }: Actor) => getSentEvents(effects, 'event.record').map((event) => event['reason'])

test('a deferred resize is reported once, and starts when it fits', () => {
  const deferred = decide(start(), 'deferred', 2)
  expect(getConditions(deferred)).toMatchObject([
    { type: 'PodResizePending', reason: 'Deferred', observedGeneration: 2 },
  ])
  expect(getReasons(deferred)).toEqual(['ResizeDeferred'])
  expect(getReasons(decide(deferred, 'deferred', 2))).toEqual([])
  const started = decide(deferred, 'allocated', 2)
  expect(getConditions(started)).toEqual([{ type: 'PodResizeInProgress', status: 'True', observedGeneration: 2 }])
  const completed = started.on({ type: 'resize.actuated', generation: 2 }, delivery)
  expect([getConditions(completed), getReasons(completed)]).toEqual([[], ['ResizeCompleted']])
})

test.each([
  ['1.33', []],
  ['1.34', ['ResizeCompleted']],
  ['1.35', ['ResizeDeferred', 'ResizeStarted', 'ResizeCompleted']],
] as const)('Kubernetes %s records the Events %j', (kubernetesVersion, expected) => {
  const release = { environment: resolveFeatures({ kubernetesVersion }) }
  const deferred = decide(start(), 'deferred', 2, release)
  const started = decide(deferred, 'allocated', 2, release)
  const completed = started.on({ type: 'resize.actuated', generation: 2 }, release)
  expect([deferred, started, completed].flatMap(getReasons)).toEqual(expected)
})

test('a resize can be infeasible while an earlier one fails', () => {
  const failing = decide(start(), 'allocated', 2).on({ type: 'resize.actuated', generation: 2, error: 'below usage' })
  const both = decide(failing, 'infeasible', 3)
  const error = { reason: 'Error', message: 'below usage', observedGeneration: 2 }
  expect(getConditions(both)).toMatchObject([error, { reason: 'Infeasible', observedGeneration: 3 }])
  expect(getConditions(decide(both, 'withdrawn', 4))).toMatchObject([error])
})

test('the completion of an earlier resize does not complete a later one', () => {
  const actor = decide(decide(start(), 'allocated', 2), 'allocated', 3).on({ type: 'resize.actuated', generation: 2 })
  expect(getConditions(actor)).toMatchObject([{ observedGeneration: 3 }])
})

test('passes other updates on, until the pod is removed', () => {
  const pod = makePendingPod({}, { labels: { a: 'b' } })
  expect(getSentEvents(start().on({ type: 'pod.updated', pod }).effects, 'pod.updated')).toMatchObject([{ pod }])
  expect(start().on({ type: 'pod.removed' }).done).toBe(true)
})

expectFullCoverage(podResizeMachine)
