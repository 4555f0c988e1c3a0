/** The expected values are facts of the Gateway API's specification and of its core conformance tests. */
import { describe, expect, test } from 'vitest'
import { GATEWAYS, HTTP_ROUTES, REFERENCE_GRANTS } from '#machines/addons/ingress/gateways/gateway-api'
import { toRoutedRequest } from '#machines/addons/ingress/request'
import { createService, type Stored, sendRequest, store } from '../fixtures.ts'

const HTTP = { name: 'http', protocol: 'HTTP', port: 80 }
const HTTPS = { name: 'https', protocol: 'HTTPS', port: 443 }
const gateway = (listeners: object[], key = 'app/edge') =>
  store(GATEWAYS, key, { spec: { gatewayClassName: 'envoy', listeners } })
const EDGE = gateway([HTTP])
const to = (name: string, ...matches: object[]) => ({ matches, backendRefs: [{ name, port: 80 }] })
/** By default, a route sends every request to the Service of its own name. */
const route = (name: string, spec = {}, metadata = {}) =>
  store(
    HTTP_ROUTES,
    `app/${name}`,
    { kind: 'HTTPRoute', spec: { parentRefs: [{ name: 'edge' }], rules: [to(name)], ...spec } },
    metadata,
  )
const on = (sectionName: string, fields = {}) => ({ parentRefs: [{ name: 'edge', sectionName, ...fields }] })
const path = (value: string, type = 'PathPrefix') => ({ path: { type, value } })
const redirect = (fields = {}) => ({
  rules: [{ filters: [{ type: 'RequestRedirect', requestRedirect: { scheme: 'https', statusCode: 301, ...fields } }] }],
})
const listAnswers = (objects: Stored[], ...urls: string[]) => urls.map((url) => sendRequest(objects, url).answer)

describe('listeners', () => {
  test('the protocol selects the listener, whatever its port', () => {
    const edge = gateway([
      { ...HTTP, port: 8000 },
      { ...HTTPS, port: 8443 },
    ])
    const objects = [edge, route('a', { ...on('http'), ...redirect() }), route('b', on('https'))]
    expect(listAnswers(objects, 'x.io', 'https://x.io')).toEqual([301, 'app/b'])
    expect(sendRequest(objects, 'https://x.io').assumptions).toEqual([
      expect.stringContaining('assumed to forward port 443 to the listener https on port 8443'),
    ])
  })
  test('the port chooses among several', () => {
    const objects = [gateway([HTTP, { ...HTTP, name: 'admin', port: 81 }]), route('a', on('admin'))]
    expect(listAnswers(objects, 'x.io', 'x.io:81')).toEqual([404, 'app/a'])
  })
  test('without an HTTPS listener, TLS is assumed to end earlier', () => {
    expect(sendRequest([EDGE, route('a')], 'https://x.io')).toMatchObject({
      answer: 'app/a',
      assumptions: ['tls-termination Gateway/app/edge spec.listeners'],
    })
  })
  test.each([
    [{ ...HTTPS, port: 8443 }, 'https://x.io'],
    [{ ...HTTP, port: 81 }, 'x.io:81'],
  ])("another Gateway's listener %o takes %s", (listener, url) => {
    const objects = [
      EDGE,
      gateway([listener], 'app/second'),
      route('a'),
      route('b', { parentRefs: [{ name: 'second' }] }),
    ]
    expect(listAnswers(objects, 'x.io', url)).toEqual(['app/a', 'app/b'])
  })
  test.each([[[]], [['*.io', 'a.b.x.io']]])('the most specific listener wins among routes for %j', (hostnames) => {
    const listeners = Object.entries({ a: '*.x.io', b: '*.b.x.io', c: 'a.b.x.io' }).map(([name, hostname]) => ({
      ...HTTP,
      name,
      hostname,
    }))
    const objects = [gateway(listeners), ...listeners.map(({ name }) => route(name, { ...on(name), hostnames }))]
    expect(listAnswers(objects, 'b.x.io', 'p.q.b.x.io', 'a.b.x.io', 'x.io')).toEqual(['app/a', 'app/b', 'app/c', 404])
  })
})

