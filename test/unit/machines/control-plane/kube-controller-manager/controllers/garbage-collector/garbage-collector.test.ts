import { describe, expect, test } from 'vitest'
import { CRD_RESOURCE } from '#client/discovery'
import { createGarbageCollectorMachine } from '#machines/control-plane/kube-controller-manager/controllers/garbage-collector/garbage-collector'
import { createGarbageCollectorRegistration } from '#machines/control-plane/kube-controller-manager/controllers/garbage-collector/index'
import type { ApiObject } from '#protocol/objects'
import {
  cacheChangedEvent,
  cacheFilledEvent,
  informerInput,
  makeCrd,
  makeObject,
  WIDGETS,
} from '#test/support/fixtures/controllers'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

const core = { group: '', version: 'v1', apiVersions: ['v1'], hasScale: false, namespaced: true }
const kinds = [
  { ...core, resource: 'configmaps', kind: 'ConfigMap' },
  { ...core, resource: 'secrets', kind: 'Secret' },
]
const machine = createGarbageCollectorMachine(kinds, [])
const SELF = 'garbage-collector-controller/cp-1'
const owner = (name: string, rest = {}) => ({ apiVersion: 'v1', kind: 'ConfigMap', name, uid: `uid-${name}`, ...rest })
const configMap = (name: string, ownerReferences: readonly object[] = [], metadata = {}): ApiObject =>
  makeObject('v1', 'ConfigMap', name, { metadata: { namespace: 'default', ownerReferences, ...metadata } })
const terminatingWith = (finalizer: string) => ({ deletionTimestamp: '2026-01-01T00:00:30Z', finalizers: [finalizer] })
const collecting = (...maps: readonly ApiObject[]) =>
  startMachine(machine, informerInput, SELF)
    .on(cacheFilledEvent('configmaps', maps))
    .on(cacheFilledEvent('secrets', []))
const finished = (uid: string, outcome: string, rest = {}) => ({
  type: 'attempt.finished',
  task: 'delete',
  uid,
  outcome,
  absent: [],
  ...rest,
})
const attemptKeys = (spawned: readonly { address: string }[]) =>
  spawned.map(({ address }) => address.slice(SELF.length + 1))

