import { expect, test } from 'vitest'
import { findRequestOutcome } from '#inspection/labels'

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
