import { expect, test } from 'vitest'
import {
  ephemeralVolumeController,
  ephemeralVolumesMachine,
} from '#machines/control-plane/kube-controller-manager/controllers/ephemeral-volume/index'
import type { ApiObject } from '#protocol/objects'
import { makeRunningPod, objectInput, syncRequestedEvent } from '#test/support/fixtures/controllers'
import { startMachine } from '#test/support/machine-harness'
import { errorResponse } from '#test/unit/machines/shared/client/response-fixtures'
import { makeClaim, makeStorageCaches } from '../volume-fixtures.ts'

const template = { metadata: { labels: { of: 'p' } }, spec: { accessModes: ['ReadWriteOnce'] } }
const volumes = ['a', 'b'].map((name) => ({ name, ephemeral: { volumeClaimTemplate: template } }))
const ephemeralPod = makeRunningPod('p', { spec: { volumes: [...volumes, { name: 'c', emptyDir: {} }] } })
const owned = makeClaim('p-a', {}, { ownerReferences: [{ kind: 'Pod', name: 'p', uid: 'uid-p', controller: true }] })
const syncWith = (...objects: readonly ApiObject[]) =>
  startMachine(ephemeralVolumesMachine, objectInput('default/p')).on(syncRequestedEvent(makeStorageCaches(...objects)))
const firstSentEvent = (actor: ReturnType<typeof syncWith>) => actor.effectsOfType('send')[0]?.event

test('creates a claim, owned by the pod, for each ephemeral volume', () => {
  const creating = syncWith(ephemeralPod)
  expect(creating.effectsOfType('call')[0]?.event).toMatchObject({
    verb: 'create',
    body: {
      metadata: {
        name: 'p-a',
        labels: { of: 'p' },
        ownerReferences: [{ kind: 'Pod', uid: 'uid-p', controller: true }],
      },
      spec: template.spec,
    },
  })
  expect(syncWith(ephemeralPod, owned).effectsOfType('call')[0]?.event).toMatchObject({ name: 'p-b' })
  const message = 'ephemeral volume a: create PVC p-a: no room'
  expect(firstSentEvent(creating.on(errorResponse(403, 'Forbidden', 'no room')))).toMatchObject({
    involvedObject: { name: 'p' },
    message,
  })
})
test('reports a claim that the pod does not own, and skips deleted pods', () => {
  const message = 'ephemeral volume a: PVC default/p-a was not created for pod default/p (pod is not owner)'
  expect(firstSentEvent(syncWith(ephemeralPod, makeClaim('p-a')))).toMatchObject({ reason: 'FailedBinding', message })
  expect([syncWith().done, syncWith(makeRunningPod('p', { metadata: { deletionTimestamp: 'now' } })).done]).toEqual([
    true,
    true,
  ])
})
test('enqueues new pods and pods whose claim was deleted', () => {
  const { mapToKeys } = ephemeralVolumeController
  const delta = { key: 'default/p', previous: undefined, current: ephemeralPod }
  expect([
    mapToKeys('pods', delta, makeStorageCaches()),
    mapToKeys('pods', { ...delta, previous: ephemeralPod }, makeStorageCaches()),
  ]).toEqual([['default/p'], []])
  const deletion = { key: 'default/p-a', previous: owned, current: undefined }
  expect(mapToKeys('persistentvolumeclaims', deletion, makeStorageCaches(ephemeralPod))).toEqual(['default/p'])
  expect(mapToKeys('persistentvolumeclaims', { ...deletion, current: owned }, makeStorageCaches(ephemeralPod))).toEqual(
    [],
  )
  expect(mapToKeys('persistentvolumeclaims', deletion, makeStorageCaches())).toEqual([])
})
