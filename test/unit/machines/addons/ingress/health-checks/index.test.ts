import { describe, expect, test } from 'vitest'
import { CRD_RESOURCE } from '#api/crd/crd'
import { GATEWAYS, HTTP_ROUTES } from '#machines/addons/ingress/gateways/gateway-api'
import { getTargetCheck, planChecks } from '#machines/addons/ingress/health-checks/index'
import { matchesCodes } from '#machines/addons/ingress/health-checks/settings'
import { INGRESSES } from '#machines/addons/ingress/ingresses/routing'
import { listBackends } from '#machines/addons/ingress/targets/targets'
import { createCaches, type Stored, store } from '../fixtures.ts'

type Annotations = Readonly<Record<string, string>>

function ingress(className: string, annotations: Annotations = {}, path = '/'): Stored {
  const paths = [{ path, pathType: 'Prefix', backend: { service: { name: 'a', port: { number: 80 } } } }]
  const metadata = { annotations: { 'kubernetes.io/ingress.class': className, ...annotations } }
  return store(INGRESSES, 'app/web', { spec: { rules: [{ host: 'a.io', http: { paths } }] } }, metadata)
}
const gateway = (gatewayClassName: string): Stored[] => [
  store(GATEWAYS, 'app/edge', {
    spec: { gatewayClassName, listeners: [{ name: 'http', port: 80, protocol: 'HTTP' }] },
  }),
  store(HTTP_ROUTES, 'app/web', {
    kind: 'HTTPRoute',
    spec: { parentRefs: [{ name: 'edge' }], rules: [{ backendRefs: [{ name: 'a', port: 80 }] }] },
  }),
]
function service(annotations: Annotations): Stored {
  const ports = [
    { name: 'web', port: 80, targetPort: 8080 },
    { name: 'admin', port: 81, targetPort: 9090 },
  ]
  return store('services', 'app/a', { spec: { selector: { app: 'app/a' }, ports } }, { annotations })
}
function pod(fields: object, name = 'a'): Stored {
  const container = { ports: [{ name: 'http', containerPort: 8080 }], ...fields }
  return store('pods', `app/${name}`, { spec: { containers: [container] } }, { labels: { app: 'app/a' } })
}
const custom = (kind: string, group: string, spec: object): Stored[] => [
  store(CRD_RESOURCE, `things.${group}`, { spec: { group, names: { kind } } }),
  store(`things.${group}`, 'app/extra', { spec }),
]
function resolve(...objects: Stored[]) {
  const caches = createCaches(objects)
  return planChecks(caches, listBackends(caches)[0] as never, undefined)
}
const prefix = (text: string, values: Annotations): Annotations =>
  Object.fromEntries(Object.entries(values).map(([name, value]) => [`${text}/${name}`, value]))
const timing = (
  intervalSeconds: number,
  timeoutSeconds: number,
  healthyThreshold: number,
  unhealthyThreshold: number,
) => ({
  intervalSeconds,
  timeoutSeconds,
  healthyThreshold,
  unhealthyThreshold,
})
const PROBE = { httpGet: { path: '/ready', port: 'http' }, periodSeconds: 4, timeoutSeconds: 2, failureThreshold: 30 }
const PROBED = pod({ readinessProbe: PROBE })

test.each<[string, Stored[], string, object]>([
  ["an ALB's Ingress", [ingress('alb'), PROBED], '200', timing(15, 5, 2, 2)],
  ["an ALB's Gateway", [...gateway('alb'), PROBED], '200-399', timing(15, 5, 3, 3)],
  ["GKE's Ingress", [ingress('gce')], '200', timing(15, 15, 1, 2)],
  ["GKE's Gateway", [...gateway('gke-l7-global-external-managed'), PROBED], '200', timing(15, 5, 2, 2)],
  ['Application Gateway', [ingress('azure-application-gateway')], '200-399', timing(30, 30, 1, 3)],
])('%s asks for / by default', (_, objects, codes, expected) => {
  expect(resolve(...objects)).toMatchObject({ check: { path: '/', codes, ...expected }, gaps: [] })
})

test('a proxy in the cluster has no check', () => {
  expect(resolve(ingress('traefik')).check).toBeUndefined()
})

test.each([
  ['200', 200, true],
  ['200', 204, false],
  ['200-299,401', 299, true],
  ['200-299,401', 300, false],
  ['200-299, 401', 401, true],
])('the codes %s accept %i: %s', (codes, status, expected) => {
  expect(matchesCodes(codes, status)).toBe(expected)
})

describe('an ALB', () => {
  const alb = (values: Annotations) => prefix('alb.ingress.kubernetes.io', values)

  test("reads the Ingress's annotations, and prefers those of the Service", () => {
    const annotations = alb({
      'healthcheck-path': '/ingress',
      'healthcheck-port': 'admin',
      'success-codes': '200,302',
      'healthcheck-interval-seconds': '10',
      'healthcheck-timeout-seconds': '9',
      'healthy-threshold-count': '4',
      'unhealthy-threshold-count': '5',
    })
    const { check } = resolve(ingress('alb', annotations), service(alb({ 'healthcheck-path': '/service' })))
    expect(check).toMatchObject({ path: '/service', port: 9090, codes: '200,302', ...timing(10, 9, 4, 5) })
    expect(check?.places.path).toBe('the annotation alb.ingress.kubernetes.io/healthcheck-path of Service/app/a')
  })

  test.each([
    ['healthcheck-path', 'healthz'],
    ['healthcheck-port', 'missing'],
    ['healthcheck-protocol', 'TCP'],
    ['success-codes', '200-500'],
    ['healthcheck-interval-seconds', '10s'],
    ['healthcheck-interval-seconds', '5'],
    ['healthy-threshold-count', '1'],
  ])('reports %s: %s, which AWS rejects', (name, value) => {
    expect(resolve(ingress('alb', alb({ [name]: value }))).gaps).toMatchObject([
      { feature: 'ingress-feature', object: 'Ingress/app/web', field: expect.stringContaining(name) },
    ])
  })

  test('sends no HTTP check to a gRPC backend', () => {
    expect(resolve(ingress('alb', alb({ 'backend-protocol-version': 'GRPC' }))).check).toBeUndefined()
  })

  test("reads a Service's TargetGroupConfiguration for a Gateway", () => {
    const healthCheckConfig = { healthCheckPath: '/up', healthCheckInterval: 20, matcher: { httpCode: '204' } }
    const spec = { targetReference: { name: 'a' }, defaultConfiguration: { healthCheckConfig } }
    const { check } = resolve(...gateway('alb'), ...custom('TargetGroupConfiguration', 'gateway.k8s.aws', spec))
    expect(check).toMatchObject({ path: '/up', intervalSeconds: 20, codes: '204' })
  })
})

