/** Each controller's own rules for paths, hosts, ports and order. Its file names the source. */
import { describe, expect, test } from 'vitest'
import { CRD_RESOURCE } from '#api/crd/crd'
import { GATEWAYS, HTTP_ROUTES } from '#machines/addons/ingress/gateways/gateway-api'
import { INGRESS_CLASSES, INGRESSES } from '#machines/addons/ingress/ingresses/routing'
import { handleUpstreamReply, proxyPacket } from '#machines/addons/ingress/proxy/proxy'
import { listStatusUpdates } from '#machines/addons/ingress/status/index'
import { listBackends } from '#machines/addons/ingress/targets/targets'
import { listRouteReports } from '#machines/addons/ingress/unmodelled/route-reports'
import type { Packet, PacketReply } from '#protocol/packet'
import { APPLICATION_LOAD_BALANCER_IP } from '#protocol/router'
import { toIngress } from '#test/support/fixtures/routes/ingress-shorthand'
import { TRAEFIK_RULES } from '#test/support/fixtures/routes/recordings'
import { createTestPacket } from '#test/support/packets'
import {
  annotateClass,
  createCaches,
  createProxy,
  createService,
  type Stored,
  sendRequest,
  store,
} from '../fixtures.ts'

const AZURE = 'azure-application-gateway'
const OPENSHIFT = 'openshift-default'
const SERVICES = [
  ...createService('app/a', { ports: [{ port: 80, targetPort: 8080 }] }),
  ...createService('app/external', { type: 'ExternalName', externalName: '192.0.2.7' }),
]

function ingress(className: string, lines: readonly string[], { name = 'web', annotations = {}, status = {} } = {}) {
  const { spec } = toIngress(
    name,
    lines.map((line) => line.replace(' * ', ' ImplementationSpecific ')),
  )
  const fields = { spec: { ...spec, ingressClassName: className }, status }
  return store(INGRESSES, `app/${name}`, fields, { annotations: { ...annotateClass(className), ...annotations } })
}
const ask = (objects: readonly Stored[], url: string) => sendRequest([...SERVICES, ...objects], url)

