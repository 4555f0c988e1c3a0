import { expect, test } from 'vitest'
import type { Cluster } from '#runtime/cluster/cluster'
import { getPodStatus, listEvents } from '../kubelet/helpers.ts'
import { deploy, getCondition, podYaml } from './pod-helpers.ts'

const requesting = (cpu: string, name = 'a', fields = '') =>
  podYaml(
    `containers: [{name: c, image: app, resources: {requests: {cpu: "${cpu}", memory: 50Mi}, limits: {memory: 200Mi}}, ${fields}}]`,
    name,
    'memory: 100Mi',
  )

function resize(cluster: Cluster, resources: object, pod = 'a'): void {
  cluster.kubectl.patch(`pod/${pod}`, { spec: { containers: [{ name: 'c', resources }] } }, { subresource: 'resize' })
  cluster.run('6s')
}
const getContainer = (cluster: Cluster, pod = 'a') => getPodStatus(cluster, pod).containerStatuses?.[0]
const listResizeConditions = (cluster: Cluster) =>
  getPodStatus(cluster, 'a').conditions?.filter(({ type }) => type.startsWith('PodResize'))

test('changes a running container without a restart, and is in progress meanwhile', () => {
  const cluster = deploy('1.36', requesting('100m'))
  cluster.kubectl.patch(
    'pod/a',
    { spec: { containers: [{ name: 'c', image: 'ignored', resources: { requests: { cpu: '1' } } }] } },
    { subresource: 'resize' },
  )
  cluster.runUntil(() => getPodStatus(cluster, 'a').observedGeneration === 2)
  expect(listResizeConditions(cluster)).toMatchObject([{ type: 'PodResizeInProgress', observedGeneration: 2 }])
  cluster.run('6s')
  expect(getContainer(cluster)).toMatchObject({
    restartCount: 0,
    allocatedResources: { cpu: '1' },
    resources: { requests: { cpu: '1' } },
  })
  expect(listResizeConditions(cluster)).toEqual([])
  expect(listEvents(cluster, 'ResizeCompleted')).toHaveLength(1)
})

test('restarts a container only for a resource with the policy RestartContainer', () => {
  const cluster = deploy(
    '1.33',
    requesting('100m', 'a', 'resizePolicy: [{resourceName: memory, restartPolicy: RestartContainer}]'),
  )
  resize(cluster, { requests: { cpu: '1' } })
  expect(getContainer(cluster)?.restartCount).toBe(0)
  resize(cluster, { limits: { memory: '150Mi' } })
  cluster.run('35s')
  expect(getContainer(cluster)).toMatchObject({ restartCount: 1, resources: { limits: { memory: '150Mi' } } })
  expect(listResizeConditions(cluster)).toEqual([])
})

test('a deferred resize survives a kubelet restart, blocks the scheduler, and proceeds when another pod shrinks', () => {
  const cluster = deploy('1.36', requesting('1'), requesting('2', 'b'))
  resize(cluster, { requests: { cpu: '3' } })
  cluster.faults.crash('kubelet/node-1')
  cluster.apply(requesting('100m', 'waiting'))
  cluster.run('30s')
  expect(listResizeConditions(cluster)).toMatchObject([
    { reason: 'Deferred', message: expect.stringContaining('cpu, requested: 3000') },
  ])
  expect(getContainer(cluster)).toMatchObject({ ready: true, allocatedResources: { cpu: '1' } })
  expect(getCondition(cluster, 'PodScheduled', 'waiting')?.status).toBe('False')
  resize(cluster, { requests: { cpu: '100m' } }, 'b')
  cluster.run('15s')
  expect(getContainer(cluster)?.resources?.requests?.['cpu']).toBe('3')
  expect(getCondition(cluster, 'Ready', 'waiting')?.status).toBe('True')
})

test('a deferred resize proceeds when another pod is deleted', () => {
  const cluster = deploy('1.36', requesting('1'), requesting('2', 'b'))
  resize(cluster, { requests: { cpu: '3' } })
  cluster.kubectl.delete('pod/b')
  cluster.run('40s')
  expect(getContainer(cluster)?.resources?.requests?.['cpu']).toBe('3')
})

