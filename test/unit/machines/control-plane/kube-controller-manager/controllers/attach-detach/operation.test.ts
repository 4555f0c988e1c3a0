import { expect, test } from 'vitest'
import { attachDetachOperationMachine } from '#machines/control-plane/kube-controller-manager/controllers/attach-detach/operation'
import type { ApiObject } from '#protocol/objects'
import { makeCaches, makeRunningPod, objectInput } from '#test/support/fixtures/controllers'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { callLostEvent, errorResponse, okResponse } from '#test/unit/machines/shared/client/response-fixtures'
import { CSI_VOLUME, CSI_VOLUME_NAME, makeAttachment } from '../volume-fixtures.ts'

const attachment = { volume: CSI_VOLUME_NAME, node: 'node-1' }
const desired = { ...attachment, persistentVolume: CSI_VOLUME, pods: [makeRunningPod('p')] }
const start = (input: object) =>
  startMachine(attachDetachOperationMachine, { ...objectInput(''), attachment, name: 'va', ...input })
type Actor = ReturnType<typeof start>
const poll = (actor: Actor, ...objects: ApiObject[]) =>
  actor.after('poll interval').on({ type: 'cache.response', cache: makeCaches({ objects })['objects'] })
const outcome = ({ done, context }: Actor) => (done ? (context.error ?? 'succeeded') : 'waiting')

test('an attach waits for the status of the VolumeAttachment', () => {
  const waiting = start({ kind: 'attach', desired, exists: true })
  const objects = [
    makeAttachment(),
    makeAttachment({ attached: true }),
    makeAttachment({ attachError: { message: 'full' } }),
    makeAttachment({ attached: true }, { deletionTimestamp: 'now' }),
  ]
  expect(objects.map((object) => outcome(poll(waiting, object)))).toEqual([
    'waiting',
    'succeeded',
    'full',
    'volume attachment is being deleted',
  ])
  expect(outcome(waiting.after('attacher timeout'))).toContain('timed out waiting for external-attacher of a.io')
})

test('a failed request fails the attach', () => {
  const requesting = start({ kind: 'attach', desired })
  for (const failed of [
    requesting.on(errorResponse(500, 'no')),
    requesting.on(callLostEvent()),
    requesting.after('request timeout'),
  ])
    expect(failed.effectsOfType('send')).toMatchObject([
      { event: { reason: 'FailedAttachVolume' } },
      { event: { succeeded: false } },
    ])
})

test('a detach ends when the VolumeAttachment is gone', () => {
  const requesting = start({ kind: 'detach' })
  const waiting = requesting.on(okResponse())
  expect(
    [poll(waiting, makeAttachment()), poll(waiting), requesting.on(errorResponse(404, 'NotFound'))].map(outcome),
  ).toEqual(['waiting', 'succeeded', 'succeeded'])
})

expectFullCoverage(attachDetachOperationMachine)