describe('host names', () => {
  test.each([
    ['a.x.io', ['*.x.io'], ['app/a', 404, 404]],
    ['*.x.io', ['b.x.io', 'y.io'], [404, 'app/a', 404]],
    ['*.x.io', [], ['app/a', 'app/a', 404]],
    [undefined, ['y.io'], [404, 404, 'app/a']],
  ])('a listener for %s and a route for %j serve their intersection', (hostname, hostnames, expected) => {
    expect(
      listAnswers([gateway([{ ...HTTP, hostname }]), route('a', { hostnames })], 'a.x.io', 'b.x.io', 'y.io'),
    ).toEqual(expected)
  })
  test('the case and the port of the Host header are no part of the name', () => {
    expect(toRoutedRequest({ host: 'X.io:1234', path: '/' }, 80)).toMatchObject({ host: 'x.io', port: 1234 })
  })
})

describe('matches and precedence', () => {
  const header = { headers: [{ name: 'X-Tier', value: 'gold' }] }
  const parameter = { queryParams: [{ name: 'q', value: 'a b' }] }
  const send = (rules: object[]) =>
    sendRequest([EDGE, route('a', { rules })], 'x.io/cart/1?q=a%20b&q=c', {
      method: 'PUT',
      headers: { 'x-tier': 'gold' },
    }).answer

  test.each([
    path('/car'),
    path('/Cart'),
    path('/cart', 'Exact'),
    path('/cart/1/', 'Exact'),
    path('/c.rt', 'RegularExpression'),
    { method: 'GET' },
    { headers: [{ name: 'x-tier', value: 'Gold' }] },
    { headers: [...header.headers, { name: 'x-other', type: 'RegularExpression', value: '.*' }] },
    { queryParams: [...parameter.queryParams, { name: 'Q', value: 'a b' }] },
    { queryParams: [{ name: 'q', value: 'c' }] },
  ])('%j does not match, but another match of the rule may', (match) => {
    expect([send([to('a', match)]), send([to('a', match, {})])]).toEqual([404, 'app/a'])
  })
  test.each([
    [path('/cart/1', 'Exact'), path('/cart/[0-9]+', 'RegularExpression')],
    [path('/c.*', 'RegularExpression'), path('/cart/1/')],
    [path('/cart'), { method: 'PUT' }],
    [{ method: 'PUT' }, header],
    [header, parameter],
    [parameter, {}],
  ])('%j precedes %j', (winner, loser) => {
    expect([send([to('a', loser)]), send([to('a', loser), to('b', winner)])]).toEqual(['app/a', 'app/b'])
  })
  test('the host name precedes the path', () => {
    const objects = [
      EDGE,
      route('a', { hostnames: ['*.io'], rules: [to('a', path('/p'))] }),
      route('b', { hostnames: ['x.io'] }),
    ]
    expect(listAnswers(objects, 'x.io/p', 'y.io/p')).toEqual(['app/b', 'app/a'])
  })
  test('ties go to the oldest route, the first name and the first rule', () => {
    const created = (name: string, year: number) => route(name, {}, { creationTimestamp: `${year}-01-01T00:00:00Z` })
    expect(listAnswers([EDGE, created('a', 2025), created('c', 2024), created('b', 2024)], 'x.io')).toEqual(['app/b'])
    expect(send([to('c'), to('a')])).toBe('app/c')
  })
})

describe('URLRewrite', () => {
  const rewrite = (urlRewrite: object | null) => ({ type: 'URLRewrite', urlRewrite })
  const other = { type: 'RequestMirror' }
  test.each([
    ['/api', { replacePrefixMatch: '/v1/' }, '/api/a', '/v1/a'],
    ['/api/', { replacePrefixMatch: '/v1' }, '/api/', '/v1/'],
    ['/api', { replacePrefixMatch: '/' }, '/api', '/'],
    ['/api', { replacePrefixMatch: '' }, '/api/a', '/a'],
    ['/', { replacePrefixMatch: '/v1' }, '/a', '/v1/a'],
    ['/api', { replaceFullPath: '/b' }, '/api/a', '/b'],
    ['/api', { replaceFullPath: '' }, '/api/a', '/'],
    ['/api', null, '/api/a', '/api/a'],
  ])('the prefix %s with %j forwards %s as %s', (prefix, modifier, requested, expected) => {
    const rules = [{ ...to('a', path(prefix)), filters: [other, rewrite({ path: modifier })] }]
    expect(sendRequest([route('a', { rules })], `x.io${requested}`).payload).toMatchObject({ path: expected })
  })
})

