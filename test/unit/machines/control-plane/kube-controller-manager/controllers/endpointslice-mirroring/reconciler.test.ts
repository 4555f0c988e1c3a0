import { describe, expect, test } from 'vitest'
import {
  MAX_MIRRORED_ENDPOINTS_PER_SUBSET,
  planMirroredSlices,
} from '#machines/control-plane/kube-controller-manager/controllers/endpointslice-mirroring/reconciler'
import type { EndpointSlice, Endpoints } from '#protocol/objects'
import { makeObject } from '#test/support/fixtures/controllers'

const endpoints = (subsets: readonly object[], metadata: Record<string, unknown> = {}) =>
  makeObject('v1', 'Endpoints', 'ext', {
    metadata: { namespace: 'default', ...metadata },
    subsets,
  } as never) as Endpoints
const toAddresses = (...ips: readonly string[]) => ips.map((ip) => ({ ip }))
const HTTP = [{ port: 8080, protocol: 'TCP' }]
const singleSubset = endpoints([
  { addresses: toAddresses('198.51.100.1'), notReadyAddresses: toAddresses('198.51.100.2'), ports: HTTP },
])
const storedSlice = (slice: EndpointSlice | undefined, name = 'ext-abcde') =>
  ({ ...slice, metadata: { ...slice?.metadata, name } }) as EndpointSlice
const first = planMirroredSlices(singleSubset, []).created[0]

describe('user-managed Endpoints', () => {
  test('are mirrored to a slice that they own', () => {
    expect(first).toMatchObject({
      addressType: 'IPv4',
      metadata: {
        generateName: 'ext-',
        labels: {
          'kubernetes.io/service-name': 'ext',
          'endpointslice.kubernetes.io/managed-by': 'endpointslicemirroring-controller.k8s.io',
        },
        ownerReferences: [{ kind: 'Endpoints', uid: 'uid-ext' }],
      },
      endpoints: [
        { addresses: ['198.51.100.1'], conditions: { ready: true } },
        { addresses: ['198.51.100.2'], conditions: { ready: false } },
      ],
      ports: [{ name: '', port: 8080, protocol: 'TCP' }],
    })
  })
  test('need no changes once mirrored, regardless of endpoint order', () => {
    const reversed = { ...storedSlice(first), endpoints: [...(first?.endpoints ?? [])].reverse() }
    expect(planMirroredSlices(singleSubset, [reversed])).toEqual({
      created: [],
      updated: [],
      deleted: [],
      invalid: 0,
      skipped: 0,
    })
  })
  test('get one slice per address type and set of ports', () => {
    const both = endpoints([
      { addresses: toAddresses('198.51.100.1', '2001:db8::1'), ports: HTTP },
      { addresses: toAddresses('198.51.100.9'), ports: [{ name: 'x', port: 1, appProtocol: 'http' }] },
    ])
    expect(
      planMirroredSlices(both, []).created.map(({ addressType, ports }) => [addressType, ports?.[0]?.port]),
    ).toEqual([
      ['IPv4', 8080],
      ['IPv6', 8080],
      ['IPv4', 1],
    ])
  })
  test('have their address details, labels and annotations copied', () => {
    const address = { ip: '198.51.100.1', hostname: 'h', nodeName: 'n', targetRef: { kind: 'Pod', name: 'p' } }
    const labelled = endpoints([{ addresses: [address], ports: HTTP }], {
      labels: { team: 'blue' },
      annotations: { note: 'x', 'endpoints.kubernetes.io/last-change-trigger-time': 'now' },
    })
    const { created } = planMirroredSlices(labelled, [])
    expect(created[0]).toMatchObject({
      metadata: { labels: { team: 'blue' }, annotations: { note: 'x' } },
      endpoints: [{ hostname: 'h', nodeName: 'n', targetRef: { name: 'p' } }],
    })
    expect(created[0]?.metadata.annotations).not.toHaveProperty(['endpoints.kubernetes.io/last-change-trigger-time'])
  })
})

describe('existing slices', () => {
  test('are updated in place', () => {
    const changed = endpoints([{ addresses: toAddresses('198.51.100.1', '198.51.100.3'), ports: HTTP }])
    const { created, updated } = planMirroredSlices(changed, [storedSlice(first)])
    expect([
      created.length,
      updated.map(({ metadata, endpoints: members }) => [metadata.name, members.length]),
    ]).toEqual([0, [['ext-abcde', 2]]])
    const renamed = endpoints(singleSubset.subsets as readonly object[], { labels: { team: 'blue' } })
    expect(planMirroredSlices(renamed, [storedSlice(first)]).updated.length).toBe(1)
  })
  test('are recycled when the ports change', () => {
    const moved = endpoints([{ addresses: toAddresses('198.51.100.1'), ports: [{ port: 9090 }] }])
    const { created, updated, deleted } = planMirroredSlices(moved, [storedSlice(first)])
    expect([created, deleted, updated[0]?.metadata.name, updated[0]?.ports?.[0]?.port]).toEqual([
      [],
      [],
      'ext-abcde',
      9090,
    ])
    expect(updated[0]?.metadata).not.toHaveProperty('generateName')
  })
  test('are deleted when duplicate or no longer needed', () => {
    expect(
      planMirroredSlices(singleSubset, [storedSlice(first), storedSlice(first, 'ext-fghij')]).deleted.map(
        ({ metadata }) => metadata.name,
      ),
    ).toEqual(['ext-fghij'])
    expect(planMirroredSlices(endpoints([]), [storedSlice(first)]).deleted.length).toBe(1)
  })
})

test('skips invalid addresses and addresses beyond the limit of 1000', () => {
  const many = Array.from({ length: MAX_MIRRORED_ENDPOINTS_PER_SUBSET + 5 }, (_, i) => `10.0.${i >> 8}.${i & 255}`)
  const { created, invalid, skipped } = planMirroredSlices(
    endpoints([{ addresses: toAddresses('nonsense', ...many), ports: HTTP }]),
    [],
  )
  expect([created[0]?.endpoints.length, invalid, skipped]).toEqual([MAX_MIRRORED_ENDPOINTS_PER_SUBSET, 1, 6])
})
