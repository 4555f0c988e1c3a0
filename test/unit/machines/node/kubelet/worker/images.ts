/** Pod worker tests for image inspection and pulls. */
import { describe, expect, test } from 'vitest'
import type { core } from '#protocol/objects'
import {
  apiFailure,
  callLostEvent,
  createPodRuntimeState,
  criFailure,
  criResponse,
  makePendingPod,
  NGINX_IMAGE,
} from '#test/support/fixtures/kubelet'
import {
  advancePastSandbox,
  atSeconds,
  getEventMessages,
  getEventReasons,
  getReportedPodStatus,
  podRelistedEvent,
  startPodWorker,
} from './helpers.ts'

export default (): void => {
  describe('images', () => {
    const startInspectingImage = (
      policy: string | undefined,
      image = 'nginx:1',
      overrides: Partial<core.Container> = {},
    ) =>
      advancePastSandbox(
        startPodWorker(
          makePendingPod({
            containers: [{ name: 'c', image, ...(policy ? { imagePullPolicy: policy } : {}), ...overrides }],
          }),
        ),
      )
    const absent = criResponse({ image: undefined })

    test('pulls a missing image and records the duration in an Event', () => {
      const actor = startInspectingImage('IfNotPresent').on(absent)
      expect(actor.state).toBe('syncing.startingContainer.pulling')
      expect(getEventMessages(actor)).toEqual(['Pulling image "nginx:1"'])
      const pulled = actor.on({ type: 'image.pulled', image: NGINX_IMAGE, pullMs: 1_200 }, atSeconds(2))
      expect(getEventMessages(pulled)).toEqual([
        'Successfully pulled image "nginx:1" in 1.2s (2s including waiting). Image size: 1000 bytes.',
      ])
      expect(pulled.state).toBe('syncing.startingContainer.creating')
    })
    test.each([
      ['a registry error', { type: 'image.pullFailed', error: 'not found' }, 'not found'],
      ['a broken connection', callLostEvent('image'), 'rpc error: code = Unavailable'],
    ])('a pull that ends in %s backs off', (_, event, text) => {
      const actor = startInspectingImage('Always')
        .on(criResponse({ image: NGINX_IMAGE }))
        .on(event)
      expect(actor.state).toBe('backingOff')
      expect(getEventReasons(actor)).toEqual(['Failed', 'Failed'])
      expect(getEventMessages(actor)[0]).toContain(`Failed to pull image "nginx:1": ${text}`)
      expect(actor.context.startErrors['c']?.reason).toBe('ErrImagePull')
      const again = actor.on(podRelistedEvent(createPodRuntimeState()), atSeconds(1))
      expect(getReportedPodStatus(again).status.containerStatuses?.[0]?.state?.waiting?.reason).toBe('ErrImagePull')
      const later = again.on(absent)
      expect(getEventMessages(later)).toEqual(['Back-off pulling image "nginx:1"', 'Error: ImagePullBackOff'])
      expect(later.context.startErrors['c']?.message).toContain('Back-off pulling image "nginx:1": ErrImagePull: ')
    })
    test('with policy Never an absent image is an error', () => {
      const actor = startInspectingImage('Never').on(absent)
      expect(getEventReasons(actor)).toEqual(['ErrImageNeverPull', 'Failed'])
      expect(actor.state).toBe('backingOff')
    })
    test('records InspectFailed for an invalid image name', () => {
      const actor = startInspectingImage(undefined, 'Not//Valid')
      expect(getEventReasons(actor)).toEqual(['InspectFailed', 'Failed'])
      expect(actor.state).toBe('backingOff')
    })
    test.each([criFailure('broken'), callLostEvent('runtime')])(
      'reports ImageInspectError when ImageStatus fails',
      (event) => {
        const actor = startInspectingImage(undefined).on(event)
        expect(actor.context.startErrors['c']?.reason).toBe('ImageInspectError')
      },
    )
    test('backs off when ImageStatus times out', () => {
      expect(startInspectingImage(undefined).after('runtime request timeout').state).toBe('backingOff')
    })
    test('records a warning for missing pull secrets and continues', () => {
      const actor = startPodWorker(makePendingPod({ imagePullSecrets: [{ name: 'nope' }] })).on(
        apiFailure(404, 'NotFound'),
      )
      expect(getEventReasons(actor)).toEqual(['FailedToRetrieveImagePullSecret'])
      expect(actor.state).toBe('syncing.creatingSandbox')
    })
  })
}
