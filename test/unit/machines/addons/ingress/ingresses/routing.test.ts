import { expect, test } from 'vitest'
import { INGRESS_CLASSES, INGRESSES, isIngressBackendPort } from '#machines/addons/ingress/ingresses/routing'
import { createService, sendRequest, store } from '../fixtures.ts'

test.each([
  [{ number: 80 }, 8080, true],
  [{ name: 'web' }, 8080, true],
  [{ number: 8080 }, 8080, true],
  [{ name: 'http' }, 'http', true],
  [{ number: 8080 }, 'http', false],
  [{ number: 81 }, 8080, false],
])('the backend port %o selects the port web:80 with the target %s: %s', (port, targetPort, expected) => {
  expect(isIngressBackendPort({ name: 'web', port: 80, targetPort }, { name: 'web', port })).toBe(expected)
})

const USE_REGEX = { 'nginx.ingress.kubernetes.io/use-regex': 'true' }
const rewrite = (target: string) => ({ 'nginx.ingress.kubernetes.io/rewrite-target': target })
const CLASSES = Object.entries({
  public: 'k8s.io/public-ingress-nginx',
  'nginx-plus': 'nginx.org/ingress-controller',
}).map(([name, controller]) => store(INGRESS_CLASSES, name, { spec: { controller } }))

interface IngressOptions {
  annotations?: object
  className?: string
  creationTimestamp?: string
  host?: string
  pathType?: string
  port?: object
}
function ingress(name: string, path: string, options: IngressOptions = {}) {
  const { annotations, className, host = 'x.io', pathType = 'ImplementationSpecific', port = { number: 80 } } = options
  const rules = [{ host, http: { paths: [{ path, pathType, backend: { service: { name, port } } }] } }]
  return store(
    INGRESSES,
    `app/${name}`,
    { spec: { ingressClassName: className, rules } },
    { annotations, creationTimestamp: options.creationTimestamp },
  )
}

test.each([
  ['nginx', false],
  ['nginx-internal', true],
  ['public', false],
  ['nginx-plus', true],
  ['traefik', true],
])('the class %s is served, with an assumption: %s', (className, isAssumed) => {
  const { answer, classAssumption } = sendRequest([...CLASSES, ingress('a', '/', { className })], 'x.io')
  expect([answer, classAssumption !== undefined]).toEqual(['app/a', isAssumed])
})

test.each<[string, IngressOptions, string, string]>([
  ['/v[0-9]', { annotations: USE_REGEX }, '/V1/more', '/old/v1'],
  ['/api(/|$)(.*)', { annotations: rewrite('/$2') }, '/api', '/apis'],
  ['/v.', { annotations: rewrite('/v.') }, '/v.', '/v1'],
  ['/v.', { annotations: { 'nginx.ingress.kubernetes.io/use-regex': 'false' } }, '/v.', '/v1'],
  ['/v.', { annotations: USE_REGEX, className: 'public' }, '/v1', '/v'],
  ['/v.', { annotations: USE_REGEX, className: 'unknown' }, '/v1', '/v'],
  ['/v.', { annotations: USE_REGEX, className: 'nginx-plus' }, '/v.1', '/v1'],
  ['/*', { className: 'nginx' }, '/*', '/a'],
  ['/*', { annotations: { 'nginx.ingress.kubernetes.io/ssl-redirect': 'true' } }, '/*', '/a'],
  ['/api/*', { annotations: { team: 'a' } }, '/api/a', '/apis'],
  ['/*', { className: 'nginx-internal' }, '/*', '/a'],
  ['/api/*', { className: 'alb' }, '/api/a/b', '/apis'],
  ['/*.png', { className: 'alb' }, '/a.png', '/a.png/apng'],
  ['/api/.*', { className: 'contour' }, '/api/a', '/v1/api/a'],
  ['/~/v[0-9]', { className: 'kong' }, '/v1', '/va'],
])('%s with %j matches %s, and not %s', (path, options, ...requested) => {
  const objects = [...CLASSES, ingress('a', path, options)]
  expect(requested.map((each) => sendRequest(objects, `x.io${each}`).answer)).toEqual(['app/a', 404])
})

test.each([
  [{}, 'app/a'],
  [{ host: 'y.io' }, 404],
  [{ className: 'public' }, 404],
])('use-regex in another Ingress with %j gives %s for more than an exact path', (options, expected) => {
  const objects = [
    ingress('a', '/a', { pathType: 'Exact' }),
    ingress('b', '/b', { annotations: USE_REGEX, ...options }),
  ]
  expect(sendRequest(objects, 'x.io/ab').answer).toBe(expected)
})

test.each([
  [
    'the longer expression',
    ingress('c', '/ab', { pathType: 'Exact' }),
    ingress('b', '/[a-z]', { annotations: USE_REGEX }),
  ],
  ['the later of equally long expressions', ingress('c', '/.*', { annotations: USE_REGEX }), ingress('b', '/ab')],
  ['an exact path', ingress('c', '/ab/', { pathType: 'Prefix' }), ingress('b', '/ab', { pathType: 'Exact' })],
  ['a Service beside an action', ingress('c', '/a', { port: { name: 'use-annotation' } }), ingress('b', '/')],
  ['the later name', ingress('a', '/'), ingress('b', '/')],
  [
    'the older Ingress',
    ingress('b', '/', { creationTimestamp: '2024' }),
    ingress('c', '/', { creationTimestamp: '2025' }),
  ],
  [
    'the main Ingress beside an older canary',
    ingress('a', '/', { annotations: { 'nginx.ingress.kubernetes.io/canary': 'true' } }),
    ingress('b', '/', { creationTimestamp: '2025' }),
  ],
])('%s wins', (_, ...objects) => {
  expect(sendRequest(objects, 'x.io/ab').answer).toBe('app/b')
})

