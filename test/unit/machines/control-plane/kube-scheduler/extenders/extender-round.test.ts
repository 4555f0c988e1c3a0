import { expect, test } from 'vitest'
import type { SchedulerExtender } from '#machines/control-plane/kube-scheduler/extenders/extender'
import { extenderRoundMachine } from '#machines/control-plane/kube-scheduler/extenders/extender-round'
import { lintMachine } from '#runtime/actor-system/engines/lint'
import { assertCompiledMatchesXState } from '#test/support/equivalence'
import { makeNode, makePodWithRequests } from '#test/support/fixtures/scheduler'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

const makeExtender = (urlPrefix: string, overrides: object = {}) =>
  ({
    urlPrefix,
    filterVerb: 'filter',
    prioritizeVerb: 'prioritize',
    preemptVerb: '',
    weight: 1,
    httpTimeoutMs: 5_000,
    managedResources: [],
    nodeCacheCapable: true,
    ignorable: false,
    ...overrides,
  }) as unknown as SchedulerExtender
const filterState = { phase: 'filter', nodes: [makeNode('a'), makeNode('b')], failedNodes: {} }
const startRound = (extenders: readonly SchedulerExtender[], round: object = filterState) =>
  startMachine(extenderRoundMachine, { pod: makePodWithRequests('web'), extenders, round, scheduler: 'scheduler/cp' })
const extenderResponse = (body: object) => ({ type: 'extender.response', code: 200, body })
const lost = { type: 'call.lost', channel: 'extender', reason: 'refused' }
const twoExtenders = [makeExtender('http://one/'), makeExtender('https://two:8443/x')]

test('calls the extenders in order, each with the nodes that the previous one accepted', () => {
  const first = startRound(twoExtenders)
  expect(first.effectsOfType('call')[0]).toMatchObject({
    to: 'extender/workstation/one',
    event: { url: 'http://one/filter' },
  })
  const second = first.on(extenderResponse({ NodeNames: ['b'] }))
  expect(second.effectsOfType('call')[0]).toMatchObject({
    to: 'extender/workstation/two:8443/x',
    event: { body: { NodeNames: ['b'] } },
  })
  const finished = second.on(extenderResponse({ NodeNames: ['b'] }))
  expect([finished.done, finished.effectsOfType('send')[0]]).toMatchObject([
    true,
    { to: 'scheduler/cp', event: { type: 'extenders.finished', round: { nodes: [{ metadata: { name: 'b' } }] } } },
  ])
})
test('skips the remaining extenders when no node is left', () => {
  expect(startRound(twoExtenders).on(extenderResponse({ NodeNames: [] })).done).toBe(true)
  const victims = { phase: 'preempt', victims: {} }
  expect(startRound(twoExtenders, victims).done).toBe(true)
})
test.each([
  ['returns an error', extenderResponse({ Error: 'out of order' }), 'out of order'],
  ['cannot be reached', lost, 'Post "http://one/filter": connection refused'],
])('an extender that %s fails the round unless it is ignorable', (_, event, error) => {
  const failed = startRound(twoExtenders).on(event)
  expect([failed.done, failed.effectsOfType('send')[0]?.event]).toMatchObject([true, { error }])
  const ignored = startRound([makeExtender('http://one/', { ignorable: true }), makeExtender('http://two/')]).on(event)
  expect(ignored.effectsOfType('call')[0]?.to).toBe('extender/workstation/two')
})
test('an extender that times out fails the round', () => {
  const timedOut = startRound(twoExtenders).after('extender timeout')
  expect(timedOut.effectsOfType('send')[0]?.event).toMatchObject({
    error: 'Post "http://one/filter": context deadline exceeded',
  })
})
test('errors in the prioritize phase are ignored', () => {
  const scoring = startRound(twoExtenders, { phase: 'prioritize', nodes: [makeNode('a')], scores: {} }).on(lost)
  expect(scoring.effectsOfType('call')[0]?.to).toBe('extender/workstation/two:8443/x')
})
test('the machine passes the statechart lint and behaves the same when compiled', () => {
  expect(lintMachine(extenderRoundMachine)).toEqual([])
  const input = {
    pod: makePodWithRequests('web'),
    extenders: twoExtenders,
    round: filterState,
    scheduler: 'scheduler/cp',
  }
  const events = [extenderResponse({ NodeNames: ['a'] }), extenderResponse({ Error: 'no' }), lost]
  assertCompiledMatchesXState(extenderRoundMachine, { inputs: [input], events }, { walks: 20, steps: 8 })
})

expectFullCoverage(extenderRoundMachine)
