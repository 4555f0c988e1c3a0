import { expect, test } from 'vitest'
import { findResourceByName, type Schema } from '#api/schema/schema'
import { findUnstructuredConversionError } from '#api/schema/unstructured-error'
import { profile } from '#test/support/profile'

const schema = findResourceByName(profile, 'deployments.apps')?.schema as Schema
const pod = (spec: object) => ({ spec: { template: { spec } } })

test.each<[object, string | undefined]>([
  [{ spec: { replicas: 3, strategy: { rollingUpdate: { maxSurge: '25%' } } }, unknown: 1 }, undefined],
  [{ spec: { replicas: 'x' } }, 'unrecognized type: int32'],
  [{ spec: { replicas: 1.5 } }, 'cannot convert float64 to int32'],
  [{ spec: { paused: 'yes' } }, 'unrecognized type: bool'],
  [{ metadata: { labels: { a: 5 } } }, 'cannot convert int64 to string'],
  [{ metadata: { labels: { a: true } } }, 'unrecognized type: string'],
  [{ metadata: { labels: 'a=b' } }, 'cannot restore map from string'],
  [pod({ containers: {} }), 'cannot restore slice from map'],
  [pod({ containers: ['nginx'] }), 'cannot restore struct from: string'],
])('%o', (object, message) => {
  expect(findUnstructuredConversionError(schema, object)).toBe(message)
})
