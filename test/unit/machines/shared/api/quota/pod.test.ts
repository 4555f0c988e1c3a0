import { expect, test } from 'vitest'
import { checkPodQuotaConstraints, computePodQuotaUsage, isPodChargedToQuota, isPodQuotaResource } from '#api/quota/pod'
import { CREATION_TIMESTAMP, makeRunningPod, NOW_MS } from '#test/support/fixtures/controllers'

const container = (name: string, requests: object = {}, limits: object = {}, overrides: object = {}) => ({
  name,
  image: 'i',
  resources: { requests, limits },
  ...overrides,
})

test('uses the larger of the container sum and the init container peak, including sidecars', () => {
  const containers = [
    container('a', { cpu: '100m', memory: '1Gi' }, { memory: '1Gi' }),
    container('b', { cpu: '200m' }),
  ]
  const initContainers = [
    container('sidecar', { cpu: '50m' }, {}, { restartPolicy: 'Always' }),
    container('setup', { cpu: '1' }),
  ]
  expect(computePodQuotaUsage(makeRunningPod('p', { spec: { containers, initContainers } }), NOW_MS)).toEqual({
    'count/pods': '1',
    pods: '1',
    cpu: '1050m',
    'requests.cpu': '1050m',
    memory: '1Gi',
    'requests.memory': '1Gi',
    'limits.memory': '1Gi',
  })
})
test('adds overhead to requests, and to limits that are set', () => {
  const containers = [container('a', { cpu: '1' }, { memory: '1Gi' })]
  const overhead = { cpu: '250m', memory: '1Gi' }
  expect(computePodQuotaUsage(makeRunningPod('p', { spec: { containers, overhead } }), NOW_MS)).toMatchObject({
    'requests.cpu': '1250m',
    'requests.memory': '1Gi',
    'limits.memory': '2Gi',
  })
})
test('counts huge pages and extended resources', () => {
  const containers = [container('a', { 'hugepages-2Mi': '4Mi', 'example.com/gpu': '2' })]
  expect(computePodQuotaUsage(makeRunningPod('p', { spec: { containers } }), NOW_MS)).toEqual({
    'count/pods': '1',
    pods: '1',
    'hugepages-2Mi': '4Mi',
    'requests.hugepages-2Mi': '4Mi',
    'requests.example.com/gpu': '2',
  })
  expect(
    ['requests.example.com/gpu', 'requests.hugepages-1Gi', 'hugepages-1Gi', 'pods'].every(isPodQuotaResource),
  ).toBe(true)
  expect(['services', 'requests.storage', 'requests.kubernetes.io/x'].some(isPodQuotaResource)).toBe(false)
})
test('a pod that is terminal or past its grace period counts only toward count/pods', () => {
  expect(computePodQuotaUsage(makeRunningPod('p', { status: { phase: 'Succeeded' } }), NOW_MS)).toEqual({
    'count/pods': '1',
  })
  const terminating = makeRunningPod('p', {
    metadata: { deletionTimestamp: CREATION_TIMESTAMP, deletionGracePeriodSeconds: 30 },
  })
  expect([
    isPodChargedToQuota(terminating, NOW_MS + 30_000),
    isPodChargedToQuota(terminating, NOW_MS + 30_001),
  ]).toEqual([true, false])
})
test('every container must specify the resources that the quota limits', () => {
  const containers = [container('c'), container('b', { cpu: '1' })]
  expect(
    checkPodQuotaConstraints(makeRunningPod('p', { spec: { containers } }), ['pods', 'requests.cpu', 'limits.memory']),
  ).toBe('must specify limits.memory for: b,c; requests.cpu for: c')
  expect(
    checkPodQuotaConstraints(makeRunningPod('p', { spec: { containers: [container('c', { cpu: '1' })] } }), [
      'cpu',
      'pods',
    ]),
  ).toBe(undefined)
})
