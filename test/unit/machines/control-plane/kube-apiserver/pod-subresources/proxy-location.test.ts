import { expect, test } from 'vitest'
import { resolveProxyTarget } from '#machines/control-plane/kube-apiserver/pod-subresources/proxy-location'
import type { ApiRequest } from '#protocol/api'
import { makeApiObject, makeWatchCache } from '../fixtures.ts'

const containers = [{ name: 'log' }, { name: 'web', ports: [{ containerPort: 8080 }] }]
const pod = (name: string, spec: object, status: object = {}) => makeApiObject('Pod', { spec, status }, { name })
const service = (name: string, ports: readonly object[]) => makeApiObject('Service', { spec: { ports } }, { name })
const addresses = [1, 2].map((n) => ({ ip: `10.0.0.${n}`, nodeName: `node-${n}` }))
const endpoints = (name: string, ports: readonly object[]) =>
  makeApiObject('Endpoints', { subsets: [{ addresses, ports }] }, { name })
const cache = makeWatchCache({
  'pods/default/web': pod('web', { nodeName: 'node-1', containers }, { podIP: '10.0.0.9' }),
  'pods/default/bare': pod('bare', { nodeName: 'node-1', containers: [{ name: 'c' }] }, { podIP: '10.0.0.8' }),
  'pods/default/new': pod('new', { containers }),
  'services/specs/default/web': service('web', [{ name: 'http', port: 80 }]),
  'services/endpoints/default/web': endpoints('web', [{ name: 'http', port: 8080 }]),
  'services/specs/default/plain': service('plain', [{ port: 80 }]),
  'services/endpoints/default/plain': endpoints('plain', [{ port: 8080 }]),
  'services/specs/default/young': service('young', [{ port: 80 }]),
})
function resolve(resource: string, name: string, overrides: Partial<ApiRequest> = {}, seed = 0) {
  const user = { name: 'a', groups: [] }
  const request = { type: 'api.request', user, verb: 'get', resource, namespace: 'default', name } as const
  const target = resolveProxyTarget(cache, { ...request, subresource: 'proxy', ...overrides }, seed)
  return 'code' in target ? target.message : `${target.runtime} ${target.ip}:${target.port}`
}

test('resolves a pod to the requested port, or by default to its first port', () => {
  expect(resolve('pods', 'web:81')).toBe('containerd/node-1 10.0.0.9:81')
  expect(resolve('pods', 'http:web:81')).toBe('containerd/node-1 10.0.0.9:81')
  expect(resolve('pods', 'web')).toBe('containerd/node-1 10.0.0.9:8080')
  expect(resolve('pods', 'bare')).toBe('containerd/node-1 10.0.0.8:80')
  expect(resolve('pods', 'web', { subresource: 'portforward', body: { port: 5, path: '/' } })).toBe(
    'containerd/node-1 10.0.0.9:5',
  )
  expect(resolve('pods', 'new')).toBe('address not allowed')
  expect(resolve('pods', 'none')).toBe('pods "none" not found')
})
test('resolves a Service port, by number or name, to any of its endpoints', () => {
  for (const name of ['web:80', 'web:http', 'plain', 'plain:80'])
    expect(resolve('services', name)).toMatch(/^containerd\/node-(\d) 10\.0\.0\.\1:8080$/)
  expect(new Set([0, 1, 2, 3, 4, 5, 6, 7].map((seed) => resolve('services', 'web:80', {}, seed))).size).toBe(2)
})
test('reports a missing Service, port or endpoints with the upstream message', () => {
  expect(resolve('services', 'web:81')).toBe('no service port 81 found for service "web"')
  expect(resolve('services', 'web')).toBe('no endpoints available for service "web"')
  expect(resolve('services', 'young')).toBe('services "young" not found')
  expect(resolve('services', 'none:80')).toBe('services "none" not found')
})
