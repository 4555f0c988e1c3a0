import { describe, expect, test } from 'vitest'
import type { RegistryWriteOutcome } from '#machines/control-plane/kube-apiserver/registry/attempt'
import { computeDeleteOutcome } from '#machines/control-plane/kube-apiserver/registry/deletion'
import type { RequestOptions } from '#protocol/api'
import { getRejectionMessage, makeApiObject, makeWriteAttempt } from '../fixtures.ts'

const deleteObject = (
  resource: string,
  current: ReturnType<typeof makeApiObject>,
  options: RequestOptions = {},
): RegistryWriteOutcome => computeDeleteOutcome(makeWriteAttempt({ verb: 'delete', resource, options }), current)
const scheduled = { spec: { nodeName: 'n', containers: [], terminationGracePeriodSeconds: 30 } }
const getStoredMetadata = (outcome: RegistryWriteOutcome) =>
  outcome.actionType === 'store' ? outcome.value.metadata : undefined

describe('a pod', () => {
  test('gets its termination grace period by default', () => {
    expect(getStoredMetadata(deleteObject('pods', makeApiObject('Pod', scheduled)))).toMatchObject({
      deletionGracePeriodSeconds: 30,
      deletionTimestamp: '2026-01-01T00:00:30Z',
    })
  })
  test.each([
    ['the requested grace period', scheduled, { gracePeriodSeconds: 5 }, 5],
    ['one second if the grace period is negative', scheduled, { gracePeriodSeconds: -1 }, 1],
    ['no grace period if it is unscheduled', { spec: { containers: [] } }, { gracePeriodSeconds: 5 }, 0],
    ['no grace period if it is terminal', { ...scheduled, status: { phase: 'Succeeded' } }, {}, 0],
  ])('gets %s', (_, fields, options, seconds) => {
    const outcome = deleteObject('pods', makeApiObject('Pod', fields), options)
    expect(getStoredMetadata(outcome)?.deletionGracePeriodSeconds).toBe(seconds)
    expect(outcome).toMatchObject({ actionType: 'store', next: seconds === 0 ? 'remove' : 'respond' })
  })
  test('gets a DisruptionTarget condition on eviction, even if it is terminal', () => {
    const evict = (fields: object) =>
      computeDeleteOutcome(
        makeWriteAttempt({ verb: 'create', resource: 'pods', subresource: 'eviction', body: {} }),
        makeApiObject('Pod', { ...scheduled, ...fields }),
      )
    const firstWrite = evict({ status: { conditions: [{ type: 'Ready', status: 'True' }] } })
    const conditions = [
      { type: 'Ready' },
      { type: 'DisruptionTarget', reason: 'EvictionByEvictionAPI', lastTransitionTime: '2026-01-01T00:00:00Z' },
    ]
    expect(firstWrite).toMatchObject({ actionType: 'store', value: { status: { conditions } }, next: 'continue' })
    expect(getStoredMetadata(firstWrite)?.deletionGracePeriodSeconds).toBeUndefined()
    expect(evict({ status: { conditions } })).toMatchObject({
      value: { metadata: { deletionGracePeriodSeconds: 30 }, status: { conditions } },
      next: 'respond',
    })
    expect(evict({ status: { phase: 'Failed' } })).toMatchObject({ next: 'continue' })
  })
  test('can only have its grace period shortened by a repeated delete', () => {
    const terminating = makeApiObject('Pod', scheduled, {
      deletionTimestamp: '2026-01-01T00:00:30Z',
      deletionGracePeriodSeconds: 30,
    })
    expect(deleteObject('pods', terminating).actionType).toBe('keep')
    expect(deleteObject('pods', terminating, { gracePeriodSeconds: 60 }).actionType).toBe('keep')
    expect(getStoredMetadata(deleteObject('pods', terminating, { gracePeriodSeconds: 5 }))?.deletionTimestamp).toBe(
      '2026-01-01T00:00:05Z',
    )
    expect(deleteObject('pods', terminating, { gracePeriodSeconds: 0 })).toMatchObject({
      actionType: 'store',
      next: 'remove',
    })
  })
  test('with a zero grace period is removed unless it has finalizers', () => {
    const noGrace = { deletionTimestamp: '2026-01-01T00:00:30Z', deletionGracePeriodSeconds: 0 }
    expect(deleteObject('pods', makeApiObject('Pod', scheduled, noGrace)).actionType).toBe('remove')
    expect(
      deleteObject('pods', makeApiObject('Pod', scheduled, { ...noGrace, finalizers: ['e.x/f'] })).actionType,
    ).toBe('keep')
  })
})

