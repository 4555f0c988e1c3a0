import { describe, expect, test } from 'vitest'
import {
  applyExtenderResponse,
  buildExtenderBindRequest,
  buildExtenderRequest,
  type ExtenderFilterState,
  type ExtenderPreemptState,
  getExtenderBindError,
  getExtendersForPhase,
  isExtenderInterested,
  type SchedulerExtender,
} from '#machines/control-plane/kube-scheduler/extenders/extender'
import type { Pod } from '#protocol/objects'
import { makeNode, makePodWithRequests } from '#test/support/fixtures/scheduler'

const makeExtender = (overrides: Partial<SchedulerExtender> = {}): SchedulerExtender => ({
  urlPrefix: 'http://localhost:8888/',
  filterVerb: 'filter',
  prioritizeVerb: 'prioritize',
  preemptVerb: 'preempt',
  bindVerb: 'bind',
  weight: 2,
  httpTimeoutMs: 5_000,
  nodeCacheCapable: false,
  managedResources: [],
  ignorable: false,
  ...overrides,
})
const ok = (body: unknown) => ({ type: 'extender.response', code: 200, body }) as const
const [a, b, c] = [makeNode('a'), makeNode('b'), makeNode('c')]
const filterState: ExtenderFilterState = { phase: 'filter', nodes: [a, b, c], failedNodes: {} }
const gpu = makePodWithRequests('gpu', {
  spec: { containers: [{ resources: { limits: { 'example.com/gpu': '1' } } }] },
} as object)

test('an extender handles only pods that request one of its managed resources', () => {
  const managing = makeExtender({ managedResources: [{ name: 'example.com/gpu', ignoredByScheduler: true }] })
  expect([makePodWithRequests('web'), gpu].map((target) => isExtenderInterested(managing, target))).toEqual([
    false,
    true,
  ])
  expect(isExtenderInterested(makeExtender(), makePodWithRequests('web'))).toBe(true)
  const spec = { containers: [], initContainers: gpu.spec.containers } as object
  expect(isExtenderInterested(managing, { ...gpu, spec } as Pod)).toBe(true)
  expect(
    getExtendersForPhase(
      'filter',
      [makeExtender({ filterVerb: '' }), managing, makeExtender()],
      makePodWithRequests('web'),
    ),
  ).toEqual([makeExtender()])
})

describe('filtering', () => {
  test('sends full nodes, or only their names if the extender is nodeCacheCapable', () => {
    expect(buildExtenderRequest(makeExtender(), makePodWithRequests('web'), filterState)).toMatchObject({
      url: 'http://localhost:8888/filter',
      body: { Pod: { metadata: { name: 'web' } }, Nodes: { items: [a, b, c] }, NodeNames: null },
    })
    const { body } = buildExtenderRequest(
      makeExtender({ nodeCacheCapable: true }),
      makePodWithRequests('web'),
      filterState,
    )
    expect(body).toMatchObject({ Nodes: null, NodeNames: ['a', 'b', 'c'] })
  })
  test('reads the remaining nodes and the rejection reasons from the response', () => {
    const responseBody = {
      nodes: { items: [c] },
      failedNodes: { a: 'no gpu' },
      FailedAndUnresolvableNodes: { b: 'never' },
    }
    expect(applyExtenderResponse(makeExtender(), filterState, ok(responseBody))).toEqual({
      phase: 'filter',
      nodes: [c],
      failedNodes: {
        a: { code: 'Unschedulable', reason: 'no gpu' },
        b: { code: 'UnschedulableAndUnresolvable', reason: 'never' },
      },
    })
    const cached = makeExtender({ nodeCacheCapable: true })
    expect(applyExtenderResponse(cached, filterState, ok({ NodeNames: ['b'] }))).toMatchObject({ nodes: [b] })
  })
  test.each([
    [ok({ Error: 'out of order' }), 'out of order'],
    [
      ok({ Nodes: { items: [makeNode('x')] } }),
      'extender "http://localhost:8888/" claims a filtered node "x" which is not found in the input node list',
    ],
    [{ ...ok(null), code: 500 }, 'failed filter with extender at URL http://localhost:8888/filter, code 500'],
    [{ ...ok(null), code: 0, error: 'refused' }, 'Post "http://localhost:8888/filter": refused'],
  ])('returns an error for %o', (response, reason) => {
    expect(applyExtenderResponse(makeExtender(), filterState, response)).toBe(reason)
  })
})

test('scales, weights and sums extender scores', () => {
  const round = { phase: 'prioritize', nodes: [a, b], scores: { a: 5 } } as const
  const responseBody = [{ Host: 'a', Score: 3 }, { host: 'b', score: 10 }, { Host: 'c' }]
  expect(applyExtenderResponse(makeExtender(), round, ok(responseBody))).toEqual({
    ...round,
    scores: { a: 65, b: 200, c: 0 },
  })
  expect(applyExtenderResponse(makeExtender(), round, ok(null))).toEqual(round)
})

describe('victims', () => {
  const [low, lower] = [makePodWithRequests('low'), makePodWithRequests('lower')]
  const round: ExtenderPreemptState = {
    phase: 'preempt',
    victims: { a: { pods: [low, lower], violations: 1 }, b: { pods: [low], violations: 0 } },
  }
  test('are sent as full pods or as UIDs', () => {
    expect(buildExtenderRequest(makeExtender(), makePodWithRequests('high'), round).body).toMatchObject({
      NodeNameToVictims: { a: { Pods: [low, lower], NumPDBViolations: 1 } },
      NodeNameToMetaVictims: null,
    })
    expect(
      buildExtenderRequest(makeExtender({ nodeCacheCapable: true }), makePodWithRequests('high'), round).body,
    ).toMatchObject({
      NodeNameToMetaVictims: { b: { Pods: [{ UID: 'uid-low' }] } },
    })
  })
  test('are restricted to the pods and nodes in the response', () => {
    const meta = { NodeNameToMetaVictims: { a: { Pods: [{ UID: 'uid-low' }], NumPDBViolations: 1 } } }
    const spared = { phase: 'preempt', victims: { a: { pods: [low], violations: 1 } } }
    expect(applyExtenderResponse(makeExtender(), round, ok(meta))).toEqual(spared)
    const whole = { NodeNameToVictims: { a: { Pods: [low], NumPDBViolations: 1 } } }
    expect(applyExtenderResponse(makeExtender(), round, ok(whole))).toEqual(spared)
  })
  test('a node without victims is an error unless the extender is ignorable', () => {
    const none = ok({ NodeNameToMetaVictims: { a: { Pods: [] }, x: {} } })
    expect(applyExtenderResponse(makeExtender(), round, none)).toBe('expected at least one victim pod on node "a"')
    expect(applyExtenderResponse(makeExtender({ ignorable: true }), round, none)).toEqual({
      phase: 'preempt',
      victims: {},
    })
  })
})

test('builds the bind request and reads the error from its response', () => {
  expect(buildExtenderBindRequest(makeExtender(), makePodWithRequests('web'), 'a')).toEqual({
    type: 'extender.request',
    url: 'http://localhost:8888/bind',
    body: { PodName: 'web', PodNamespace: 'default', PodUID: 'uid-web', Node: 'a' },
  })
  expect([{}, null, { error: '' }].map((body) => getExtenderBindError(makeExtender(), ok(body)))).toEqual([
    undefined,
    undefined,
    undefined,
  ])
  expect(getExtenderBindError(makeExtender(), ok({ Error: 'taken' }))).toBe('taken')
  expect(getExtenderBindError(makeExtender(), { ...ok(null), code: 404 })).toContain('code 404')
})
