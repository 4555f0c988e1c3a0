import { expect, test } from 'vitest'
import { withGoFieldOrder } from '#machines/control-plane/kube-apiserver/http/response/field-order'

test('orders fields like Go: type, then metadata, with map keys sorted', () => {
  const object = {
    data: { b: '2', a: '1' },
    metadata: { labels: { y: '', x: '' }, creationTimestamp: '2026-01-01T00:00:00Z', uid: 'u', name: 'n' },
    apiVersion: 'v1',
    kind: 'ConfigMap',
  }
  expect(JSON.stringify(withGoFieldOrder(object))).toBe(
    '{"kind":"ConfigMap","apiVersion":"v1","metadata":{"name":"n","uid":"u","creationTimestamp":"2026-01-01T00:00:00Z","labels":{"x":"","y":""}},"data":{"a":"1","b":"2"}}',
  )
  expect(withGoFieldOrder(object)).toEqual(object)
})
