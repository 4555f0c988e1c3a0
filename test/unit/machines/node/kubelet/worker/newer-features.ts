/** Pod worker tests for in-place resize, image volumes and RestartAllContainers. */
import { describe, expect, test } from 'vitest'
import { resolveFeatures } from '#api/versions/features'
import { podWorkerMachine } from '#machines/node/kubelet/pod-worker'
import type { core } from '#protocol/objects'
import {
  callLostEvent,
  createContainerStatus,
  createExitedContainer,
  createPodRuntimeState,
  createPodWorkerInput,
  criFailure,
  criResponse,
  makePendingPod,
  NGINX_IMAGE,
  POD_WORKER_ADDRESS,
} from '#test/support/fixtures/kubelet'
import { startMachine } from '#test/support/machine-harness'
import {
  advancePastSandbox,
  atSeconds,
  getCriCalls,
  getEventReasons,
  getReportedPodStatus,
  getSentEvents,
  podRelistedEvent,
  startPodWorker,
  startRunningPod,
} from './helpers.ts'

const podWith = (container: Partial<core.Container>, spec: Partial<core.PodSpec> = {}) =>
  makePendingPod({
    containers: [{ ...(makePendingPod().spec.containers[0] as core.Container), ...container }],
    ...spec,
  })

export default (): void => {
  describe('in-place resize', () => {
    const running = createPodRuntimeState({
      ...createContainerStatus(),
      resources: { limits: {}, requests: { cpu: '1' } },
    })
    const resizeConditions = [{ type: 'PodResizeInProgress', status: 'True', observedGeneration: 2 }]
    const startResizing = () =>
      startPodWorker(podWith({ resources: { requests: { cpu: '1' } } }), { runtimeState: running }).on(
        { type: 'pod.updated', pod: podWith({ resources: { requests: { cpu: '2' } } }), resizeConditions },
        atSeconds(2),
      )
    type Actor = ReturnType<typeof startResizing>

    test('updates the container, and reports completion in the next sync', () => {
      expect(getCriCalls(startResizing())).toEqual(['UpdateContainerResources'])
      const next = startResizing()
        .on(criResponse(), atSeconds(2))
        .on(podRelistedEvent({ sandboxes: [], containers: [] }), atSeconds(3))
      expect(getSentEvents(next.effects, 'resize.actuated')).toEqual([{ type: 'resize.actuated', generation: 2 }])
    })

    test.each([
      ['below usage', (actor: Actor) => actor.on(criFailure('below usage'))],
      ['connection refused', (actor: Actor) => actor.on(callLostEvent('runtime'))],
      ['deadline exceeded', (actor: Actor) => actor.after('runtime request timeout')],
    ])('reports the error %s and backs off', (error, fail) => {
      const actor = fail(startResizing())
      expect(getSentEvents(actor.effects, 'resize.actuated')).toMatchObject([{ error: expect.stringContaining(error) }])
      expect(actor.state).toBe('backingOff')
    })
  })

  describe('image volumes', () => {
    const findVolumeImage = (image: string) => {
      const volumes = [{ name: 'v', image: { reference: 'data:1' } }]
      const actor = advancePastSandbox(
        startPodWorker(podWith({ image, volumeMounts: [{ name: 'v', mountPath: '/v' }] }, { volumes })).after(
          'mount poll interval',
        ),
      )
      expect(getSentEvents(actor.effects, 'cri.request')).toMatchObject([{ call: 'ImageStatus', image: 'data:1' }])
      return actor.on(criResponse({ image: NGINX_IMAGE }))
    }
    test("are inspected before the container's image", () => {
      expect(getSentEvents(findVolumeImage('nginx:1').effects, 'cri.request')).toMatchObject([{ image: 'nginx:1' }])
      expect(getEventReasons(findVolumeImage('NGINX'))).toContain('InspectFailed')
    })
  })

  test('creates no sandbox until the claims from templates are generated', () => {
    const pod = podWith({}, { resourceClaims: [{ name: 'gpu', resourceClaimTemplateName: 'gpu' }] })
    const environment = resolveFeatures({ kubernetesVersion: '1.34' })
    const actor = startMachine(podWorkerMachine, createPodWorkerInput(pod), POD_WORKER_ADDRESS, { environment })
    expect(getSentEvents(actor.effects, 'cri.request')).toEqual([])
    expect(getSentEvents(actor.effects, 'event.record')).toMatchObject([{ reason: 'FailedPrepareDynamicResources' }])
  })

  test('RestartAllContainers removes the containers, and counts a restart', () => {
    const restartPolicyRules = [{ action: 'RestartAllContainers', exitCodes: { operator: 'NotIn', values: [] } }]
    const actor = startRunningPod(podWith({ restartPolicy: 'Never', restartPolicyRules }))
      .on(podRelistedEvent(createPodRuntimeState(createExitedContainer(1))), atSeconds(3))
      .on(podRelistedEvent({ sandboxes: [], containers: [] }), atSeconds(4))
    expect(getSentEvents(actor.effects, 'cleanup.request')).toMatchObject([{ containers: [expect.any(String)] }])
    expect(getReportedPodStatus(actor).status.containerStatuses).toMatchObject([{ restartCount: 1 }])
  })
}
