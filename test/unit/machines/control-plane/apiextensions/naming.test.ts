import { expect, test } from 'vitest'
import { CRD_RESOURCE } from '#api/crd/crd'
import { definitionNamingControllerMachine } from '#machines/control-plane/apiextensions/naming'
import type { ApiRequest } from '#protocol/api'
import { cacheFilledEvent, controllerInput } from '#test/support/fixtures/controllers'
import { makeAcceptedCrdStatus, makeCrd, WIDGET_NAMES } from '#test/support/fixtures/crd'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { callLostEvent, errorResponse, okResponse } from '#test/unit/machines/shared/client/response-fixtures'

const gadgets = { ...WIDGET_NAMES, plural: 'gadgets' }
const startWithCrds = (...crds: Parameters<typeof cacheFilledEvent>[1]) =>
  startMachine(definitionNamingControllerMachine, controllerInput).on(cacheFilledEvent(CRD_RESOURCE, crds))
const getStatusUpdates = (actor: ReturnType<typeof startWithCrds>) =>
  actor.effectsOfType('call').map(({ event }) => {
    const { verb, name, subresource, body } = event as unknown as ApiRequest
    return [verb, subresource, name, (body as ReturnType<typeof makeCrd>).status?.conditions?.[0]?.status]
  })
const okWithVersion = (version: string) => okResponse({ metadata: { resourceVersion: version } })

test('accepts the names of a new CRD', () => {
  const writing = startWithCrds(makeCrd())
  expect(writing.state).toBe('updatingStatus')
  expect(getStatusUpdates(writing)).toEqual([['update', 'status', 'widgets.example.com', 'True']])
})

test('waits for the cache before the next CRD, so that a name is not accepted twice', () => {
  const catchingUp = startWithCrds(makeCrd(), makeCrd({ names: gadgets })).on(okWithVersion('12'))
  expect([catchingUp.state, getStatusUpdates(catchingUp)]).toEqual(['waitingForCache', []])
  const cacheEvent = cacheFilledEvent(CRD_RESOURCE, [makeCrd({}, makeAcceptedCrdStatus()), makeCrd({ names: gadgets })])
  const next = catchingUp.on({ ...cacheEvent, cache: { ...cacheEvent.cache, resourceVersion: '12' } })
  expect(getStatusUpdates(next)).toEqual([['update', 'status', 'gadgets.example.com', 'False']])
})

test('does not update a CRD whose names are already accepted', () => {
  expect(startWithCrds(makeCrd({}, makeAcceptedCrdStatus())).state).toBe('idle')
})

test('resyncs a CRD that changes during its status update', () => {
  const changed = startWithCrds(makeCrd()).on(cacheFilledEvent(CRD_RESOURCE, [makeCrd()]))
  expect(getStatusUpdates(changed.on(errorResponse(409, 'Conflict')))).toHaveLength(1)
})

test('does not requeue after a conflict, because the watch event will', () => {
  const idle = startWithCrds(makeCrd()).on(errorResponse(409, 'Conflict'))
  expect([idle.state, idle.context.queue]).toEqual(['idle', []])
})

test('retries a failed update after a delay', () => {
  expect(
    getStatusUpdates(startWithCrds(makeCrd()).on(errorResponse(500, 'InternalError')).after('retry delay')),
  ).toHaveLength(1)
  expect(startWithCrds(makeCrd()).on(callLostEvent()).state).toBe('waitingToRetry')
})

expectFullCoverage(definitionNamingControllerMachine)
