import { expect, test } from 'vitest'
import {
  addPodToNodeInfo,
  clearNodeObject,
  createEmptyNodeInfo,
  hasNodeObject,
  removePodFromNodeInfo,
  setNodeObject,
} from '#machines/control-plane/kube-scheduler/cache/node-info'
import { toPodInfo } from '#machines/control-plane/kube-scheduler/cache/pod-info'
import { makeNode, makePodWithRequests } from '#test/support/fixtures/scheduler'

const info = setNodeObject(createEmptyNodeInfo('a'), makeNode('a'))
const podWithHostPort = toPodInfo(
  makePodWithRequests('p', {
    spec: { containers: [{ name: 'c', ports: [{ containerPort: 1, hostPort: 1 }] }] },
  } as object),
)

test('a NodeInfo has the taints and allocatable resources of its node', () => {
  expect(info).toMatchObject({ name: 'a', allowedPods: 110, taints: [], allocatable: { milliCpu: 4_000 } })
  expect([hasNodeObject(info), hasNodeObject(createEmptyNodeInfo('a'))]).toEqual([true, false])
})
test('adding and removing pods restores the totals', () => {
  const two = addPodToNodeInfo(addPodToNodeInfo(info, toPodInfo(makePodWithRequests('a'))), podWithHostPort)
  expect(two.requested.milliCpu).toBe(1_000)
  expect(two.nonZeroRequested.milliCpu).toBe(1_100)
  expect(two.usedPorts.size).toBe(1)
  const none = removePodFromNodeInfo(removePodFromNodeInfo(two, 'default/a'), 'default/p')
  expect(none.requested).toEqual(info.requested)
  expect([none.pods.size, none.usedPorts.size]).toEqual([0, 0])
  expect(removePodFromNodeInfo(info, 'default/x')).toBe(info)
})
test('a shared host port is freed when either pod is removed', () => {
  const twin = toPodInfo({ ...podWithHostPort.pod, metadata: { ...podWithHostPort.pod.metadata, name: 'q' } })
  expect(
    removePodFromNodeInfo(addPodToNodeInfo(addPodToNodeInfo(info, podWithHostPort), twin), 'default/q').usedPorts.size,
  ).toBe(0)
})
test('the NodeInfo of a deleted node keeps its pods', () => {
  const gone = clearNodeObject(addPodToNodeInfo(info, podWithHostPort))
  expect([hasNodeObject(gone), gone.pods.size, gone.allowedPods]).toEqual([false, 1, 0])
})
