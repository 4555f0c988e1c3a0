import { expect, test } from 'vitest'
import {
  getNodeReadyStatus,
  markNodeConditionsUnknown,
} from '#machines/control-plane/kube-controller-manager/controllers/node-lifecycle/conditions'
import { CREATION_TIMESTAMP, makeNode, makeNodeWithoutConditions, NOW_MS } from '#test/support/fixtures/controllers'

test('sets all kubelet-reported conditions to Unknown', () => {
  const withConditions = makeNode('a', 'True', {
    status: {
      conditions: [
        { type: 'Ready', status: 'True', reason: 'KubeletReady', lastHeartbeatTime: CREATION_TIMESTAMP },
        { type: 'DiskPressure', status: 'Unknown', reason: 'old' },
        { type: 'NetworkUnavailable', status: 'False' },
      ],
    },
  })
  const conditions = markNodeConditionsUnknown(withConditions, NOW_MS + 50_000).status?.conditions
  expect(conditions?.map(({ type, status, reason }) => [type, status, reason])).toEqual([
    ['Ready', 'Unknown', 'NodeStatusUnknown'],
    ['DiskPressure', 'Unknown', 'old'],
    ['NetworkUnavailable', 'False', undefined],
    ['MemoryPressure', 'Unknown', 'NodeStatusNeverUpdated'],
    ['PIDPressure', 'Unknown', 'NodeStatusNeverUpdated'],
  ])
  expect(conditions?.[0]).toMatchObject({
    message: 'Kubelet stopped posting node status.',
    lastHeartbeatTime: CREATION_TIMESTAMP,
    lastTransitionTime: '2026-01-01T00:00:50Z',
  })
})

test('adds conditions to a node that never posted its status', () => {
  const first = markNodeConditionsUnknown(makeNodeWithoutConditions('a'), NOW_MS).status?.conditions?.[0]
  expect(first).toMatchObject({
    type: 'Ready',
    message: 'Kubelet never posted node status.',
    lastHeartbeatTime: CREATION_TIMESTAMP,
  })
  expect(getNodeReadyStatus(makeNodeWithoutConditions('a'))).toBeUndefined()
})
