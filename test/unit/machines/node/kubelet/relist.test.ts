import { expect, test } from 'vitest'
import {
  addPlegRelistWaiter,
  bufferContainerEvents,
  buildRelistNotifications,
  EMPTY_PENDING_RELIST,
  getPodKeyFromWorkerAddress,
} from '#machines/node/kubelet/relist'
import type { ContainerEvent } from '#protocol/cri'
import { createContainerStatus, createExitedContainer, createSandboxStatus } from '#test/support/fixtures/kubelet'

const started: ContainerEvent = {
  kind: 'CONTAINER_STARTED_EVENT',
  pod: createSandboxStatus().metadata,
  container: createContainerStatus(),
}
const stopped: ContainerEvent = {
  kind: 'CONTAINER_STOPPED_EVENT',
  pod: createSandboxStatus().metadata,
  container: createExitedContainer(1),
}
const removed: ContainerEvent = {
  kind: 'CONTAINER_DELETED_EVENT',
  pod: createSandboxStatus().metadata,
  container: createExitedContainer(1),
}

test('reports only the latest state of a container with several events', () => {
  const event = buildRelistNotifications(
    bufferContainerEvents(EMPTY_PENDING_RELIST, [started, stopped]),
    'node-1',
  )[0]?.[1]
  expect(event?.changed).toMatchObject({ containers: [{ state: 'EXITED' }] })
})
test('ignores container deletion events', () => {
  expect(bufferContainerEvents(EMPTY_PENDING_RELIST, [removed]).changed.size).toBe(0)
})
test('notifies a waiting worker only once when its pod also changed', () => {
  const self = 'pod-worker/node-1/default/web'
  const both = addPlegRelistWaiter(
    addPlegRelistWaiter(bufferContainerEvents(EMPTY_PENDING_RELIST, [started]), self),
    self,
  )
  expect(buildRelistNotifications(both, 'node-1')).toHaveLength(1)
  expect(getPodKeyFromWorkerAddress(self)).toBe('default/web')
})
