import { expect, test } from 'vitest'
import {
  computeQuotaUsage,
  computeTotalQuotaUsage,
  getMatchingQuotaResources,
  objectMatchesQuotaScopes,
} from '#api/quota/usage'
import { makeObject, makeRunningPod, makeService, NOW_MS } from '#test/support/fixtures/controllers'

const claim = (spec: Record<string, unknown>, overrides: Parameters<typeof makeObject>[3] = {}) =>
  makeObject('v1', 'PersistentVolumeClaim', 'data', { spec, ...overrides })

test('counts objects under count/<resource>, and legacy resources also without the prefix', () => {
  expect(computeQuotaUsage('secrets', makeObject('v1', 'Secret', 's'), NOW_MS)).toEqual({
    'count/secrets': '1',
    secrets: '1',
  })
  expect(computeQuotaUsage('deployments.apps', makeObject('apps/v1', 'Deployment', 'd'), NOW_MS)).toEqual({
    'count/deployments.apps': '1',
  })
})
test('counts the node ports and load balancer of a Service', () => {
  const ports = [{ port: 80, nodePort: 30_080 }, { port: 81 }]
  const getUsage = (spec: Record<string, unknown>) => {
    const usage = computeQuotaUsage('services', makeService('web', { ports, ...spec }), NOW_MS)
    return [usage['services.nodeports'], usage['services.loadbalancers']]
  }
  expect(getUsage({ type: 'ClusterIP' })).toEqual(['0', '0'])
  expect(getUsage({ type: 'NodePort' })).toEqual(['2', '0'])
  expect(getUsage({ type: 'LoadBalancer' })).toEqual(['2', '1'])
  expect(getUsage({ type: 'LoadBalancer', allocateLoadBalancerNodePorts: false })).toEqual(['1', '1'])
})
test('counts the storage of a PVC in total and per storage class', () => {
  const spec = { storageClassName: 'fast', resources: { requests: { storage: '1Gi' } } }
  expect(computeQuotaUsage('persistentvolumeclaims', claim(spec), NOW_MS)).toEqual({
    'count/persistentvolumeclaims': '1',
    persistentvolumeclaims: '1',
    'requests.storage': '1Gi',
    'fast.storageclass.storage.k8s.io/persistentvolumeclaims': '1',
    'fast.storageclass.storage.k8s.io/requests.storage': '1Gi',
  })
  const expanded = { status: { allocatedResources: { storage: '2Gi' } } }
  expect(computeQuotaUsage('persistentvolumeclaims', claim(spec, expanded), NOW_MS)).toMatchObject({
    'requests.storage': '2Gi',
  })
  expect(computeQuotaUsage('persistentvolumeclaims', claim({}), NOW_MS)).toEqual({
    'count/persistentvolumeclaims': '1',
    persistentvolumeclaims: '1',
  })
})
test('matches quota resource names to the API resource that consumes them', () => {
  const names = [
    'pods',
    'services',
    'secrets',
    'requests.storage',
    'count/jobs.batch',
    'x.storageclass.storage.k8s.io/requests.storage',
  ]
  const kinds = ['pods', 'services', 'secrets', 'persistentvolumeclaims', 'jobs.batch', 'configmaps']
  expect(kinds.map((kind) => getMatchingQuotaResources(kind, names).length)).toEqual([1, 1, 1, 2, 1, 0])
})
test('a scoped quota matches only pods', () => {
  const spec = { scopes: ['NotTerminating'] }
  expect(objectMatchesQuotaScopes(spec, 'pods', makeRunningPod('p'))).toBe(true)
  expect(objectMatchesQuotaScopes(spec, 'secrets', makeObject('v1', 'Secret', 's'))).toBe(false)
  expect(objectMatchesQuotaScopes({}, 'secrets', makeObject('v1', 'Secret', 's'))).toBe(true)
})
test('sums usage over objects and reports zero for unused resources', () => {
  const pods = [makeRunningPod('a'), makeRunningPod('b'), makeRunningPod('done', { status: { phase: 'Failed' } })]
  expect(computeTotalQuotaUsage({}, 'pods', ['pods', 'count/pods', 'cpu'], pods, NOW_MS)).toEqual({
    pods: '2',
    'count/pods': '3',
    cpu: '0',
  })
  expect(computeTotalQuotaUsage({ scopes: ['Terminating'] }, 'pods', ['pods'], pods, NOW_MS)).toEqual({ pods: '0' })
})
