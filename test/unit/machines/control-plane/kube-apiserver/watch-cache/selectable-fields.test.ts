import { expect, test } from 'vitest'
import { findResourceByName, type ResourceInfo } from '#api/schema/schema'
import {
  getSelectableField,
  validateFieldLabel,
} from '#machines/control-plane/kube-apiserver/watch-cache/selectable-fields'
import type { ApiObject } from '#protocol/objects'
import { profile } from '#test/support/profile'

const object = {
  metadata: { name: 'a', namespace: 'n' },
  spec: { unschedulable: true },
  source: { component: 'kubelet' },
} as unknown as ApiObject

test.each([
  ['metadata.name', 'a'],
  ['metadata.namespace', 'n'],
  ['spec.unschedulable', 'true'],
  ['spec.hostNetwork', 'false'],
  ['status.phase', ''],
  ['source', 'kubelet'],
])('%s has the value %j', (field, value) => {
  expect(getSelectableField(object, field)).toBe(value)
})

test.each([
  ['pods', 'spec.nodeName', undefined],
  ['configmaps', 'metadata.name', undefined],
  ['configmaps', 'data', '"data" is not a known field selector: only "metadata.name", "metadata.namespace"'],
  ['nodes', 'status.phase', 'field label not supported: status.phase'],
  ['jobs.batch', 'status.active', 'field label "status.active" not supported for Job'],
])('validating %s field %s returns %j', (resource, field, message) => {
  expect(validateFieldLabel(findResourceByName(profile, resource) as ResourceInfo, field)).toBe(message)
})

test('a custom resource supports the selectableFields of its CRD', () => {
  const widgets = {
    name: 'widgets.example.com',
    custom: true,
    selectableFields: ['spec.color'],
  } as unknown as ResourceInfo
  expect(validateFieldLabel(widgets, 'spec.color')).toBeUndefined()
  expect(validateFieldLabel(widgets, 'spec.size')).toBe('field label not supported: spec.size')
})