describe('the Location of a redirect', () => {
  const listeners = [HTTP, HTTPS, { ...HTTP, name: 'admin', port: 8080 }]
  function locate(edge: Stored, url: string, requestRedirect: object) {
    const rules = [{ matches: [path('/old')], filters: [{ type: 'RequestRedirect', requestRedirect }] }]
    return sendRequest([edge, route('a', { rules })], url).headers?.['location']
  }
  test.each([
    ['x.io/old?q=1', { scheme: 'https' }, 'https://x.io/old?q=1'],
    ['x.io/old', { hostname: 'y.io' }, 'http://y.io/old'],
    ['https://x.io/old', { hostname: 'y.io' }, 'https://y.io/old'],
    ['https://x.io/old', { scheme: 'http' }, 'http://x.io/old'],
    ['x.io:8080/old', { hostname: 'y.io' }, 'http://y.io:8080/old'],
    ['x.io:8080/old', { scheme: 'http' }, 'http://x.io/old'],
    ['x.io:8080/old', { port: 80 }, 'http://x.io/old'],
    ['x.io/old', { port: 443 }, 'http://x.io:443/old'],
    ['x.io/old', { scheme: 'https', port: 443 }, 'https://x.io/old'],
    ['x.io/old', { scheme: 'https', port: 8443 }, 'https://x.io:8443/old'],
    ['x.io/old/a?q=1', { path: { replacePrefixMatch: '/new' } }, 'http://x.io/new/a?q=1'],
    ['x.io/old/a', { path: { replacePrefixMatch: '/' } }, 'http://x.io/a'],
    ['x.io/old/a', { path: { replaceFullPath: '/new' } }, 'http://x.io/new'],
  ])('%s with %j leads to %s', (url, filter, expected) => {
    expect(locate(gateway(listeners), url, filter)).toBe(expected)
  })
  test.each([
    ['envoy', 'x.io/old', 'http://y.io:8000/old'],
    ['envoy', 'https://x.io/old', 'https://y.io/old'],
    ['traefik', 'x.io/old', 'http://y.io/old'],
  ])('if the only listener of %s is HTTP on 8000, %s leads to %s', (gatewayClassName, url, expected) => {
    const edge = store(GATEWAYS, 'app/edge', { spec: { gatewayClassName, listeners: [{ ...HTTP, port: 8000 }] } })
    expect(locate(edge, url, { hostname: 'y.io' })).toBe(expected)
  })
})

describe('namespaces and grants', () => {
  const selecting = (team: string) => ({ namespaces: { from: 'Selector', selector: { matchLabels: { team } } } })
  test.each([
    ['app', undefined, 'app/a'],
    ['other', undefined, 404],
    ['other', { namespaces: { from: 'All' } }, 'app/a'],
    ['other', selecting('shop'), 'app/a'],
    ['app', selecting('blog'), 404],
    ['app', { kinds: [{ kind: 'GRPCRoute' }, { kind: 'HTTPRoute' }] }, 'app/a'],
    ['app', { kinds: [{ kind: 'GRPCRoute' }, { group: 'x.io', kind: 'HTTPRoute' }] }, 404],
  ])('a Gateway in %s with the allowedRoutes %j gives %s', (namespace, allowedRoutes, expected) => {
    const objects = [
      store('namespaces', 'app', {}, { labels: { team: 'shop' } }),
      gateway([{ ...HTTP, allowedRoutes }], `${namespace}/edge`),
      route('a', on('http', { namespace })),
    ]
    expect(sendRequest(objects, 'x.io').answer).toBe(expected)
  })
  test.each([
    ['other', {}, {}, 'other/a'],
    ['other', {}, { name: 'a' }, 'other/a'],
    ['other', {}, { name: 'b' }, 500],
    ['other', {}, { kind: 'Secret' }, 500],
    ['other', {}, { group: 'x.io' }, 500],
    ['other', { namespace: 'other' }, {}, 500],
    ['other', { kind: 'Gateway' }, {}, 500],
    ['other', { group: '' }, {}, 500],
    ['app', {}, {}, 500],
  ])('a grant in %s from %j to %j gives %s', (namespace, source, target, expected) => {
    const from = [{ group: 'gateway.networking.k8s.io', kind: 'HTTPRoute', namespace: 'app', ...source }]
    const grant = store(REFERENCE_GRANTS, `${namespace}/grant`, {
      spec: { from, to: [{ group: '', kind: 'Service', ...target }] },
    })
    const rules = [{ backendRefs: [{ name: 'a', namespace: 'other', port: 80 }] }]
    expect(sendRequest([EDGE, grant, route('a', { rules })], 'x.io').answer).toBe(expected)
  })
})

