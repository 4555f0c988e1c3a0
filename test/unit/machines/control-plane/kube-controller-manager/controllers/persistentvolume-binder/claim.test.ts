import { describe, expect, test } from 'vitest'
import { persistentVolumeClaimMachine } from '#machines/control-plane/kube-controller-manager/controllers/persistentvolume-binder/claim'
import type { ApiObject, PersistentVolumeClaim as Claim } from '#protocol/objects'
import { objectInput, syncRequestedEvent } from '#test/support/fixtures/controllers'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { callLostEvent, errorResponse, okResponse } from '#test/unit/machines/shared/client/response-fixtures'
import {
  BIND_COMPLETED_METADATA,
  claimRefTo,
  makeClaim,
  makeStorageCaches,
  makeStorageClass,
  makeVolume,
} from '../volume-fixtures.ts'

type Harness = ReturnType<typeof idle>
const idle = () => startMachine(persistentVolumeClaimMachine, objectInput('default/a'))
const syncWith = (...objects: readonly ApiObject[]) => idle().on(syncRequestedEvent(makeStorageCaches(...objects)))
const firstRequest = (actor: Harness) =>
  actor.effectsOfType('call')[0]?.event as { body?: unknown; subresource?: string } | undefined
const body = (actor: Harness) => firstRequest(actor)?.body
const eventsAndOutcome = (actor: Harness) =>
  actor.effectsOfType('send').map(({ event }) => {
    const { reason, outcome, requeueAfterMs } = event as { reason?: string; outcome?: string; requeueAfterMs?: number }
    return reason ?? (outcome === 'failed' || requeueAfterMs === undefined ? outcome : 'resync')
  })
const a = makeClaim('a')
const fast = { storageClassName: 'fast' }
const bound = makeVolume('v', claimRefTo(a), 'Bound')

describe('a claim', () => {
  test('is bound by updating the volume first and the claim second', () => {
    const reserving = syncWith(a, makeVolume('v'))
    expect(body(reserving)).toMatchObject({ kind: 'PersistentVolume', spec: { claimRef: { uid: 'uid-a' } } })
    const marking = reserving.on(okResponse(makeVolume('v', claimRefTo(a))))
    expect(firstRequest(marking)).toMatchObject({ subresource: 'status', body: { status: { phase: 'Bound' } } })
    const naming = marking.on(okResponse(bound))
    expect(body(naming)).toMatchObject({ kind: 'PersistentVolumeClaim', spec: { volumeName: 'v' } })
    const reporting = naming.on(okResponse(body(naming)))
    expect(firstRequest(reporting)).toMatchObject({ subresource: 'status', body: { status: { phase: 'Bound' } } })
    const done = reporting.on(okResponse(body(reporting)))
    expect([done.state, eventsAndOutcome(done)]).toEqual(['idle', ['done']])
    expect(eventsAndOutcome(done.on(syncRequestedEvent(makeStorageCaches(body(reporting) as Claim, bound))))).toEqual([
      'done',
    ])
  })

  test('ignores a cached version older than its last write', () => {
    const reporting = syncWith(makeClaim('a', { volumeName: 'v' }, BIND_COMPLETED_METADATA), bound)
    const done = reporting.on(okResponse(makeClaim('a', {}, { resourceVersion: '8' }, { phase: 'Bound' })))
    expect(eventsAndOutcome(done.on(syncRequestedEvent(makeStorageCaches(a, makeVolume('w')))))).toEqual(['done'])
  })

  test('without a volume records an Event and waits for the resync', () => {
    expect(eventsAndOutcome(syncWith(a))).toEqual(['FailedBinding', 'resync'])
    const previous = makeClaim('a', {}, {}, { phase: 'Bound' })
    const reporting = syncWith(previous)
    expect([eventsAndOutcome(reporting), body(reporting)]).toMatchObject([
      ['FailedBinding'],
      { status: { phase: 'Pending' } },
    ])
  })

  test('becomes Lost when its volume is deleted, with a single Event', () => {
    const reporting = syncWith(makeClaim('a', { volumeName: 'v' }, BIND_COMPLETED_METADATA, { phase: 'Bound' }))
    expect(body(reporting)).toMatchObject({ status: { phase: 'Lost' } })
    const done = reporting.on(okResponse(body(reporting)))
    expect(eventsAndOutcome(done)).toEqual(['ClaimLost', 'resync'])
    expect(eventsAndOutcome(reporting.on(errorResponse(500, 'InternalError')))).toEqual(['resync'])
    expect(eventsAndOutcome(syncWith(body(reporting) as Claim))).toEqual(['resync'])
  })

  test('is annotated for its external provisioner', () => {
    const fastClaim = makeClaim('a', fast)
    const annotating = syncWith(fastClaim, makeStorageClass('fast', 'csi.x'))
    expect(eventsAndOutcome(annotating.on(okResponse(body(annotating))))).toEqual(['ExternalProvisioning', 'resync'])
    expect(eventsAndOutcome(syncWith(body(annotating) as Claim, makeStorageClass('fast', 'csi.x')))).toEqual([
      'ExternalProvisioning',
      'resync',
    ])
    expect(eventsAndOutcome(annotating.on(errorResponse(409, 'Conflict')))).toEqual(['ProvisioningFailed', 'resync'])
  })

  test('gets a default class that was created later', () => {
    const { storageClassName: _, ...spec } = a.spec
    const defaultClass = makeStorageClass('usual', 'csi.x')
    const annotations = { 'storageclass.kubernetes.io/is-default-class': 'true' }
    const assigningClass = syncWith({ ...a, spec } as Claim, {
      ...defaultClass,
      metadata: { ...defaultClass.metadata, annotations },
    })
    expect(body(assigningClass)).toMatchObject({ spec: { storageClassName: 'usual' } })
    expect(eventsAndOutcome(assigningClass.on(okResponse(body(assigningClass))))).toEqual(['done'])
    expect(eventsAndOutcome(assigningClass.after('request timeout'))).toEqual(['resync'])
  })

  test('is requeued on a conflict and waits for the resync after other errors', () => {
    const reserving = syncWith(a, makeVolume('v'))
    expect(eventsAndOutcome(reserving.on(errorResponse(409, 'Conflict')))).toEqual(['failed'])
    expect(eventsAndOutcome(reserving.on(errorResponse(403, 'Forbidden')))).toEqual(['resync'])
    expect(eventsAndOutcome(reserving.on(callLostEvent()))).toEqual(['resync'])
    const annotating = syncWith(makeClaim('a', fast), makeStorageClass('fast', 'csi.x'))
    const marking = reserving.on(okResponse(makeVolume('v', claimRefTo(a))))
    const naming = marking.on(okResponse(bound))
    for (const actor of [reserving, marking, naming, naming.on(okResponse(body(naming))), annotating])
      expect(eventsAndOutcome(actor.after('request timeout'))).toEqual(['resync'])
  })

  test('stops its actor when deleted', () => {
    expect(syncWith().done).toBe(true)
  })
})

expectFullCoverage(persistentVolumeClaimMachine)