describe('GKE', () => {
  const probed = (httpGet: object) => pod({ readinessProbe: { httpGet: { ...PROBE.httpGet, ...httpGet } } })
  const usingConfig = (json: string) => service({ 'cloud.google.com/backend-config': json })
  const config = (healthCheck: object) => custom('BackendConfig', 'cloud.google.com', { healthCheck })

  test('takes the path, period and timeout of a readiness probe, but not its threshold', () => {
    expect(resolve(ingress('gce'), PROBED).check).toMatchObject({ path: '/ready', ...timing(4, 2, 1, 2) })
  })

  test.each<[string, Stored]>([
    ['has another port', probed({ port: 9090 })],
    ['has a header other than Host', probed({ httpHeaders: [{ name: 'Accept', value: '*/*' }] })],
    ['has a host', probed({ host: 'localhost' })],
    ['has another scheme than the backend', probed({ scheme: 'HTTPS' })],
    ['asks a port that the container does not declare', pod({ readinessProbe: PROBE, ports: [] })],
    ['is a liveness probe', pod({ livenessProbe: PROBE })],
  ])('ignores a probe that %s', (_, stored) => {
    expect(resolve(ingress('gce'), stored).check?.path).toBe('/')
  })

  test('keeps the path of the first pods after they have been replaced', () => {
    const caches = createCaches([ingress('gce'), probed({ path: '/new' })])
    const previous = resolve(ingress('gce'), PROBED)
    expect(planChecks(caches, listBackends(caches)[0] as never, previous).check?.path).toBe('/ready')
  })

  test.each(['{"default": "extra"}', '{"ports": {"web": "extra"}, "default": "b"}', '{"ports": {"80": "extra"}}'])(
    'prefers the fields of the BackendConfig %s to the probe',
    (json) => {
      const objects = config({ requestPath: '/up', port: 9090, unhealthyThreshold: 5 })
      const { check } = resolve(ingress('gce'), PROBED, usingConfig(json), ...objects)
      expect(check).toMatchObject({ path: '/up', port: 9090, ...timing(4, 2, 1, 5) })
    },
  )

  test('does not guess the check of a BackendConfig that is missing, or of the type HTTP2', () => {
    const objects = [ingress('gce'), usingConfig('{"default": "extra"}')]
    expect(resolve(...objects).check).toBeUndefined()
    const { check, gaps } = resolve(...objects, ...config({ type: 'HTTP2' }))
    expect(check).toBeUndefined()
    expect(gaps).toMatchObject([{ object: 'BackendConfig/app/extra', field: 'spec.healthCheck.type' }])
  })

  test.each<[object, object]>([
    [
      { type: 'HTTP', httpHealthCheck: { requestPath: '/up', port: 9090 } },
      { path: '/up', port: 9090 },
    ],
    [
      { type: 'TCP', tcpHealthCheck: { port: 9090 } },
      { path: undefined, port: 9090 },
    ],
  ])('reads a HealthCheckPolicy with %j for a Gateway', (config, expected) => {
    const spec = { targetRef: { kind: 'Service', name: 'a' }, default: { config } }
    const { check } = resolve(...gateway('gke-l7-rilb'), ...custom('HealthCheckPolicy', 'networking.gke.io', spec))
    expect(check).toMatchObject({ ...expected, ...timing(5, 5, 2, 2) })
  })
})

describe('Application Gateway', () => {
  const CLASS = 'azure-application-gateway'

  test("asks for the rule's host and path", () => {
    expect(resolve(ingress(CLASS, {}, '/api/*')).check).toMatchObject({ host: 'a.io', path: '/api/' })
  })

  test.each(['readinessProbe', 'livenessProbe'])("prefers each pod's own %s", (kind) => {
    const caches = createCaches([ingress(CLASS), pod({}), pod({ [kind]: PROBE }, 'b')])
    const backend = listBackends(caches)[0] as never
    const endpoint = { ip: '10.0.0.1', port: 8080, target: 'Pod/app/b' }
    const check = getTargetCheck(caches, backend, planChecks(caches, backend, undefined), endpoint)
    expect(check).toMatchObject({ path: '/ready', port: 8080, ...timing(4, 2, 1, 20) })
  })

  test('prefers annotations to the probe', () => {
    const values = {
      'health-probe-path': '/up',
      'health-probe-status-codes': '200-299, 401',
      'health-probe-interval': '7',
    }
    const { check } = resolve(ingress(CLASS, prefix('appgw.ingress.kubernetes.io', values)), PROBED)
    expect(check).toMatchObject({ path: '/up', codes: '200-299, 401', ...timing(7, 2, 1, 20) })
  })
})
