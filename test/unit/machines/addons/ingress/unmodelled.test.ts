import { describe, expect, test } from 'vitest'
import { CRD_RESOURCE } from '#api/crd/crd'
import { GATEWAY_CLASSES, GATEWAYS, HTTP_ROUTES, LISTENER_SETS } from '#machines/addons/ingress/gateways/gateway-api'
import { INGRESS_CLASSES, INGRESSES } from '#machines/addons/ingress/ingresses/routing'
import { listUnmodelledSettings } from '#machines/addons/ingress/unmodelled/index'
import { annotateClass, createCaches, createService, type Stored, sendRequest, store } from './fixtures.ts'

const INSTALLED = [store('namespaces', 'ingress-nginx', {}), store(INGRESS_CLASSES, 'nginx', {})]

/** Adds the objects one after another, as the controller sees them, and returns each report once. */
function report(...objects: Stored[]): string[] {
  const gaps = objects.flatMap(([resource, current], i) =>
    listUnmodelledSettings(createCaches([...INSTALLED, ...objects.slice(0, i + 1)]), {
      resource,
      deltas: [{ current }],
    } as never),
  )
  const lines = gaps.map(({ feature, object, field, detail }) => [feature, object, field, detail].join(' ').trim())
  return [...new Set(lines)]
}
const listFeatures = (...objects: Stored[]) => report(...objects).map((line) => line.split(' ')[0])
const listFields = (...objects: Stored[]) =>
  report(...objects)
    .filter((line) => line.startsWith('ingress-feature'))
    .map((line) => line.split(' ').slice(2).join(' '))

const defaultBackend = { service: { name: 'a', port: { number: 80 } } }
const ingress = (annotations: object, ingressClassName = 'other') =>
  store(
    INGRESSES,
    'app/web',
    { spec: { ingressClassName, defaultBackend } },
    { annotations: { ...annotateClass(ingressClassName), ...annotations } },
  )
const route = (spec: object) => store(HTTP_ROUTES, 'app/web', { spec: { parentRefs: [{ name: 'edge' }], ...spec } })
const gateway = (spec: object, metadata = {}) => store(GATEWAYS, 'app/edge', { spec }, metadata)

/** Returns a CRD and one of its objects. */
function custom(kindAndGroup: string, spec: object, key = 'app/extra'): Stored[] {
  const [kind, ...parts] = kindAndGroup.split('.')
  const resource = kindAndGroup.toLowerCase()
  const status = { conditions: [{ type: 'Established', status: 'True' }] }
  return [
    store(CRD_RESOURCE, resource, { spec: { group: parts.join('.'), names: { kind } }, status }),
    store(resource, key, { spec }),
  ]
}