describe("the platform's Gateway", () => {
  test.each(['Gateway', 'ListenerSet', 'XListenerSet'])('an unknown %s is assumed to accept the route', (kind) => {
    expect(sendRequest([route('a', on('any', { kind }))], 'https://x.io')).toMatchObject({
      answer: 'app/a',
      assumptions: ['platform-gateway HTTPRoute/app/a spec.parentRefs app/edge'],
    })
  })
  test.each(['a', 'c'])('the redirect to HTTPS of the route %s takes only HTTP', (name) => {
    const objects = [route(name, { ...on('one'), ...redirect() }), route('b', on('two'))]
    expect(listAnswers(objects, 'x.io', 'https://x.io')).toEqual([301, 'app/b'])
  })
  test.each([
    [{}, {}],
    [on('one'), { hostname: 'y.io' }],
    [on('one'), { path: {} }],
    [on('one'), { scheme: 'http' }],
  ])('a redirect on %j with %j also takes HTTPS', (parents, fields) => {
    expect(sendRequest([route('a', { ...parents, ...redirect(fields) })], 'https://x.io').answer).toBe(301)
  })
  test.each([
    [{ sectionName: 'two' }, 301],
    [{ port: 443 }, 301],
    [{ sectionName: 'one' }, 'app/b'],
    [{ port: 80 }, 'app/b'],
    [{}, 'app/b'],
    [{ name: 'second', sectionName: 'two' }, 'app/b'],
  ])('beside a redirect for every host, a more specific route on %j gives %s over HTTP', (parent, expected) => {
    const parentRefs = [...on('one', { port: 80 }).parentRefs, ...on('three').parentRefs]
    const specific = { parentRefs: [{ name: 'edge', ...parent }], hostnames: ['x.io'] }
    expect(sendRequest([route('a', { parentRefs, ...redirect() }), route('b', specific)], 'x.io').answer).toBe(expected)
  })
  test('the port of a parentRef chooses among routes', () => {
    const objects = [route('a', on('one', { port: 80 })), route('b', on('two', { port: 443 }))]
    expect(listAnswers(objects, 'x.io', 'https://x.io')).toEqual(['app/a', 'app/b'])
  })
})

