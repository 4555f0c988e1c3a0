import { describe, expect, test } from 'vitest'
import { withCustomResources } from '#api/schema/custom-resource'
import { decodeObject } from '#api/schema/decoding'
import { findResourceByName, type ResourceInfo, type Schema } from '#api/schema/schema'
import { profile } from '#test/support/profile'

const getSchema = (name: string): Schema => findResourceByName(profile, name)?.schema as Schema
const decodePod = (spec: unknown) =>
  decodeObject(getSchema('pods'), { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'p' }, spec })

describe('decoding a request body', () => {
  test('returns the same object if nothing changes', () => {
    const body = {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'p' },
      spec: { containers: [{ name: 'c', image: 'i' }] },
    }
    expect(decodeObject(getSchema('pods'), body)).toEqual({ value: body, unknown: [] })
    expect(decodeObject(getSchema('pods'), body).value).toBe(body)
  })
  test('drops unknown fields and reports their paths', () => {
    const { value, unknown } = decodePod({ foo: 1, containers: [{ name: 'c', imagePullpolicy: 'x' }] })
    expect(unknown).toEqual(['spec.foo', 'spec.containers[0].imagePullpolicy'])
    expect(value).toMatchObject({ spec: { containers: [{ name: 'c' }] } })
  })
  test('drops nulls and non-pointer zero values', () => {
    const { value } = decodePod({
      hostNetwork: false,
      nodeName: '',
      priority: 0,
      volumes: null,
      tolerations: [],
      containers: [{ name: 'c' }],
    })
    expect(value).toMatchObject({ spec: { priority: 0, containers: [{ name: 'c' }] } })
    expect(Object.keys((value as { spec: object }).spec)).toEqual(['priority', 'containers'])
  })
  test('drops undefined fields', () => {
    const { value, unknown } = decodePod({
      nodeName: undefined,
      nodeSelector: { a: 'b', c: undefined },
      stray: undefined,
    })
    expect(unknown).toEqual([])
    expect((value as { spec: object }).spec).toStrictEqual({ nodeSelector: { a: 'b' } })
  })
  test('canonicalizes quantities and timestamps', () => {
    const { value } = decodePod({
      containers: [{ name: 'c', resources: { requests: { cpu: '1000m', memory: 1024 } } }],
    })
    expect(value).toMatchObject({ spec: { containers: [{ resources: { requests: { cpu: '1', memory: '1024' } } }] } })
    const lease = {
      metadata: { name: 'l', creationTimestamp: '2026-01-01T01:00:00+01:00' },
      spec: { renewTime: '2026-01-01T01:00:00.000000+01:00' },
    }
    expect(decodeObject(getSchema('leases.coordination.k8s.io'), lease).value).toEqual({
      metadata: { name: 'l', creationTimestamp: '2026-01-01T00:00:00Z' },
      spec: { renewTime: '2026-01-01T00:00:00.000000Z' },
    })
  })
  test('turns null list items and map values into zero values', () => {
    expect(decodePod({ containers: [null] }).value).toMatchObject({ spec: { containers: [{}] } })
    const map = decodeObject(getSchema('configmaps'), { metadata: { name: 'c' }, data: { a: null } })
    expect(map.value).toMatchObject({ data: { a: '' } })
    const withNullQuantity = decodePod({ containers: [{ name: 'c', resources: { limits: { cpu: null } } }] })
    expect(withNullQuantity.value).toMatchObject({ spec: { containers: [{ resources: { limits: { cpu: '0' } } }] } })
  })
  test('keeps the nulls and zero values of a custom resource', () => {
    const schema: Schema = {
      type: 'object',
      properties: { a: { type: 'string', nullable: true }, n: { type: 'integer' } },
    }
    expect(decodeObject(schema, { a: null, n: 0, x: 1 }, true)).toEqual({ value: { a: null, n: 0 }, unknown: ['x'] })
  })
  test('decodes custom resource metadata as ObjectMeta', () => {
    const customResource = { plural: 'ws', group: 'g.io', version: 'v1', kind: 'W', namespaced: true }
    const { schema } = findResourceByName(withCustomResources(profile, [customResource]), 'ws.g.io') as ResourceInfo
    const body = { metadata: { name: 'w', labels: null, foo: 1 }, spec: { any: null } }
    expect(decodeObject(schema, body, true)).toEqual({
      value: { metadata: { name: 'w' }, spec: { any: null } },
      unknown: ['metadata.foo'],
    })
    expect(decodeObject(schema, { metadata: { name: 5 } }, true).error).toContain(
      'ObjectMeta.metadata.name of type string',
    )
  })
  test('honours x-kubernetes-preserve-unknown-fields', () => {
    const schema: Schema = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true, properties: {} }
    expect(decodeObject(schema, { a: { b: 1 } }, true).unknown).toEqual([])
  })
})

describe('type errors match those of Go', () => {
  test.each([
    [
      { containers: { name: 'a' } },
      'json: cannot unmarshal object into Go struct field PodSpec.spec.containers of type []v1.Container',
    ],
    [{ priority: 'x' }, 'json: cannot unmarshal string into Go struct field PodSpec.spec.priority of type int32'],
    [
      { priority: 4294967296 },
      'json: cannot unmarshal number 4294967296 into Go struct field PodSpec.spec.priority of type int32',
    ],
    [
      { hostNetwork: 'true' },
      'json: cannot unmarshal string into Go struct field PodSpec.spec.hostNetwork of type bool',
    ],
    [{ nodeName: 5 }, 'json: cannot unmarshal number into Go struct field PodSpec.spec.nodeName of type string'],
    [
      { nodeSelector: { a: 5 } },
      'json: cannot unmarshal number into Go struct field PodSpec.spec.nodeSelector of type string',
    ],
    [
      { containers: [5] },
      'json: cannot unmarshal number into Go struct field PodSpec.spec.containers of type v1.Container',
    ],
  ])('%j', (spec, error) => {
    expect(decodePod(spec).error).toBe(error)
  })
  test('invalid quantities and timestamps have specific messages', () => {
    expect(decodePod({ containers: [{ name: 'c', resources: { limits: { cpu: 'x' } } }] }).error).toContain(
      'quantities must match',
    )
    const error = decodeObject(getSchema('pods'), { metadata: { creationTimestamp: 'yesterday' } }).error
    expect(error).toBe('parsing time "yesterday" as "2006-01-02T15:04:05Z07:00": cannot parse "yesterday" as "2006"')
  })
  test('rejects out-of-range integers and invalid base64', () => {
    expect(decodePod({ activeDeadlineSeconds: 1e30 }).error).toMatch(/cannot unmarshal number 1e\+30 .* of type int64$/)
    const secret = { metadata: { name: 's' }, data: { password: 'hunter2!' } }
    expect(decodeObject(getSchema('secrets'), secret).error).toBe('illegal base64 data at input byte 7')
  })
})
