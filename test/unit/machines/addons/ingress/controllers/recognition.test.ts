/** Which controller a route is taken for, and what its manifests change of that controller's row. */
import { expect, test } from 'vitest'
import { detectStatusRetry } from '#machines/addons/ingress/controllers/retries'
import { ROUTE_SETTINGS_ANNOTATION, type RouteController } from '#machines/addons/ingress/controllers/route-controller'
import { GATEWAY_CLASSES, GATEWAYS, HTTP_ROUTES } from '#machines/addons/ingress/gateways/gateway-api'
import { INGRESS_CLASSES, INGRESSES } from '#machines/addons/ingress/ingresses/routing'
import { listBackends } from '#machines/addons/ingress/targets/targets'
import { annotateClass, createCaches, createService, type Stored, sendRequest, store } from '../fixtures.ts'

const ingress = (ingressClassName?: string, annotations = {}) =>
  store(
    INGRESSES,
    'app/a',
    { spec: { ingressClassName, defaultBackend: { service: { name: 'a', port: { number: 80 } } } } },
    { annotations: { ...annotateClass(ingressClassName), ...annotations } },
  )
const ingressClass = (name: string, controller: string) => store(INGRESS_CLASSES, name, { spec: { controller } })
const gateway = (gatewayClassName: string) =>
  store(GATEWAYS, 'app/edge', { spec: { gatewayClassName, listeners: [{ name: 'http', protocol: 'HTTP', port: 80 }] } })
const gatewayClass = (name: string, controllerName: string) =>
  store(GATEWAY_CLASSES, name, { spec: { controllerName } })
const route = (rule = {}) =>
  store(
    HTTP_ROUTES,
    'app/a',
    { spec: { parentRefs: [{ name: 'edge' }], rules: [{ backendRefs: [{ name: 'a', port: 80 }], ...rule }] } },
    { labels: { tier: 'web' } },
  )
const settings = (value: object) =>
  store('namespaces', 'ingress-nginx', {}, { annotations: { [ROUTE_SETTINGS_ANNOTATION]: JSON.stringify(value) } })
const getController = (objects: Stored[]) => listBackends(createCaches(objects))[0]?.controller
const ALB_SCHEME = { 'alb.ingress.kubernetes.io/scheme': 'internet-facing' }

test.each<[string, Stored[], string]>([
  [
    'the controller of its class',
    [ingressClass('nginx', 'traefik.io/ingress-controller'), ingress('nginx')],
    'traefik',
  ],
  ['the name of its class', [ingress('traefik-public', ALB_SCHEME)], 'traefik'],
  ['the legacy class annotation', [ingress(undefined, { 'kubernetes.io/ingress.class': 'gce-internal' })], 'gke'],
  ['its annotations', [ingress('internal', ALB_SCHEME)], 'alb'],
  ['a class that tells nothing', [ingress('internal')], 'unknown'],
  ["F5's controller", [ingressClass('nginx', 'nginx.org/ingress-controller'), ingress('nginx')], 'unknown'],
  ["Azure's Application Gateway for Containers", [ingress('azure-alb-external')], 'unknown'],
  ['a class such as alb-internal', [ingress('alb-internal')], 'alb'],
  ["OpenShift's class", [ingress('openshift-default')], 'openshift'],
  ["Azure's class", [ingress('azure-application-gateway')], 'application-gateway'],
  ["AKS's application routing", [ingress('webapprouting.kubernetes.azure.com')], 'ingress-nginx'],
  ['no clue', [ingress()], 'ingress-nginx'],
  ["no clue, on Google's cloud", [settings({ defaultController: 'gke' }), ingress()], 'gke'],
  ["the class nginx, on Google's cloud", [settings({ defaultController: 'gke' }), ingress('nginx')], 'ingress-nginx'],
  ['the option', [settings({ controller: 'istio' }), ingress('nginx')], 'istio'],
  ['a GatewayClass', [gatewayClass('a', 'istio.io/gateway-controller'), gateway('a'), route()], 'istio'],
  ['the name of a GatewayClass', [gateway('gke-l7-global-external-managed'), route()], 'gke'],
  ['the GatewayClass nginx', [gateway('nginx'), route()], 'unknown'],
  ['a missing Gateway', [route()], 'unknown'],
  ['a missing Gateway and the option', [settings({ controller: 'envoy' }), route()], 'envoy'],
])('a route with %s', (_, objects, id) => {
  expect(getController(objects)?.id).toBe(id)
})

