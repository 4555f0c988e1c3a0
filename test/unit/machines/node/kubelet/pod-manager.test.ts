import { expect, test } from 'vitest'
import {
  handlePodDeltas,
  handlePodTerminated,
  killOrphanedPods,
  podUpdateNeedsSync,
  sendFullRelistToWorkers,
  storeRuntimePods,
} from '#machines/node/kubelet/pod-manager'
import { EMPTY_POD_MANAGER_STATE, type PodManagerState } from '#machines/node/kubelet/pod-manager-state'
import type { Node, Pod } from '#protocol/objects'
import {
  createContainerStatus,
  createSandboxStatus,
  KUBELET_DEPENDENCIES,
  makePendingPod,
} from '#test/support/fixtures/kubelet'

const NODE: Node = {
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name: 'node-1' },
  status: { allocatable: { cpu: '1', pods: '110' } },
}
const namedPod = (name: string, uid: string, creationTimestamp = ''): Pod =>
  makePendingPod({}, { name, uid, creationTimestamp })
const delta = (previous: Pod | undefined, now: Pod | undefined) => {
  const { namespace, name } = ((now ?? previous) as Pod).metadata
  return { key: `${namespace}/${name}`, previous, current: now }
}
const applyDelta = (pods: PodManagerState, previous: Pod | undefined, now: Pod | undefined) =>
  handlePodDeltas(pods, [delta(previous, now)], KUBELET_DEPENDENCIES, NODE)
const stateWithPod = () => applyDelta(EMPTY_POD_MANAGER_STATE, undefined, namedPod('web', 'u1'))[0]

