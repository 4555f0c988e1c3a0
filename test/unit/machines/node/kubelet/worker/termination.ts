/** Pod worker tests for termination. */
import { describe, expect, test } from 'vitest'
import {
  callLostEvent,
  createExitedContainer,
  criFailure,
  criResponse,
  makePendingPod,
} from '#test/support/fixtures/kubelet'
import {
  advancePastSandbox,
  advancePastStartContainer,
  atSeconds,
  EMPTY_RELIST,
  getCriCalls,
  getEventMessages,
  getReportedPodStatus,
  getSentEvents,
  type PodWorkerHarness,
  podRelistedEvent,
  podUpdatedEvent,
  startPodWorker,
  startRunningPod,
  withDeletionTimestamp,
} from './helpers.ts'

export default (): void => {
  describe('termination', () => {
    const startTerminating = () => startRunningPod().on(podUpdatedEvent(withDeletionTimestamp()), atSeconds(5))
    test('kills the containers, stops the sandbox and reports the final status', () => {
      const actor = startTerminating()
      expect(actor.state).toBe('terminating.stoppingContainers')
      expect(getEventMessages(actor)).toEqual(['Stopping container c'])
      expect(actor.effectsOfType('spawn')[0]?.input).toMatchObject({ graceSeconds: 30, after: [] })
      const killed = actor.on({ type: 'container.killed', name: 'c' })
      expect(getCriCalls(killed)).toEqual(['StopPodSandbox'])
      const listing = killed.on(criResponse())
      expect(getCriCalls(listing)).toEqual(['ListContainers'])
      const terminated = listing.on(criResponse({ containers: [createExitedContainer(0)] }))
      expect(getReportedPodStatus(terminated)).toMatchObject({
        couldHaveRunningContainers: false,
        finished: false,
        status: { phase: 'Succeeded' },
      })
      expect(terminated.state).toBe('terminated.waitingForRelist')
      const finished = terminated.on(podRelistedEvent({ sandboxes: [], containers: [] }), atSeconds(6))
      expect(finished.state).toBe('terminated.finished')
      expect(getReportedPodStatus(finished)).toMatchObject({ finished: true })
      expect(getSentEvents(finished.effects, 'pod.terminated')).toHaveLength(1)
      const removed = finished.on({ type: 'pod.removed' })
      expect(removed.done).toBe(true)
      expect(getSentEvents(removed.effects, 'cleanup.request')[0]).toMatchObject({
        containers: ['c0'],
        sandboxes: ['s0'],
      })
    })

    test('terminates a pod whose containers have finished', () => {
      const neverRestartPod = makePendingPod({ restartPolicy: 'Never' })
      const actor = startRunningPod(neverRestartPod).on(
        podRelistedEvent({ sandboxes: [], containers: [createExitedContainer(9)] }),
        atSeconds(3),
      )
      expect(actor.state).toBe('terminating.waitingForRelist')
      expect(getReportedPodStatus(actor)).toMatchObject({
        couldHaveRunningContainers: true,
        status: { phase: 'Failed' },
      })
      const stopping = actor.on(podRelistedEvent({ sandboxes: [], containers: [] }), atSeconds(4))
      expect(stopping.state).toBe('terminating.stoppingSandbox')
      const finished = stopping
        .on(criResponse())
        .on(criResponse({ containers: [createExitedContainer(9)] }), atSeconds(5))
      const last = finished.on(podRelistedEvent({ sandboxes: [], containers: [] }), atSeconds(6))
      expect(last.state).toBe('terminated.finished')
      expect(getSentEvents(last.on(podUpdatedEvent(neverRestartPod)).effects, 'status.set')).toHaveLength(0)
      expect(
        getSentEvents(last.on(podUpdatedEvent(withDeletionTimestamp(neverRestartPod))).effects, 'status.set'),
      ).toHaveLength(1)
    })

    test('fails a pod that exceeds activeDeadlineSeconds', () => {
      const actor = startPodWorker(makePendingPod({ activeDeadlineSeconds: 60 }))
      expect(actor.effectsOfType('setTimer').find(({ key }) => key === 'deadline')?.afterMs).toBe(60_000)
      const late = advancePastStartContainer(actor).on(EMPTY_RELIST).on({ type: 'deadline.passed' }, atSeconds(60))
      expect(late.context.status).toMatchObject({ phase: 'Failed', reason: 'DeadlineExceeded' })
      expect(late.state).toBe('terminating.waitingForRelist')
    })

    test.each([
      (actor: PodWorkerHarness) => actor.on(criFailure('busy')),
      (actor: PodWorkerHarness) => actor.on(callLostEvent('runtime')),
      (actor: PodWorkerHarness) => actor.after('runtime request timeout'),
    ])('retries termination 10 s after a runtime failure', (injectFailure) => {
      const stopping = startTerminating().on({ type: 'container.killed', name: 'c' })
      expect(injectFailure(stopping).state).toBe('terminating.backingOff')
      const listFailed = injectFailure(stopping.on(criResponse()))
      expect(listFailed.state).toBe('terminating.backingOff')
      expect(listFailed.after('error backoff', atSeconds(20)).state).toBe('terminating.stoppingContainers')
    })

    test('kills a force-deleted pod without reporting a status', () => {
      const actor = startRunningPod().on({ type: 'pod.removed' }, atSeconds(5))
      expect(actor.state).toBe('terminating.stoppingContainers')
      expect(getSentEvents(actor.effects, 'status.set')).toHaveLength(0)
      const terminated = actor
        .on({ type: 'container.killed', name: 'c' })
        .on(criResponse())
        .on(criResponse({ containers: [createExitedContainer(137)] }))
        .on(podRelistedEvent({ sandboxes: [], containers: [] }), atSeconds(7))
      expect(terminated.done).toBe(true)
    })

    test('lists the containers without waiting when a relist has already occurred', () => {
      const actor = startTerminating()
        .on({ type: 'container.killed', name: 'c' }, atSeconds(6))
        .on(criResponse(), atSeconds(6))
      expect(actor.state).toBe('terminating.listingContainers')
    })

    test('finishes the current sync before handling a deletion', () => {
      const actor = advancePastSandbox(startPodWorker()).on(podUpdatedEvent(withDeletionTimestamp()))
      expect(actor.state).toBe('syncing.startingContainer.inspectingImage')
    })
  })
}