describe('the cause of a failure', () => {
  const known = store(
    'namespaces',
    'ingress-nginx',
    {},
    { annotations: { 'orrery.dev/known-gateways': 'Gateway/app/edge,GatewayClass/envoy' } },
  )
  const conditions = { method: 'PUT', headers: [{ name: 'h' }], queryParams: [{ name: 'q' }] }
  test.each<[string, Stored[]]>([
    ['the cluster has neither an Ingress nor an HTTPRoute', []],
    ['no HTTPRoute is attached to Gateway app/edge', [EDGE]],
    [
      'no HTTPRoute has a rule for the host x.io; there are rules for a, b, c, d, e and 1 more',
      [route('a', { hostnames: 'a b c d e f'.split(' ') })],
    ],
    [
      'GET /p matches none of the rules for this host: Exact /, Prefix / (which is not simulated)',
      [route('a', { rules: [to('a', path('/', 'Exact'), path('/', 'Prefix'))] })],
    ],
    [
      'GET /p matches none of the rules for this host: PathPrefix / for PUT with a certain header h with a certain query parameter q',
      [route('a', { rules: [to('a', conditions)] })],
    ],
    [
      'GET /p matches none of the rules for this host: PathPrefix /x; the other HTTPRoutes are for the hosts y.io',
      [
        route('a', { ...on('http'), ...redirect() }),
        route('b', { hostnames: ['y.io'] }),
        route('c', { rules: [to('c', path('/x'))] }),
      ],
    ],
    [
      'no HTTPRoute has a rule for the host x.io; there are rules for y.io (not counting redirects to HTTPS)',
      [route('a', { ...on('http'), ...redirect() }), route('b', { hostnames: ['y.io'] })],
    ],
    [
      'HTTPRoute app/b names no Gateway in its parentRefs',
      [route('a', { hostnames: ['y.io'] }), route('b', { hostnames: ['x.io'], parentRefs: [] })],
    ],
    ['HTTPRoute app/a names no Gateway in its parentRefs', [route('a', on('http', { kind: 'Service' }))]],
    ['HTTPRoute app/a only redirects HTTP to HTTPS', [route('a', { ...on('http'), ...redirect() })]],
    ['Gateway app/edge, the parent of HTTPRoute app/a, was deleted', [known, route('a')]],
    ['GatewayClass envoy of Gateway app/edge was deleted', [known, EDGE, route('a')]],
    [
      'Gateway app/edge has no HTTPS listener for x.io; its listeners are http (HTTP *:80), https (HTTPS y.io:443)',
      [gateway([HTTP, { ...HTTPS, hostname: 'y.io' }]), route('a')],
    ],
    [
      'the request arrives at the listener https (HTTPS *:443) of Gateway app/edge, but HTTPRoute app/a is attached only to http (HTTP *:80)',
      [gateway([HTTP, HTTPS]), route('a', on('http'))],
    ],
  ])('%s', (reason, objects) => {
    expect(sendRequest(objects, 'https://x.io/p')).toMatchObject({
      answer: 404,
      reason: `no route takes x.io/p: ${reason}`,
    })
  })
  test.each([
    ['NoMatchingParent', { name: 'web' }],
    ['NoMatchingParent', { port: 81 }],
    ['NoMatchingListenerHostname', { hostname: '*.x.io' }],
  ])('%s for a listener with %j', (reason, listener) => {
    const objects = [
      gateway([{ ...HTTP, ...listener }]),
      route('a', { ...on('http', { port: 80 }), hostnames: ['x.io'] }),
    ]
    expect(sendRequest(objects, 'x.io').reason).toContain(
      `Gateway app/edge refuses HTTPRoute app/a (${reason}): it has no`,
    )
  })
  test('a redirect to HTTPS is named if it misses an HTTP request', () => {
    const objects = [gateway([HTTP, HTTPS]), route('a', { ...on('https'), ...redirect() }), route('b', on('https'))]
    expect(sendRequest(objects, 'x.io').reason).toContain('HTTPRoute app/a is attached only to https')
  })
  const selecting = (selector?: object) => ({ allowedRoutes: { namespaces: { from: 'Selector', selector } } })
  test.each([
    ['the listener https has the protocol TLS, not HTTP or HTTPS', { protocol: 'TLS' }],
    ['the allowedRoutes of https admit only other kinds', { allowedRoutes: { kinds: [{ kind: 'GRPCRoute' }] } }],
    ['the allowedRoutes of https admit only the namespace other', {}],
    ['the allowedRoutes of https lack a selector', selecting()],
    [
      'the allowedRoutes of https admit only namespaces with team=a, and app has team=b',
      selecting({ matchLabels: { team: 'a' } }),
    ],
  ])('%s', (objection, listener) => {
    const objects = [
      store('namespaces', 'app', {}, { labels: { team: 'b' } }),
      gateway([{ ...HTTPS, ...listener }], 'other/edge'),
      route('a', on('https', { namespace: 'other' })),
    ]
    expect(sendRequest(objects, 'https://x.io').reason).toContain(
      `(NotAllowedByListeners): it does not admit the route, because ${objection};`,
    )
  })
  test.each([
    [{ name: 'gone' }, 500, 'Service app/gone does not exist'],
    [{ port: 8080 }, 500, 'Service app/a has no port 8080; it has 80'],
    [{ port: null }, 500, 'the backendRef has no port'],
    [{ kind: 'Bucket' }, 500, 'InvalidKind'],
    [{ namespace: 'other' }, 500, 'no ReferenceGrant in other admits the HTTPRoutes of app'],
    [{ weight: 0 }, 500, 'rule 0 has no backend'],
    [{ name: 'empty' }, 503, 'Service app/empty has no ready endpoints'],
  ])('the backend %j gives %i: %s', (fields, answer, reason) => {
    const rules = [{ backendRefs: [{ name: 'a', port: 80, ...fields }] }]
    const objects = [...createService('app/empty', {}, { endpoints: [] }), route('a', { rules })]
    expect(sendRequest(objects, 'x.io')).toMatchObject({ answer, reason: expect.stringContaining(reason) })
  })
})

test('routes that compete only because their Gateways share an address are reported', () => {
  const listAssumptions = (spec: object) =>
    sendRequest([EDGE, gateway([HTTP], 'app/inner'), route('a'), route('b', spec)], 'x.io').assumptions
  const parentRefs = [{ name: 'inner' }]
  expect(listAssumptions({ parentRefs })).toEqual([
    'shared-gateway HTTPRoute/app/a spec.parentRefs also Gateway app/inner',
  ])
  expect(listAssumptions({ parentRefs, hostnames: ['x.io'] })).toEqual([])
  expect(listAssumptions({})).toEqual([])
})