test('the option overrides the delays and the tries, and the assumption says where each delay comes from', () => {
  const objects = [settings({ removeAfterMs: 12_000, tries: 2 }), ingress('alb')]
  expect(getController(objects)).toMatchObject({ id: 'alb', addAfterMs: 15_000, removeAfterMs: 12_000, tries: 2 })
  expect(sendRequest(objects, 'x.io').classAssumption).toMatch(
    /AWS ALB.*15s \(an assumed delay\).*12s \(as the option ingress says\).*2 tries\. AWS advises/,
  )
})

test('a request through an HTTPRoute records the controller that it was taken for', () => {
  expect(sendRequest([gateway('istio'), route()], 'x.io').classAssumption).toContain(
    'Gateway app/edge: taken for Istio',
  )
})

const middleware = (name: string, spec: object) => store('middlewares.traefik.io', `app/${name}`, { spec })
const RETRY = middleware('retry', { retry: { attempts: 4 } })
const using = (names: string) => ({ 'traefik.ingress.kubernetes.io/router.middlewares': names })
const policy = (name: string, spec: object) =>
  store('backendtrafficpolicies.gateway.envoyproxy.io', `app/${name}`, { spec })
const FOR_ROUTE = { targetRefs: [{ kind: 'HTTPRoute', name: 'a' }] }
const GATEWAY_POLICY = policy('all', { targetRef: { kind: 'Gateway', name: 'edge' }, retry: { numRetries: 5 } })
const ENVOY = [gateway('eg'), route()]
const contour = (on: string, count?: string) =>
  ingress('contour', { 'projectcontour.io/retry-on': on, ...(count && { 'projectcontour.io/num-retries': count }) })

test.each<[string, Stored[], number]>([
  ['a Middleware', [RETRY, ingress('traefik', using('app-zip@kubernetescrd, app-retry@kubernetescrd'))], 4],
  ['a Middleware that is not named', [RETRY, ingress('traefik', using('other-retry@kubernetescrd'))], 1],
  ['a Middleware, behind an ALB', [RETRY, ingress('alb', using('app-retry@kubernetescrd'))], 1],
  [
    'a chain that also names itself',
    [
      RETRY,
      middleware('all', { chain: { middlewares: [{ name: 'all' }, { name: 'retry' }] } }),
      ingress('traefik', using('app-all@kubernetescrd')),
    ],
    4,
  ],
  [
    'an ExtensionRef',
    [RETRY, gateway('traefik'), route({ filters: [{ extensionRef: { kind: 'Middleware', name: 'retry' } }] })],
    4,
  ],
  ["a route's policy", [...ENVOY, GATEWAY_POLICY, policy('a', { ...FOR_ROUTE, retry: {} })], 3],
  ["a Gateway's policy", [...ENVOY, GATEWAY_POLICY], 6],
  ["a route's policy that replaces the Gateway's", [...ENVOY, GATEWAY_POLICY, policy('a', FOR_ROUTE)], 1],
  [
    "a route's policy that is merged",
    [...ENVOY, GATEWAY_POLICY, policy('a', { ...FOR_ROUTE, mergeType: 'StrategicMerge' })],
    6,
  ],
  [
    'a selector',
    [...ENVOY, policy('a', { targetSelectors: [{ kind: 'HTTPRoute', matchLabels: { tier: 'web' } }], retry: {} })],
    3,
  ],
  [
    'triggers without connections',
    [...ENVOY, policy('a', { ...FOR_ROUTE, retry: { retryOn: { triggers: ['retriable-4xx'] } } })],
    1,
  ],
  ["a rule's retry", [gateway('eg'), route({ retry: { attempts: 2 } })], 3],
  ["Contour's default", [contour('5xx')], 2],
  ["Contour's count", [contour('reset, connect-failure', '3')], 4],
  ["Contour's -1", [contour('5xx', '-1')], 1],
])('the tries with %s', (_, objects, tries) => {
  expect(getController(objects)?.tries).toBe(tries)
})

const triggers = (...names: string[]) => [
  ...ENVOY,
  policy('a', { ...FOR_ROUTE, retry: { retryOn: { triggers: names } } }),
]

test.each<[string, Stored[], number[]]>([
  ['no retries', ENVOY, []],
  ['retries of connections', triggers('connect-failure', 'reset'), []],
  ['5xx', triggers('5xx'), [500, 502, 503]],
  ['two triggers', triggers('retriable-4xx', 'retriable-status-codes'), [409, 503]],
  ["Envoy Gateway's default triggers", [...ENVOY, GATEWAY_POLICY], [503]],
  ["Contour's gateway-error", [contour('gateway-error')], [502, 503]],
  ["Contour's -1", [contour('5xx', '-1')], []],
])('the statuses whose retry is reported with %s', (_, objects, expected) => {
  const controller = getController(objects) as RouteController
  const reported = [200, 409, 500, 502, 503].filter((status) => detectStatusRetry(controller, status).length > 0)
  expect(reported).toEqual(expected)
})

