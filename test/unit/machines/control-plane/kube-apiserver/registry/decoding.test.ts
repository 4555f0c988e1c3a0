import { expect, test } from 'vitest'
import type { PreAdmissionObject } from '#machines/control-plane/kube-apiserver/registry/attempt'
import { decodeRequestObject } from '#machines/control-plane/kube-apiserver/registry/decoding'
import { getRejectionMessage, makeWriteAttempt } from '../fixtures.ts'

const decode = (body: unknown, verb: 'create' | 'update' = 'create') =>
  decodeRequestObject(makeWriteAttempt({ verb, resource: 'configmaps', name: 'x', body }))

test('fills in a missing kind, apiVersion and namespace', () => {
  expect((decode({ kind: '', metadata: { name: 'x' } }) as PreAdmissionObject).object).toMatchObject({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'x', namespace: 'default' },
  })
})
test.each([
  [
    { kind: 'Pod', apiVersion: 'v1' },
    'Pod in version "v1" cannot be handled as a ConfigMap: converting (v1.Pod) to (core.ConfigMap): unknown conversion',
  ],
  [
    { kind: 'ConfigMap', apiVersion: 'apps/v2' },
    'ConfigMap in version "v2" cannot be handled as a ConfigMap: no kind "ConfigMap" is registered for version "apps/v2" in scheme "pkg/runtime/scheme.go:100"',
  ],
  [
    { metadata: [] },
    'ConfigMap in version "v1" cannot be handled as a ConfigMap: json: cannot unmarshal array into Go struct field ConfigMap.metadata of type v1.ObjectMeta',
  ],
])('rejects %o', (body, message) => {
  expect(getRejectionMessage(decode(body))).toBe(message)
})
test('an update requires a name that matches the URL', () => {
  expect(getRejectionMessage(decode({ data: {} }, 'update'))).toBe(
    'the name of the object (x based on URL) was undeterminable: name must be provided',
  )
  expect(getRejectionMessage(decode({ metadata: { name: 'y' } }, 'update'))).toBe(
    'the name of the object (y) does not match the name on the URL (x)',
  )
})
test.each([
  [
    { kind: 5 },
    "couldn't get version/kind; json parse error: json: cannot unmarshal number into Go struct field .kind of type string",
    '{"kind":5}',
  ],
  [{ apiVersion: 'a/b/c' }, 'unexpected GroupVersion string: a/b/c', '{"apiVersion":"a/b/c"}'],
])('reports %o as unrecognized', (body, reason, summary) => {
  expect(getRejectionMessage(decode(body))).toBe(
    `the object provided is unrecognized (must be of type ConfigMap): ${reason} (${summary})`,
  )
})

test('rejects a DaemonSet whose template generation is not an integer', () => {
  const body = { metadata: { name: 'x', annotations: { 'deprecated.daemonset.template.generation': 'abc' } } }
  expect(
    getRejectionMessage(
      decodeRequestObject(makeWriteAttempt({ verb: 'create', resource: 'daemonsets.apps', name: 'x', body })),
    ),
  ).toBe('DaemonSet in version "v1" cannot be handled as a DaemonSet: strconv.ParseInt: parsing "abc": invalid syntax')
})
