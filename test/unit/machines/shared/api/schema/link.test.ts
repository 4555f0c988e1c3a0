import { expect, test } from 'vitest'
import { resolveSchemaReferences } from '#api/schema/link'
import { resolveFeatures } from '#api/versions/features'

test('resolves references and keeps the attributes beside the $ref', () => {
  const { A, B } = resolveSchemaReferences(
    {
      A: {
        type: 'object',
        properties: { b: { $ref: 'B', default: {} }, list: { type: 'array', items: { $ref: 'B' } } },
      },
      B: { type: 'object', properties: { name: { type: 'string' } } },
    },
    resolveFeatures(),
  )
  expect(A?.properties?.b).toMatchObject({ definition: 'B', default: {}, properties: { name: { type: 'string' } } })
  expect(A?.properties?.list?.items?.properties).toBe(B?.properties)
})
test('supports recursive definitions', () => {
  const { A } = resolveSchemaReferences(
    {
      A: {
        type: 'object',
        properties: { a: { $ref: 'A' }, m: { type: 'object', additionalProperties: { $ref: 'A' } } },
      },
    },
    resolveFeatures(),
  )
  expect(A?.properties?.a?.properties).toBe(A?.properties)
  expect(A?.properties?.m?.additionalProperties?.properties).toBe(A?.properties)
})
