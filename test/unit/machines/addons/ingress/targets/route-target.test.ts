import { describe, expect, test } from 'vitest'
import { routeTargetMachine, type TargetChanged } from '#machines/addons/ingress/targets/route-target'
import { expectFullCoverage, type MachineHarness, startMachine } from '#test/support/machine-harness'
import { findSentEvent } from '#test/support/packets'

const start = (addAfterMs: number, fields = {}) =>
  startMachine(routeTargetMachine, {
    proxy: 'ingress-controller/node-1',
    group: 'web',
    routeId: 'Ingress/default/web',
    service: 'Service/default/web',
    controller: 'alb',
    endpoint: { ip: '10.0.0.1', port: 80 },
    addAfterMs,
    removeAfterMs: 8_000,
    ...fields,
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

describe('a target with a health check', () => {
  const HEALTH = { health: { check: { path: '/' } } }
  const failure = { hop: 'ingress', reason: 'got 404' }
  const [PASSED, FAILED] = [{ type: 'check.result' }, { type: 'check.result', failure }]
  const CHANGED = { type: 'check.changed', check: { path: '/up' } }
  const getChange = (target: MachineHarness<unknown>) => findSentEvent<TargetChanged>(target, 'target.changed')

  test('is first checked at the end of its add delay, with the latest settings', () => {
    const checking = start(15_000, HEALTH).on(CHANGED).after('add delay')
    expect(checking.effectsOfType('spawn')).toMatchObject([{ input: { check: { path: '/up' } } }])
    expect(getChange(checking)).toMatchObject({ state: 'in-use', isUnchecked: true })
    expect(findSentEvent(checking.on(CHANGED), 'check.changed')).toEqual(CHANGED)
    expect(getReport(checking.on(WITHDRAWN))).toBe('removed')
  })

  test('reports each result', () => {
    const checking = start(0, HEALTH)
    expect(getChange(checking.on(PASSED).on(FAILED)).failure).toEqual(failure)
    expect(getChange(checking.on(FAILED).on(FAILED)).failure).toEqual(failure)
    expect(getChange(checking.on(FAILED).on(PASSED)).failure).toBeUndefined()
  })

  test('keeps its health while it is being removed', () => {
    const failed = start(0, HEALTH).on(PASSED).on(WITHDRAWN).on(FAILED)
    expect(getChange(failed)).toMatchObject({ state: 'removing', failure })
    const unhealthy = failed.on({ type: 'endpoint.ready' })
    expect(unhealthy.state).toBe('unhealthy')
    expect(getChange(unhealthy.on(WITHDRAWN))).toMatchObject({ state: 'removing', failure })
  })
})

expectFullCoverage(routeTargetMachine)
