import { expect, test } from 'vitest'
import type { ApiRequest } from '#protocol/api'
import { convertGear } from '#test/support/fixtures/webhooks'
import { answer, cache, gear, servedApi } from '../webhooks/fixtures.ts'
import {
  baseRequest,
  CONFIG_MAP_KV,
  getEtcdRequest,
  getResponse,
  getStatusMessage,
  rangeResponse,
  startWriteRequest,
  toKeyValue,
  updateRequest,
} from './fixtures.ts'

function patchGear(body: object, stored: object = gear) {
  const request: ApiRequest = { ...baseRequest, resource: 'gears.example.com', verb: 'patch', patchType: 'merge', body }
  return startWriteRequest(request, cache, undefined, undefined, servedApi).on(
    rangeResponse(toKeyValue('key', stored, 7)),
  )
}

export default function registerTests(): void {
  test('calls mutating, then validating webhooks before it writes', () => {
    const mutating = startWriteRequest(updateRequest, cache).on(rangeResponse(CONFIG_MAP_KV))
    expect(getStatusMessage(answer(mutating, 'EOF'))).toContain('failed calling webhook "mutating"')
    expect(getStatusMessage(answer(answer(mutating), 'EOF'))).toContain('failed calling webhook "validating"')
    expect(answer(answer(mutating)).state).toBe('handling.committing.storing')
  })
  test('patches a converted object and stores it in the storage version', () => {
    const converting = patchGear({ spec: { teeth: 4 } })
    expect(getStatusMessage(answer(converting, 'EOF'))).toContain('example.com/v1, Kind=Gear failed: EOF')
    expect(getStatusMessage(answer(answer(converting), 'EOF'))).toContain('example.com/v2, Kind=Gear failed: EOF')
    expect(JSON.stringify(getEtcdRequest(answer(answer(answer(converting)))))).toContain('"count":4')
  })
  test('does not write a change that conversion drops', () => {
    const converting = answer(patchGear({ metadata: { labels: { a: 'b' } } }))
    const response = { result: { status: 'Success' }, convertedObjects: [gear] }
    const body = { apiVersion: 'apiextensions.k8s.io/v1', kind: 'ConversionReview', response }
    expect(
      getResponse(answer(converting.on({ type: 'webhook.result', index: 0, uid: '', body }))).object?.metadata
        .resourceVersion,
    ).toBe('7')
  })
  test('rewrites an unchanged object only if it is stored in an old version', () => {
    expect(answer(patchGear({})).done).toBe(true)
    expect(answer(answer(patchGear({}, convertGear(gear, 'example.com/v2')))).state).toBe('handling.committing.storing')
  })
}
