import { expect, test } from 'vitest'
import {
  getAllowedConflictsFromLastApplied,
  withLastAppliedAnnotation,
} from '#machines/control-plane/kube-apiserver/managed-fields/last-applied'
import type { ApiObject } from '#protocol/objects'

const NAME = 'kubectl.kubernetes.io/last-applied-configuration'
const live = (text: string): ApiObject =>
  ({ kind: 'ConfigMap', metadata: { name: 'x', annotations: { [NAME]: text } }, data: { a: '1', b: '2' } }) as never

test('allows conflicts only on fields that still have their last applied value', () => {
  const paths = getAllowedConflictsFromLastApplied({}, live('{"data":{"a":"1","b":"1"}}'))
  expect([paths.has('.data.a'), paths.has('.data.b')]).toEqual([true, false])
  expect(getAllowedConflictsFromLastApplied({}, live('{')).size).toBe(0)
})
test('updates an existing annotation but does not add one', () => {
  const config = { kind: 'ConfigMap', apiVersion: 'v1', metadata: { name: 'x' } }
  const text = '{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"x"}}\n'
  expect(withLastAppliedAnnotation(live('{}'), config).metadata.annotations).toEqual({ [NAME]: text })
  expect(withLastAppliedAnnotation(config, config)).toBe(config)
})