describe('the fields of the Gateway API', () => {
  const backend = { group: '', kind: 'Service', name: 'a', port: 80, weight: 1 }
  const redirect = { type: 'RequestRedirect', requestRedirect: { scheme: 'https', port: 8443, statusCode: 302 } }
  const mirror = { type: 'RequestMirror', requestMirror: {} }

  test('simulated fields, names and the defaults of the real CRDs are not reported', () => {
    const path = { type: 'ReplacePrefixMatch', replacePrefixMatch: '/' }
    const rules = [
      {
        name: 'api',
        matches: [{ path: { type: 'PathPrefix', value: '/' }, headers: [{ type: 'Exact', name: 'a', value: 'b' }] }],
        filters: [{ type: 'URLRewrite', urlRewrite: { path } }],
        backendRefs: [{ ...backend, filters: [] }],
        timeouts: { request: '1m30s', backendRequest: '0s' },
        retry: { attempts: 2 },
        sessionPersistence: null,
      },
      { filters: [redirect] },
      { timeouts: { request: '1s', backendRequest: '1s' } },
      { timeouts: { request: '0s', backendRequest: '1s' } },
    ]
    const tls = { mode: 'Terminate', certificateRefs: [{ group: '', kind: 'Secret', name: 'tls' }] }
    const listener = { name: 'a', port: 443, protocol: 'HTTPS', tls, allowedRoutes: { namespaces: { from: 'Same' } } }
    expect(
      report(
        store(GATEWAY_CLASSES, 'eg', { spec: { controllerName: 'example.com/any', description: 'Ours' } }),
        gateway({ gatewayClassName: 'eg', listeners: [listener], allowedListeners: { namespaces: { from: 'None' } } }),
        route({ parentRefs: [{ group: 'gateway.networking.k8s.io', kind: 'Gateway', name: 'edge' }], rules }),
      ),
    ).toEqual([])
  })

  test.each([
    ['future', { future: 1 }],
    ['constructor', { constructor: 1 }],
    ['sessionPersistence Cookie', { sessionPersistence: { type: 'Cookie' } }],
    ['retry.codes[0]', { retry: { attempts: 2, codes: [503] } }],
    ['retry.backoff', { retry: { backoff: '1s' } }],
    ['timeouts.request', { timeouts: { request: '1.5s' } }],
    ['timeouts.backendRequest', { timeouts: { request: '1s', backendRequest: '1001ms' } }],
    ['filters[0].requestRedirect.statusCode', { filters: [{ ...redirect, requestRedirect: { statusCode: 200 } }] }],
    ['filters[0].requestRedirect.scheme', { filters: [{ ...redirect, requestRedirect: { scheme: 'ftp' } }] }],
    ['filters[0].requestRedirect.port', { filters: [{ ...redirect, requestRedirect: { port: 0 } }] }],
    ['backendRefs[0]', { filters: [redirect], backendRefs: [backend] }],
    ['filters[1] URLRewrite', { filters: [redirect, { type: 'URLRewrite', urlRewrite: {} }] }],
    ['timeouts.idle', { timeouts: { idle: '1s' } }],
    ['matches[1]', { matches: [{}, { path: { type: 'RegularExpression', value: '/(?!a)' } }] }],
    ['matches[0]', { matches: [{ path: { type: 'Prefix', value: '/' } }] }],
    ['matches[0].path.ignoreCase', { matches: [{ path: { value: '/', ignoreCase: true } }] }],
    ['filters[1] RequestMirror', { filters: [redirect, mirror] }],
    ['filters[0].urlRewrite.hostname', { filters: [{ type: 'URLRewrite', urlRewrite: { hostname: 'y.io' } }] }],
    ['backendRefs[0].filters[0] RequestRedirect', { backendRefs: [{ ...backend, filters: [redirect] }] }],
    ['backendRefs[0].kind', { backendRefs: [{ kind: 'ServiceImport', name: 'a' }] }],
  ])("a rule's %s is reported", (field, rule) => {
    expect(listFields(route({ rules: [rule] }))).toEqual([`spec.rules[0].${field}`])
  })

  test.each([
    ['spec.parentRefs[0].kind', route({ parentRefs: [{ kind: 'Service', name: 'a' }] })],
    ['spec.useDefaultGateways', route({ useDefaultGateways: 'All' })],
    ['spec.addresses[1]', gateway({ addresses: [{ type: 'NamedAddress', value: 'a' }, { value: '192.0.2.1' }] })],
    ['spec.infrastructure.parametersRef', gateway({ infrastructure: { parametersRef: { name: 'a' } } })],
    ['spec.tls', gateway({ tls: { frontend: {} } })],
    ['spec.listeners[0].tls.frontendValidation', gateway({ listeners: [{ tls: { frontendValidation: {} } }] })],
    ['spec.gatewayClassName gke-l7-rilb is internal', gateway({ gatewayClassName: 'gke-l7-rilb' })],
    ['spec.parametersRef', store(GATEWAY_CLASSES, 'eg', { spec: { parametersRef: { name: 'a' } } })],
    ['spec.controllerName', store(GATEWAY_CLASSES, 'nlb', { spec: { controllerName: 'gateway.k8s.aws/nlb' } })],
    ['spec.ingressClassName gce-internal is internal', ingress({}, 'gce-internal')],
  ])('%s is reported', (field, object) => {
    expect(listFields(object)).toEqual([field])
  })

  test.each([
    ['gke-l7-gxlb', ['spec.rules[0].matches[1].path.type RegularExpression, which a GKE Gateway may refuse']],
    ['eg', []],
  ])('a regular expression for a path of the class %s is reported as %j', (gatewayClassName, fields) => {
    const matches = ['Exact', 'RegularExpression'].map((type) => ({ path: { type, value: '/a' } }))
    const listeners = [{ name: 'http', port: 80, protocol: 'HTTP' }]
    expect(listFields(route({ rules: [{ matches }] }), gateway({ gatewayClassName, listeners }))).toEqual(fields)
  })
})

