import { describe, expect, test } from 'vitest'
import { persistentVolumeMachine } from '#machines/control-plane/kube-controller-manager/controllers/persistentvolume-binder/volume'
import type { ApiObject } from '#protocol/objects'
import { objectInput, syncRequestedEvent } from '#test/support/fixtures/controllers'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { callLostEvent, errorResponse, okResponse } from '#test/unit/machines/shared/client/response-fixtures'
import { claimRefTo, makeClaim, makeStorageCaches, makeVolume } from '../volume-fixtures.ts'

type Harness = ReturnType<typeof syncWith>
const syncWith = (...objects: readonly ApiObject[]) =>
  startMachine(persistentVolumeMachine, objectInput('v')).on(syncRequestedEvent(makeStorageCaches(...objects)))
const firstRequest = (actor: Harness) =>
  actor.effectsOfType('call')[0]?.event as { verb?: string; body?: unknown } | undefined
const requestedPhase = (actor: Harness) =>
  (firstRequest(actor)?.body as { status?: { phase?: string } } | undefined)?.status?.phase
const eventsAndOutcome = (actor: Harness) =>
  actor.effectsOfType('send').map(({ event }) => {
    const { reason, outcome, requeueAfterMs } = event as { reason?: string; outcome?: string; requeueAfterMs?: number }
    return reason ?? (outcome === 'failed' || requeueAfterMs === undefined ? outcome : 'resync')
  })
const a = makeClaim('a')
const boundClaim = makeClaim('a', { volumeName: 'v' })
const [DELETE, RECYCLE] = [{ persistentVolumeReclaimPolicy: 'Delete' }, { persistentVolumeReclaimPolicy: 'Recycle' }]
const notFound = errorResponse(404, 'NotFound')

describe('a volume', () => {
  test('is Available until it is claimed, and then Bound', () => {
    const reporting = syncWith(makeVolume('v', {}, 'Pending'))
    expect(requestedPhase(reporting)).toBe('Available')
    expect(eventsAndOutcome(reporting.on(okResponse(makeVolume('v'))))).toEqual(['done'])
    expect(eventsAndOutcome(syncWith(makeVolume('v')))).toEqual(['done'])
    expect(requestedPhase(syncWith(makeVolume('v', claimRefTo(a)), boundClaim))).toBe('Bound')
  })

  test('waits for its claim to complete the binding', () => {
    expect(eventsAndOutcome(syncWith(makeVolume('v', claimRefTo(a)), a))).toEqual(['resync'])
    expect(eventsAndOutcome(syncWith(makeVolume('v', { ...claimRefTo(a), volumeMode: 'Block' }), a))).toEqual([
      'VolumeMismatch',
      'VolumeMismatch',
      'resync',
    ])
  })

  test('is Released and retained once a live read confirms that its claim is deleted', () => {
    const confirming = syncWith(makeVolume('v', claimRefTo(a), 'Bound'))
    expect(firstRequest(confirming)).toMatchObject({ verb: 'get', resource: 'persistentvolumeclaims', name: 'a' })
    expect(eventsAndOutcome(confirming.on(okResponse(boundClaim)))).toEqual(['done'])
    const reporting = confirming.on(notFound)
    expect(requestedPhase(reporting)).toBe('Released')
    expect(eventsAndOutcome(reporting.on(okResponse(makeVolume('v', claimRefTo(a), 'Released'))))).toEqual(['done'])
    expect(eventsAndOutcome(syncWith(makeVolume('v', claimRefTo(a), 'Released')))).toEqual(['done'])
  })

  test('is left to its provisioner for deletion', () => {
    const csi = { driver: 'ebs.csi.aws.com', volumeHandle: 'vol-1' }
    const actor = syncWith(makeVolume('v', { ...claimRefTo(a), ...DELETE, csi }, 'Released'))
    expect([firstRequest(actor), eventsAndOutcome(actor)]).toEqual([undefined, ['done']])
  })

  test('is deleted or recycled, or becomes Failed with a message', () => {
    const deleting = syncWith(makeVolume('v', { ...claimRefTo(a), ...DELETE }, 'Released'))
    expect(firstRequest(deleting)).toMatchObject({ verb: 'delete', options: { preconditions: { uid: 'uid-v' } } })
    expect(eventsAndOutcome(deleting.on(okResponse()))).toEqual(['resync'])
    const recycling = syncWith(makeVolume('v', { ...claimRefTo(a), ...RECYCLE }, 'Released'))
    expect([
      eventsAndOutcome(recycling),
      requestedPhase(recycling.on(okResponse(makeVolume('v', {}, 'Released')))),
    ]).toEqual([['VolumeRecycled'], 'Available'])
    const stuck = { ...claimRefTo(a), ...DELETE, hostPath: { path: '/d' } }
    const failing = syncWith(makeVolume('v', stuck, 'Released'))
    expect(firstRequest(failing)?.body).toMatchObject({
      status: { phase: 'Failed', message: expect.stringMatching('/tmp') },
    })
    expect(eventsAndOutcome(failing.on(okResponse(makeVolume('v', stuck, 'Failed'))))).toEqual([
      'VolumeFailedDelete',
      'done',
    ])
    expect(eventsAndOutcome(syncWith(makeVolume('v', stuck, 'Failed')))).toEqual(['done'])
  })

  test('is unbound if its claim is bound to another volume', () => {
    const unbinding = syncWith(makeVolume('v', claimRefTo(a), 'Bound'), makeClaim('a', { volumeName: 'w' }))
    expect(firstRequest(unbinding)?.body).toMatchObject({ spec: { claimRef: { name: 'a' } } })
    expect(requestedPhase(unbinding.on(okResponse(makeVolume('v', {}, 'Bound'))))).toBe('Available')
  })

  test('is requeued on a conflict and waits for the resync after other errors', () => {
    const reporting = syncWith(makeVolume('v', {}, 'Pending'))
    expect(eventsAndOutcome(reporting.on(errorResponse(409, 'Conflict')))).toEqual(['failed'])
    expect(eventsAndOutcome(reporting.on(errorResponse(500, 'InternalError')))).toEqual(['resync'])
    expect(eventsAndOutcome(reporting.on(callLostEvent()))).toEqual(['resync'])
    const confirming = syncWith(makeVolume('v', claimRefTo(a), 'Bound'))
    const deleting = syncWith(makeVolume('v', { ...claimRefTo(a), ...DELETE }, 'Released'))
    const recycling = syncWith(makeVolume('v', { ...claimRefTo(a), ...RECYCLE }, 'Released'))
    for (const actor of [reporting, confirming, deleting, recycling])
      expect(eventsAndOutcome(actor.after('request timeout'))).toEqual(['resync'])
  })

  test('stops its actor when deleted', () => {
    expect(syncWith().done).toBe(true)
  })
})

expectFullCoverage(persistentVolumeMachine)
