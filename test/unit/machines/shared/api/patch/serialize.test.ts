import { expect, test } from 'vitest'
import { serializePatchedDocument } from '#api/patch/serialize'
import { findResourceByName, type ResourceInfo } from '#api/schema/schema'
import { profile } from '#test/support/profile'

const { schema } = findResourceByName(profile, 'pods') as ResourceInfo

test('sorts the keys of patched objects and keeps declaration order elsewhere', () => {
  const previous = {
    metadata: { uid: 'u', name: 'a', labels: { c: '1', b: '<2>' } },
    kind: 'Pod',
    spec: { nodeName: 'n', containers: [{ image: 'i', name: 'c' }] },
  }
  const document = { ...previous, spec: { ...previous.spec, nodeName: 5 } }
  expect(serializePatchedDocument(schema, document, previous)).toBe(
    '{"kind":"Pod","metadata":{"name":"a","uid":"u","labels":{"b":"\\u003c2\\u003e","c":"1"}},"spec":{"containers":[{"name":"c","image":"i"}],"nodeName":5}}',
  )
})