const GATE = store('namespaces', 'app', {}, { labels: { 'elbv2.k8s.aws/pod-readiness-gate-inject': 'enabled' } })
const WITH_NODE_PORT = createService(
  'app/a',
  { ports: [{ port: 80, nodePort: 30_080 }] },
  { endpoints: [{ addresses: ['pod'], nodeName: 'n2' }] },
)
const node = (name: string, status: string) =>
  store('nodes', name, {
    status: { conditions: [{ type: 'Ready', status }], addresses: [{ type: 'InternalIP', address: name }] },
  })
const NODES = [node('n0', 'Unknown'), node('n1', 'True'), node('n2', 'True')]
const alb = (type: string) => ingress('alb', { 'alb.ingress.kubernetes.io/target-type': type })

const AUTO_MODE_GATE = store(
  'namespaces',
  'app',
  {},
  { labels: { 'eks.amazonaws.com/pod-readiness-gate-inject': 'enabled' } },
)
const AUTO_MODE = ingressClass('alb', 'eks.amazonaws.com/alb')
const SELF_MANAGED = ingressClass('alb', 'ingress.k8s.aws/alb')

test.each<[string, Stored[], boolean]>([
  ['an ALB without a label', [alb('ip')], false],
  ['an ALB without its class, with the usual label', [GATE, alb('ip')], true],
  ["an ALB without its class, with Auto Mode's label", [AUTO_MODE_GATE, alb('ip')], true],
  ["AWS's controller with its label", [GATE, SELF_MANAGED, alb('ip')], true],
  ["AWS's controller with Auto Mode's label", [AUTO_MODE_GATE, SELF_MANAGED, alb('ip')], false],
  ['Auto Mode with its label', [AUTO_MODE_GATE, AUTO_MODE, alb('ip')], true],
  ['Auto Mode with the other label', [GATE, AUTO_MODE, alb('ip')], false],
  [
    'Auto Mode with the other label, and the option',
    [settings({ controller: 'alb' }), GATE, AUTO_MODE, alb('ip')],
    false,
  ],
  ['GKE', [ingress('gce')], true],
  ["Application Gateway with an ALB's label", [GATE, ingress('azure-application-gateway')], false],
])('whether %s has a readiness gate', (_, objects, expected) => {
  expect(getController(objects)?.hasReadinessGate ?? false).toBe(expected)
})

const withNeg = (neg: string, nodePort?: number) =>
  store(
    'services',
    'app/a',
    { spec: { ports: [{ port: 80, nodePort }] } },
    { annotations: { 'cloud.google.com/neg': neg } },
  )

test.each<[string, Stored[], object]>([
  ['no annotation', [ingress('gce')], { answer: 'pod' }],
  ['groups for the Ingress', [withNeg('{"ingress": true}', 30_080), ingress('gce')], { answer: 'pod' }],
  ['no groups', [withNeg('{"ingress":false}', 30_080), ingress('gce')], { answer: 'n1', port: 30_080 }],
  ['only standalone groups', [withNeg('{"exposed_ports": {"80": {}}}', 30_080), ingress('gce')], { answer: 'n1' }],
  ['no groups and no node port', [withNeg('{"ingress":false}'), ingress('gce')], { answer: 502 }],
  [
    'no groups, for a Gateway',
    [withNeg('{"ingress":false}', 30_080), gateway('gke-l7-gxlb'), route()],
    { answer: 'pod' },
  ],
])('the targets of GKE with %s', (_, objects, expected) => {
  expect(sendRequest([...NODES, ...WITH_NODE_PORT, ...objects], 'x.io')).toMatchObject(expected)
})

test.each<[string, Stored[], object]>([
  ['ip targets', [...WITH_NODE_PORT, alb('ip')], { answer: 'pod', port: 8080 }],
  ['the default, with a node port', [...WITH_NODE_PORT, ingress('alb')], { answer: 'n1', port: 30_080 }],
  ["Auto Mode's default, with a node port", [...WITH_NODE_PORT, AUTO_MODE, ingress('alb')], { answer: 'pod' }],
  ['the default, without a node port', [ingress('alb')], { answer: 'app/a' }],
  [
    'instance targets without a node port',
    [alb('instance')],
    { answer: 503, reason: expect.stringContaining('NodePort') },
  ],
  [
    'instance targets and the policy Local',
    [
      ...WITH_NODE_PORT,
      store('services', 'app/a', { spec: { externalTrafficPolicy: 'Local', ports: [{ port: 80, nodePort: 30_080 }] } }),
      alb('instance'),
    ],
    { answer: 'n2' },
  ],
])('an ALB with %s', (_, objects, expected) => {
  expect(sendRequest([...NODES, ...objects], 'x.io')).toMatchObject(expected)
})