describe('annotations', () => {
  const UNMODELLED = 'ingress-feature'
  const CASES: Record<string, [name: string, value: string, feature?: string][]> = {
    'nginx.ingress.kubernetes.io': [
      ['rewrite-target', '/v1/$1'],
      ['rewrite-target', '/$host', UNMODELLED],
      ['rewrite-target', '/?q=$1', UNMODELLED],
      ['rewrite-target', 'https://y.io/', UNMODELLED],
      ['use-regex', 'true'],
      ['enable-access-log', 'false'],
      ['app-root', '/a', UNMODELLED],
      ['ssl-passthrough', 'true', UNMODELLED],
      ['ssl-redirect', 'true', 'tls'],
      ['proxy-body-size', '0', 'ingress-size'],
      ['proxy-buffering', 'off', UNMODELLED],
      ['backend-protocol', 'HTTPS', 'tls'],
      ['backend-protocol', 'GRPC', UNMODELLED],
      ['proxy-read-timeout', '5', UNMODELLED],
    ],
    'alb.ingress.kubernetes.io': [
      ['target-type', 'ip'],
      ['tags', 'team=shop'],
      ['certificate-arn', 'arn:aws:acm:1'],
      ['group.name', 'shop'],
      ['scheme', 'internet-facing'],
      ['scheme', 'internal', UNMODELLED],
      ['inbound-cidrs', '0.0.0.0/0, ::/0'],
      ['inbound-cidrs', '10.0.0.0/8', UNMODELLED],
      ['listen-ports', '[{"HTTP": 80}, {"HTTPS":443}]'],
      ['listen-ports', '[{"HTTP": 8080}]', UNMODELLED],
      ['ssl-redirect', '443', 'tls'],
      ['load-balancer-attributes', 'access_logs.s3.enabled=true, deletion_protection.enabled=true'],
      ['load-balancer-attributes', 'access_logs.s3.enabled=true,idle_timeout.timeout_seconds=5', UNMODELLED],
      ['target-group-attributes', 'deregistration_delay.timeout_seconds=30'],
      ['target-group-attributes', 'deregistration_delay.timeout_seconds=29', UNMODELLED],
      ['target-group-attributes', 'stickiness.enabled=true', UNMODELLED],
      ['healthcheck-path', '/healthz'],
      ['auth-type', 'oidc', UNMODELLED],
      ['security-groups', 'sg-1', UNMODELLED],
      ['wafv2-acl-arn', 'arn:aws:wafv2:1', UNMODELLED],
      ['conditions.a', '[]', UNMODELLED],
      ['tags-of-the-future', 'a', UNMODELLED],
    ],
    'traefik.ingress.kubernetes.io': [
      ['router.entrypoints', 'websecure, web'],
      ['router.entrypoints', 'websecure', 'tls'],
      ['router.entrypoints', 'internal', UNMODELLED],
      ['router.tls.certresolver', 'acme', 'tls'],
      ['router.tls.options', 'app-mtls@kubernetescrd', UNMODELLED],
      ['router.priority', '9', UNMODELLED],
    ],
    'haproxy.router.openshift.io': [
      ['ip_allowlist', '10.0.0.0/8', UNMODELLED],
      ['balance', 'roundrobin'],
    ],
    'router.openshift.io': [['haproxy.health.check.interval', '1s', UNMODELLED]],
    'route.openshift.io': [
      ['termination', 'edge', 'tls'],
      ['termination', 'passthrough', UNMODELLED],
    ],
    'projectcontour.io': [
      ['num-retries', '2'],
      ['retry-on', 'connect-failure'],
      ['response-timeout', '1s', UNMODELLED],
    ],
    'ingress.cilium.io': [['tls-passthrough', 'enabled', UNMODELLED]],
    'networking.gke.io': [['managed-certificates', 'shop']],
    'kubernetes.io': [
      ['ingress.global-static-ip-name', 'shop'],
      ['ingress.allow-http', 'true'],
      ['ingress.allow-http', 'false', 'tls'],
    ],
    'appgw.ingress.kubernetes.io': [
      ['connection-draining', 'true'],
      ['connection-draining-timeout', '30'],
      ['use-private-ip', 'false'],
      ['use-private-ip', 'true', UNMODELLED],
      ['health-probe-path', '/healthz'],
    ],
    'konghq.com': [['plugins', 'auth', UNMODELLED]],
    'cert-manager.io': [['cluster-issuer', 'acme']],
  }
  const rows = Object.entries(CASES).flatMap(([prefix, cases]) =>
    cases.map(([name, value, feature]) => [`${prefix}/${name}`, value, feature ? [feature] : []] as const),
  )
  test.each(rows)('%s: %s is reported as %j', (key, value, features) => {
    expect(listFeatures(ingress({ [key]: value }, 'traefik'))).toEqual(features)
  })

  test.each([
    ['alb', 'alb.ingress.kubernetes.io/listen-ports', '[{"HTTPS":443}]', ['http']],
    ['alb', 'alb.ingress.kubernetes.io/listen-ports', '[{"HTTP": 80}]', ['https']],
    ['alb', 'alb.ingress.kubernetes.io/listen-ports', '[{"HTTP": 80}, {"HTTPS": 443}]', []],
    ['alb', 'alb.ingress.kubernetes.io/certificate-arn', 'arn:aws:acm:1', ['http']],
    ['gce', 'kubernetes.io/ingress.allow-http', 'false', ['http']],
    ['gce', 'kubernetes.io/ingress.allow-http', 'true', []],
    ['nginx', 'kubernetes.io/ingress.allow-http', 'false', []],
    ['traefik', 'traefik.ingress.kubernetes.io/router.entrypoints', 'websecure', ['http']],
    ['traefik', 'traefik.ingress.kubernetes.io/router.entrypoints', 'web,websecure', []],
    ['traefik', 'traefik.ingress.kubernetes.io/router.tls', 'true', ['http']],
  ])('the class %s with %s: %s reports requests over %j', (className, key, value, schemes) => {
    const isReported = (scheme: string) =>
      sendRequest([ingress({ [key]: value }, className)], `${scheme}://x.io`).assumptions.some((each) =>
        each.startsWith(UNMODELLED),
      )
    expect(['http', 'https'].filter(isReported)).toEqual(schemes)
  })

  test('the annotations of a Service count only if it is a backend, whichever is applied first', () => {
    const annotations = { 'traefik.ingress.kubernetes.io/service.sticky.cookie': 'true' }
    const service = (key: string) => store('services', key, { spec: {} }, { annotations })
    const expected = [
      'ingress-feature Service/app/a metadata.annotations[traefik.ingress.kubernetes.io/service.sticky.cookie]',
    ]
    expect(report(service('app/a'), service('app/b'), ingress({}))).toEqual(expected)
    expect(report(route({ rules: [{ backendRefs: [{ name: 'a' }] }] }), service('app/a'))).toEqual(expected)
  })

  test("a Gateway's request for an NLB is reported", () => {
    const annotations = { 'service.beta.kubernetes.io/aws-load-balancer-type': 'external' }
    expect(listFeatures(gateway({}, { annotations }))).toEqual([UNMODELLED])
  })
})

