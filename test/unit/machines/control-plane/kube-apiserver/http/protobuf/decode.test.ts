import { describe, expect, test } from 'vitest'
import { decodeProtobuf } from '#machines/control-plane/kube-apiserver/http/protobuf/decode'
import { profile } from '#test/support/profile'

/** These helpers hand-encode protobuf input for the decoder. */
const varint = (value: number): number[] =>
  value < 0x80 ? [value] : [(value & 0x7f) | 0x80, ...varint(Math.floor(value / 128))]
const message = (...fields: readonly number[][]): number[] => fields.flat()
const field = (number: number, content: readonly number[] | string): number[] => {
  const bytes = typeof content === 'string' ? [...new TextEncoder().encode(content)] : content
  return [...varint((number << 3) | 2), ...varint(bytes.length), ...bytes]
}
const varintField = (number: number, value: number): number[] => [...varint(number << 3), ...varint(value)]
const wrapInEnvelope = (apiVersion: string, kind: string, raw: number[]): Uint8Array =>
  Uint8Array.from([
    0x6b,
    0x38,
    0x73,
    0,
    ...message(field(1, message(field(1, apiVersion), field(2, kind))), field(2, raw), field(3, ''), field(4, '')),
  ])
function decode(apiVersion: string, kind: string, raw: number[]): unknown {
  const result = decodeProtobuf(profile, wrapInEnvelope(apiVersion, kind, raw), { apiVersion: 'v1', kind: 'Node' })
  return 'value' in result ? result.value : result.error
}

describe('a protobuf body', () => {
  test('may pack repeated integers', () => {
    expect(decode('v1', 'Pod', field(2, field(14, field(4, [1, ...varint(300)]))))).toMatchObject({
      spec: { securityContext: { supplementalGroups: [1, 300] } },
    })
  })
  test('uses JSON names where the protobuf names differ', () => {
    const decoded = decode('admissionregistration.k8s.io/v1', 'ValidatingWebhookConfiguration', field(2, field(1, 'a')))
    expect(decoded).toMatchObject({ webhooks: [{ name: 'a' }] })
  })
  test('omits Go zero values, as JSON does', () => {
    const metadata = message(
      field(1, 'conf'),
      field(2, ''),
      field(3, 'lab'),
      field(5, ''),
      varintField(7, 0),
      field(8, []),
    )
    const entry = message(field(1, 'a'), field(2, 'b'))
    expect(decode('v1', 'ConfigMap', message(field(1, metadata), field(2, entry)))).toEqual({
      kind: 'ConfigMap',
      apiVersion: 'v1',
      metadata: { name: 'conf', namespace: 'lab' },
      data: { a: 'b' },
    })
  })
  test('decodes bytes to base64', () => {
    const entry = (key: string, value: string) => field(2, message(field(1, key), field(2, value)))
    const raw = message(entry('a', 'x'), entry('b', 'xy'), entry('c', 'xyz'))
    expect(decode('v1', 'Secret', raw)).toMatchObject({ data: { a: 'eA==', b: 'eHk=', c: 'eHl6' } })
  })
  test('inlines embedded Go structs', () => {
    const probe = message(
      field(1, message(field(3, message(field(1, message(varintField(2, 80))))))),
      varintField(2, 5),
    )
    const container = message(field(1, 'c'), field(10, probe))
    const pod = message(field(2, message(field(2, container), varintField(4, 30))))
    expect(decode('v1', 'Pod', pod)).toMatchObject({
      spec: {
        terminationGracePeriodSeconds: 30,
        containers: [{ name: 'c', livenessProbe: { tcpSocket: { port: 80 }, initialDelaySeconds: 5 } }],
      },
    })
  })
  test('decodes Quantity, Time and IntOrString', () => {
    const limits = message(field(1, 'cpu'), field(2, field(1, '500m')))
    const container = message(field(1, 'c'), field(8, field(1, limits)))
    const metadata = message(field(1, 'p'), field(8, varintField(1, 1_767_225_600)))
    expect(decode('v1', 'Pod', message(field(1, metadata), field(2, field(2, container))))).toMatchObject({
      metadata: { creationTimestamp: '2026-01-01T00:00:00Z' },
      spec: { containers: [{ resources: { limits: { cpu: '500m' } } }] },
    })
    const surge = message(varintField(1, 1), field(3, '25%'))
    const strategy = message(field(1, 'RollingUpdate'), field(2, field(2, surge)))
    expect(decode('apps/v1', 'Deployment', field(2, field(4, strategy)))).toMatchObject({
      spec: { strategy: { rollingUpdate: { maxSurge: '25%' } } },
    })
  })
  test('is rejected if its kind is unknown', () => {
    expect(decode('v9', 'Nothing', [])).toContain('no kind "Nothing" is registered for version "v9"')
  })
})
