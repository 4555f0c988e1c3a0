import { expect, test } from 'vitest'
import { computePodPhase, hasAnyRegularContainerStarted, isPodPhaseTerminal } from '#machines/node/kubelet/status/phase'
import type { core } from '#protocol/objects'
import { makePendingPod } from '#test/support/fixtures/kubelet'

const createStatus = (
  name: string,
  state: core.ContainerState,
  lastState: core.ContainerState = {},
): core.ContainerStatus => ({
  name,
  state,
  lastState,
  image: '',
  imageID: '',
  ready: false,
  restartCount: 0,
})
const RUNNING = { running: {} }
const WAITING = { waiting: {} }
const terminated = (exitCode: number) => ({ terminated: { exitCode } })
const twoContainers = { containers: [{ name: 'a' }, { name: 'b' }] }

test.each([
  ['one container has never started', 'Always', [RUNNING, WAITING], 'Pending'],
  ['one container is running', 'Never', [RUNNING, terminated(1)], 'Running'],
  ['all containers exited but will restart', 'Always', [terminated(0), terminated(0)], 'Running'],
  ['all succeeded', 'OnFailure', [terminated(0), terminated(0)], 'Succeeded'],
  ['one container failed and will restart', 'OnFailure', [terminated(0), terminated(1)], 'Running'],
  ['one container failed permanently', 'Never', [terminated(0), terminated(1)], 'Failed'],
])('%s: with %s', (_, restartPolicy, [a, b], phase) => {
  const statuses = [createStatus('a', a as core.ContainerState), createStatus('b', b as core.ContainerState)]
  expect(computePodPhase(makePendingPod({ ...twoContainers, restartPolicy }), statuses, false)).toBe(phase)
})
test('ignores restartPolicy for a terminating pod', () => {
  expect(computePodPhase(makePendingPod(), [createStatus('c', terminated(0))], true)).toBe('Succeeded')
  expect(computePodPhase(makePendingPod(), [createStatus('c', terminated(1))], true)).toBe('Failed')
})
test('is Pending while init containers run, and Failed if one fails with Never', () => {
  const podWithInit = (restartPolicy: string) => makePendingPod({ restartPolicy, initContainers: [{ name: 'i' }] })
  expect(
    computePodPhase(podWithInit('Never'), [createStatus('i', terminated(1)), createStatus('c', WAITING)], false),
  ).toBe('Failed')
  expect(computePodPhase(podWithInit('Always'), [createStatus('i', RUNNING), createStatus('c', WAITING)], false)).toBe(
    'Pending',
  )
  expect(computePodPhase(podWithInit('Always'), [], false)).toBe('Pending')
})
test('a pod with a sidecar is Pending while its crashed container waits, as on a real kubelet 1.32', () => {
  const podWithSidecar = makePendingPod({ initContainers: [{ name: 's', restartPolicy: 'Always' }] })
  expect(
    computePodPhase(podWithSidecar, [createStatus('s', RUNNING), createStatus('c', WAITING, terminated(1))], false),
  ).toBe('Pending')
  expect(computePodPhase(podWithSidecar, [createStatus('s', RUNNING), createStatus('c', terminated(1))], false)).toBe(
    'Running',
  )
})
test('a container waiting to restart does not count as started', () => {
  expect(hasAnyRegularContainerStarted(makePendingPod().spec, [createStatus('c', WAITING, terminated(1))])).toBe(false)
  expect(isPodPhaseTerminal('Failed')).toBe(true)
  expect(isPodPhaseTerminal('Running')).toBe(false)
})
