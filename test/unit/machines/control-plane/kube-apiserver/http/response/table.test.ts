import { expect, test } from 'vitest'
import { withCustomResources } from '#api/schema/custom-resource'
import { findResourceByName, type ResourceInfo } from '#api/schema/schema'
import { toMetaTable } from '#machines/control-plane/kube-apiserver/http/response/table'
import type { ResponseFormat } from '#machines/control-plane/kube-apiserver/http/types'
import { profile } from '#test/support/profile'

const format: ResponseFormat = {
  media: 'application/json',
  as: 'table',
  metaVersion: 'v1',
  includeObject: 'Metadata',
  pretty: false,
}
const object = { apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name: 'w' } }
const printerColumns = [{ name: 'Size', type: 'integer', jsonPath: '.spec.size' }]
const widgetResource = {
  plural: 'widgets',
  group: 'example.com',
  version: 'v1',
  kind: 'Widget',
  namespaced: true,
  printerColumns,
}
const widgets = findResourceByName(
  withCustomResources(profile, [widgetResource]),
  'widgets.example.com',
) as ResourceInfo

test('a custom resource has the printer columns of its CRD', () => {
  expect(toMetaTable(widgets, format, [{ ...object, spec: { size: 3 } } as typeof object], {}, 0)).toMatchObject({
    kind: 'Table',
    apiVersion: 'meta.k8s.io/v1',
    columnDefinitions: [{ name: 'Name' }, { name: 'Size', type: 'integer', priority: 0 }],
    rows: [{ cells: ['w', 3] }],
  })
})
test('includeObject selects the object in each row', () => {
  const getRowObject = (includeObject: ResponseFormat['includeObject']) =>
    (toMetaTable(widgets, { ...format, includeObject }, [object], {}, 0) as { rows: { object: unknown }[] }).rows[0]
      ?.object
  expect([getRowObject('Metadata'), getRowObject('Object'), getRowObject('None')]).toEqual([
    { kind: 'PartialObjectMetadata', apiVersion: 'meta.k8s.io/v1', metadata: { name: 'w' } },
    object,
    null,
  ])
})
