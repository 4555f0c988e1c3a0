import { expect, test } from 'vitest'
import { protectedClaimMachine } from '#machines/control-plane/kube-controller-manager/controllers/persistentvolumeclaim-protection/protected-claim'
import type { ApiObject, PersistentVolumeClaim } from '#protocol/objects'
import { objectInput, syncRequestedEvent } from '#test/support/fixtures/controllers'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import {
  callLostEvent,
  errorResponse,
  listResponse,
  okResponse,
} from '#test/unit/machines/shared/client/response-fixtures'
import { makeClaim, makePodWithClaim, makeStorageCaches } from '../volume-fixtures.ts'

type Harness = ReturnType<typeof syncWith>
const syncWith = (...objects: readonly ApiObject[]) =>
  startMachine(protectedClaimMachine, objectInput('default/a')).on(syncRequestedEvent(makeStorageCaches(...objects)))
const firstRequest = (actor: Harness) =>
  actor.effectsOfType('call')[0]?.event as unknown as { body?: PersistentVolumeClaim }
const outcome = (actor: Harness) => (actor.effectsOfType('send')[0]?.event as { outcome?: string } | undefined)?.outcome
const FINALIZERS = ['kubernetes.io/pvc-protection']
const terminatingClaim = makeClaim('a', {}, { deletionTimestamp: 'now', finalizers: FINALIZERS })

test('removes the finalizer once a live list shows that no pod uses the claim', () => {
  const listingPods = syncWith(terminatingClaim)
  expect(firstRequest(listingPods)).toMatchObject({ verb: 'list', resource: 'pods', namespace: 'default' })
  const updating = listingPods.on(listResponse([makePodWithClaim('p', 'b')], '9'))
  expect(firstRequest(updating).body?.metadata.finalizers).toEqual([])
  expect(updating.on(okResponse()).done).toBe(true)
})
test('keeps the finalizer while a pod uses the claim, even an uncached pod', () => {
  expect(syncWith(terminatingClaim, makePodWithClaim('p', 'a')).done).toBe(true)
  const stillInUse = syncWith(terminatingClaim).on(listResponse([makePodWithClaim('p', 'a')], '9'))
  expect([stillInUse.done, stillInUse.effectsOfType('call')]).toEqual([true, []])
})
test('adds a missing finalizer', () => {
  expect(firstRequest(syncWith(makeClaim('a'))).body?.metadata.finalizers).toEqual(FINALIZERS)
  expect(syncWith().done).toBe(true)
})
test('retries failed requests', () => {
  for (const actor of [syncWith(terminatingClaim), syncWith(makeClaim('a'))])
    for (const failed of [
      actor.on(errorResponse(500, 'no')),
      actor.on(callLostEvent()),
      actor.after('request timeout'),
    ])
      expect([failed.state, outcome(failed)]).toEqual(['idle', 'failed'])
})

expectFullCoverage(protectedClaimMachine)
