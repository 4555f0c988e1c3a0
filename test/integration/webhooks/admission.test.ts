import { beforeEach, expect, test } from 'vitest'
import type { ApiObject } from '#protocol/objects'
import type { AdmissionRequest } from '#protocol/webhook'
import { createCluster } from '#runtime/cluster/create'
import { BACKEND, createConfigMap, register, rule } from '#test/support/fixtures/webhooks'

const seen: AdmissionRequest[] = []
const add = (path: string, value: unknown) => ({ allowed: true, patch: [{ op: 'add', path, value }] })
const append =
  (letter: string) =>
  ({ object }: AdmissionRequest<ApiObject & { data: { trail: string } }>) =>
    add('/data/trail', `${object?.data.trail}${letter}`)
const base = createCluster({
  nodes: 1,
  webhooks: {
    admission: {
      'a.example.com': append('a'),
      'b.example.com': append('b'),
      'deny.example.com': () => ({ allowed: false, status: { message: 'no' } }),
      'inject.example.com': () => add('/spec/containers/-', { name: 'proxy', image: 'envoy' }),
      'cap.example.com': () => add('/spec/replicas', 2),
      'expose.example.com': () => add('/spec/type', 'NodePort'),
      'async.example.com': (async () => ({ allowed: true })) as never,
      'spy.example.com': (request) => {
        seen.push(request)
        return { allowed: true, warnings: ['seen'] }
      },
    },
  },
})
let cluster = base
beforeEach(() => {
  cluster = base.fork()
  seen.length = 0
})
const IF_NEEDED = { reinvocationPolicy: 'IfNeeded' }
const DENIED = 'admission webhook "deny.example.com" denied the request: no'

test.each([
  [{ b: {}, a: {} }, 'ba'],
  [{ a: IF_NEEDED, b: {} }, 'aba'],
  [{ a: {}, b: IF_NEEDED }, 'ab'],
  [{ a: IF_NEEDED, b: IF_NEEDED }, 'abab'],
  [{ a: IF_NEEDED, spy: {} }, 'a'],
  [{ a: {}, b: { matchConditions: [{ name: 'c', expression: 'object.data.trail == ""' }] } }, 'a'],
])('mutating webhooks %j run as %s', (webhooks, trail) => {
  register(cluster, 'Mutating', webhooks)
  expect(createConfigMap(cluster, 'x').object).toMatchObject({ data: { trail } })
})

test('configurations run in name order, and validating webhooks see the result', () => {
  register(cluster, 'Validating', { spy: {} })
  register(cluster, 'Mutating', { a: {} }, 'second')
  register(cluster, 'Mutating', { b: {} }, 'first')
  expect(createConfigMap(cluster, 'x').warnings).toEqual(['seen'])
  expect(seen).toMatchObject([{ operation: 'CREATE', name: 'x', object: { data: { trail: 'ba' } }, oldObject: null }])
  expect(cluster.assumptions).toEqual([])
})

test.each([
  { objectSelector: { matchLabels: { checked: 'yes' } } },
  { namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'default' } } },
  { matchConditions: [{ name: 'c', expression: 'request.name == "x"' }] },
])('%j limits a webhook', (fields) => {
  register(cluster, 'Validating', { deny: fields })
  expect(() => createConfigMap(cluster, 'x', { checked: 'yes' })).toThrow(DENIED)
  expect(createConfigMap(cluster, 'y', {}, 'kube-public').code).toBe(201)
})

test('failurePolicy covers failed calls and match conditions, but not denials', () => {
  const broken = { matchConditions: [{ name: 'c', expression: 'object.missing == 1' }] }
  const ignore = { failurePolicy: 'Ignore' }
  register(cluster, 'Validating', { async: {} })
  expect(() => createConfigMap(cluster, 'x')).toThrow('must synchronously return')
  register(cluster, 'Validating', { spy: broken })
  expect(() => createConfigMap(cluster, 'x')).toThrow('is forbidden: expression')
  register(cluster, 'Validating', { async: ignore, spy: { ...broken, ...ignore } })
  expect(createConfigMap(cluster, 'x').warnings).toBeUndefined()
  register(cluster, 'Validating', { deny: ignore })
  expect(() => createConfigMap(cluster, 'y')).toThrow(DENIED)
})