test('pods are admitted in the order of their creation, whatever the order of the list', () => {
  const [a, b] = [namedPod('a', 'ua', '2026-01-01T00:00:02Z'), namedPod('b', 'ub', '2026-01-01T00:00:01Z')]
  const order = (list: Pod[]) =>
    handlePodDeltas(
      EMPTY_POD_MANAGER_STATE,
      list.map((item) => delta(undefined, item)),
      KUBELET_DEPENDENCIES,
      NODE,
    )[1].map((effect) => (effect as { address: string }).address)
  expect(order([a, b])).toEqual(order([b, a]))
  expect(order([a, b])[0]).toContain('/b')
})
test("notifies the worker of a deletion but not of the kubelet's own status write", () => {
  const web = namedPod('web', 'u1')
  const echo = applyDelta(stateWithPod(), web, { ...web, status: { phase: 'Running' } })[1]
  expect(echo).not.toContainEqual(expect.objectContaining({ event: expect.objectContaining({ type: 'pod.updated' }) }))
  const deleting = { ...web, metadata: { ...web.metadata, deletionTimestamp: 'x' } }
  expect(applyDelta(stateWithPod(), web, deleting)[1]).toMatchObject([{ event: { type: 'pod.updated' } }])
})
test.each([
  ['gate', true],
  ['DisruptionTarget', false],
])('only a readiness gate starts a sync: %s', (type, needsSync) => {
  const pod = makePendingPod({ readinessGates: [{ conditionType: 'gate' }] })
  expect(podUpdateNeedsSync(pod, { ...pod, status: { conditions: [{ type, status: 'True' }] } })).toBe(needsSync)
})
test('a pod that had finished before the kubelet started holds its name until its worker reports', () => {
  const failed = { ...namedPod('web', 'u1'), status: { phase: 'Failed' } }
  const [pods] = applyDelta(EMPTY_POD_MANAGER_STATE, undefined, failed)
  expect(pods.used).toEqual(EMPTY_POD_MANAGER_STATE.used)
  expect(applyDelta(pods, failed, namedPod('web', 'u2'))[1]).toMatchObject([
    { event: { type: 'status.remove' } },
    { event: { type: 'pod.removed' } },
  ])
})
test('removes the stopped sandbox of an earlier pod with the same name', () => {
  const listed = storeRuntimePods(EMPTY_POD_MANAGER_STATE, {
    type: 'runtime.listed',
    sandboxes: [createSandboxStatus('NOTREADY')],
    containers: [],
  })
  const [pods] = applyDelta(listed, undefined, namedPod('web', 'u2'))
  expect(killOrphanedPods(pods, KUBELET_DEPENDENCIES)[1]).toMatchObject([{ event: { sandboxes: ['s0'] } }])
})
test('forwards every observed status change to the status manager', () => {
  const ready = (status: string, podIP = ''): Pod => ({
    ...namedPod('web', 'u1'),
    status: { podIP, conditions: [{ type: 'Ready', status }] },
  })
  const getEffects = (previous: Pod, now: Pod) => applyDelta(stateWithPod(), previous, now)[1]
  const expectedEffects = (pod: Pod) => [
    { do: 'send', to: KUBELET_DEPENDENCIES.statusManager, event: { type: 'status.observed', key: 'default/web', pod } },
  ]
  expect(getEffects(ready('True'), ready('False'))).toEqual(expectedEffects(ready('False')))
  expect(getEffects(ready('False'), ready('False', '10.0.0.1'))).toEqual(expectedEffects(ready('False', '10.0.0.1')))
  expect(getEffects(ready('True'), ready('True'))).toEqual([])
})
test('starts a replacement pod after the pod of the same name has terminated', () => {
  const [first, second] = [namedPod('web', 'u1'), namedPod('web', 'u2')]
  const [waiting, effects] = applyDelta(stateWithPod(), first, second)
  expect(effects).toMatchObject([
    { event: { type: 'status.remove' } },
    { event: { type: 'pod.removed' } },
    { topic: 'replaced-pod' },
  ])
  const [, startEffects] = handlePodTerminated(waiting, 'default/web', 'u1', KUBELET_DEPENDENCIES, NODE)
  expect(startEffects).toMatchObject([{ do: 'spawn', input: { pod: { metadata: { uid: 'u2' } } } }])
  const [withoutReplacement] = applyDelta(waiting, second, undefined)
  expect(handlePodTerminated(withoutReplacement, 'default/web', 'u1', KUBELET_DEPENDENCIES, NODE)[1]).toEqual([])
})
test('waits for the worker of a terminated pod to exit before reusing its name', () => {
  const [first, second] = [namedPod('web', 'u1'), namedPod('web', 'u2')]
  const [terminatedState] = handlePodTerminated(stateWithPod(), 'default/web', 'u1', KUBELET_DEPENDENCIES, NODE)
  const replaced = applyDelta(terminatedState, first, second)
  const [removedState, removeEffects] = applyDelta(terminatedState, first, undefined)
  const [waiting, addEffects] = applyDelta(removedState, undefined, second)
  for (const effects of [replaced[1], [...removeEffects, ...addEffects]])
    expect(effects.some((effect) => effect.do === 'spawn')).toBe(false)
  expect(removeEffects.at(-1)).toMatchObject({
    to: KUBELET_DEPENDENCIES.kubelet,
    event: { type: 'pod.terminated', uid: 'u1' },
  })
  for (const pods of [replaced[0], waiting])
    expect(handlePodTerminated(pods, 'default/web', 'u1', KUBELET_DEPENDENCIES, NODE)[1]).toMatchObject([
      { do: 'spawn', input: { pod: { metadata: { uid: 'u2' } } } },
    ])
})
test('stops tracking terminated and rejected pods once they are deleted', () => {
  const [terminatedState] = handlePodTerminated(stateWithPod(), 'default/web', 'u1', KUBELET_DEPENDENCIES, NODE)
  const terminate = (pods: PodManagerState, uid: string) =>
    handlePodTerminated(pods, 'default/web', uid, KUBELET_DEPENDENCIES, NODE)[0]
  expect(terminate(applyDelta(terminatedState, namedPod('web', 'u1'), undefined)[0], 'u1').byKey.size).toBe(0)
  const oversized = makePendingPod({ containers: [{ name: 'c', resources: { requests: { cpu: '5' } } }] })
  const [rejected] = applyDelta(EMPTY_POD_MANAGER_STATE, undefined, oversized)
  expect(rejected.used.amounts).toEqual({})
  expect(terminate(applyDelta(rejected, oversized, undefined)[0], oversized.metadata.uid ?? '').byKey.size).toBe(0)
  expect(applyDelta(EMPTY_POD_MANAGER_STATE, oversized, undefined)[1]).toMatchObject([
    { event: { type: 'status.remove' } },
  ])
})
test('starts a worker to kill an orphaned pod', () => {
  const withRuntimePods = storeRuntimePods(EMPTY_POD_MANAGER_STATE, {
    type: 'runtime.listed',
    sandboxes: [createSandboxStatus()],
    containers: [createContainerStatus()],
  })
  const [nextState, effects] = killOrphanedPods(withRuntimePods, KUBELET_DEPENDENCIES)
  expect(effects).toMatchObject([{ address: 'pod-worker/node-1/default/web', input: { orphan: true } }])
  expect(nextState.runtimePods.size).toBe(0)
  expect(
    killOrphanedPods(applyDelta(withRuntimePods, undefined, namedPod('web', 'u1'))[0], KUBELET_DEPENDENCIES)[1],
  ).toEqual([])
})
test('sends a full relist only to workers of active pods', () => {
  const event = {
    type: 'runtime.listed',
    sandboxes: [createSandboxStatus()],
    containers: [createContainerStatus()],
  } as const
  expect(sendFullRelistToWorkers(stateWithPod(), KUBELET_DEPENDENCIES, event)).toHaveLength(1)
  expect(
    sendFullRelistToWorkers(
      handlePodTerminated(stateWithPod(), 'default/web', 'u1', KUBELET_DEPENDENCIES, NODE)[0],
      KUBELET_DEPENDENCIES,
      event,
    ),
  ).toEqual([])
})