type Answers = Record<string, string | number>
function expectAnswers(objects: readonly Stored[], expected: Answers): void {
  const toName = (answer: unknown) => (typeof answer === 'string' ? answer.replace('app/', '') : answer)
  const answers = Object.keys(expected).map((url) => [url, toName(ask(objects, url.replace(/^\//, 'x.io/')).answer)])
  expect(Object.fromEntries(answers)).toEqual(expected)
}

test.each(TRAEFIK_RULES.inputs)('Traefik answers as recorded for $title', ({ ingresses, answers }) => {
  const objects = ingresses.map((lines, i) => ingress('traefik', lines, { name: `ingress-${i}` }))
  expectAnswers(objects, answers)
})

// In these lines, the type `*` is `ImplementationSpecific`.
test.each<[string, string[], Answers]>([
  ['alb', ['x.io/ * a'], { '/': 'a', '/p': 404 }],
  ['alb', ['x.io * a'], { '/': 'a', '/p': 'a' }],
  ['alb', ['x.io/v?/*.png * a'], { '/v1/a/b.png': 'a', '/v12/b.png': 404, '/v1/bxpng': 404 }],
  ['alb', ['x.io/api/.* * a'], { '/api/1': 404, '/api/.env': 'a' }],
  ['alb', ['x.io/* * a', 'x.io/api/* * b'], { '/api/1': 'a' }],
  ['alb', ['x.io/api/* * a', 'x.io/ Prefix b', 'x.io/v1 Prefix c'], { '/api/1': 'b', '/v1': 'c' }],
  ['alb', ['x.io/api Prefix a', 'x.io/api Exact b'], { '/api': 'b', '/api/': 'a', '/api-docs': 404 }],
  ['alb', ['*.io/ Prefix a', 'x.io/api Prefix b'], { '/api': 'a', 'a.b.io/': 'a' }],
  ['alb', ['x.io/ Prefix a', 'x.io/api/* Prefix b'], { '/': 404 }],
  ['alb', ['x.io/ Prefix b', 'x.io/api Prefix a:8080'], { '/': 404, '/api': 404 }],
  ['alb', ['x.io/ Prefix b', 'x.io/api Prefix gone'], { '/': 'b', '/api': 503 }],
  ['alb', ['default a', 'x.io/b Prefix b'], { '/b': 'b', '/p': 'a', 'y.io/': 'a' }],
  ['gce', ['x.io/api * a', 'x.io/v1/* * b'], { '/api': 'a', '/api/1': 404, '/v1/1': 'b', '/v1': 404 }],
  ['gce', ['x.io/* * a', 'x.io/api/* * b'], { '/': 'a', '/api/1': 'b' }],
  ['gce', ['x.io/* * a', 'x.io/api* * b'], { '/': 404 }],
  ['gce', ['x.io/ Prefix b', 'x.io/api Prefix gone'], { '/': 404 }],
  ['gce', ['x.io/ Prefix a:8080'], { '/': 404 }],
  ['gce', ['x.io/a Prefix a', 'y.io/ Prefix c', 'x.io/b Prefix b'], { '/a': 404, '/b': 'b' }],
  ['istio', ['x.io/api * a', 'x.io/v1/* * b'], { '/api/1': 404, '/v1': 'b', '/v1/1': 'b', '/v12': 404 }],
  ['istio', ['x.io/* * a', 'x.io/v1.* * b'], { '/p': 'a', '/v1/1': 'b' }],
  ['istio', ['default a', 'x.io/b Prefix b', '/ Prefix c'], { '/p': 404, 'y.io/': 'c' }],
  ['istio', ['x.io/ Prefix a:8080'], { '/': 503 }],
  ['contour', ['x.io/api * a', 'x.io/v[0-9] * b'], { '/api-docs': 'a', '/v1': 'b', '/v1/1': 404 }],
  ['contour', ['x.io/api/orders Prefix a', 'x.io/.* * b'], { '/api/orders': 'b' }],
  ['contour', ['x.io/ Prefix b', 'x.io/api Prefix a:8080', 'x.io/e Prefix external'], { '/api': 'b', '/e': 'b' }],
  ['contour', ['default a', 'x.io/b Prefix b'], { '/p': 404, 'y.io/': 'a' }],
  ['contour', ['default a', '*.io/ Prefix b'], { '/': 'b', 'y.x.io/': 404, 'y.org/': 'a' }],
  ['cilium', ['x.io/ * a', 'x.io/v[0-9]/.* * b'], { '/': 'a', '/p': 404, '/v1/1': 'b' }],
  [AZURE, ['x.io/api Prefix a', 'x.io/v1/* Prefix b'], { '/API-docs': 'a', '/v1/1': 'b', '/p': 502 }],
  [AZURE, ['x.io/ Exact a', 'x.io/b* Exact b', 'x.io/c * c'], { '/p': 'a', '/b': 'b', '/b1': 'a', '/c/1': 'a' }],
  [AZURE, ['x.io/api Prefix a', 'x.io/api/orders Prefix b'], { '/api/orders': 'a' }],
  [AZURE, ['x.io/ Prefix a:8080'], { '/': 'a' }],
  [OPENSHIFT, ['x.io/a Exact a', 'x.io/b * b', '/c Prefix c'], { '/a': 503, '/b/1': 'b', '/b1': 503, '/c': 503 }],
  [OPENSHIFT, ['*.io/ Prefix a'], { '/': 503 }],
  ['nginx', ['/ Prefix a', '*.io/ Prefix b'], { '/': 'b', 'y.x.io/': 'a' }],
  ['nginx', ['x.io/ Prefix a', 'x.io/p/ Prefix b', 'x.io/e/ Exact b'], { '/p': 301, '/e': 301, '/p/': 'b', '/': 'a' }],
  ['nginx', ['x.io/i/ * a', 'x.io/b/ Prefix a', 'x.io/b Exact b'], { '/i': 301, '/b': 'b' }],
  ['istio', ['x.io/p/ Prefix a'], { '/p': 'a' }],
  ['nginx', ['x.io/ Prefix a:8080', 'x.io/e Prefix external'], { '/': 'a', '/e': '192.0.2.7' }],
])('%s with %j answers %j', (className, lines, answers) => {
  expectAnswers([ingress(className, lines)], answers)
})

test("ingress-nginx's redirect to a final slash keeps the query, and does not apply to regular expressions", () => {
  const lines = ['x.io/p/ Prefix a']
  expect(ask([ingress('nginx', lines)], 'https://x.io/p?q=1').headers).toEqual({ location: 'https://x.io/p/?q=1' })
  const annotations = { 'nginx.ingress.kubernetes.io/use-regex': 'true' }
  expectAnswers([ingress('nginx', lines, { annotations })], { '/p': 404 })
})

const ALB = 'alb.ingress.kubernetes.io'
const inGroup = (name: string, line: string, order?: string) => {
  const annotations = { [`${ALB}/group.name`]: 'shop', ...(order && { [`${ALB}/group.order`]: order }) }
  return ingress('alb', [line], { name, annotations })
}
const ONLY_CLASS_NAME = ingress('gce-internal', ['x.io/ Prefix a'])

describe('a group of an ALB', () => {
  test.each([
    ['the lower order', '10', '9', 'b'],
    ['the lower order, even with a shorter path', '-1', undefined, 'a'],
    ['the earlier name', undefined, undefined, 'a'],
  ])('takes %s', (_, first, second, answer) => {
    const group = [inGroup('first', 'x.io/ Prefix a', first), inGroup('second', 'x.io/api Prefix b', second)]
    expectAnswers(group, { '/api': answer })
  })

  test("does not get the requests for another load balancer's host", () => {
    const others = ingress('alb', ['default a', '/a Prefix a'], { name: 'earlier' })
    expectAnswers([others, ingress('alb', ['x.io/b Prefix b'])], { '/a': 404, '/b': 'b', '/p': 404, 'y.io/p': 'a' })
    expectAnswers([inGroup('a', '/a Prefix a'), inGroup('b', 'x.io/ Prefix b')], { '/a': 'a' })
  })

  test('may be named by the parameters of its class', () => {
    const [kind, apiGroup, resource] = ['IngressClassParams', 'elbv2.k8s.aws', 'ingressclassparams.elbv2.k8s.aws']
    const objects = [
      store(CRD_RESOURCE, resource, { spec: { group: apiGroup, names: { kind } } }),
      store(resource, 'shared', { spec: { group: { name: 'shop' } } }),
      store(INGRESS_CLASSES, 'alb', { spec: { parameters: { kind, apiGroup, name: 'shared' } } }),
      ingress('alb', ['/a Prefix a'], { name: 'earlier' }),
      ingress('alb', ['x.io/ Prefix b']),
    ]
    expectAnswers(objects, { '/a': 'a' })
  })

  test('may have only one default backend', () => {
    const { routeRule } = ask([inGroup('a', 'default a'), inGroup('b', 'default b')], 'x.io/')
    expect(routeRule).toMatchObject({ rule: 'default-backend', fix: 'remove one of them' })
  })

  test('is blocked by one faulty member, and another Ingress is not', () => {
    const objects = [
      inGroup('a', 'x.io/ Prefix a'),
      inGroup('b', 'y.io/* Prefix b'),
      ingress('alb', ['z.io/ Prefix c']),
    ]
    expectAnswers(objects, { '/': 404, 'z.io/': 'c' })
    expect(ask(objects, 'x.io/').routeRule).toMatchObject({ rule: 'path', object: 'Ingress/app/b' })
  })

  test.each([
    [inGroup('b', 'x.io/b Prefix b'), 0],
    [ingress('alb', ['x.io/b Prefix b']), 1],
  ])('must have all the Ingresses of a host, or else the run says so: %#', (other, count) => {
    const caches = createCaches([
      inGroup('a', 'x.io/a Prefix a'),
      other,
      store('namespaces', 'app', {}),
      store(INGRESS_CLASSES, 'nginx', {}),
    ])
    const reports = listRouteReports(caches, { resource: INGRESSES, deltas: [] } as never)
    expect(reports.filter(({ detail }) => detail?.includes('load balancer of its own'))).toHaveLength(count)
  })
})

test('a load balancer that exists loses only its faulty rule', () => {
  const status = { loadBalancer: { ingress: [{ ip: APPLICATION_LOAD_BALANCER_IP }] } }
  expectAnswers([ingress('gce', ['x.io/ Prefix b', 'x.io/api Prefix gone'], { status })], { '/': 'b', '/api': 502 })
})

test.each([
  ['is served', ingress('gce', ['x.io/ Prefix a']), 1],
  ['is ignored', ONLY_CLASS_NAME, 0],
])('an Ingress gets an address only if it is served: one that %s', (_, object, count) => {
  const caches = createCaches([object, ...createService('ingress-nginx/ingress-nginx-controller')])
  expect(listStatusUpdates(caches, 0)).toHaveLength(count)
})

test.each<[string, string, Stored]>([
  ['path', 'write path: / with pathType: Prefix', ingress('alb', ['x.io/ * a'])],
  ['path', 'write path: /api with pathType: Prefix', ingress('traefik', ['x.io/api(/|$)(.*) * a'])],
  ['path', 'write path: /api with pathType: Prefix', ingress('traefik', ['x.io/api/* * a'])],
  ['path', 'write path: / with pathType: Prefix', ingress('traefik', ['x.io/ap[a-z]/1 * a'])],
  ['path', 'write path: /api/1 with pathType: Prefix', ingress(OPENSHIFT, ['x.io/api/1 Exact a'])],
  ['port', 'write port: { number: 80 }', ingress('traefik', ['x.io/ Prefix a:8080'])],
  ['port', 'write port: { number: 80 }', ingress('istio', ['x.io/ Prefix a:8080'])],
  ['service', 'add the Service', ingress('traefik', ['x.io/ Prefix gone'])],
  ['external-name', 'name a Service that has endpoints', ingress('traefik', ['x.io/ Prefix external'])],
  ['class', 'add the annotation kubernetes.io/ingress.class: gce-internal', ONLY_CLASS_NAME],
  [
    'target-type',
    'to ip or instance',
    ingress('alb', ['x.io/ Prefix a'], { annotations: { [`${ALB}/target-type`]: 'IP' } }),
  ],
  ['order', 'an integer from -1000 to 1000', inGroup('web', 'x.io/ Prefix a', '1001')],
  ['default-backend', 'add a rule with the host', ingress('traefik', ['default a', 'x.io/b Prefix b'])],
  ['host', 'repeat the path under the host x.io', ingress('nginx', ['x.io/b Prefix b', '/api Prefix a'])],
])('a failure names the rule "%s", and says: %s (%#)', (rule, fix, object) => {
  const saysFix = expect.stringContaining(fix)
  expect(ask([object], 'x.io/api/1')).toMatchObject({
    reason: saysFix,
    routeRule: { rule, fix: saysFix, object: 'Ingress/app/web' },
  })
})

test('a path that no rule was meant for blames no controller', () => {
  expect(ask([ingress('alb', ['x.io/api * a'])], 'x.io/other')).toMatchObject({ answer: 404, routeRule: undefined })
})

test.each([
  ['alb', ['x.io/* * a', 'x.io/api/* * b'], '/api/1', 'order'],
  ['traefik', ['x.io/ Prefix a', 'x.io/login Exact b'], '/login', 'order'],
  ['traefik', ['x.io/ Prefix a', 'x.io/api Prefix b'], '/api-docs', 'path'],
  ['traefik', ['x.io/ Prefix b', 'x.io/api Prefix a:8080'], '/api', 'port'],
  ['nginx', ['x.io/ Prefix a', 'x.io/api/* * b'], '/api/1', 'path'],
  ['alb', ['x.io/api/* * b', 'x.io/* * a'], '/api/1', undefined],
])("behind %s with %j, a pod's 404 for %s names the rule %s", (className, lines, path, rule) => {
  const proxy = createProxy([...SERVICES, ingress(className, lines)])
  const [change, effects] = proxyPacket(proxy, createTestPacket('', 80, { kind: 'http', host: 'x.io', path }))
  const packet = [effects].flat().findLast((effect) => effect.do === 'send')?.event as Packet
  const outcome = { kind: 'response', status: 404, body: '', server: 'app/pod' } as const
  const [, replies] = handleUpstreamReply(
    { ...proxy, ...change },
    { type: 'packet.reply', packet, outcome },
    {} as never,
  )
  const reply = [replies].flat().findLast((effect) => effect.do === 'send')?.event as PacketReply
  expect(reply.outcome).toMatchObject({ status: 404 })
  expect(Reflect.get(reply.outcome, 'cause')?.routeRule?.rule).toBe(rule)
})

describe('an HTTPRoute', () => {
  const HTTP = { name: 'http', protocol: 'HTTP', port: 80 }
  const behind = (gatewayClassName: string, rule: object, listeners: readonly object[] = [HTTP]) => [
    store(GATEWAYS, 'app/edge', { spec: { gatewayClassName, listeners } }),
    store(HTTP_ROUTES, 'app/a', {
      spec: {
        parentRefs: [{ name: 'edge', sectionName: 'http' }],
        rules: [{ backendRefs: [{ name: 'a', port: 80 }], ...rule }],
      },
    }),
  ]
  const WITH_WILDCARD = [HTTP, { ...HTTP, name: 'wild', hostname: '*.io' }]

  test.each(['eg', 'istio', 'contour', 'cilium'])('behind %s gets no request for a more specific listener', (name) => {
    const objects = behind(name, {}, WITH_WILDCARD)
    expectAnswers(objects, { '/': 404, 'x.org/': 'a' })
    expect(ask(objects, 'x.io').reason).toContain('arrives at the listener wild')
  })

  test.each<[string, object[], string[]]>([
    ['traefik', WITH_WILDCARD, ['the listener http is assumed to get the requests that no route of wild takes']],
    ['eg', [{ ...HTTP, port: 8080 }], ['forward port 80 to the listener http on port 8080']],
    ['traefik', [{ ...HTTP, port: 8000 }], []],
  ])('behind %s with the listeners %j is served, and assumes %j', (className, listeners, assumed) => {
    const assumptions = assumed.map((text) => expect.stringContaining(text))
    expect(ask(behind(className, {}, listeners), 'x.io')).toMatchObject({ answer: 'app/a', assumptions })
  })

  test.each([
    ['/a/../api', 404, true],
    ['/api/../a', 'app/a', true],
    ['/api/./.well-known', 'app/a', false],
  ])('answers %s with %s, and reports if normalizing the path would change that', (path, answer, isReported) => {
    const objects = behind('eg', { matches: [{ path: { value: '/api' } }] })
    const assumptions = isReported ? ['ingress-path HTTPRoute/app/a spec.rules /api'] : []
    expect(ask(objects, `x.io${path}`)).toMatchObject({ answer, assumptions })
  })

  const TIMEOUTS = { timeouts: { backendRequest: '1s' } }

  test.each([
    ['alb', TIMEOUTS, { responseTimeoutMs: 60_000 }, 'ignores the timeouts'],
    ['alb', { retry: { attempts: 2 } }, { tries: 1 }, 'ignores the retry'],
    ['contour', { retry: {} }, { tries: 1, connectTimeoutMs: 2_000 }, 'ignores the retry'],
    ['traefik', TIMEOUTS, { responseTimeoutMs: 1_000 }, 'assumed version 3.8 or later'],
    ['eg', { retry: {} }, { tries: 3, connectTimeoutMs: 10_000 }, 'an Envoy proxy'],
    ['istio', { retry: {} }, { tries: 2 }, 'Istio'],
  ])('behind %s with %j has %j', (className, rule, controller, assumed) => {
    const objects = behind(className, rule)
    expect(listBackends(createCaches(objects))[0]?.controller).toMatchObject(controller)
    expect(ask(objects, 'x.io').classAssumption).toContain(assumed)
  })

  test.each([
    ['traefik', 'a'],
    ['istio', 404],
  ])('behind %s answers %s for a regular expression that matches a part of the path', (className, answer) => {
    const matches = [{ path: { type: 'RegularExpression', value: '/v[0-9]' } }]
    expectAnswers(behind(className, { matches }), { '/v1': 'a', '/api/v1/orders': answer })
  })

  test.each([
    ['traefik', { answer: 500, routeRule: { rule: 'external-name' } }],
    ['istio', { answer: '192.0.2.7' }],
  ])('behind %s answers %j for an ExternalName Service', (className, expected) => {
    expect(ask(behind(className, { backendRefs: [{ name: 'external', port: 80 }] }), 'x.io')).toMatchObject(expected)
  })
})