test('defaults, built-in plugins and allocation apply to what a webhook adds', () => {
  register(cluster, 'Mutating', {
    inject: rule('pods'),
    expose: rule('services'),
    cap: rule('deployments/scale', 'UPDATE'),
  })
  cluster.apply(BACKEND)
  cluster.kubectl.scale('deployment/hook', 9)
  cluster.waitForReady()
  const proxy = { name: 'proxy', imagePullPolicy: 'Always', volumeMounts: [{ readOnly: true }] }
  expect(cluster.get('pods', { namespace: 'default' }).map(({ spec }) => spec.containers[1])).toMatchObject([
    proxy,
    proxy,
  ])
  expect(cluster.get('services', 'hook')?.spec.ports?.[0]?.nodePort).toBeGreaterThanOrEqual(30_000)
})

test('an update, a deletion and an eviction each call a webhook once', () => {
  cluster.apply(BACKEND)
  cluster.waitForReady()
  createConfigMap(cluster, 'x')
  register(cluster, 'Validating', { spy: rule('configmaps pods/eviction', '*'), deny: rule('configmaps', 'DELETE') })
  cluster.kubectl.label('configmap/x', { a: 'b' })
  expect(() => cluster.kubectl.delete('configmap/x')).toThrow(DENIED)
  cluster.kubectl.drain('node-1')
  expect(seen.map(({ operation, kind }) => `${operation} ${kind.kind}`)).toEqual([
    'UPDATE ConfigMap',
    'DELETE ConfigMap',
    'CREATE Eviction',
  ])
})

test('matchPolicy Equivalent converts the object to the version in the rule', () => {
  const v1 = rule('horizontalpodautoscalers', 'CREATE', ['v1'])
  register(cluster, 'Validating', { spy: v1, deny: { ...v1, matchPolicy: 'Exact' } })
  cluster.apply(`{apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, metadata: {name: a},
    spec: {maxReplicas: 2, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: a}}}`)
  expect(seen).toMatchObject([
    { requestKind: { version: 'v2' }, object: { spec: { targetCPUUtilizationPercentage: 80 } } },
  ])
})

test('a webhook that denies everything can be removed', () => {
  register(cluster, 'Validating', { deny: rule('*/*', '*') })
  expect(() => createConfigMap(cluster, 'x')).toThrow(DENIED)
  cluster.kubectl.delete('validatingwebhookconfiguration/test')
  expect(createConfigMap(cluster, 'x').code).toBe(201)
})

test('a URL is an assumption when the cluster is not served', () => {
  register(cluster, 'Validating', { remote: {} })
  expect(createConfigMap(cluster, 'x').code).toBe(201)
  expect(cluster.assumptions).toMatchObject([{ feature: 'webhook-url', object: 'ValidatingWebhookConfiguration/test' }])
})

test.each([[[]], [{ mutating: {} }], [{ admission: { a: true } }]])('rejects the option webhooks: %j', (webhooks) => {
  expect(() => createCluster({ webhooks: webhooks as never })).toThrow(/^webhooks/)
})

test('exec is a CONNECT operation', () => {
  cluster.apply('{apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {containers: [{name: a, image: nginx}]}}')
  cluster.waitForReady()
  const matchConditions = [{ name: 'c', expression: 'object.command[0] == "env"' }]
  register(cluster, 'Validating', { deny: { ...rule('pods/exec', 'CONNECT'), matchConditions } })
  expect(cluster.exec('a', ['echo', 'hi']).stdout).toBe('hi\n')
  expect(() => cluster.exec('a', ['env'])).toThrow(DENIED)
})
