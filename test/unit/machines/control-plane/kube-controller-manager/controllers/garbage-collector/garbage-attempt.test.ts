import { describe, expect, test } from 'vitest'
import { resolveFeatures } from '#api/versions/features'
import { getAbsentOwnerKeys } from '#machines/control-plane/kube-controller-manager/controllers/garbage-collector/absent-owners'
import { garbageAttemptMachine } from '#machines/control-plane/kube-controller-manager/controllers/garbage-collector/garbage-attempt'
import type { GcObjectIdentity } from '#machines/control-plane/kube-controller-manager/controllers/garbage-collector/graph'
import type { GcAttemptInput } from '#machines/control-plane/kube-controller-manager/controllers/garbage-collector/messages'
import type { OwnerReference } from '#protocol/objects'
import { controllerInput, makeObject, WIDGETS } from '#test/support/fixtures/controllers'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { callLostEvent, errorResponse, okResponse } from '#test/unit/machines/shared/client/response-fixtures'

const identity = (name: string, namespace: string | undefined = 'default'): GcObjectIdentity => ({
  uid: `uid-${name}`,
  resource: 'configmaps',
  apiVersion: 'v1',
  kind: 'ConfigMap',
  namespace,
  name,
})
const owner = (name: string, overrides: Partial<OwnerReference> = {}): OwnerReference => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  name,
  uid: `uid-${name}`,
  ...overrides,
})
const configMap = (name: string, owners: readonly OwnerReference[] = [], metadata = {}) =>
  makeObject('v1', 'ConfigMap', name, { metadata: { namespace: 'default', ownerReferences: owners, ...metadata } })
const inForegroundDeletion = (name: string) =>
  configMap(name, [], { deletionTimestamp: '2026-01-01T00:00:30Z', finalizers: ['foregroundDeletion'] })
const start = (overrides: Partial<GcAttemptInput> = {}, delivery = {}) =>
  startMachine(
    garbageAttemptMachine,
    {
      ...controllerInput,
      collector: 'garbage-collector-controller/cp-1',
      task: 'delete',
      item: identity('c'),
      isDeletingDependents: false,
      isBlocked: false,
      hasDependents: false,
      hasWaitingDependents: false,
      dependents: [],
      absent: [],
      customResources: [],
      ...overrides,
    } satisfies GcAttemptInput,
    undefined,
    delivery,
  )
const finished = (outcome: string) => [{ event: { type: 'attempt.finished', uid: 'uid-c', outcome } }]
const notFound = errorResponse(404, 'NotFound')
const serverError = errorResponse(500, 'InternalError')
const request = (actor: { effectsOfType(verb: 'call'): readonly { event: unknown }[] }) =>
  actor.effectsOfType('call')[0]?.event

test('an owner of an unknown kind is not treated as absent', () => {
  const item = { ...identity('c'), apiVersion: 'example.com/v1', kind: 'Widget', resource: '' }
  const tried = start({ item })
  expect(tried.effectsOfType('call')).toEqual([])
  expect(tried.effectsOfType('send')).toMatchObject(finished('failed'))
})

describe('a deletion that conflicts', () => {
  const version = (resourceVersion: string, ownerName = 'a', metadata = {}) =>
    okResponse(configMap('c', [owner(ownerName)], { resourceVersion, ...metadata }))
  const conflict = errorResponse(409, 'Conflict')
  const startDeleting = (kubernetesVersion: '1.33' | '1.34' = '1.34') =>
    start({}, { environment: resolveFeatures({ kubernetesVersion }) })
      .on(version('5'))
      .on(notFound)

  test('has only a UID precondition before 1.34', () => {
    expect(request(startDeleting('1.33'))).toHaveProperty('options.preconditions', { uid: 'uid-c' })
    expect(startDeleting('1.33').on(conflict).effectsOfType('send')).toMatchObject(finished('failed'))
  })

  test('is repeated once, without the version, if the owners are the same', () => {
    expect(request(startDeleting())).toHaveProperty('options.preconditions', { uid: 'uid-c', resourceVersion: '5' })
    const repeating = startDeleting().on(conflict).on(version('6'))
    expect(request(repeating)).toHaveProperty('options.preconditions', { uid: 'uid-c' })
    expect(repeating.on(conflict).effectsOfType('send')).toMatchObject(finished('failed'))
  })

  test.each([
    ['has another owner', version('6', 'b'), 'failed'],
    ['was replaced', version('6', 'a', { uid: 'other' }), 'failed'],
    ['is unchanged', version('5'), 'failed'],
    ['is gone', notFound, 'done'],
  ])('ends the attempt if the object %s', (_, response, outcome) => {
    expect(startDeleting().on(conflict).on(response).effectsOfType('send')).toMatchObject(finished(outcome))
  })
})