describe('an object without graceful deletion', () => {
  const deployment = makeApiObject('Deployment', {}, { generation: 1 })
  test('is removed immediately unless it has finalizers', () => {
    expect(deleteObject('deployments.apps', deployment).actionType).toBe('remove')
    const held = deleteObject('configmaps', makeApiObject('ConfigMap', {}, { finalizers: ['e.x/f'] }))
    expect(getStoredMetadata(held)).toMatchObject({ deletionGracePeriodSeconds: 0, finalizers: ['e.x/f'] })
  })
  test.each([
    ['Foreground', ['foregroundDeletion']],
    ['Orphan', ['orphan']],
  ] as const)('gets a garbage collection finalizer with propagationPolicy %s', (propagationPolicy, finalizers) => {
    const outcome = deleteObject('deployments.apps', deployment, { propagationPolicy })
    expect(getStoredMetadata(outcome)).toMatchObject({ finalizers, generation: 2 })
  })
  test('loses its garbage collection finalizers with propagationPolicy Background', () => {
    const orphaning = makeApiObject('Deployment', {}, { finalizers: ['orphan'] })
    const background = deleteObject('deployments.apps', orphaning, { propagationPolicy: 'Background' })
    expect(background).toMatchObject({ actionType: 'store', next: 'remove' })
    expect(getStoredMetadata(background)?.finalizers).toBeUndefined()
    expect(getStoredMetadata(deleteObject('deployments.apps', orphaning))?.finalizers).toEqual(['orphan'])
  })
  test('can have its propagation policy changed while it is terminating', () => {
    const terminating = { deletionTimestamp: '2026-01-01T00:00:00Z', deletionGracePeriodSeconds: 0 }
    const waiting = makeApiObject('ConfigMap', {}, { ...terminating, finalizers: ['foregroundDeletion'] })
    expect(deleteObject('configmaps', waiting).actionType).toBe('keep')
    const orphaning = deleteObject('configmaps', waiting, { propagationPolicy: 'Orphan' })
    expect(orphaning).toMatchObject({
      next: 'respond',
      value: { metadata: { ...terminating, finalizers: ['orphan'] } },
    })
    const background = deleteObject('configmaps', waiting, { propagationPolicy: 'Background' })
    expect(background).toMatchObject({ actionType: 'store', next: 'remove' })
  })
  test('orphans its dependents by default if it is a Job', () => {
    expect(getStoredMetadata(deleteObject('jobs.batch', makeApiObject('Job')))?.finalizers).toEqual(['orphan'])
  })
  test.each([
    [{ uid: 'u-9' }, /the UID in the precondition \(u-9\) does not match the UID in record \(u-1\)/],
    [
      { resourceVersion: '1' },
      /the ResourceVersion in the precondition \(1\) does not match the ResourceVersion in record \(5\)/,
    ],
  ])('is not deleted if the precondition %o fails', (preconditions, message) => {
    expect(getRejectionMessage(deleteObject('configmaps', makeApiObject('ConfigMap'), { preconditions }))).toMatch(
      message,
    )
  })
})

describe('a namespace', () => {
  test('becomes Terminating and is removed once spec.finalizers is empty', () => {
    const namespace = (finalizers: string[], metadata = {}) =>
      makeApiObject('Namespace', { spec: { finalizers } }, metadata)
    expect(deleteObject('namespaces', namespace(['kubernetes']))).toMatchObject({
      value: { status: { phase: 'Terminating' } },
    })
    const terminating = { deletionTimestamp: '2026-01-01T00:00:00Z' }
    expect(deleteObject('namespaces', namespace(['kubernetes'], terminating)).actionType).toBe('keep')
    expect(deleteObject('namespaces', namespace([], terminating)).actionType).toBe('remove')
  })
  test('supports foreground deletion', () => {
    const outcome = deleteObject('namespaces', makeApiObject('Namespace'), { propagationPolicy: 'Foreground' })
    expect(getStoredMetadata(outcome)?.finalizers).toEqual(['foregroundDeletion'])
  })
  test('cannot be deleted if it is a system namespace', () => {
    expect(getRejectionMessage(deleteObject('namespaces', makeApiObject('Namespace', {}, { name: 'default' })))).toBe(
      'namespaces "default" is forbidden: this namespace may not be deleted',
    )
  })
})
