import { expect, test } from 'vitest'
import { newEndpointSlice } from '#machines/control-plane/kube-controller-manager/controllers/endpointslice/slice'
import {
  addTopologyAwareHints,
  getTopologyHintEvents,
  isTopologyAware,
} from '#machines/control-plane/kube-controller-manager/controllers/endpointslice/topology-aware'
import { makeService } from '#test/support/fixtures/controllers'

const aware = makeService('web', {}, { annotations: { 'service.kubernetes.io/topology-mode': 'Auto' } })
const slice = (...zones: string[]) => ({
  ...newEndpointSlice(aware, 'IPv4', []),
  endpoints: zones.map((zone, i) => ({ addresses: [`1.1.1.${i}`], conditions: { ready: true }, zone })),
})
const noChanges = { create: [], update: [], remove: [] }
const quarters = new Map([
  ['za', 0.25],
  ['zb', 0.75],
])
/** Returns the hinted zone of each endpoint, or the failure reason. */
const hints = (plan: ReturnType<typeof addTopologyAwareHints>): readonly (string | undefined)[] =>
  typeof plan === 'string'
    ? [plan]
    : [...plan.create, ...plan.update].flatMap(({ endpoints }) =>
        endpoints.map((endpoint) => endpoint.hints?.forZones?.[0]?.name),
      )

test('a Service enables topology aware hints with an annotation', () => {
  expect(isTopologyAware(aware)).toBe(true)
  expect(isTopologyAware(makeService('web'))).toBe(false)
  const annotations = {
    'service.kubernetes.io/topology-aware-hints': 'no',
    'service.kubernetes.io/topology-mode': 'Auto',
  }
  expect(isTopologyAware(makeService('web', {}, { annotations }))).toBe(false)
})

test.each([
  ['za zb zb zb za za zb zb', 'zb zb zb zb za za zb zb'],
  ['zb zb zb', 'za zb zb'],
  ['zb zb zb za zb za za za zb zb', 'zb zb zb zb zb za za za zb zb'],
])('endpoints in %s are hinted to %s, as recorded from Kubernetes', (zones, expected) => {
  expect(
    hints(addTopologyAwareHints({ ...noChanges, create: [slice(...zones.split(' '))] }, [], quarters)).join(' '),
  ).toBe(expected)
})

test('keeps valid hints and reassigns missing or over-allocated ones', () => {
  const first = addTopologyAwareHints({ ...noChanges, create: [slice('za', 'zb', 'zb', 'zb')] }, [], quarters)
  const hintedSlices = typeof first === 'string' ? [] : first.create
  expect(addTopologyAwareHints(noChanges, hintedSlices, quarters)).toEqual(noChanges)
  expect(hints(addTopologyAwareHints(noChanges, [slice('za', 'zb', 'zb', 'zb')], quarters))).toEqual([
    'za',
    'zb',
    'zb',
    'zb',
  ])
  const uneven = new Map([
    ['za', 0.75],
    ['zb', 0.25],
  ])
  expect(hints(addTopologyAwareHints(noChanges, hintedSlices, uneven))).toEqual(['za', 'za', 'za', 'zb'])
})

test('an unready endpoint gets no hint, and an endpoint without a zone disables all hints', () => {
  const readySlice = slice('za', 'zb', 'zb', 'zb', 'zb')
  const endpoints = readySlice.endpoints.map((endpoint, i) =>
    i === 4 ? { ...endpoint, conditions: { ready: false } } : endpoint,
  )
  const plan = { ...noChanges, create: [{ ...readySlice, endpoints }] }
  expect(hints(addTopologyAwareHints(plan, [], quarters))).toEqual(['za', 'zb', 'zb', 'zb', undefined])
  expect(hints(addTopologyAwareHints({ ...noChanges, create: [slice('za', 'zb', 'zb', '')] }, [], quarters))).toEqual([
    'One or more endpoints do not have a zone specified',
  ])
})

test('emits an Event when hints are enabled, disabled or cannot be assigned', () => {
  const reasons = (...args: Parameters<typeof getTopologyHintEvents>) =>
    getTopologyHintEvents(...args).map(([, reason]) => reason)
  expect(reasons('enabled', false)).toEqual(['TopologyAwareHintsEnabled'])
  expect(reasons('enabled', true)).toEqual([])
  expect(reasons(undefined, true)).toEqual(['TopologyAwareHintsDisabled'])
  expect(reasons(undefined, false)).toEqual([])
  expect(getTopologyHintEvents({ reason: 'No' }, false)).toEqual([
    ['Warning', 'TopologyAwareHintsDisabled', 'No, addressType: IPv4'],
  ])
})
