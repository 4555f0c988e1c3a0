/** Pod worker tests for starting the sandbox and containers. */
import { describe, expect, test } from 'vitest'
import {
  callLostEvent,
  createExitedContainer,
  criFailure,
  makePendingPod,
  START_TIME_MS,
} from '#test/support/fixtures/kubelet'
import {
  advancePastCreateContainer,
  advancePastImageStatus,
  advancePastSandbox,
  advancePastStartContainer,
  atSeconds,
  EMPTY_RELIST,
  getCriCalls,
  getEventMessages,
  getEventReasons,
  getReportedPodStatus,
  getSentEvents,
  podRelistedEvent,
  podUpdatedEvent,
  startPodWorker,
  startRunningPod,
  withDeletionTimestamp,
} from './helpers.ts'

export default (): void => {
  describe('starting a pod', () => {
    test('reports the status, creates the sandbox, inspects the image, then creates and starts the container', () => {
      const first = startPodWorker()
      expect(first.state).toBe('syncing.creatingSandbox')
      expect(getReportedPodStatus(first).status.containerStatuses?.[0]?.state).toEqual({
        waiting: { reason: 'ContainerCreating' },
      })
      expect(getCriCalls(first)).toEqual(['RunPodSandbox'])
      const inspecting = advancePastSandbox(first)
      expect(getCriCalls(inspecting)).toEqual(['ImageStatus'])
      const image = advancePastImageStatus(first)
      expect(image.state).toBe('syncing.startingContainer.creating')
      expect(getEventMessages(image)).toEqual(['Container image "nginx:1" already present on machine'])
      expect(getEventMessages(advancePastCreateContainer(first))).toEqual(['Created container: c'])
      const last = advancePastStartContainer(first)
      expect(last.state).toBe('idle')
      expect(getEventMessages(last)).toEqual(['Started container c'])
    })

    test('reports Running and Ready after a relist shows the container', () => {
      const actor = startRunningPod()
      expect(actor.state).toBe('idle')
      expect(getReportedPodStatus(actor)).toMatchObject({
        couldHaveRunningContainers: true,
        finished: false,
        status: { phase: 'Running', podIP: '10.0.0.1' },
      })
      expect(getReportedPodStatus(actor).status.conditions?.map(({ type, status }) => `${type}=${status}`)).toEqual([
        'PodReadyToStartContainers=True',
        'Initialized=True',
        'Ready=True',
        'ContainersReady=True',
        'PodScheduled=True',
      ])
    })

    test('a second sync in the same second waits for a newer relist', () => {
      const actor = advancePastStartContainer(startPodWorker()).on(podUpdatedEvent(makePendingPod()))
      expect(actor.state).toBe('waitingForRelist')
      expect(getSentEvents(actor.effects, 'relist.awaited')).toHaveLength(1)
      expect(actor.on(podRelistedEvent({ sandboxes: [], containers: [] }), atSeconds(1)).state).not.toBe(
        'waitingForRelist',
      )
    })

    test('changes in an awaited relist trigger an additional sync', () => {
      const waiting = advancePastStartContainer(startPodWorker()).on(podUpdatedEvent(makePendingPod()))
      const changes = { sandboxes: [], containers: [createExitedContainer(1)] }
      const restarted = advancePastStartContainer(waiting.on(podRelistedEvent(changes), atSeconds(1)))
      expect(restarted.state).toBe('waitingForRelist')
      const unchanged = waiting.on(podRelistedEvent({ sandboxes: [], containers: [] }), atSeconds(1))
      expect(advancePastStartContainer(unchanged).state).toBe('idle')
    })
    test('a pod deleted while waiting for a relist terminates after that relist', () => {
      const waiting = advancePastStartContainer(startPodWorker()).on(podUpdatedEvent(withDeletionTimestamp()))
      expect(waiting.state).toBe('terminating.waitingForRelist')
      const other = advancePastStartContainer(startPodWorker())
        .on(podUpdatedEvent(makePendingPod()))
        .on(podUpdatedEvent(withDeletionTimestamp()))
      expect(other.state).toBe('waitingForRelist')
      expect(other.on(podRelistedEvent({ sandboxes: [], containers: [] }), atSeconds(1)).state).toBe(
        'terminating.listingContainers',
      )
    })

    test('marks a pod that failed admission as Failed without starting it', () => {
      const actor = startPodWorker(makePendingPod(), { rejection: { reason: 'OutOfcpu', message: 'too little' } })
      expect(actor.state).toBe('rejected')
      expect(actor.done).toBe(true)
      expect(getReportedPodStatus(actor).status).toMatchObject({
        phase: 'Failed',
        reason: 'OutOfcpu',
        message: 'Pod was rejected: too little',
      })
      expect(getEventReasons(actor)).toEqual(['OutOfcpu'])
    })

    test.each([
      ['an error', criFailure('no CNI')],
      ['a broken connection', callLostEvent('runtime')],
    ])('records an Event and retries after 10 s when RunPodSandbox ends in %s', (_, event) => {
      const actor = startPodWorker().on(event)
      expect(actor.state).toBe('backingOff')
      expect(getEventReasons(actor)).toEqual(['FailedCreatePodSandBox'])
      expect(actor.context.retryAt - START_TIME_MS).toBeGreaterThanOrEqual(10_000)
      expect(getSentEvents(actor.effects, 'relist.awaited')).toHaveLength(1)
      expect(actor.context.retryAt % 1_000).toBe(0)
      const again = actor.on(EMPTY_RELIST).after('sync retry delay', { at: actor.context.retryAt })
      expect(again.state).toBe('syncing.creatingSandbox')
    })
    const withFqdnOfLength = (length: number, spec = {}) => {
      const hostname = 'h'.repeat(length - '.s.default.svc.cluster.local'.length)
      return makePendingPod({ hostname, subdomain: 's', setHostnameAsFQDN: true, ...spec })
    }
    test('an FQDN of 65 bytes as the hostname fails the sandbox without a call to the runtime', () => {
      const actor = startPodWorker(withFqdnOfLength(65))
      expect(actor.state).toBe('backingOff')
      expect(getCriCalls(actor)).toEqual([])
      expect(getEventReasons(actor)).toEqual(['FailedCreatePodSandBox'])
      expect(getEventMessages(actor)[0]).toMatch(/is too long \(64 characters is the max, 65 characters requested\)$/)
    })
    test.each([
      ['an FQDN of 64 bytes', withFqdnOfLength(64)],
      ['a longer one that is not the hostname', withFqdnOfLength(65, { setHostnameAsFQDN: false })],
    ])('creates the sandbox for %s', (_, pod) => {
      expect(startPodWorker(pod).state).toBe('syncing.creatingSandbox')
    })
    test('backs off when RunPodSandbox times out', () => {
      expect(startPodWorker().after('runtime request timeout').state).toBe('backingOff')
    })
    test('an update during backoff starts a sync as soon as a newer relist exists', () => {
      const actor = startPodWorker().on(criFailure('no CNI')).on(EMPTY_RELIST)
      expect(actor.on(podUpdatedEvent(makePendingPod())).state).toBe('waitingForRelist')
      expect(actor.on(podUpdatedEvent(makePendingPod()), atSeconds(2)).state).toBe('syncing.creatingSandbox')
      expect(actor.on(podUpdatedEvent(withDeletionTimestamp()), atSeconds(2)).state).toBe(
        'terminating.listingContainers',
      )
    })
  })

  describe('creating and starting', () => {
    test.each([criFailure('bad mount'), callLostEvent('runtime')])(
      'a container that cannot be created is CreateContainerError',
      (event) => {
        const actor = advancePastImageStatus(startPodWorker()).on(event)
        expect(actor.state).toBe('backingOff')
        expect(actor.context.startErrors['c']?.reason).toBe('CreateContainerError')
      },
    )
    test('reports a CreateContainer timeout', () => {
      expect(
        advancePastImageStatus(startPodWorker()).after('runtime request timeout').context.startErrors['c']?.message,
      ).toBe('context deadline exceeded')
    })
    test.each([criFailure('no such file'), callLostEvent('runtime')])(
      'a container that cannot be started is RunContainerError',
      (event) => {
        const actor = advancePastCreateContainer(startPodWorker()).on(event)
        expect(actor.context.startErrors['c']?.reason).toBe('RunContainerError')
        expect(getEventReasons(actor)).toEqual(['Failed'])
      },
    )
    test('backs off when StartContainer times out', () => {
      expect(advancePastCreateContainer(startPodWorker()).after('runtime request timeout').state).toBe('backingOff')
    })
    test('starts the next container after one fails', () => {
      const actor = advancePastImageStatus(
        startPodWorker(
          makePendingPod({
            containers: [
              { name: 'a', image: 'x:1' },
              { name: 'b', image: 'x:1' },
            ],
          }),
        ),
      )
      expect(actor.on(criFailure('bad')).state).toBe('syncing.startingContainer.inspectingImage')
    })
  })
}