test('an infeasible resize does not block the scheduler and can be withdrawn; 1.36 refuses it', () => {
  const cluster = deploy('1.35', requesting('1'))
  resize(cluster, { requests: { cpu: '500' } })
  cluster.apply(requesting('1', 'b'))
  cluster.run('10s')
  expect(listResizeConditions(cluster)).toMatchObject([{ reason: 'Infeasible' }])
  expect(getCondition(cluster, 'Ready', 'b')?.status).toBe('True')
  resize(cluster, { requests: { cpu: '1' } })
  expect(listResizeConditions(cluster)).toEqual([])
  expect(() => resize(deploy('1.36', requesting('1')), { requests: { cpu: '500' } })).toThrow('enough allocatable')
})

test('a memory limit below the usage is not applied; 1.33 refuses any decrease', () => {
  const cluster = deploy('1.36', requesting('1'))
  resize(cluster, { limits: { memory: '60Mi' } })
  expect(listResizeConditions(cluster)).toMatchObject([
    { reason: 'Error', message: expect.stringContaining('below current usage') },
  ])
  expect(getContainer(cluster)).toMatchObject({ restartCount: 0, resources: { limits: { memory: '200Mi' } } })
  resize(cluster, { limits: { memory: '150Mi' } })
  expect(listResizeConditions(cluster)).toEqual([])
  expect(() => resize(deploy('1.33', requesting('1')), { limits: { memory: '150Mi' } })).toThrow('cannot be decreased')
})

test.each([
  ['QOS Class may not change', { requests: { memory: '200Mi' }, limits: { cpu: '1' } }],
  ['requests cannot be removed', { requests: { cpu: null } }],
  ['only cpu and memory', { requests: { 'ephemeral-storage': '1Gi' } }],
])('refuses a resize: %s', (message, resources) => {
  expect(() => resize(deploy('1.36', requesting('1')), resources)).toThrow(message)
})

test('refuses a change of resizePolicy', () => {
  const containers = [{ name: 'c', resizePolicy: [{ resourceName: 'cpu', restartPolicy: 'RestartContainer' }] }]
  const { kubectl } = deploy('1.34', requesting('1'))
  expect(() => kubectl.patch('pod/a', { spec: { containers } }, { subresource: 'resize' })).toThrow(
    'only cpu and memory',
  )
})

test('quotas and LimitRanges apply to a resize', () => {
  const quota = '{apiVersion: v1, kind: ResourceQuota, metadata: {name: q}, spec: {hard: {cpu: "2"}}}'
  const cluster = deploy('1.36', requesting('1'), quota)
  expect(() => resize(cluster, { requests: { cpu: '3' } })).toThrow('requested: cpu=2, used: cpu=1')
  resize(cluster, { requests: { cpu: '500m' } })
  expect(cluster.get('resourcequotas')).toMatchObject([{ status: { used: { cpu: '500m' } } }])
  cluster.apply(
    '{apiVersion: v1, kind: LimitRange, metadata: {name: l}, spec: {limits: [{type: Container, min: {cpu: 200m}}]}}',
  )
  cluster.run('1s')
  expect(() => resize(cluster, { requests: { cpu: '100m' } })).toThrow('minimum cpu usage')
})

test('pod-level resources can be resized from 1.36', () => {
  const manifest = podYaml('resources: {limits: {memory: 200Mi}}, containers: [{name: c, image: app}]')
  const grow = (cluster: Cluster) => {
    cluster.kubectl.patch('pod/a', { spec: { resources: { limits: { memory: '300Mi' } } } }, { subresource: 'resize' })
    cluster.run('6s')
    return cluster
  }
  const cluster = grow(deploy('1.36', manifest))
  expect(getPodStatus(cluster, 'a').resources?.limits).toEqual({ memory: '300Mi' })
  expect(listResizeConditions(cluster)).toEqual([])
  expect(() => grow(deploy('1.35', manifest))).toThrow('pod-level resources')
})
