import { expect, test } from 'vitest'
import { SortedMap } from '#actor-model/base/sorted-map'
import {
  expandEnvReferences,
  makeEnvironmentVariables,
  resolvePodFieldRef,
  resolveResourceFieldRef,
} from '#machines/node/kubelet/pod/environment'
import type { ApiObject, core } from '#protocol/objects'
import { makePendingPod } from '#test/support/fixtures/kubelet'

const DOWNWARD_API = { podIPs: ['10.0.0.1'], hostIP: '192.168.1.1', capacity: { cpu: '4' } }
const CONFIG_MAP = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'm' }, data: { k: 'v' } } as ApiObject
const testPod = makePendingPod({}, { labels: { app: 'web' } })
const resolveEnv = (container: Partial<core.Container>, objects = {}) =>
  makeEnvironmentVariables(testPod, { name: 'c', ...container }, objects, DOWNWARD_API)

test('expands $(NAME), unescapes a doubled dollar sign and leaves unknown names', () => {
  expect(expandEnvReferences('$(A) $$(A) $(B) $', { A: '1' })).toBe('1 $(A) $(B) $')
})
test('variables can reference earlier variables and envFrom values', () => {
  const result = resolveEnv(
    { envFrom: [{ prefix: 'P_', configMapRef: { name: 'm' } }], env: [{ name: 'A', value: '$(P_k)!' }] },
    { 'configmaps/m': CONFIG_MAP },
  )
  expect(result).toEqual({
    variables: [
      { key: 'P_k', value: 'v' },
      { key: 'A', value: 'v!' },
    ],
  })
})
test('a missing object or key is an error unless it is optional', () => {
  const key = (name: string, rest = {}) => ({
    env: [{ name: 'A', valueFrom: { secretKeyRef: { name, key: 'z', ...rest } } }],
  })
  expect(resolveEnv(key('s'))).toEqual({ error: 'secret "s" not found' })
  expect(resolveEnv(key('s', { optional: true }))).toEqual({ variables: [] })
  expect(resolveEnv(key('s'), { 'secrets/s': { ...CONFIG_MAP, kind: 'Secret' } })).toEqual({
    error: "couldn't find key z in Secret default/s",
  })
  expect(resolveEnv({ envFrom: [{ configMapRef: { name: 'm' } }] })).toEqual({ error: 'configmap "m" not found' })
})
test('resolves downward API fields and resources', () => {
  expect(resolvePodFieldRef(testPod, 'status.podIP', DOWNWARD_API)).toBe('10.0.0.1')
  expect(resolvePodFieldRef(testPod, "metadata.labels['app']", DOWNWARD_API)).toBe('web')
  expect(resolvePodFieldRef(testPod, 'metadata.name', DOWNWARD_API)).toBe('web')
  const limited = { name: 'c', resources: { requests: { cpu: '1500m', memory: '3Mi' } } }
  expect(resolveResourceFieldRef(testPod, limited, { resource: 'requests.cpu' }, DOWNWARD_API)).toBe('2')
  expect(resolveResourceFieldRef(testPod, limited, { resource: 'requests.cpu', divisor: '1m' }, DOWNWARD_API)).toBe(
    '1500',
  )
  expect(resolveResourceFieldRef(testPod, limited, { resource: 'requests.memory', divisor: '1Mi' }, DOWNWARD_API)).toBe(
    '3',
  )
  expect(resolveResourceFieldRef(testPod, limited, { resource: 'limits.cpu' }, DOWNWARD_API)).toBe('4')
  expect(resolveEnv({ env: [{ name: 'N', valueFrom: { fieldRef: { fieldPath: 'status.hostIP' } } }] })).toEqual({
    variables: [{ key: 'N', value: '192.168.1.1' }],
  })
  expect(resolveEnv({ env: [{ name: 'N', valueFrom: { resourceFieldRef: { resource: 'limits.cpu' } } }] })).toEqual({
    variables: [{ key: 'N', value: '4' }],
  })
})

const createService = (namespace: string, name: string, clusterIP: string): [string, ApiObject] => [
  `${namespace}/${name}`,
  { apiVersion: 'v1', kind: 'Service', metadata: { namespace, name }, spec: { clusterIP } } as ApiObject,
]
const SERVICES = SortedMap.of([
  createService('default', 'kubernetes', '10.96.0.1'),
  createService('shop', 'api', '10.96.0.2'),
  createService('shop', 'db', '10.96.0.3'),
])

function resolveWithServices(spec: Partial<core.PodSpec>, env: core.EnvVar[] = [], services = SERVICES) {
  const pod = { ...testPod, metadata: { ...testPod.metadata, namespace: 'shop' }, spec: { ...testPod.spec, ...spec } }
  const result = makeEnvironmentVariables(pod, { name: 'c', env }, {}, { ...DOWNWARD_API, services })
  return 'error' in result ? expect.unreachable(result.error) : result.variables
}

test('the containers of a namespace share the variables of Services, until a Service changes', () => {
  const first = resolveWithServices({})
  const second = resolveWithServices({}, [{ name: 'OWN', value: '1' }])
  expect(first.filter((variable) => second.includes(variable))).toHaveLength(3)
  const changed = SERVICES.set(...createService('shop', 'db', '10.96.0.4'))
  expect(resolveWithServices({}, [], changed).at(-1)).toEqual({ key: 'DB_SERVICE_HOST', value: '10.96.0.4' })
})

test.each<[string, Partial<core.PodSpec>, core.EnvVar[], string[]]>([
  ['has no links', { enableServiceLinks: false }, [], ['10.96.0.1']],
  [
    'refers to a link',
    {},
    [{ name: 'URL', value: '$(DB_SERVICE_HOST):1' }],
    ['10.96.0.1', '10.96.0.2', '10.96.0.3', '10.96.0.3:1'],
  ],
  ['overrides a link', {}, [{ name: 'API_SERVICE_HOST', value: 'own' }], ['10.96.0.1', 'own', '10.96.0.3']],
])('a container that %s gets its variables in order', (_, spec, env, values) => {
  expect(resolveWithServices(spec, env).map(({ value }) => value)).toEqual(values)
})