describe('the garbage collector', () => {
  test('starts no attempts before all caches have synced', () => {
    const building = startMachine(machine, informerInput, SELF).on(
      cacheFilledEvent('configmaps', [configMap('b', [owner('a')])]),
    )
    expect([building.state, building.effectsOfType('spawn')]).toEqual(['buildingGraph', []])
    expect(attemptKeys(building.on(cacheFilledEvent('secrets', [])).effectsOfType('spawn'))).toEqual(['uid-a'])
  })

  test('processes the dependents of a deleted owner and marks the owner as absent', () => {
    const gone = collecting(configMap('a'), configMap('b', [owner('a')])).on(
      cacheChangedEvent('configmaps', [], [configMap('a'), undefined]),
    )
    expect(gone.effectsOfType('spawn')).toMatchObject([
      {
        machine: 'garbage-attempt',
        input: { item: { name: 'b' }, task: 'delete', absent: ['default v1 ConfigMap a uid-a'] },
      },
    ])
    const quiet = collecting(configMap('a')).on(
      cacheChangedEvent('configmaps', [], [configMap('a'), configMap('a', [], { resourceVersion: '2' })]),
    )
    expect(quiet.effects).toEqual([])
  })

  test('retries a failed attempt with backoff', () => {
    const attempting = collecting(configMap('b', [owner('a')]))
    const later = attempting.on(finished('uid-a', 'failed', { absentOwners: ['x'] }))
    expect(later.effectsOfType('setTimer')).toMatchObject([
      { afterMs: 5, event: { type: 'attempt.due', key: 'uid-a' } },
    ])
    expect(attemptKeys(later.on({ type: 'attempt.due', key: 'uid-a' }).effectsOfType('spawn'))).toEqual(['uid-a'])
    expect(later.on(finished('uid-a', 'failed')).effectsOfType('setTimer')).toEqual([])
  })

  test('removes a nonexistent owner from the graph and processes its dependents', () => {
    const absent = collecting(configMap('b', [owner('a')])).on(finished('uid-a', 'absent'))
    expect(attemptKeys(absent.effectsOfType('spawn'))).toEqual(['uid-b'])
    expect(absent.on(finished('uid-b', 'done')).effects).toEqual([])
  })

  test('requeues an owner that exists but is still a virtual node', () => {
    const ownerExists = collecting(configMap('b', [owner('a')])).on(finished('uid-a', 'done'))
    expect(ownerExists.effectsOfType('setTimer')).toHaveLength(1)
  })

  test('processes the dependents that block a foreground deletion', () => {
    const blocks = owner('a', { blockOwnerDeletion: true })
    const waiting = configMap('a', [], terminatingWith('foregroundDeletion'))
    const started = collecting(configMap('a'), configMap('b', [blocks])).on(
      cacheChangedEvent('configmaps', [], [configMap('a'), waiting]),
    )
    expect(attemptKeys(started.effectsOfType('spawn'))).toEqual(['uid-b', 'uid-a'])
    expect(started.effectsOfType('spawn')[1]).toMatchObject({ input: { isDeletingDependents: true, isBlocked: true } })
    const blocked = started.on(finished('uid-b', 'done')).on(finished('uid-a', 'blocked'))
    expect(attemptKeys(blocked.effectsOfType('spawn'))).toEqual(['uid-b'])
    expect(blocked.on(finished('uid-x', 'blocked')).effectsOfType('spawn')).toEqual([])
  })

  test('orphans the dependents of an object deleted with the orphan finalizer', () => {
    const orphaning = collecting(configMap('a'), configMap('b', [owner('a')])).on(
      cacheChangedEvent('configmaps', [], [configMap('a'), configMap('a', [], terminatingWith('orphan'))]),
    )
    expect(orphaning.effectsOfType('spawn')).toMatchObject([
      { address: `${SELF}/orphan-uid-a`, input: { task: 'orphan', dependents: [{ name: 'b' }] } },
    ])
    expect(orphaning.on(finished('uid-a', 'done', { task: 'orphan' })).effects).toEqual([])
  })

  test('skips objects that are terminating or already deleted', () => {
    const terminating = configMap('b', [owner('a')], { deletionTimestamp: '2026-01-01T00:00:30Z' })
    const gone = collecting(configMap('a'), terminating).on(
      cacheChangedEvent('configmaps', [], [configMap('a'), undefined]),
    )
    expect(gone.effectsOfType('spawn')).toEqual([])
    expect(gone.on({ type: 'attempt.due', key: 'uid-unknown' }).effectsOfType('spawn')).toEqual([])
  })

  test('treats an object recreated with the same name as a different object', () => {
    const recreated = configMap('a', [], { uid: 'second' })
    const replacedMap = collecting(configMap('a'), configMap('b', [owner('a')])).on(
      cacheChangedEvent('configmaps', [], [configMap('a'), recreated]),
    )
    expect(attemptKeys(replacedMap.effectsOfType('spawn'))).toEqual(['uid-b'])
  })

  test('records an Event for an owner in another namespace', () => {
    const inOtherNamespace = makeObject('v1', 'ConfigMap', 'b', {
      metadata: { namespace: 'far', ownerReferences: [owner('a')] },
    })
    const afterChange = collecting(configMap('a')).on(
      cacheChangedEvent('configmaps', [], [undefined, inOtherNamespace]),
    )
    expect(afterChange.effectsOfType('send')).toMatchObject([
      {
        event: {
          reason: 'OwnerRefInvalidNamespace',
          message: 'ownerRef [v1/ConfigMap, namespace: far, name: a, uid: uid-a] does not exist in namespace "far"',
        },
      },
    ])
  })

  test('watches configured custom resources', () => {
    const { descriptor } = createGarbageCollectorRegistration('1.32', [WIDGETS])
    expect(descriptor.caches).toContainEqual({ resource: WIDGETS.resource, only: 'ownership' })
    expect(descriptor.caches).toContainEqual({ resource: CRD_RESOURCE })
  })
})

describe('kinds defined by CRDs', () => {
  const crd = makeCrd(WIDGETS)
  const reflector = `reflector/cp-1/garbage-collector/${WIDGETS.resource}`
  const startDelivery = { at: 1_000 }

  test('are watched from startup if the CRD already exists', () => {
    const building = startMachine(machine, informerInput, SELF).on(cacheFilledEvent(CRD_RESOURCE, [crd]))
    expect(building.effectsOfType('spawn')).toMatchObject([
      {
        address: reflector,
        input: {
          ...informerInput.informers,
          resource: WIDGETS.resource,
          subscribers: [
            { to: SELF, only: 'ownership' },
            { to: 'resourcequota-controller/cp-1', only: 'existence' },
          ],
        },
      },
    ])
    const others = building.on(cacheFilledEvent('configmaps', [])).on(cacheFilledEvent('secrets', []))
    expect(others.state).toBe('buildingGraph')
    expect(others.after('initial sync timeout').state).toBe('collecting')
    expect(others.on(cacheFilledEvent(WIDGETS.resource, [])).state).toBe('collecting')
  })

  test('start and stop being watched at the next 30 s discovery poll', () => {
    const started = startMachine(machine, informerInput, SELF, startDelivery)
      .on(cacheFilledEvent('configmaps', []))
      .on(cacheFilledEvent('secrets', []))
    const afterChange = started.on(cacheChangedEvent(CRD_RESOURCE, [crd], [undefined, crd]), { at: 42_000 })
    expect(afterChange.effectsOfType('spawn')).toEqual([])
    expect(afterChange.effectsOfType('setTimer')).toMatchObject([{ afterMs: 19_000, event: { type: 'discovery.due' } }])
    const watching = afterChange.on({ type: 'discovery.due' })
    expect(watching.effectsOfType('spawn')).toMatchObject([{ address: reflector }])
    const gone = watching.on(cacheChangedEvent(CRD_RESOURCE, [], [crd, undefined])).on({ type: 'discovery.due' })
    expect(gone.effectsOfType('stop')).toMatchObject([{ address: reflector }])
  })
})

expectFullCoverage(machine)
