import { expect, test } from 'vitest'
import {
  getPodReadyTime,
  isPodActive,
  isPodAvailable,
  isPodReady,
  maxContainerRestarts,
} from '#client/controller/pod-utils'
import type { Pod } from '#protocol/objects'

const pod = (status: object, metadata: object = {}, spec: object = {}): Pod =>
  ({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'a', ...metadata }, spec, status }) as unknown as Pod
const ready = (status: string, lastTransitionTime?: string) =>
  pod({ phase: 'Running', conditions: [{ type: 'Ready', status, lastTransitionTime }] })

test('a pod is active until it reaches a terminal phase or is being deleted', () => {
  expect(['Pending', 'Running', 'Succeeded', 'Failed'].map((phase) => isPodActive(pod({ phase })))).toEqual([
    true,
    true,
    false,
    false,
  ])
  expect(isPodActive(pod({ phase: 'Running' }, { deletionTimestamp: '2026-01-01T00:00:00Z' }))).toBe(false)
})

test('a pod is available once it has been ready for long enough', () => {
  const readyPod = ready('True', '1970-01-01T00:00:10Z')
  expect([isPodReady(readyPod), getPodReadyTime(readyPod)]).toEqual([true, 10_000])
  expect([
    isPodAvailable(readyPod, 0, 10_000),
    isPodAvailable(readyPod, 3, 13_000),
    isPodAvailable(readyPod, 3, 13_001),
  ]).toEqual([true, false, true])
  expect([isPodReady(ready('False')), getPodReadyTime(ready('False')), isPodAvailable(ready('False'), 0, 0)]).toEqual([
    false,
    undefined,
    false,
  ])
})

test('counts restarts separately for regular containers and sidecars', () => {
  const restartedPod = pod(
    {
      containerStatuses: [{ restartCount: 1 }, { restartCount: 4 }],
      initContainerStatuses: [
        { name: 'setup', restartCount: 9 },
        { name: 'proxy', restartCount: 2 },
      ],
    },
    {},
    { initContainers: [{ name: 'setup' }, { name: 'proxy', restartPolicy: 'Always' }] },
  )
  expect(maxContainerRestarts(restartedPod)).toEqual([4, 2])
  expect(maxContainerRestarts(pod({}))).toEqual([0, 0])
})
