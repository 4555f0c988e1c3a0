import { expect, test } from 'vitest'
import { routeTargetMachine, type TargetChanged } from '#machines/addons/ingress/route-target'
import { expectFullCoverage, type MachineHarness, startMachine } from '#test/support/machine-harness'
import { findSentEvent } from '#test/support/packets'

const start = (addAfterMs: number) =>
  startMachine(routeTargetMachine, {
    proxy: 'ingress-controller/node-1',
    group: 'web',
    routeId: 'Ingress/default/web',
    service: 'Service/default/web',
    controller: 'alb',
    endpoint: { ip: '10.0.0.1', port: 80 },
    addAfterMs,
    removeAfterMs: 8_000,
  })
const getReport = (target: MachineHarness<unknown>) =>
  findSentEvent<TargetChanged | undefined>(target, 'target.changed')?.state
const WITHDRAWN = { type: 'endpoint.withdrawn' }

test('a target is in use after its add delay, or at once without one', () => {
  expect(getReport(start(15_000))).toBeUndefined()
  expect(getReport(start(15_000).after('add delay'))).toBe('in-use')
  expect(getReport(start(0))).toBe('in-use')
})

test('a withdrawn target gets requests until its remove delay has passed', () => {
  const removing = start(0).on(WITHDRAWN)
  expect(getReport(removing)).toBe('removing')
  expect(getReport(removing.after('remove delay'))).toBe('removed')
})

test('a target that is withdrawn before it was in use never gets a request', () => {
  expect(getReport(start(15_000).on(WITHDRAWN))).toBe('removed')
})

test('a target that is ready again before its removal does not wait again', () => {
  expect(getReport(start(15_000).after('add delay').on(WITHDRAWN).on({ type: 'endpoint.ready' }))).toBe('in-use')
})

expectFullCoverage(routeTargetMachine)
