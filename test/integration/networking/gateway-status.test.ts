/** Checks what the conformance tests do not: CRDs of all sorts, deletions, other writers, and coming to rest. */
import { expect, test } from 'vitest'
import { type Cluster, createCluster } from '#runtime/public-api/index'
import {
  backend,
  GROUP,
  gateway,
  gatewayClass,
  HTTP_LISTENER,
  httpsListener,
  readObject,
  route,
  summarize,
  to,
} from '#test/support/gateways'

const PROGRAMMED = { Accepted: 'True Accepted', Programmed: 'True Programmed' }
const OBJECTS = [gatewayClass('edge'), gateway('front'), route('shop', [to('a')])]

let base: Cluster | undefined
function deploy(objects: readonly object[] = OBJECTS): Cluster {
  if (base === undefined) {
    base = createCluster({ nodes: 1, ingress: true })
    base.apply(backend('a'))
    base.run('30s')
  }
  const cluster = base.fork()
  cluster.apply([...objects])
  cluster.run('4s')
  return cluster
}

const readGateway = (cluster: Cluster) => readObject(cluster, 'gateway', 'front')
const readRoute = (cluster: Cluster) => readObject(cluster, 'httproute', 'shop')

function expectAtRest(cluster: Cluster): void {
  const before = [readGateway(cluster), readRoute(cluster)]
  cluster.run('5s')
  expect([readGateway(cluster), readRoute(cluster)]).toEqual(before)
}

function patchStatus(cluster: Cluster, object: string, status: object): void {
  cluster.kubectl(`patch ${object} --subresource=status --type=merge -p '${JSON.stringify({ status })}'`)
  cluster.run('2s')
}

test('kubectl waits for a Gateway and shows its address, and the assumption is about the status', () => {
  const cluster = deploy()
  cluster.kubectl('wait --for=condition=Programmed gateway/front --timeout=1s')
  const ip = cluster.kubectl('get service ingress-nginx-controller -n ingress-nginx -o jsonpath={.spec.clusterIP}')
  expect(readGateway(cluster).status.addresses).toEqual([{ type: 'IPAddress', value: ip }])
  expect(cluster.kubectl('get gateway')).toMatch(
    new RegExp(`CLASS +ADDRESS +PROGRAMMED +AGE\nfront +edge +${ip} +True`),
  )
  const features = cluster.assumptions.map(({ feature }) => feature)
  expect(features).toContain('gateway-status')
  expect(features).not.toContain('operator')
  expectAtRest(cluster)
})

test("the Gateway of a cloud's controller gets the address of the load balancer", () => {
  const spec = { gatewayClassName: 'gke-l7-global-external-managed', listeners: [HTTP_LISTENER] }
  const cluster = deploy([{ ...gateway('front'), spec }, route('shop', [to('a')])])
  expect(readGateway(cluster).status.addresses).toEqual([{ type: 'IPAddress', value: '198.18.0.2' }])
  expectAtRest(cluster)
})

const OPEN = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true }
const PENDING = { type: 'Accepted', status: 'Unknown', reason: 'Pending', lastTransitionTime: '1970-01-01T00:00:00Z' }
const buildCrds = (openAPIV3Schema: object, subresources: object) =>
  Object.entries({ GatewayClass: 'gatewayclasses', Gateway: 'gateways', HTTPRoute: 'httproutes' }).map(
    ([kind, plural]) => ({
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: { name: `${plural}.${GROUP}`, annotations: { 'api-approved.kubernetes.io': 'unapproved' } },
      spec: {
        group: GROUP,
        scope: kind === 'GatewayClass' ? 'Cluster' : 'Namespaced',
        names: { kind, plural },
        versions: [{ name: 'v1', served: true, storage: true, subresources, schema: { openAPIV3Schema } }],
      },
    }),
  )

test.each([
  [
    'a default status',
    { ...OPEN, properties: { status: { ...OPEN, default: { conditions: [PENDING] } } } },
    { status: {} },
  ],
  ['no status subresource', OPEN, {}],
])('with CRDs that have %s, the status is current and comes to rest', (_, schema, subresources) => {
  const cluster = deploy([...buildCrds(schema, subresources), ...OBJECTS])
  const { metadata, status } = readGateway(cluster)
  expect(summarize(status)).toEqual(PROGRAMMED)
  expect(status.conditions[0]?.observedGeneration).toBe(metadata.generation)
  expect(readRoute(cluster).status.parents).toHaveLength(1)
  expectAtRest(cluster)
})

test('with CRDs that prune the status, no write is attempted', () => {
  const cluster = deploy([...buildCrds({ type: 'object', properties: { spec: OPEN } }, { status: {} }), ...OBJECTS])
  expect(cluster.assumptions.map(({ feature }) => feature)).not.toContain('gateway-status')
})

test('a route has an entry only while its Gateway exists', () => {
  const cluster = deploy([route('shop', [to('a')])])
  expect(readRoute(cluster).status).toBeUndefined()
  cluster.apply(gateway('front'))
  cluster.run('3s')
  expect(readRoute(cluster).status.parents).toMatchObject([{ controllerName: 'orrery.dev/gateway-controller' }])
  cluster.kubectl('delete gateway front')
  cluster.run('2s')
  expect(readRoute(cluster).status.parents).toEqual([])
})