describe('custom resources', () => {
  const MIDDLEWARES = 'traefik.ingress.kubernetes.io/router.middlewares'
  const using = (names: string) => ingress({ [MIDDLEWARES]: names }, 'traefik')
  const retry = custom('Middleware.traefik.io', { retry: { attempts: 3 } }, 'app/retry')
  const auth = custom('Middleware.traefik.io', { basicAuth: {} }, 'app/auth')

  test('a Middleware is reported only if a route names it and it does more than retry', () => {
    expect(report(using('app-retry@kubernetescrd'), ...retry, ...auth)).toEqual([])
    const both = using('app-retry@kubernetescrd, app-auth@kubernetescrd')
    const expected = [`metadata.annotations[${MIDDLEWARES}] spec.basicAuth of app-auth@kubernetescrd`]
    expect(listFields(both, ...retry, ...auth)).toEqual(expected)
    expect(listFields(...retry, ...auth, both)).toEqual(expected)
  })

  test("an HTTPRoute's filter is reported by the same rule", () => {
    const filters = ['retry', 'auth'].map((name) => ({
      type: 'ExtensionRef',
      extensionRef: { kind: 'Middleware', name },
    }))
    expect(listFields(route({ rules: [{ filters }] }), ...retry, ...auth)).toEqual([
      'spec.rules[0].filters[1] spec.basicAuth of auth',
    ])
  })

  test.each([
    ['app-retry@kubernetescrd', 0],
    ['app-gone@kubernetescrd', 1],
    ['retry@file', 1],
  ])('a request through %s reports %i missing Middlewares', (name, count) => {
    const { assumptions } = sendRequest([...retry, using(name)], 'x.io')
    expect(assumptions.filter((each) => each.startsWith('ingress-feature'))).toHaveLength(count)
  })

  test.each([
    [{ connectionDraining: { drainingTimeoutSec: 60 }, logging: { enable: true } }, []],
    [{ healthCheck: { requestPath: '/healthz' } }, []],
    [{ timeoutSec: 60 }, ['spec.timeoutSec of extra']],
    [{ iap: { enabled: true } }, ['spec.iap of extra']],
  ])('a BackendConfig with %j is reported as %j', (spec, details) => {
    const key = 'cloud.google.com/backend-config'
    const [[resource, service]] = createService('app/a') as [Stored]
    const metadata = { ...service.metadata, annotations: { [key]: '{"ports": {"80": "extra"}}' } }
    expect(
      listFields(ingress({}), [resource, { ...service, metadata }], ...custom('BackendConfig.cloud.google.com', spec)),
    ).toEqual(details.map((detail) => `metadata.annotations[${key}] ${detail}`))
  })

  test.each([
    ['internet-facing', []],
    ['internal', ['spec.parameters spec.scheme of extra']],
  ])('an IngressClass with the scheme %s is reported as %j', (scheme, fields) => {
    const parameters = { apiGroup: 'elbv2.k8s.aws', kind: 'IngressClassParams', name: 'extra' }
    const ingressClass = store(INGRESS_CLASSES, 'other', { spec: { parameters } })
    const settings = custom('IngressClassParams.elbv2.k8s.aws', { scheme }, 'extra')
    expect(listFields(ingress({}), ingressClass, ...settings)).toEqual(fields)
  })

  const targetRefs = [{ kind: 'Gateway', name: 'edge' }]
  test.each([
    ['BackendTrafficPolicy.gateway.envoyproxy.io', { targetRefs, retry: { numRetries: 2 } }, []],
    ['BackendTrafficPolicy.gateway.envoyproxy.io', { targetRefs, rateLimit: {} }, ['spec.rateLimit']],
    ['SecurityPolicy.gateway.envoyproxy.io', { targetRefs, jwt: {} }, ['spec.jwt']],
    [
      'HealthCheckPolicy.networking.gke.io',
      { default: { config: { httpHealthCheck: { requestPath: '/', response: 'ok' } } } },
      ['spec.default.config.httpHealthCheck.response'],
    ],
    ['AuthorizationPolicy.security.istio.io', { targetRefs }, ['spec']],
    ['AuthorizationPolicy.security.istio.io', { selector: { matchLabels: { app: 'a' } } }, []],
  ])('%s with %j is reported as %j', (kind, spec, fields) => {
    expect(listFields(...custom(kind, spec))).toEqual(fields)
  })
})

