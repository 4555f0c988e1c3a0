import { expect, test } from 'vitest'
import { localPathClaimMachine, shouldProvisionLocalVolume } from '#machines/addons/local-path-provisioner/provisioning'
import type { ApiObject } from '#protocol/objects'
import { objectInput, syncRequestedEvent } from '#test/support/fixtures/controllers'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import {
  makeClaim,
  makeStorageCaches,
  makeStorageClass,
  makeVolume,
} from '#test/unit/machines/control-plane/kube-controller-manager/controllers/volume-fixtures'
import { callLostEvent, errorResponse, okResponse } from '#test/unit/machines/shared/client/response-fixtures'

const WITH_PROVISIONER = { 'volume.kubernetes.io/storage-provisioner': 'rancher.io/local-path' }
const SELECTED = { ...WITH_PROVISIONER, 'volume.kubernetes.io/selected-node': 'node-1' }
const standard = makeStorageClass('standard', 'rancher.io/local-path', { volumeBindingMode: 'WaitForFirstConsumer' })
const annotatedClaim = (annotations: object = SELECTED, spec: object = {}) =>
  makeClaim('a', { storageClassName: 'standard', ...spec }, { annotations })

type Harness = ReturnType<typeof syncWith>
const syncWith = (...objects: readonly ApiObject[]) =>
  startMachine(localPathClaimMachine, objectInput('default/a')).on(syncRequestedEvent(makeStorageCaches(...objects)))
const eventsAndOutcome = (actor: Harness) =>
  actor.effectsOfType('send').map(({ event }) => {
    const { reason, outcome } = event as { reason?: string; outcome?: string }
    return reason ?? outcome
  })

test('creates the directory and then the volume', () => {
  const creatingDirectory = syncWith(annotatedClaim(), standard)
  expect([creatingDirectory.state, eventsAndOutcome(creatingDirectory)]).toEqual([
    'creatingDirectory',
    ['Provisioning'],
  ])
  const saving = creatingDirectory.after('helper pod run time')
  expect(saving.effectsOfType('call')[0]?.event).toMatchObject({ verb: 'create', name: 'pvc-uid-a' })
  expect(eventsAndOutcome(saving.on(okResponse()))).toEqual(['ProvisioningSucceeded', 'gone'])
  expect(saving.on(errorResponse(409, 'AlreadyExists')).done).toBe(true)
  for (const failed of [
    saving.on(errorResponse(500, 'no')),
    saving.on(callLostEvent()),
    saving.after('request timeout'),
  ])
    expect([failed.state, eventsAndOutcome(failed)]).toEqual(['idle', ['failed']])
})
test('an unsupported claim gets a ProvisioningFailed Event and is retried', () => {
  expect(eventsAndOutcome(syncWith(annotatedClaim(SELECTED, { selector: {} }), standard))).toEqual([
    'ProvisioningFailed',
    'failed',
  ])
})
test('provisions only annotated claims that have a selected node and no volume', () => {
  const shouldProvision = (pvc: ReturnType<typeof makeClaim>, ...others: readonly ApiObject[]) =>
    shouldProvisionLocalVolume(pvc, makeStorageCaches(...others))
  expect(shouldProvision(annotatedClaim(), standard)).toBe(true)
  expect([
    shouldProvision(annotatedClaim(WITH_PROVISIONER), standard),
    shouldProvision(annotatedClaim({}), standard),
    shouldProvision(annotatedClaim()),
  ]).toEqual([...[false, false, false]])
  expect(shouldProvision(annotatedClaim(SELECTED, { volumeName: 'v' }), standard)).toBe(false)
  expect(shouldProvision(annotatedClaim(), standard, makeVolume('pvc-uid-a'))).toBe(false)
  expect(syncWith().done).toBe(true)
})

expectFullCoverage(localPathClaimMachine)
