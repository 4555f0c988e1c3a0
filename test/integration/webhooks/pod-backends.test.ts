import { expect, test } from 'vitest'
import type { RegisteredApiService } from '#api/meta/api-service'
import { createCluster } from '#cluster/create'
import { BACKEND, createConfigMap, register, rule, SERVICE_CONFIG } from '#test/support/fixtures/webhooks'

const base = createCluster({ nodes: 1 })
base.apply(BACKEND)
base.waitForReady()

test.each([
  ['Fail', false],
  ['Ignore', true],
])('with failurePolicy %s, a pod webhook that lost its pods recovers: %s', (failurePolicy, recovers) => {
  const cluster = base.fork()
  register(cluster, 'Validating', { guard: { ...SERVICE_CONFIG, ...rule('pods'), failurePolicy } })
  for (const replicas of [0, 1]) {
    cluster.kubectl.scale('deployment/hook', replicas)
    cluster.run('1m')
  }
  expect(cluster.deployment('hook').available).toBe(recovers)
  const pattern = /failed calling webhook "guard.example.com".*hook.default.svc:443\/\?timeout=10s.*connection refused/
  expect(cluster.events().some(({ message = '' }) => pattern.test(message))).toBe(!recovers)
})

test('a pod allows requests, as an assumption, until its node or Service is lost', () => {
  const cluster = base.fork()
  register(cluster, 'Mutating', { guard: { ...SERVICE_CONFIG, timeoutSeconds: 3 } })
  createConfigMap(cluster, 'a')
  expect(cluster.assumptions).toContainEqual(
    expect.objectContaining({ feature: 'admission-webhook', field: 'webhooks[0]' }),
  )
  cluster.faults.powerOff('node-1')
  const startMs = cluster.now
  expect(() => createConfigMap(cluster, 'b')).toThrow('timeout=3s": context deadline exceeded')
  expect(cluster.now - startMs).toBeCloseTo(3_000, -2)
  cluster.kubectl.delete('service/hook')
  expect(() => createConfigMap(cluster, 'b')).toThrow('service "hook" not found')
})

test('an APIService follows its endpoints, and blocks namespace deletion while it is unavailable', () => {
  const cluster = base.fork()
  const getReason = () => {
    cluster.run('70s')
    return cluster.object<RegisteredApiService>('apiservices', 'v1.stats.example.com')?.status?.conditions?.[0]?.reason
  }
  cluster.apply(`
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata: {name: v1.stats.example.com}
spec: {group: stats.example.com, version: v1, groupPriorityMinimum: 1, versionPriority: 1, service: {namespace: default, name: hook}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: scratch}}`)
  expect(cluster.object<RegisteredApiService>('apiservices', 'v1.stats.example.com')?.spec?.service?.port).toBe(443)
  expect(getReason()).toBe('Passed')
  cluster.kubectl.scale('deployment/hook', 0)
  cluster.kubectl.delete('namespace/scratch', { wait: false })
  expect(getReason()).toBe('MissingEndpoints')
  expect(cluster.get('configmaps', 'scratch')).toEqual([])
  expect(cluster.object('namespaces', 'scratch')?.status?.conditions?.[0]).toMatchObject({
    type: 'NamespaceDeletionDiscoveryFailure',
    message: expect.stringContaining('stale GroupVersion discovery: stats.example.com/v1'),
  })
  cluster.kubectl.scale('deployment/hook', 1)
  expect(getReason()).toBe('Passed')
  expect(cluster.object('namespaces', 'scratch')).toBeUndefined()
  cluster.kubectl.patch('service/hook', { spec: { ports: [{ port: 80 }] } }, { type: 'merge' })
  expect(getReason()).toBe('ServicePortError')
  cluster.kubectl.delete('service/hook')
  expect(getReason()).toBe('ServiceNotFound')
})

test('a pod on the host network serves a webhook', () => {
  const cluster = base.fork()
  cluster.kubectl.patch('deployment/hook', { spec: { template: { spec: { hostNetwork: true } } } })
  cluster.run('1m')
  register(cluster, 'Validating', { guard: SERVICE_CONFIG })
  expect(cluster.get('pods', 'default')).toMatchObject([{ spec: { hostNetwork: true } }])
  expect(createConfigMap(cluster, 'a').code).toBe(201)
})
