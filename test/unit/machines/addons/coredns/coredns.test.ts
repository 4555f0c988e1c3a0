import { describe, expect, test } from 'vitest'
import { corednsMachine } from '#machines/addons/coredns/coredns'
import type { DnsRecordType, DnsResponse } from '#protocol/network'
import type { ApiObject } from '#protocol/objects'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { createTestPacket, getPacketOutcome } from '#test/support/packets'

const SLICES = 'endpointslices.discovery.k8s.io'
const service = (name: string, spec: object): ApiObject =>
  ({ apiVersion: 'v1', kind: 'Service', metadata: { namespace: 'a', name }, spec }) as ApiObject
const slice = (name: string, endpoints: readonly object[]): ApiObject =>
  ({
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: { namespace: 'a', name: `${name}-1`, labels: { 'kubernetes.io/service-name': name } },
    addressType: 'IPv4',
    ports: [{ name: 'http', port: 8080, protocol: 'TCP' }],
    endpoints,
  }) as unknown as ApiObject
const cacheChanged = (resource: string, ...objects: ApiObject[]) => ({
  type: 'cache.changed',
  resource,
  cache: {},
  isInitialList: true,
  deltas: objects.map((now) => ({ key: `a/${now.metadata.name}`, previous: undefined, current: now })),
})
const services = cacheChanged(
  'services',
  service('web', { clusterIP: '10.96.0.9', ports: [{ name: 'http', port: 80, protocol: 'TCP' }] }),
  service('db', { clusterIP: 'None', ports: [{ name: 'http', port: 8080 }] }),
  service('none', { clusterIP: 'None' }),
  service('out', { type: 'ExternalName', externalName: 'example.com' }),
)
const slices = cacheChanged(
  SLICES,
  slice('db', [
    { addresses: ['10.244.1.2'], hostname: 'db-0' },
    { addresses: ['10.244.1.3'] },
    { addresses: ['10.244.1.4'], conditions: { ready: false } },
  ]),
)

const start = () =>
  startMachine(corednsMachine, { host: 'node-1', apiserver: 'load-balancer/lb', domain: 'cluster.local' })
const serving = () => start().on(services).on(slices)
type Harness = ReturnType<typeof start>
const client = { from: 'client/node-1/1', call: 3 }
function query(actor: Harness, name: string, record: DnsRecordType = 'A'): DnsResponse {
  return (
    getPacketOutcome(actor.on(createTestPacket('10.96.0.10', 53, { kind: 'dns', name, record }), client)) as {
      response: DnsResponse
    }
  ).response
}
const values = (actor: Harness, name: string, record: DnsRecordType = 'A') => {
  const { code, answers } = query(actor, name, record)
  return code === 'NOERROR' ? answers.map(({ value }) => value) : code
}

describe('names', () => {
  test.each<[string, DnsRecordType, readonly string[] | string]>([
    ['web.a.svc.cluster.local.', 'A', ['10.96.0.9']],
    ['WEB.a.svc.cluster.local', 'A', ['10.96.0.9']],
    ['web.a.svc.cluster.local', 'AAAA', []],
    ['_http._tcp.web.a.svc.cluster.local', 'SRV', ['0 100 80 web.a.svc.cluster.local.']],
    ['_grpc._tcp.web.a.svc.cluster.local', 'SRV', 'NXDOMAIN'],
    ['x.web.a.svc.cluster.local', 'A', 'NXDOMAIN'],
    ['missing.a.svc.cluster.local', 'A', 'NXDOMAIN'],
    ['db.a.svc.cluster.local', 'A', ['10.244.1.2', '10.244.1.3']],
    ['db-0.db.a.svc.cluster.local', 'A', ['10.244.1.2']],
    ['10-244-1-3.db.a.svc.cluster.local', 'A', ['10.244.1.3']],
    ['db-1.db.a.svc.cluster.local', 'A', 'NXDOMAIN'],
    [
      '_http._tcp.db.a.svc.cluster.local',
      'SRV',
      ['0 50 8080 db-0.db.a.svc.cluster.local.', '0 50 8080 10-244-1-3.db.a.svc.cluster.local.'],
    ],
    ['_x._tcp.db.a.svc.cluster.local', 'SRV', 'NXDOMAIN'],
    ['none.a.svc.cluster.local', 'A', 'NXDOMAIN'],
    ['out.a.svc.cluster.local', 'A', ['example.com.', '192.0.2.1']],
    ['x.out.a.svc.cluster.local', 'A', 'NXDOMAIN'],
    ['9.0.96.10.in-addr.arpa', 'PTR', ['web.a.svc.cluster.local.']],
    ['2.1.244.10.in-addr.arpa', 'PTR', ['db-0.db.a.svc.cluster.local.']],
    ['9.9.9.9.in-addr.arpa', 'PTR', 'NXDOMAIN'],
    ['10-244-9-9.a.pod.cluster.local', 'A', ['10.244.9.9']],
    ['x.a.pod.cluster.local', 'A', 'NXDOMAIN'],
    ['dns-version.cluster.local', 'TXT', ['1.1.0']],
    ['a.svc.cluster.local', 'A', 'NXDOMAIN'],
    ['example.com', 'A', ['192.0.2.1']],
    ['web.default', 'A', 'NXDOMAIN'],
  ])('%s %s', (name, record, expected) => {
    expect(values(serving(), name, record)).toEqual(expected)
  })
  test('stop resolving when their Service or EndpointSlice is deleted', () => {
    const previous = slice('db', [{ addresses: ['10.244.1.2'], hostname: 'db-0' }])
    const withoutSlice = serving().on({ ...slices, deltas: [{ key: 'a/db-1', previous, current: undefined }] })
    expect(values(withoutSlice, 'db.a.svc.cluster.local')).toBe('NXDOMAIN')
    expect(values(withoutSlice, '2.1.244.10.in-addr.arpa', 'PTR')).toBe('NXDOMAIN')
    const web = services.deltas[0]?.current
    const withoutService = serving().on({
      ...services,
      deltas: [{ key: 'a/web', previous: web, current: undefined }],
    } as never)
    expect(values(withoutService, '9.0.96.10.in-addr.arpa', 'PTR')).toBe('NXDOMAIN')
  })
})

test('responds with SERVFAIL until the caches have synced', () => {
  expect(
    start()
      .effectsOfType('spawn')
      .map(({ machine }) => machine),
  ).toEqual(['reflector', 'reflector'])
  expect(query(start().on(services).on(services), 'web.a.svc.cluster.local').code).toBe('SERVFAIL')
})

expectFullCoverage(corednsMachine)
