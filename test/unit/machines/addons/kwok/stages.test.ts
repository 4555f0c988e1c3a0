import { expect, test } from 'vitest'
import {
  buildKwokNodeStageStatus,
  buildPodCompleteStatus,
  buildPodReadyStatus,
  computeNodeHeartbeatDelayMs,
  matchKwokNodeStage,
  matchKwokPodStage,
} from '#machines/addons/kwok/stages'
import { KWOK_INPUT, makeKwokPod, makeNode, makeRunningNode } from './fixtures.ts'

const AT = 1_767_225_600_000
const NOW = '2026-01-01T00:00:00Z'

test('matches node-initialize until the node is ready, then the heartbeat stage if its phase is Running', () => {
  expect(matchKwokNodeStage(makeNode('a'))).toBe('node-initialize')
  expect(matchKwokNodeStage(makeNode('a', { status: { conditions: [{ type: 'Ready', status: 'Unknown' }] } }))).toBe(
    'node-initialize',
  )
  expect(matchKwokNodeStage(makeRunningNode('a'))).toBe('node-heartbeat-with-lease')
  expect(
    matchKwokNodeStage(makeNode('a', { status: { conditions: [{ type: 'Ready', status: 'True' }] } })),
  ).toBeUndefined()
})

test('the heartbeat delay is 10 min plus up to 10 s', () => {
  for (let i = 0; i < 50; i++) {
    expect(computeNodeHeartbeatDelayMs(i, '7')).toBeGreaterThanOrEqual(600_000)
    expect(computeNodeHeartbeatDelayMs(i, '7')).toBeLessThan(610_000)
  }
})

test('node conditions use the creation time as lastTransitionTime', () => {
  const old = { ...makeNode('a'), metadata: { ...makeNode('a').metadata, creationTimestamp: '2025-12-31T00:00:00Z' } }
  expect(buildKwokNodeStageStatus('node-initialize', old, KWOK_INPUT, AT)).toMatchObject({
    conditions: [
      {
        type: 'Ready',
        status: 'True',
        reason: 'KubeletReady',
        message: 'kubelet is posting ready status',
        lastHeartbeatTime: NOW,
        lastTransitionTime: '2025-12-31T00:00:00Z',
      },
      { type: 'MemoryPressure' },
      { type: 'DiskPressure' },
      { type: 'PIDPressure' },
      { type: 'NetworkUnavailable', reason: 'RouteCreated' },
    ],
    addresses: [{ address: '192.168.0.5' }, { address: 'kwok', type: 'Hostname' }],
    daemonEndpoints: { kubeletEndpoint: { Port: 10_247 } },
    allocatable: { cpu: '1k', memory: '1Ti', pods: '1M' },
    nodeInfo: { kubeletVersion: 'kwok-v0.7.0', operatingSystem: 'linux' },
    phase: 'Running',
  })
})

test('keeps the existing addresses, capacity and system info of a node', () => {
  const presetNode = makeNode('a', {
    status: {
      addresses: [{ type: 'InternalIP', address: '10.1.1.1' }],
      capacity: { cpu: '4' },
      allocatable: { cpu: '3' },
      nodeInfo: { kubeletVersion: 'v1.32.5' } as never,
    },
  })
  expect(buildKwokNodeStageStatus('node-initialize', presetNode, { ...KWOK_INPUT, nodePort: 0 }, AT)).toMatchObject({
    capacity: { cpu: '4' },
    allocatable: { cpu: '3' },
    nodeInfo: { kubeletVersion: 'v1.32.5' },
  })
  expect(buildKwokNodeStageStatus('node-heartbeat-with-lease', presetNode, { ...KWOK_INPUT, nodePort: 0 }, AT)).toEqual(
    { conditions: expect.any(Array) },
  )
})

test('matches the pod-ready, pod-complete and pod-delete stages', () => {
  const job = { ownerReferences: [{ kind: 'Job', name: 'j', apiVersion: 'batch/v1', uid: 'j' }] }
  const running = { phase: 'Running', podIP: '10.0.1.0' }
  expect(matchKwokPodStage(makeKwokPod('a'))).toBe('pod-ready')
  expect(matchKwokPodStage(makeKwokPod('a', { status: running }))).toBeUndefined()
  expect(matchKwokPodStage(makeKwokPod('a', { metadata: job, status: running }))).toBe('pod-complete')
  expect(
    matchKwokPodStage(makeKwokPod('a', { metadata: job, status: { ...running, phase: 'Succeeded' } })),
  ).toBeUndefined()
  expect(matchKwokPodStage(makeKwokPod('a', { metadata: { deletionTimestamp: NOW } }))).toBe('pod-delete')
})

test('pod-ready reports ready containers, passed readiness gates and finished init containers', () => {
  const spec = {
    readinessGates: [{ conditionType: 'example.com/open' }],
    initContainers: [
      { name: 'setup', image: 'busybox' },
      { name: 'proxy', image: 'envoy', restartPolicy: 'Always' },
    ],
  }
  expect(buildPodReadyStatus(makeKwokPod('a', { spec }), '192.168.0.5', '10.0.1.0', AT)).toMatchObject({
    conditions: [
      { type: 'Initialized' },
      { type: 'Ready' },
      { type: 'ContainersReady' },
      { type: 'example.com/open', status: 'True', lastTransitionTime: NOW },
    ],
    containerStatuses: [{ name: 'web', ready: true, state: { running: { startedAt: NOW } } }],
    initContainerStatuses: [
      { name: 'setup', state: { terminated: { exitCode: 0, reason: 'Completed' } } },
      { name: 'proxy', started: true, state: { running: {} } },
    ],
    phase: 'Running',
    podIP: '10.0.1.0',
  })
})

test('pod-complete sets the phase to Succeeded', () => {
  expect(buildPodCompleteStatus(makeKwokPod('a'), AT)).toMatchObject({
    phase: 'Succeeded',
    containerStatuses: [{ ready: false, state: { terminated: { exitCode: 0, finishedAt: NOW } } }],
  })
})
