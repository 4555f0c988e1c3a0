import { expect, test } from 'vitest'
import { getTableColumns } from '#api/printers/columns'
import { findResourceByName } from '#api/schema/schema'
import { profile } from '#test/support/profile'

test('v1.32 serves its resources, each with a schema', () => {
  expect(profile.features.release).toBe('1.32')
  expect(profile.resources).toHaveLength(59)
  for (const { schema } of profile.resources) expect(schema.properties).toBeDefined()
})
test('lists subresources', () => {
  expect(findResourceByName(profile, 'pods')?.subresources).toContain('binding')
  expect(findResourceByName(profile, 'deployments.apps')?.subresources).toEqual(['scale', 'status'])
})
test('schemas include omitempty, null defaults and field order from the Go types', () => {
  const pod = findResourceByName(profile, 'pods')?.schema.properties
  expect(pod?.metadata?.properties?.creationTimestamp).toMatchObject({ format: 'date-time', default: null })
  expect(pod?.spec?.properties?.hostNetwork?.omitZero).toBe(true)
  expect(pod?.spec?.properties?.priority?.omitZero).toBeUndefined()
  expect(Object.keys(pod?.spec?.properties ?? {}).slice(0, 3)).toEqual(['volumes', 'initContainers', 'containers'])
})
test('includes printer columns', () => {
  const pods = findResourceByName(profile, 'pods')
  expect(pods && getTableColumns(pods).map(({ name }) => name)).toEqual([
    'Name',
    'Ready',
    'Status',
    'Restarts',
    'Age',
    'IP',
    'Node',
    'Nominated Node',
    'Readiness Gates',
  ])
})
