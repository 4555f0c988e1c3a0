import { expect, test } from 'vitest'
import { SortedMap } from '#actor-model/base/sorted-map'
import { currentEventDeliveryMetadata } from '#actor-model/contract'
import type { MachineLogic, MachineStepResult } from '#runtime/actor-system/engines/logic'
import { StepCache, type StepCursor, type StepInput } from '#runtime/actor-system/engines/step-cache'
import { PrivateCopies } from '#runtime/actor-system/observation/private-copies'

const logic = {} as MachineLogic
const snapshot = { value: 'idle', context: {}, status: 'active' }
const toInput = (event: unknown, delivery = {}): StepInput => ({
  logic,
  snapshot,
  event,
  delivery: { ...currentEventDeliveryMetadata, ...delivery },
})

function createCache(maxBranchSteps = 10) {
  const reused: MachineStepResult[] = []
  return {
    reused,
    cache: new StepCache({ isCacheable: () => true, spansTests: true, maxBranchSteps, onReuse: (r) => reused.push(r) }),
  }
}

/** Returns one character for each event: `=` if its step was reused, `+` if it was added, and `.` after that has failed. */
function play(cursor: StepCursor, events: Iterable<unknown>): string {
  let outcome = ''
  for (const event of events) {
    if (outcome.endsWith('.')) outcome += '.'
    else if (cursor.follow(toInput(event)) !== undefined) outcome += '='
    else outcome += cursor.add(toInput(event), { snapshot, effects: [] }, []) ? '+' : '.'
  }
  return outcome
}

test('runs share their common beginning, and each branch', () => {
  const { cache, reused } = createCache()
  const outcomes = ['abc', 'abd', 'abce', 'abd', 'xbc'].map((events) => play(cache.startRun(), events))
  expect(outcomes).toEqual(['+++', '==+', '===+', '===', '+++'])
  expect([cache.size, reused.length]).toEqual([8, 8])
})

test('a branch gets few steps, and a run that reaches its end extends it', () => {
  const { cache } = createCache(2)
  const outcomes = ['abcde', 'avwxyz', 'avwxyz'].map((events) => play(cache.startRun(), events))
  expect(outcomes).toEqual(['+++++', '=++...', '===+++'])
})

test('a fork goes on from the same position, with what is left of the allowance', () => {
  const { cache } = createCache(2)
  play(cache.startRun(), 'ab')
  const cursor = cache.startRun()
  play(cursor, 'ax')
  expect([play(cursor.fork(), 'yz'), play(cursor, 'yz')]).toEqual(['+.', '=+'])
})

test.each([
  ['is kept for a run that has used it', 200, false],
  ['is closed by a run that it is of no use to', 199, true],
])('a full cache %s', (_, commonSteps, isClosed) => {
  const { cache } = createCache()
  expect(play(cache.startRun(), 'a'.repeat(50_001)).slice(-2)).toBe('+.')
  expect(play(cache.startRun(), `${'a'.repeat(commonSteps)}b`).slice(-2)).toBe('=.')
  expect(cache.isClosed).toBe(isClosed)
  expect(play(cache.startRun(), 'a')).toBe(isClosed ? '.' : '=')
})

test('closing frees the steps after the position of a run that is still there', () => {
  const { cache } = createCache()
  for (const events of ['abc', 'axy']) play(cache.startRun(), events)
  const [first, second] = [cache.startRun(), cache.startRun()]
  expect([play(first, 'ab'), play(second, 'ax')]).toEqual(['==', '=='])
  cache.close()
  expect([first.follow(toInput('c')), second.follow(toInput('y'))]).toEqual([undefined, undefined])
})

test.each([
  ['at', 1],
  ['self', 'a/b'],
  ['from', 'a/b'],
  ['seed', 1],
  ['call', 1],
  ['channel', 'watch'],
  ['skewMs', 1],
  ['environment', {}],
  ['disk', {}],
])('a step with another %s is not reused', (field, value) => {
  const { cache } = createCache()
  play(cache.startRun(), 'a')
  expect(cache.startRun().follow(toInput('a', { [field]: value }))).toBeUndefined()
})

test.each([
  ['snapshot', { snapshot: { ...snapshot } }],
  ['machine', { logic: {} as MachineLogic }],
])('a step is not reused for a copy of its %s', (_, change) => {
  const { cache } = createCache()
  play(cache.startRun(), 'a')
  expect(cache.startRun().follow({ ...toInput('a'), ...change })).toBeUndefined()
})

test.each([
  ['equal data', { a: [1], b: 2 }, { a: [1], b: 2 }, '='],
  ['another value', { a: [1], b: 2 }, { a: [1], b: 3 }, '+'],
  ['a further key', { a: 1 }, { a: 1, b: undefined }, '+'],
  ['another order of keys', { a: 1, b: 1 }, { b: 1, a: 1 }, '+'],
  ['an object in place of an array', [1], { 0: 1 }, '+'],
  ['a map in place of an object', {}, new Map(), '+'],
  ['an object in place of a map', new Map(), {}, '+'],
])('events are compared by their entries: %s', (_, first, second, outcome) => {
  const { cache } = createCache()
  play(cache.startRun(), [first])
  expect(play(cache.startRun(), [second])).toBe(outcome)
})

test('every field of a delivery is compared', () => {
  const compared = ['at', 'self', 'from', 'seed', 'call', 'channel', 'skewMs', 'environment', 'disk']
  expect(Object.keys(currentEventDeliveryMetadata).sort()).toEqual(compared.sort())
})

test('a private copy shares nothing that can be edited, and keeps its identity', () => {
  const { cache } = createCache()
  const copies = new PrivateCopies(cache)
  const [part, frozen] = [{ list: [1] }, Object.freeze({ name: 'web' })]
  const context = { part, frozen, map: new Map([['a', part]]), set: new Set([part]), none: null, self: {} }
  context.self = context
  const copy = copies.get(context)
  expect(copy).toEqual(context)
  for (const field of ['part', 'map', 'set'] as const) expect(copy[field]).not.toBe(context[field])
  expect(copy.part.list).not.toBe(part.list)
  for (const same of [copy.map.get('a'), [...copy.set][0], copies.get({ part }).part]) expect(same).toBe(copy.part)
  expect(copy.frozen).toBe(frozen)
  expect(copy.self).toBe(copy)
  expect(cache.isClosed).toBe(false)
})

test('a snapshot gets one copy, of which only the context is new', () => {
  const copies = new PrivateCopies(createCache().cache)
  const original = { ...snapshot, value: { running: 'idle' } }
  const copy = copies.getSnapshot(original)
  expect([copy.context === original.context, copy.value === original.value]).toEqual([false, true])
  expect(copies.getSnapshot(original)).toBe(copy)
})

test('what cannot be copied ends the sharing', () => {
  const { cache } = createCache()
  const pods = SortedMap.of([['web', {}]])
  expect(new PrivateCopies(cache).get({ pods }).pods).toBe(pods)
  expect(cache.isClosed).toBe(true)
})
