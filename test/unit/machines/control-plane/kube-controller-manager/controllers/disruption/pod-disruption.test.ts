import { expect, test } from 'vitest'
import { podDisruptionMachine } from '#machines/control-plane/kube-controller-manager/controllers/disruption/pod-disruption'
import type { Pod } from '#protocol/objects'
import { makeCaches, makeRunningPod, objectInput, syncRequestedEvent } from '#test/support/fixtures/controllers'
import { BUDGETS, makeBudget } from '#test/support/fixtures/disruption'
import { startMachine } from '#test/support/machine-harness'
import { errorResponse, okResponse } from '#test/unit/machines/shared/client/response-fixtures'

const DAY = '1970-01-02T00:00:00Z'
const makeDisruptionTarget = (since: string) =>
  makeRunningPod('a', {
    status: { conditions: [{ type: 'DisruptionTarget', status: 'True', lastTransitionTime: since }] },
  })
const syncWith = (pods: readonly Pod[], budgets = [makeBudget()]) =>
  startMachine(podDisruptionMachine, objectInput('default/a')).on(
    syncRequestedEvent(makeCaches({ pods, [BUDGETS]: budgets })),
  )
const sentEvents = (actor: ReturnType<typeof syncWith>) => actor.effectsOfType('send').map(({ event }) => event)

test('resets the DisruptionTarget condition after two minutes', () => {
  const waiting = syncWith([makeDisruptionTarget(DAY)])
  expect(sentEvents(waiting)).toMatchObject([{ outcome: 'done', requeueAfterMs: 120_000 }])
  const writing = syncWith([makeDisruptionTarget('1970-01-01T23:00:00Z')])
  expect(writing.effectsOfType('call')[0]?.event).toMatchObject({
    ...{ verb: 'update', resource: 'pods', subresource: 'status', name: 'a' },
    body: { status: { conditions: [{ type: 'DisruptionTarget', status: 'False' }] } },
  })
  expect(sentEvents(writing.on(errorResponse(409, 'Conflict')))).toMatchObject([{ outcome: 'failed' }])
  expect(writing.on(okResponse()).done).toBe(true)
})
test('the actor stops if the pod is deleted or has no DisruptionTarget condition', () => {
  expect([syncWith([makeRunningPod('a')]).done, syncWith([]).done]).toEqual([true, true])
})
test('a pod that matches several budgets gets a warning that names the chosen one', () => {
  const actor = syncWith([makeRunningPod('a')], [makeBudget({}, {}, 'z'), makeBudget()])
  expect(sentEvents(actor)[0]).toMatchObject({
    ...{ involvedObject: { kind: 'Pod', name: 'a' }, kind: 'Warning', reason: 'MultiplePodDisruptionBudgets' },
    message: 'Pod "default"/"a" matches multiple PodDisruptionBudgets.  Chose "b" arbitrarily.',
  })
})
