import { expect, test } from 'vitest'
import { resolveFeatures } from '#api/versions/features'
import { getApiProfile } from '#api/versions/profile'
import { chooseWorkload, listCandidates } from '#cli/init/choose-workload'
import { toFullName } from '#cli/init/workloads'
import type { ApiObject } from '#protocol/objects'
import {
  createApp,
  createGateway,
  createHttpRoute,
  createIngress,
  createObject,
  createService,
  toBackend,
  toRule,
} from '#test/support/applications'

const choose = (objects: readonly ApiObject[], name?: string) =>
  chooseWorkload(listCandidates(objects), name, getApiProfile(resolveFeatures()))
const withService = (name: string, container = {}) => [createApp({ name, container }), createService(name)]
const route = (...rules: object[]) => createIngress({ rules })
const BOTH = [...withService('api'), ...withService('web')]

test.each<[string, ApiObject[], string | undefined]>([
  ['the shortest path', [...BOTH, route(toRule('a.io', '/api', toBackend('api')), toRule('www.a.io'))], 'web'],
  ['the shortest host', [...BOTH, route(toRule('api.a.io', '/', toBackend('api')), toRule('a.io'))], 'web'],
  ['a route before a Service', [...BOTH, route(toRule('a.io', '/web'))], 'web'],
  ['a Service before none', [createApp({ name: 'worker' }), ...withService('web')], 'web'],
  ['a worker before a database', [...withService('db', { image: 'bitnami/redis:7' }), createApp()], 'web'],
  ['a client of Kafka like any application', [createApp(), ...withService('api', { image: 'acme/kafka-api' })], 'api'],
  ['no workload without replicas', [createApp({ spec: { replicas: 0 } })], undefined],
  ['more replicas before fewer', [createApp({ name: 'api', spec: { replicas: 1 } }), createApp()], 'web'],
  [
    'no hook',
    [
      createObject(
        'apps/v1',
        'Deployment',
        'web',
        { spec: Reflect.get(createApp(), 'spec') },
        { annotations: { 'helm.sh/hook': 'pre-install' } },
      ),
    ],
    undefined,
  ],
  ['no DaemonSet', [createApp({ kind: 'DaemonSet' })], undefined],
])('init chooses %s', (_, objects, name) => {
  expect(choose(objects)?.workload.object.metadata.name).toBe(name)
})

test('routes settle the choice between namespaces, unless several have one', () => {
  const shop = [...withService('web'), route(toRule('a.io'))]
  const monitoring = shop.map((each) => ({ ...each, metadata: { ...each.metadata, namespace: 'monitoring' } }))
  expect(choose([...monitoring.slice(0, 2), ...shop])?.workload.object.metadata.namespace).toBe('shop')
  expect(() => choose([...monitoring, ...shop])).toThrow('in 2 namespaces')
})

const TWO_NAMESPACES = [createApp(), createApp({ namespace: 'bank' }), createApp({ name: 'db', kind: 'StatefulSet' })]

test.each([
  ['db', 'shop/statefulset/db'],
  ['sts/db', 'shop/statefulset/db'],
  ['bank/deployment/web', 'bank/deployment/web'],
])('--workload %s names %s', (name, expected) => {
  expect(toFullName(choose(TWO_NAMESPACES, name)?.workload.object as ApiObject)).toBe(expected)
})

test.each([
  [undefined, /in 2 namespaces.*\n {2}--workload shop\/deployment\/web\n {2}--workload bank\/deployment\/web/],
  ['web', /several workloads have this name/],
  ['deployment/db', /no such Deployment or StatefulSet[^]*--workload shop\/statefulset\/db/],
])('--workload %s is refused', (name, message) => {
  expect(() => choose(TWO_NAMESPACES, name)).toThrow(message)
})

const SERVICE_URL = 'http://web.shop:80/'
const ALB_ACTION = { service: { name: 'web', port: { name: 'use-annotation' } } }
const BACKENDS = [{ name: 'web', port: 80 }]