test('a Gateway is pending while its class is deleted', () => {
  const cluster = deploy()
  cluster.kubectl('delete gatewayclass edge')
  cluster.run('2s')
  expect(summarize(readGateway(cluster).status)).toEqual({ Accepted: 'Unknown Pending', Programmed: 'Unknown Pending' })
  expect(readRoute(cluster).status.parents).toEqual([])
  cluster.apply(gatewayClass('edge'))
  cluster.run('2s')
  expect(summarize(readGateway(cluster).status)).toEqual(PROGRAMMED)
})

test('a deleted Service changes the time of one condition, and a deleted route is no longer counted', () => {
  const cluster = deploy()
  const [accepted, resolved] = readRoute(cluster).status.parents[0]?.conditions ?? []
  cluster.kubectl('delete service a')
  cluster.run('2s')
  const after = readRoute(cluster).status.parents[0]?.conditions
  expect(after).toMatchObject([accepted ?? {}, { reason: 'BackendNotFound' }])
  expect(after?.[1]?.lastTransitionTime).not.toBe(resolved?.lastTransitionTime)
  expect(readGateway(cluster).status.listeners).toMatchObject([{ attachedRoutes: 1 }])
  cluster.kubectl('delete httproute shop')
  cluster.run('2s')
  expect(readGateway(cluster).status.listeners).toMatchObject([{ attachedRoutes: 0 }])
})

const SOME_INVALID = { ...PROGRAMMED, Accepted: 'True ListenersNotValid' }
const ALL_INVALID = { Accepted: 'False ListenersNotValid', Programmed: 'False Invalid' }
test.each([
  [
    'one hostname twice',
    [HTTP_LISTENER, { ...HTTP_LISTENER, name: 'b' }],
    ALL_INVALID,
    { Conflicted: 'True HostnameConflict' },
  ],
  [
    'HTTP and TCP on one port',
    [HTTP_LISTENER, { name: 'b', port: 80, protocol: 'TCP' }],
    ALL_INVALID,
    { Conflicted: 'True ProtocolConflict' },
  ],
  [
    'HTTP and UDP on one port',
    [HTTP_LISTENER, { name: 'b', port: 80, protocol: 'UDP' }],
    PROGRAMMED,
    { Conflicted: 'False NoConflicts' },
  ],
  [
    'an unknown protocol',
    [{ name: 'b', port: 21, protocol: 'FTP' }, HTTP_LISTENER],
    SOME_INVALID,
    { Accepted: 'False UnsupportedProtocol' },
  ],
  [
    'no certificate',
    [httpsListener({ name: 'gone' })],
    { ...SOME_INVALID, Programmed: 'False Invalid' },
    { Programmed: 'False Invalid' },
  ],
])('the status of listeners with %s', (_, listeners, ofGateway, ofFirstListener) => {
  const { status } = readGateway(deploy([gateway('front', listeners)]))
  expect(summarize(status)).toEqual(ofGateway)
  expect(summarize(status.listeners[0])).toMatchObject(ofFirstListener)
})

test('a certificate that cert-manager would issue is valid', () => {
  const metadata = { name: 'front', annotations: { 'cert-manager.io/cluster-issuer': 'acme' } }
  const cluster = deploy([{ ...gateway('front', [httpsListener({ name: 'issued' })]), metadata }])
  expect(summarize(readGateway(cluster).status)).toEqual(PROGRAMMED)
})

const WRITTEN = { message: 'By another controller', lastTransitionTime: '2026-01-01T00:00:00Z' }
const FOREIGN = [{ ...WRITTEN, type: 'Accepted', status: 'False', reason: 'Mine' }]
test.each([
  ['gateway front', { conditions: FOREIGN }],
  ['gateway front', { addresses: [{ value: '192.0.2.9' }] }],
  ['gateway front', { listeners: [{ name: 'http', attachedRoutes: 0, supportedKinds: [], conditions: FOREIGN }] }],
  ['gatewayclass edge', { conditions: FOREIGN }],
  [
    'httproute shop',
    { parents: [{ parentRef: { name: 'front' }, controllerName: 'example.com/edge', conditions: FOREIGN }] },
  ],
])("another writer's status of the %s is kept: %j", (object, status) => {
  const cluster = deploy()
  patchStatus(cluster, object, status)
  expect(JSON.parse(cluster.kubectl(`get ${object} -o json`)).status).toMatchObject(status)
})

test('conditions and entries that another controller adds are kept, while the others follow a change', () => {
  const cluster = deploy()
  const added = { ...WRITTEN, type: 'example.com/Protected', status: 'True', reason: 'Policy' }
  const entry = { parentRef: { name: 'front' }, controllerName: 'example.com/policy', conditions: [added] }
  patchStatus(cluster, 'gateway front', { conditions: [...readGateway(cluster).status.conditions, added] })
  patchStatus(cluster, 'httproute shop', { parents: [...readRoute(cluster).status.parents, entry] })
  cluster.apply([gateway('front', [{ ...HTTP_LISTENER, port: 81 }]), route('shop', [to('gone')])])
  cluster.run('3s')
  expect(readGateway(cluster).status.conditions).toMatchObject([
    { observedGeneration: 2 },
    { observedGeneration: 2 },
    added,
  ])
  expect(readRoute(cluster).status.parents).toMatchObject([entry, { conditions: [{}, { reason: 'BackendNotFound' }] }])
  expectAtRest(cluster)
})
