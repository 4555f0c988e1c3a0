import { expect, test } from 'vitest'
import {
  convertToRequestedVersion,
  convertToStorageVersion,
  getRequestedResourceInfo,
  getStorageResourceInfo,
  toRequestResourceFields,
} from '#api/conversion/index'
import { withCustomResources } from '#api/schema/custom-resource'
import { findResourceByGvr, type ResourceInfo } from '#api/schema/schema'
import { profile as builtIn } from '#test/support/profile'

const widgets = { plural: 'widgets', group: 'example.com', kind: 'Widget', namespaced: true }
const profile = withCustomResources(builtIn, [
  { ...widgets, version: 'v1' },
  { ...widgets, version: 'v1beta1' },
])
const getResourceInfo = (group: string, version: string, plural: string) =>
  findResourceByGvr(profile, group, version, plural) as ResourceInfo
const [core, events] = [getResourceInfo('', 'v1', 'events'), getResourceInfo('events.k8s.io', 'v1', 'events')]

test('a request names the storage resource, plus apiVersion for a non-storage version', () => {
  expect(toRequestResourceFields(profile, core)).toEqual({ resource: 'events' })
  expect(toRequestResourceFields(profile, events)).toEqual({ resource: 'events', apiVersion: 'events.k8s.io/v1' })
  expect(toRequestResourceFields(profile, getResourceInfo('autoscaling', 'v1', 'horizontalpodautoscalers'))).toEqual({
    resource: 'horizontalpodautoscalers.autoscaling',
    apiVersion: 'autoscaling/v1',
  })
  expect(toRequestResourceFields(profile, getResourceInfo('example.com', 'v1beta1', 'widgets'))).toEqual({
    resource: 'widgets.example.com',
    apiVersion: 'example.com/v1beta1',
  })
})
test('resolves the requested version from the request fields', () => {
  const request = {
    ...toRequestResourceFields(profile, events),
    type: 'api.request',
    verb: 'get',
    user: { name: 'a', groups: [] },
  }
  expect(getRequestedResourceInfo(profile, getStorageResourceInfo(profile, events), request as never)).toBe(events)
  expect(getRequestedResourceInfo(profile, core, { ...request, apiVersion: undefined } as never)).toBe(core)
})
test('converting a custom resource changes only apiVersion', () => {
  const [stored, requested] = [
    getResourceInfo('example.com', 'v1', 'widgets'),
    getResourceInfo('example.com', 'v1beta1', 'widgets'),
  ]
  const widget = { apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name: 'w' }, spec: { size: 1 } }
  expect(convertToRequestedVersion(requested, widget)).toEqual({ ...widget, apiVersion: 'example.com/v1beta1' })
  expect(convertToStorageVersion(requested, stored, convertToRequestedVersion(requested, widget))).toEqual(widget)
})
test('leaves objects of the storage version or of another kind unchanged', () => {
  const event = { apiVersion: 'v1', kind: 'Event', metadata: { name: 'e' } }
  const status = { apiVersion: 'v1', kind: 'Status', metadata: { name: '' } }
  expect(convertToStorageVersion(core, core, event)).toBe(event)
  expect(convertToRequestedVersion(core, event)).toBe(event)
  expect(convertToRequestedVersion(events, status)).toBe(status)
})