test.each([
  ['no Ingress has a rule for the host x.io; there are rules for y.io', 404, ingress('a', '/', { host: 'y.io' })],
  ['GET /p matches none of the rules for this host: Exact /', 404, ingress('a', '/', { pathType: 'Exact' })],
  ['/(?!a) (which is not simulated)', 404, ingress('a', '/(?!a)', { annotations: USE_REGEX })],
  ['Service app/gone does not exist', 503, ingress('gone', '/')],
  ['Service app/a has no port web; it has 80', 503, ingress('a', '/', { port: { name: 'web' } })],
  ['a backend other than a Service is not simulated', 503, ingress('a', '/', { port: { name: 'use-annotation' } })],
])('a failure says: %s', (reason, answer, object) => {
  expect(sendRequest([object], 'x.io/p')).toMatchObject({ answer, reason: expect.stringContaining(reason) })
})

test.each([
  [{}, { ports: [{ name: 'metrics', port: 9090 }] }, 'no endpoint of Service app/a has a port named http'],
  [{}, { ports: [], endpoints: [] }, 'no ready endpoints'],
  [{}, { endpoints: [{ addresses: ['10.0.0.1'], conditions: { ready: false } }] }, 'no ready endpoints'],
  [{ selector: undefined }, { ports: [] }, 'no ready endpoints'],
  [{ ports: [{ port: 80, targetPort: 8080 }] }, { ports: [] }, 'no ready endpoints'],
])('a Service with %o and the slice %j has %s', (spec, slice, reason) => {
  expect(sendRequest([...createService('app/a', spec, slice), ingress('a', '/')], 'x.io').reason).toContain(reason)
})

test.each([
  [{ name: 'web' }, 8080],
  [{ number: 81 }, 81],
  [{ name: 'other' }, undefined],
])('the port %j of an ExternalName is %s', (port, expected) => {
  const spec = { type: 'ExternalName', externalName: '192.0.2.7', ports: [{ name: 'web', port: 80, targetPort: 8080 }] }
  expect(sendRequest([...createService('app/a', spec), ingress('a', '/', { port })], 'x.io').port).toBe(expected)
})

test.each([
  ['traefik', 'traefik', '', 'app/b'],
  ['traefik', 'traefik', '*.io', 'app/b'],
  ['nginx', 'nginx', '*.io', 404],
  ['nginx', 'traefik', '', 404],
  ['traefik', 'nginx', '', 404],
])('a path that a host of %s lacks, but %s has for the host "%s", gives %s', (className, other, host, expected) => {
  const objects = [ingress('a', '/a', { className }), ingress('b', '/', { className: other, host })]
  expect(['x.io/a', 'x.io/b'].map((url) => sendRequest(objects, url).answer)).toEqual(['app/a', expected])
})

test.each([
  ['/*', { className: 'nginx' }, true],
  ['/*', { pathType: 'Prefix' }, true],
  ['/a', {}, false],
  ['/a.*', { annotations: USE_REGEX }, false],
  ['/*', { className: 'alb', pathType: 'Prefix' }, false],
])('a failure says that ingress-nginx takes %s with %j literally: %s', (path, options, expected) => {
  expect(sendRequest([ingress('a', path, options)], 'x.io/p').reason?.includes('takes literally')).toBe(expected)
})

test("a failure names Traefik's pathmatcher, which the simulator ignores, and does not blame the path", () => {
  const annotations = { 'traefik.ingress.kubernetes.io/router.pathmatcher': 'PathRegexp' }
  const { reason } = sendRequest([ingress('a', '/p.*', { className: 'traefik', annotations })], 'x.io/page')
  expect(reason).toContain('the simulator ignores traefik.ingress.kubernetes.io/router.pathmatcher: PathRegexp')
  expect(reason).not.toContain('takes literally')
})

test.each([
  ['/api(/|$)(.*)', '/$2', 'nginx', '/a'],
  ['/API/(x)?(.*)', '/v1/$1$2$3', 'nginx', '/v1/a'],
  ['/api', '/', 'nginx', '/'],
  ['/', '/', 'nginx', '/api/a'],
  ['/api', '/$host', 'nginx', '/api/a'],
  ['/api', '/', 'nginx-plus', '/api/a'],
])('%s with the rewrite-target %s and the class %s forwards /api/a as %s', (pattern, target, className, path) => {
  const objects = [...CLASSES, ingress('a', pattern, { annotations: rewrite(target), className })]
  expect(sendRequest(objects, 'x.io/api/a?q=1').payload).toMatchObject({ path, query: '?q=1' })
})

test.each([
  ['/*', 'an unknown controller'],
  ['/', 'ingress-nginx'],
])('the path %s without a class assumes %s', (path, name) => {
  const classAssumption = expect.stringContaining(`no class: taken for ${name}`)
  expect(sendRequest([ingress('a', path)], 'x.io/p')).toMatchObject({ answer: 'app/a', classAssumption })
})

test.each([
  ['//api', true],
  ['/%61pi', true],
  ['/api//a%20b', false],
  ['//other', false],
])('the path %s is reported, because nginx would choose another rule: %s', (path, isReported) => {
  const paths = [{ path: '/api', pathType: 'Prefix', backend: { service: { name: 'a', port: { number: 80 } } } }]
  const { assumptions } = sendRequest(
    [store(INGRESSES, 'app/a', { spec: { rules: [{ http: { paths } }] } })],
    `x.io${path}`,
  )
  expect(assumptions).toEqual(isReported ? ['ingress-path Ingress/app/a spec.rules /api'] : [])
})
