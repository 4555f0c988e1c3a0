import { describe, expect, test } from 'vitest'
import { SortedMap } from '#actor-model/base/sorted-map'
import { createControllerMachine } from '#client/controller/controller'
import type { ControllerDefinition } from '#client/controller/definition'
import type { ControllerInput, InformerCache, InformerCaches } from '#protocol/cache'
import type { ApiObject } from '#protocol/objects'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { asEvent } from '../response-fixtures.ts'

const controller: ControllerDefinition = {
  name: 'widget',
  resource: 'widgets',
  object: 'widget',
  workers: 2,
  maxRetries: 3,
  caches: [{ resource: 'widgets' }, { resource: 'parts' }],
  mapToKeys: (resource, { key, current }) =>
    resource === 'widgets' ? [key] : current === undefined ? [] : [{ key: current.metadata.name, afterMs: 1_000 }],
}
const machine = createControllerMachine(controller)
const input: ControllerInput = {
  apiserver: 'kube-apiserver/cp-1',
  user: { name: 'widget-controller', groups: [] },
  recorder: 'event-recorder/cp-1/widget-controller',
  reflectors: 'reflector/cp-1/kube-controller-manager',
}
const object = (name: string): ApiObject => ({ apiVersion: 'v1', kind: 'Widget', metadata: { name } })
const buildCache = (names: readonly string[]): InformerCache => ({
  view: '@1',
  resourceVersion: '1',
  objects: SortedMap.of(names.map((name) => [name, object(name)] as const)),
  indexes: {},
})
const initialList = (resource: string, names: readonly string[] = []) => ({
  type: 'cache.changed',
  resource,
  cache: buildCache(names),
  deltas: [],
  isInitialList: true,
})
const cacheChange = (resource: string, name: string, gone = false) => ({
  type: 'cache.changed',
  resource,
  cache: buildCache(gone ? [] : [name]),
  deltas: [{ key: name, previous: undefined, current: gone ? undefined : object(name) }],
  isInitialList: false,
})
const syncFinished = (key: string, outcome = 'done', requeueAfterMs?: number) => ({
  type: 'sync.finished',
  key,
  outcome,
  ...(requeueAfterMs === undefined ? {} : { requeueAfterMs }),
})
const running = (...names: string[]) =>
  startMachine(machine, input, 'widget-controller/cp-1').on(initialList('widgets', names)).on(initialList('parts'))

describe('a controller', () => {
  test('waits for all caches to sync, then syncs every object up to the worker limit', () => {
    const partlySynced = startMachine(machine, input, 'widget-controller/cp-1').on(
      initialList('widgets', ['a', 'b', 'c']),
    )
    expect([partlySynced.state, partlySynced.effects]).toEqual(['waitingForCaches', []])
    const synced = partlySynced.on(initialList('parts'))
    expect(synced.state).toBe('running')
    expect(synced.effectsOfType('spawn')).toMatchObject([
      {
        address: 'widget-controller/cp-1/a',
        machine: 'widget',
        input: { key: 'a', supervisor: 'widget-controller/cp-1' },
      },
      { address: 'widget-controller/cp-1/b' },
    ])
    expect(synced.effectsOfType('send').map(({ to, event }) => [to, event.type])).toEqual([
      ['widget-controller/cp-1/a', 'sync.requested'],
      ['widget-controller/cp-1/b', 'sync.requested'],
    ])
    expect(synced.on(syncFinished('a')).effectsOfType('send')[0]?.to).toBe('widget-controller/cp-1/c')
  })

  test('syncs a key again if it changed during processing', () => {
    const processing = running('a').on(cacheChange('widgets', 'a'))
    expect(processing.effectsOfType('send')).toEqual([])
    const again = processing.on(syncFinished('a'))
    expect(again.effectsOfType('send')).toHaveLength(1)
    expect(again.effectsOfType('spawn')).toEqual([])
    expect(again.on(syncFinished('a')).effectsOfType('send')).toEqual([])
  })

  test('delays a key when a change handler or a sync requests it', () => {
    const later = running().on(cacheChange('parts', 'a'))
    expect(later.effectsOfType('setTimer')).toMatchObject([{ afterMs: 1_000, event: { type: 'key.due', key: 'a' } }])
    const due = later.on(asEvent({ type: 'key.due', key: 'a' }))
    expect(due.effectsOfType('send')[0]?.to).toBe('widget-controller/cp-1/a')
    expect(due.on(syncFinished('a', 'done', 5_000)).effectsOfType('setTimer')[0]?.afterMs).toBe(5_000)
    expect(running().on(cacheChange('parts', 'a', true)).effects).toEqual([])
  })

  test('aligns delayed requeues to the resync period', () => {
    const at = 86_400_000
    const periodic = createControllerMachine({ ...controller, resyncPeriodMs: 15_000 })
    const started = startMachine(periodic, input, 'widget-controller/cp-1', { at })
      .on(initialList('widgets', ['a']))
      .on(initialList('parts'))
    const requeueDelay = (afterMs: number, requeueAfterMs: number) =>
      started.on(syncFinished('a', 'done', requeueAfterMs), { at: at + afterMs }).effectsOfType('setTimer')[0]?.afterMs
    expect([
      requeueDelay(4_000, 0),
      requeueDelay(15_000, 0),
      requeueDelay(29_999.9, 0),
      requeueDelay(4_000, 12_000),
    ]).toEqual([...[11_000, 15_000, 15_000, 26_000]])
  })

  test('retries a failed key after 5, 10 and 20 ms, then drops it', () => {
    let actor = running('a')
    const waits: (number | undefined)[] = []
    for (let i = 0; i < 4; i++) {
      actor = actor.on(syncFinished('a', 'failed'))
      waits.push(actor.effectsOfType('setTimer')[0]?.afterMs)
      if (waits[i] !== undefined) actor = actor.on(asEvent({ type: 'key.due', key: 'a' }))
    }
    expect(waits).toEqual([5, 10, 20, undefined])
    expect(actor.context.queue.failures.size).toBe(0)
  })

  test('handles objects in secondary caches as additions at startup', () => {
    const started = startMachine(machine, input, 'widget-controller/cp-1')
      .on(initialList('widgets'))
      .on(initialList('parts', ['lost']))
    expect(started.effectsOfType('spawn')).toEqual([])
    expect(started.effectsOfType('setTimer')).toMatchObject([{ key: 'again lost', afterMs: 1_000 }])
  })
  test('enqueues the initial keys at startup', () => {
    const withInitialKeys = createControllerMachine({
      ...controller,
      initialKeys: ({ parts }: InformerCaches) => parts?.objects.keys() ?? [],
    })
    const running = startMachine(withInitialKeys, input, 'widget-controller/cp-1')
      .on(initialList('widgets'))
      .on(initialList('parts', ['wheel']))
    expect(running.effectsOfType('spawn')).toMatchObject([{ address: 'widget-controller/cp-1/wheel' }])
  })
  test('spawns a new actor for a key whose previous actor stopped', () => {
    const gone = running('a').on(syncFinished('a', 'gone'))
    expect(gone.context.alive.size).toBe(0)
    expect(gone.on(cacheChange('widgets', 'a')).effectsOfType('spawn')).toHaveLength(1)
  })
})

expectFullCoverage(machine)