describe("a controller's defaults", () => {
  const scheme = { 'alb.ingress.kubernetes.io/scheme': 'internet-facing' }
  const targetType = { 'alb.ingress.kubernetes.io/target-type': 'ip' }
  test.each([
    ['nginx', {}, []],
    ['traefik', {}, []],
    ['alb', { ...scheme, ...targetType }, []],
    ['alb', targetType, ['an ALB without a scheme is internal']],
    ['gce', {}, []],
    ['azure-application-gateway', {}, []],
    ['openshift-default', {}, ['health check: a TCP connection']],
  ])('the class %s with %j assumes %j', (className, annotations, details) => {
    const expected = details.map((detail) => `ingress-default Ingress/app/web spec ${detail}`)
    expect(report(ingress(annotations, className))).toEqual(expected)
  })

  const service = (port: object, metadata = {}) =>
    store('services', 'app/a', { spec: { ports: [{ port: 80, ...port }] } }, metadata)
  const nodePort = service({ nodePort: 30_080 })
  const alb = ingress(scheme, 'alb')
  test.each([
    ['a ClusterIP Service', [alb], true],
    ['a Service that loses its node port', [nodePort, alb, service({})], true],
    ['a node port', [nodePort, alb], false],
    ["the Service's annotation", [service({}, { annotations: targetType }), alb], false],
    ['Auto Mode', [store(INGRESS_CLASSES, 'alb', { spec: { controller: 'eks.amazonaws.com/alb' } }), alb], false],
  ])('an ALB without a target type, with %s', (_, objects, isGuessed) => {
    const line =
      'ingress-default Ingress/app/web metadata.annotations[alb.ingress.kubernetes.io/target-type] taken for ip, because Service/app/a has no node port'
    expect(report(...objects)).toEqual(isGuessed ? [line] : [])
  })

  test('the guessed target type of an HTTPRoute behind an ALB is reported', () => {
    const objects = [
      store(GATEWAY_CLASSES, 'alb', { spec: { controllerName: 'gateway.k8s.aws/alb' } }),
      gateway({ gatewayClassName: 'alb', listeners: [{ name: 'http', port: 80, protocol: 'HTTP' }] }),
      route({ rules: [{ backendRefs: [{ name: 'a', port: 80 }] }] }),
    ]
    expect(report(service({}), ...objects).join()).toContain('targetType taken for ip')
    expect(report(nodePort, ...objects).join()).not.toContain('targetType')
  })
})

test("a ListenerSet's unknown fields are reported, and the allowedListeners of its Gateway are not", () => {
  const listeners = [{ name: 'http', port: 80, protocol: 'HTTP', filters: { requests: [] } }]
  const set = store(LISTENER_SETS, 'app/shop', {
    kind: 'ListenerSet',
    spec: { parentRef: { name: 'edge' }, listeners },
  })
  expect(report(gateway({ allowedListeners: { namespaces: { from: 'All' } } }), set)).toEqual([
    'ingress-feature ListenerSet/app/shop spec.listeners[0].filters',
  ])
})