test.each<[string, ApiObject[], string]>([
  [
    'an ALB that listens only for HTTPS',
    [
      {
        ...createIngress({ rules: [toRule('a.io')] }),
        metadata: {
          name: 'a',
          namespace: 'shop',
          annotations: { 'alb.ingress.kubernetes.io/listen-ports': '[{"HTTPS":443}]' },
        },
      },
    ],
    'https://a.io/',
  ],
  ['TLS for the host', [createIngress({ rules: [toRule('a.io')], tls: [{ hosts: ['a.io'] }] })], 'https://a.io/'],
  ['TLS for another host', [createIngress({ rules: [toRule('a.io')], tls: [{ hosts: ['b.io'] }] })], 'http://a.io/'],
  ['no host', [route(toRule(undefined))], 'http://any.example.com/'],
  ['a wildcard host and path', [route(toRule('*.a.io', '/*'))], 'http://any.a.io/'],
  ['a regular expression', [route(toRule('a.io', '/v1.0/api(/|$)(.*)'))], 'http://a.io/v1.0/api'],
  ['a pattern for everything', [route(toRule('a.io', '/.*'))], 'http://a.io/'],
  ['a default backend', [createIngress({ defaultBackend: toBackend() })], 'http://any.example.com/'],
  ["an ALB's action", [route(toRule('a.io', '/', ALB_ACTION))], SERVICE_URL],
  ['a canary', [createIngress(undefined, { 'nginx.ingress.kubernetes.io/canary': 'true' })], SERVICE_URL],
  [
    "a listener's host",
    [createGateway({ name: 'a', protocol: 'HTTP', hostname: 'a.io' }), createHttpRoute({ hostnames: [] })],
    'http://a.io/',
  ],
  ['a misspelt backend', [route(toRule('a.io', '/', toBackend('wbe')))], 'http://a.io/'],
  ['a backend of the platform', [route(toRule('a.io', '/', toBackend('login')))], SERVICE_URL],
  [
    'a similar Service',
    [createService('wbe', { selector: {} }), route(toRule('a.io', '/', toBackend('wbe')))],
    SERVICE_URL,
  ],
  [
    'a right backend beside a similar one',
    [route(toRule('a.io', '/', toBackend('wbe')), toRule('b.io', '/b'))],
    'http://b.io/b',
  ],
  [
    'a route that names the HTTPS listener',
    [
      createGateway({ name: 'http', protocol: 'HTTP' }, { name: 'https', protocol: 'HTTPS' }),
      createHttpRoute({ parentRefs: [{ name: 'public', sectionName: 'https' }] }),
    ],
    'https://shop.example.com/',
  ],
  ['a Gateway of the platform', [createHttpRoute()], 'https://shop.example.com/'],
  [
    'a backend without weight',
    [createHttpRoute({ rules: [{ backendRefs: [{ name: 'web', port: 80, weight: 0 }] }] })],
    SERVICE_URL,
  ],
  [
    'a default backend behind a rule for /',
    [createIngress({ defaultBackend: toBackend(), rules: [toRule('a.io', '/', toBackend('login'))] })],
    SERVICE_URL,
  ],
  ['a redirect', [createHttpRoute({ rules: [{ filters: [{ type: 'RequestRedirect' }] }] })], SERVICE_URL],
  [
    'a rule that needs a header',
    [createHttpRoute({ rules: [{ matches: [{ headers: [{ name: 'a', value: 'b' }] }], backendRefs: BACKENDS }] })],
    SERVICE_URL,
  ],
])('the first request for %s', (_, routes, url) => {
  expect(choose([...withService('web'), ...routes])?.requests[0]?.url).toBe(url)
})

test.each<[string, object, string[]]>([
  ['an unnamed port', { ports: [{ port: 80 }] }, [SERVICE_URL, 'tcp://web.shop:80']],
  ['another protocol', { ports: [{ name: 'mqtt', port: 1883 }] }, ['tcp://web.shop:1883']],
  [
    'several ports',
    {
      ports: [
        { name: 'grpc', port: 9000 },
        { name: 'http', port: 80 },
        { name: 'web', port: 81 },
      ],
    },
    [SERVICE_URL, 'tcp://web.shop:80', 'http://web.shop:81/', 'tcp://web.shop:81', 'tcp://web.shop:9000'],
  ],
  ['UDP', { ports: [{ port: 53, protocol: 'UDP' }] }, []],
  ['metrics', { ports: [{ name: 'metrics', port: 9090 }] }, []],
  ['no cluster IP', { clusterIP: 'None' }, []],
  ['an empty selector', { selector: {} }, []],
])('the requests to a Service with %s', (_, spec, urls) => {
  expect(choose([createApp(), createService('web', spec)])?.requests.map(({ url }) => url)).toEqual(urls)
})

const selectApp = (name: string, app: string) => createService(name, { selector: { app } })

test.each<[string, ApiObject[], string | undefined]>([
  ['a misspelt selector', [selectApp('front', 'wbe')], 'http://front.shop:80/'],
  ["the workload's name and another selector", [selectApp('web', 'frontend')], SERVICE_URL],
  ['another name and another selector', [selectApp('front', 'frontend')], undefined],
  ['the pods of a similar workload', [selectApp('web', 'web2'), createApp({ name: 'web2' })], undefined],
  ['a misspelt selector, beside a right one', [selectApp('front', 'wbe'), createService()], SERVICE_URL],
])('the first request if a Service has %s', (_, objects, url) => {
  expect(choose([createApp(), ...objects], 'web')?.requests[0]?.url).toBe(url)
})

test("a database's Service gets no requests", () => {
  expect(choose(withService('db', { image: 'postgres:17' }))?.requests).toEqual([])
})

test.each([
  ['a.io', '/api', false],
  ['a.io', '/v[0-9]+', true],
  ['*.a.io', '/api', true],
])('whether the request for the host %s and the path %s is a guess', (host, path, isGuess) => {
  expect(choose([...withService('web'), route(toRule(host, path))])?.requests[0]?.isGuess).toBe(isGuess)
})
