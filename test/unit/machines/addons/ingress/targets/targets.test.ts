import { expect, test } from 'vitest'
import { SortedMap } from '#actor-model/base/sorted-map'
import { HTTP_ROUTES, REFERENCE_GRANTS } from '#machines/addons/ingress/gateways/gateway-api'
import { INGRESS_CLASSES, INGRESSES } from '#machines/addons/ingress/ingresses/routing'
import { listBackends, listTargets, syncTargets } from '#machines/addons/ingress/targets/targets'
import type { InformerCache, InformerCaches } from '#protocol/cache'
import { objectKey } from '#protocol/objects'
import { createProxy, createService, type Stored, store } from '../fixtures.ts'

test('Services of the same name in two namespaces each have their own targets', () => {
  const backendRefs = ['app', 'other'].map((namespace) => ({ name: 'a', namespace, port: 80 }))
  const grant = {
    from: [{ group: 'gateway.networking.k8s.io', kind: 'HTTPRoute', namespace: 'app' }],
    to: [{ group: '', kind: 'Service' }],
  }
  const proxy = createProxy([
    store(HTTP_ROUTES, 'app/web', {
      kind: 'HTTPRoute',
      spec: { parentRefs: [{ name: 'edge' }], rules: [{ backendRefs }] },
    }),
    store(REFERENCE_GRANTS, 'other/web', { spec: grant }),
  ])
  const synced = { ...proxy, ...syncTargets({ ...proxy, lastTargetId: 0 })[0] }
  const ips = listBackends(proxy.caches).map((backend) =>
    listTargets(synced, backend).map(({ endpoint }) => endpoint.ip),
  )
  expect(ips).toEqual([['app/a'], ['other/a']])
})

const createIngress = (name: string, service: string): Stored =>
  store(INGRESSES, `app/${name}`, {
    spec: { ingressClassName: 'edge', defaultBackend: { service: { name: service, port: { number: 80 } } } },
  })
const createHttpRoute = (name: string, service: string): Stored =>
  store(HTTP_ROUTES, `app/${name}`, {
    kind: 'HTTPRoute',
    spec: { parentRefs: [{ name: 'edge' }], rules: [{ backendRefs: [{ name: service, port: 80 }] }] },
  })
const createClass = (controller: string): Stored => store(INGRESS_CLASSES, 'edge', { spec: { controller } })

function createSyncedProxy() {
  const routes = [createIngress, createHttpRoute].flatMap((create) => [create('one', 'a'), create('two', 'b')])
  const proxy = { ...createProxy([createClass('traefik'), ...routes]), lastTargetId: 0 }
  return { ...proxy, ...syncTargets(proxy)[0] }
}

/** Like an informer, this keeps the caches of all other resources. */
function change(caches: InformerCaches, [resource, object]: Stored): InformerCaches {
  const { objects } = caches[resource] as InformerCache
  return { ...caches, [resource]: { objects: objects.set(objectKey(object), object) } } as InformerCaches
}

const [movedService, movedSlice] = createService(
  'app/a',
  { ports: [{ port: 81 }] },
  { endpoints: [{ addresses: ['new'] }] },
) as [Stored, Stored]

test.for([
  { subject: 'an Ingress', object: createIngress('one', 'c'), changed: ['Ingress/app/one'] },
  { subject: 'an HTTPRoute', object: createHttpRoute('one', 'c'), changed: ['HTTPRoute/app/one'] },
  { subject: 'a Service', object: movedService, changed: ['Ingress/app/one', 'HTTPRoute/app/one'] },
  { subject: 'an EndpointSlice', object: movedSlice, changed: ['Ingress/app/one', 'HTTPRoute/app/one'] },
  {
    subject: 'a class',
    object: createClass('istio'),
    changed: ['Ingress/app/one', 'Ingress/app/two', 'HTTPRoute/app/one', 'HTTPRoute/app/two'],
  },
])('a change of $subject renews only the backends and the targets that it may concern', ({ object, changed }) => {
  const proxy = createSyncedProxy()
  const caches = change(proxy.caches, object)
  const backends = listBackends(caches)
  const renewed = backends.filter((backend) => !listBackends(proxy.caches).includes(backend))
  expect(renewed.map(({ routeId }) => routeId)).toEqual(changed)
  const copies = Object.entries(caches).map(([resource, cache]) => [resource, { ...cache }])
  expect(backends).toEqual(listBackends(Object.fromEntries(copies)))

  const groups = syncTargets({ ...proxy, caches })[0].targetGroups?.values() ?? []
  expect(groups.filter((group) => !proxy.targetGroups.values().includes(group))).toHaveLength(changed.length)
})

test('a sync for one group leaves the others alone', () => {
  const proxy = createSyncedProxy()
  const emptied = proxy.targetGroups.entries().map(([key, group]) => [key, { ...group, targets: [] }] as const)
  const table = { ...proxy, targetGroups: SortedMap.of(emptied) }
  const [{ targetGroups }] = syncTargets(table, proxy.targetGroups.keys()[1])
  expect(targetGroups?.values().map(({ targets }) => targets.length)).toEqual([0, 1, 0, 0])
})
