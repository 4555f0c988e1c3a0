import { expect, test } from 'vitest'
import { kubectlActor } from '#protocol/kubectl'
import { findRequestOutcome, formatFaultOperation } from '#runtime/inspection/recording/labels'

test.each([
  [{ type: 'api.response', code: 499 }, 'answered'],
  [{ type: 'api.response', code: 500 }, 'failed'],
  [{ type: 'call.lost' }, 'failed'],
  [{ type: 'xstate.after.runtime request timeout.pod-worker.terminating' }, 'failed'],
  [{ type: 'xstate.after.retry period.reflector.backingOff' }, undefined],
  [{ type: 'watch.events' }, undefined],
])('the outcome of a request after %j is %s', (event, outcome) => {
  expect(findRequestOutcome(event)).toBe(outcome)
})

test.each([
  ['kubelet/node-1', 'stop kubelet/node-1'],
  [kubectlActor.at('workstation', 2), undefined],
] as const)('stopping %s is the fault %s', (process, fault) => {
  expect(formatFaultOperation({ op: 'stop', process })).toBe(fault)
})