describe('a delete attempt', () => {
  test('deletes the object when no owner exists, and reports the absent owners', () => {
    const fetchingOwner = start().on(okResponse(configMap('c', [owner('a')])))
    expect(request(fetchingOwner)).toMatchObject({ verb: 'get', name: 'a', namespace: 'default' })
    const deleting = fetchingOwner.on(notFound)
    expect(request(deleting)).toMatchObject({
      verb: 'delete',
      name: 'c',
      options: { propagationPolicy: 'Background', preconditions: { uid: 'uid-c' } },
    })
    const deleted = deleting.on(okResponse())
    expect(deleted.effectsOfType('send')).toMatchObject([
      { event: { outcome: 'done', absent: [getAbsentOwnerKeys(owner('a'), identity('c'))[1]] } },
    ])
    expect(deleting.on(notFound).effectsOfType('send')).toMatchObject(finished('done'))
    expect(deleting.on(serverError).effectsOfType('send')).toMatchObject(finished('failed'))
  })

  test('derives the propagation policy from the finalizers of the object', () => {
    const deleting = (finalizer: string) =>
      request(
        start()
          .on(okResponse(configMap('c', [owner('a')], { finalizers: [finalizer] })))
          .on(okResponse(configMap('other'))),
      )
    expect(deleting('orphan')).toMatchObject({ options: { propagationPolicy: 'Orphan' } })
    expect(deleting('foregroundDeletion')).toMatchObject({ options: { propagationPolicy: 'Foreground' } })
  })

  test('does not fetch owners that are cached as absent', () => {
    const absent = getAbsentOwnerKeys(owner('a'), identity('c'))
    const deleting = start({ absent }).on(okResponse(configMap('c', [owner('a')])))
    expect(request(deleting)).toMatchObject({ verb: 'delete' })
  })

  test('keeps the object while an owner exists, and removes dangling references', () => {
    const fetchingOwner = start().on(okResponse(configMap('c', [owner('a'), owner('b')])))
    expect(
      fetchingOwner
        .on(okResponse(configMap('a')))
        .on(okResponse(configMap('b')))
        .effectsOfType('send'),
    ).toMatchObject(finished('done'))
    const dropping = fetchingOwner.on(okResponse(configMap('a'))).on(notFound)
    expect(request(dropping)).toMatchObject({
      verb: 'patch',
      body: { metadata: { uid: 'uid-c', ownerReferences: [{ $patch: 'delete', uid: 'uid-b' }] } },
    })
    expect(dropping.on(okResponse()).effectsOfType('send')).toMatchObject(finished('done'))
    expect(dropping.on(serverError).effectsOfType('send')).toMatchObject(finished('failed'))
    expect(fetchingOwner.on(serverError).effectsOfType('send')).toMatchObject(finished('failed'))
  })

  test('uses foreground deletion if an owner is waiting and the object has dependents', () => {
    const response = okResponse(configMap('c', [owner('a', { blockOwnerDeletion: true })]))
    const deleting = start({ hasDependents: true })
      .on(response)
      .on(okResponse(inForegroundDeletion('a')))
    expect(request(deleting)).toMatchObject({ verb: 'delete', options: { propagationPolicy: 'Foreground' } })
    expect(deleting.on(okResponse()).effectsOfType('send')).toMatchObject(finished('done'))
    expect(deleting.on(serverError).effectsOfType('send')).toMatchObject(finished('failed'))
    const unblocking = start({ hasDependents: true, hasWaitingDependents: true })
      .on(response)
      .on(okResponse(inForegroundDeletion('a')))
    expect(request(unblocking)).toMatchObject({
      body: { metadata: { ownerReferences: [{ blockOwnerDeletion: false }] } },
    })
    expect(unblocking.on(okResponse()).state).toBe('working.deleting')
    expect(unblocking.on(serverError).effectsOfType('send')).toMatchObject(finished('failed'))
    const withoutDependents = start()
      .on(response)
      .on(okResponse(inForegroundDeletion('a')))
    expect(request(withoutDependents)).toMatchObject({ options: { propagationPolicy: 'Background' } })
  })

  test('uses JSON merge patches for a custom resource', () => {
    const item = { ...identity('c'), apiVersion: 'example.com/v1', kind: 'Widget', resource: '' }
    const owners = [owner('a'), owner('b', { blockOwnerDeletion: true })]
    const startCustom = (overrides: Partial<GcAttemptInput> = {}) =>
      start({ item, customResources: [WIDGETS], ...overrides }).on(okResponse(configMap('c', owners)))
    const dropping = startCustom()
      .on(notFound)
      .on(okResponse(configMap('b')))
    expect(request(dropping)).toMatchObject({
      resource: WIDGETS.resource,
      patchType: 'merge',
      body: { metadata: { ownerReferences: [owners[1]] } },
    })
    const unblocking = startCustom({ hasDependents: true, hasWaitingDependents: true })
      .on(notFound)
      .on(okResponse(inForegroundDeletion('b')))
    expect(request(unblocking)).toMatchObject({
      patchType: 'merge',
      body: { metadata: { ownerReferences: [{ blockOwnerDeletion: false }, { blockOwnerDeletion: false }] } },
    })
  })

  test.each([
    ['does nothing if the object has no owners', configMap('c'), 'default', 'done'],
    ['fails if an owner has an unknown kind', configMap('c', [owner('a', { kind: 'Nonsense' })]), 'default', 'failed'],
    ['ignores a cluster-scoped object with a namespaced owner', configMap('c', [owner('a')]), undefined, 'done'],
  ])('%s', (_, liveObject, namespace, expected) => {
    const item = { ...identity('c'), namespace }
    expect(start({ item }).on(okResponse(liveObject)).effectsOfType('send')).toMatchObject(finished(expected))
  })

  test('reports the object as absent if it is not found or has a different UID', () => {
    expect(start().on(notFound).effectsOfType('send')).toMatchObject(finished('absent'))
    expect(
      start()
        .on(okResponse(configMap('other')))
        .effectsOfType('send'),
    ).toMatchObject(finished('absent'))
    expect(start().on(serverError).effectsOfType('send')).toMatchObject(finished('failed'))
    expect(start().on(callLostEvent()).effectsOfType('send')).toMatchObject(finished('failed'))
    expect(start().after('request timeout').effectsOfType('send')).toMatchObject(finished('failed'))
  })
})

