import { expect, test } from 'vitest'
import { ingressClass, routeBackend, routeParent } from '#runtime/lint/references/routes'
import {
  type Case,
  database,
  describeBroken,
  GATEWAY_API,
  gateway,
  NETWORKING_API,
  OPTIONS,
  object,
  referenceGrant,
  service,
  toHistory,
} from './fixtures.ts'

const ports = [{ name: 'http', port: 80, targetPort: 8080 }]
const web = service('web', { ports })
const ingress = (port: object, ingressClassName?: string, name = 'web') =>
  object(NETWORKING_API, 'Ingress', 'shop', { spec: { ingressClassName, defaultBackend: { service: { name, port } } } })
const route = (backend = {}) =>
  object(GATEWAY_API, 'HTTPRoute', 'shop', {
    spec: { rules: [{ backendRefs: [{ name: 'web', port: 80, ...backend }] }] },
  })
const foreign = [route({ namespace: 'other' }), service('other/web', { ports })]

test.each<Case>([
  ['a port number', false, [ingress({ number: 80 }, 'traefik'), route()]],
  ['a port name', false, [ingress({ name: 'http' }, 'traefik')]],
  ['another port name', true, [ingress({ name: 'https' })]],
  ['another Service', true, [ingress({ number: 80 }, 'nginx', 'api')]],
  ['a target port under ingress-nginx', false, [ingress({ number: 8080 }, 'nginx')]],
  ['a port that was removed', false, [ingress({ number: 80 }), route(), service('web')]],
  [
    'a port that was added',
    false,
    [ingress({ number: 81 }), route({ port: 81 }), service('web', { ports: [{ port: 81 }] })],
  ],
  ['the port of another Service', true, [route({ port: 81 }), service('api', { ports: [{ port: 81 }] })]],
  ['an ExternalName', false, [ingress({ number: 81 }), service('web', { type: 'ExternalName' })]],
  ['an action of an AWS load balancer', false, [ingress({ name: 'use-annotation' }, 'alb', 'redirect')]],
  ['no weight', false, [route({ name: 'api', weight: 0 })]],
  ['another kind', false, [route({ name: 'api', kind: 'Backend' })]],
  ['an operator', false, [route({ name: 'db-rw' }), database('db')]],
  ['a grant', false, [...foreign, referenceGrant('other/a', 'HTTPRoute', 'Service')]],
])('a backend with %s is broken: %s', (_, isBroken, objects) => {
  expect(describeBroken(routeBackend, [web, ...objects]) !== '').toBe(isBroken)
})

test('the problem of a backend says what exists instead', () => {
  expect(
    describeBroken(routeBackend, [
      route(),
      ...['kubernetes', 'a', 'b', 'c', 'd', 'e', 'webx', 'other/f'].map((key) => service(key)),
    ]),
  ).toBe(
    'routes to port 80 of the Service default/web, but that Service never existed (Services: default/webx, default/a, default/b, default/c, default/d and 1 more)',
  )
  expect(describeBroken(routeBackend, [web, route({ port: 8080 })])).toBe(
    'routes to port 8080 of the Service default/web, but the Service never had that port (ports: 80 named http)',
  )
  expect(describeBroken(routeBackend, [web, ingress({ number: 8080 }, 'traefik')])).toBe(
    'routes to port 8080 of the Service default/web, but that is a targetPort, which only ingress-nginx and Application Gateway are known to accept (ports: 80 named http)',
  )
  expect(describeBroken(routeBackend, foreign)).toBe(
    'routes to port 80 of the Service other/web, but no ReferenceGrant in other ever admitted the HTTPRoutes of default to it',
  )
})

const child = (parent = {}) =>
  object(GATEWAY_API, 'HTTPRoute', 'shop', { spec: { parentRefs: [{ name: 'edge', ...parent }] } })
const selective = gateway('edge', {
  allowedRoutes: { namespaces: { from: 'Selector', selector: { matchLabels: { a: 'b' } } } },
})
const labelNamespace = (labels: object) => object('v1', 'Namespace', '/default', {}, { labels })

test.each<Case>([
  ['its Gateway', false, [gateway('edge')]],
  ['no Gateway', false, []],
  ['only a TCP Gateway', false, [gateway('tcp', { protocol: 'TCP' })]],
  ['another HTTPS Gateway', true, [gateway('other', { protocol: 'HTTPS' })]],
  ['a Gateway that accepted it earlier', false, [gateway('edge'), selective]],
  ['a namespace that never had the label', true, [selective]],
  ['a namespace that had the label', false, [selective, labelNamespace({ a: 'b' }), labelNamespace({})]],
])('a route with %s is broken: %s', (_, isBroken, objects) => {
  expect(describeBroken(routeParent, [child(), ...objects]) !== '').toBe(isBroken)
})

test('the problem of a parent says what exists instead', () => {
  expect(describeBroken(routeParent, [child(), gateway('infra/edge')])).toBe(
    'attaches to the Gateway default/edge, but that Gateway never existed (Gateways: infra/edge)',
  )
  expect(describeBroken(routeParent, [child({ sectionName: 'https' }), gateway('edge')])).toBe(
    'attaches to the Gateway default/edge, but the Gateway has no listener with that sectionName and port (listeners: http for any host on HTTP port 80)',
  )
})

const createClass = (name: string) => object(NETWORKING_API, 'IngressClass', `/${name}`)

test.each<Case>([
  ['the class of the platform', false, [ingress({}, 'traefik')]],
  ['a class of the manifests', false, [ingress({}, 'public'), createClass('public')]],
  ['no class', false, [ingress({}), createClass('public')]],
  ['another class', true, [ingress({}, 'private'), createClass('public')]],
])('an Ingress with %s is broken: %s', (_, isBroken, objects) => {
  expect(describeBroken(ingressClass, objects) !== '').toBe(isBroken)
})

test('the class of the add-on does not come from the manifests', () => {
  expect(describeBroken(ingressClass, [ingress({}, 'traefik'), createClass('nginx')], { ingress: true })).toBe('')
  expect(
    describeBroken(ingressClass, [ingress({}, 'traefk'), createClass('nginx'), createClass('traefik')], {
      ingress: true,
    }),
  ).toBe('has the class traefk, but that IngressClass never existed (classes: traefik, nginx)')
})

test('the advice for a reference that is not permitted is a ReferenceGrant', () => {
  const messages = routeBackend.resolve(toHistory(foreign), OPTIONS).map(({ problem, fix }) => `${problem}. ${fix}`)
  expect(messages.join()).toContain('to it. Add such a ReferenceGrant to the namespace other.')
})
