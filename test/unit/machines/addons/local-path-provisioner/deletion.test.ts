import { expect, test } from 'vitest'
import { localPathVolumeMachine } from '#machines/addons/local-path-provisioner/deletion'
import type { PersistentVolume } from '#protocol/objects'
import { objectInput, syncRequestedEvent } from '#test/support/fixtures/controllers'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import {
  makeStorageCaches,
  makeVolume,
} from '#test/unit/machines/control-plane/kube-controller-manager/controllers/volume-fixtures'
import { callLostEvent, errorResponse, okResponse } from '#test/unit/machines/shared/client/response-fixtures'

const PROVISIONED = { annotations: { 'pv.kubernetes.io/provisioned-by': 'rancher.io/local-path' } }
const DELETE = { persistentVolumeReclaimPolicy: 'Delete' }
const syncWith = (...volumes: readonly PersistentVolume[]) =>
  startMachine(localPathVolumeMachine, objectInput('v')).on(syncRequestedEvent(makeStorageCaches(...volumes)))

test('deletes a released volume after the helper pod finishes', () => {
  const deleting = syncWith(makeVolume('v', DELETE, 'Released', PROVISIONED)).after('helper pod run time')
  expect(deleting.effectsOfType('call')[0]?.event).toMatchObject({
    verb: 'delete',
    options: { preconditions: { uid: 'uid-v' } },
  })
  expect([deleting.on(okResponse()).done, deleting.on(errorResponse(404, 'NotFound')).done]).toEqual([true, true])
  for (const failed of [
    deleting.on(errorResponse(500, 'no')),
    deleting.on(callLostEvent()),
    deleting.after('request timeout'),
  ])
    expect(failed.effectsOfType('send')[0]?.event).toMatchObject({ outcome: 'failed' })
})
test('keeps bound volumes, retained volumes and those of other provisioners', () => {
  const others = [
    makeVolume('v', DELETE, 'Bound', PROVISIONED),
    makeVolume('v', {}, 'Released', PROVISIONED),
    makeVolume('v', DELETE, 'Released'),
  ]
  expect([...others.map((pv) => syncWith(pv).done), syncWith().done]).toEqual([true, true, true, true])
})

expectFullCoverage(localPathVolumeMachine)