describe('an object in foreground deletion', () => {
  test('keeps its finalizer until no dependent blocks it', () => {
    expect(
      start({ isDeletingDependents: true, isBlocked: true })
        .on(okResponse(inForegroundDeletion('c')))
        .effectsOfType('send'),
    ).toMatchObject(finished('blocked'))
    const removing = start({ isDeletingDependents: true }).on(okResponse(inForegroundDeletion('c')))
    expect(request(removing)).toMatchObject({ patchType: 'merge', body: { metadata: { finalizers: [] } } })
    expect(removing.on(okResponse()).effectsOfType('send')).toMatchObject(finished('done'))
    expect(removing.on(serverError).effectsOfType('send')).toMatchObject(finished('failed'))
    const reading = removing.on(errorResponse(409, 'Conflict'))
    expect(reading.state).toBe('working.readingOwner')
    expect(reading.on(notFound).effectsOfType('send')).toMatchObject(finished('done'))
    expect(reading.on(serverError).effectsOfType('send')).toMatchObject(finished('failed'))
  })
})

describe('an orphan attempt', () => {
  const orphaning = () => start({ task: 'orphan', dependents: [identity('a'), identity('b')] })

  test('patches all dependents concurrently, then removes the finalizer', () => {
    const patching = orphaning()
    expect(patching.effectsOfType('call').map(({ channel }) => channel)).toEqual(['uid-a', 'uid-b'])
    const reading = patching.on(okResponse(configMap('a'))).on(notFound)
    expect(reading.state).toBe('working.readingOwner')
    const removing = reading.on(okResponse(configMap('c', [], { finalizers: ['orphan', 'x'] })))
    expect(request(removing)).toMatchObject({ body: { metadata: { finalizers: ['x'] } } })
    expect(start({ task: 'orphan' }).state).toBe('working.readingOwner')
  })

  test('reads custom resource dependents first and sends a JSON merge patch', () => {
    const widget = (owners: readonly OwnerReference[]) =>
      makeObject('example.com/v1', 'Widget', 'w', { metadata: { namespace: 'default', ownerReferences: owners } })
    const dependent = { ...identity('w'), apiVersion: 'example.com/v1', kind: 'Widget', resource: WIDGETS.resource }
    const onChannel = { channel: 'uid-w' }
    const reading = start({ task: 'orphan', dependents: [dependent], customResources: [WIDGETS] })
    expect(request(reading)).toMatchObject({ verb: 'get', resource: WIDGETS.resource, name: 'w' })
    const patching = reading.on(okResponse(widget([owner('c')])), onChannel)
    expect(patching.effectsOfType('call')).toMatchObject([
      { channel: 'uid-w', event: { patchType: 'merge', body: { metadata: { ownerReferences: null } } } },
    ])
    expect(patching.on(okResponse(widget([])), onChannel).state).toBe('working.readingOwner')
    expect(patching.on(errorResponse(409, 'Conflict'), onChannel).effectsOfType('send')).toMatchObject(
      finished('failed'),
    )
  })

  test('fails if the request for any dependent fails', () => {
    expect(
      orphaning()
        .on(okResponse(configMap('a')))
        .on(serverError)
        .effectsOfType('send'),
    ).toMatchObject(finished('failed'))
    expect(
      orphaning()
        .on(callLostEvent('uid-a'))
        .on(okResponse(configMap('b')))
        .effectsOfType('send'),
    ).toMatchObject(finished('failed'))
  })
})

expectFullCoverage(garbageAttemptMachine)
