import { expect, test } from 'vitest'
import { createMachine, raise } from 'xstate'
import { ACTOR_START_EVENT } from '#runtime/actor-system/observation/trace'
import { measureCoverage } from '#runtime/testing/graph/coverage'
import { searchExhaustively } from '#runtime/testing/graph/search'
import { stepMachine } from '#runtime/testing/graph/step'
import { explainUnreachedStates, SearchLog } from '#runtime/testing/graph/unreached'

const blocked = { guard: 'never', target: '#goal' }
const guards = {
  never: () => false,
  broken: () => {
    throw new Error('broken')
  },
}

function explain(start: object, { others = {}, options = {}, on = {} } = {}) {
  const states = { start, goal: { id: 'goal' }, ...others }
  const machine = createMachine({ initial: 'start', on, states }, { guards })
  const log = new SearchLog()
  const root = stepMachine(machine, undefined, { event: { type: ACTOR_START_EVENT } })
  const settings = { machine, log, events: () => [], errors: new Map(), maxDepth: 10, maxStates: 10, ...options }
  const edges = [...searchExhaustively(settings, root).graph.values()].flat()
  const coverage = measureCoverage(machine, [root, ...edges.map(({ step }) => step)])
  return explainUnreachedStates(machine, coverage.states.unreached, log)
}

const NEVER = 'In "start", on "go", the guard "never" was never true.'
const PRECEDED = 'In "start", on "go", the guard "never" was false, or another transition took precedence.'

test.each([
  [{ on: { go: 'goal' } }, undefined],
  [{}, 'No transition from another state has it as a target.'],
  [{ on: { go: blocked } }, NEVER],
  [{ on: { other: {}, go: [blocked, blocked, {}] } }, NEVER],
  [{ on: { go: [{}, blocked] } }, PRECEDED],
  [{ on: { '*': blocked, go: {} } }, PRECEDED.replace('go', '*')],
  [{ on: { '*': blocked } }, 'In "start", no "*" event arrived.'],
  [{ on: { go: blocked }, initial: 'inner', states: { inner: { on: { '*': {} } } } }, PRECEDED],
  [{ on: { go: [{}, 'goal'] } }, 'In "start", on "go", another transition always took precedence.'],
  [{ always: { guard: () => false, target: 'goal' } }, 'In "start", the guard was never true.'],
  [{ on: { 'key.*': 'goal' } }, 'In "start", no "key.*" event arrived.'],
  [{ entry: raise({ type: 'key.up' }), on: { 'key.*': blocked } }, NEVER.replace('go', 'key.*')],
  [
    { on: { go: { guard: 'broken', target: 'goal' } } },
    'In "start", a step on "go" threw. Steps that threw were skipped.',
  ],
])('from the state %j, the reason is: %s', (start, reason) => {
  expect(explain(start)['goal']).toBe(reason)
})

test('a parallel region can take precedence, but an ancestor or a sibling cannot', () => {
  const states = { left: { on: { go: 'right' } }, right: { on: { go: blocked } } }
  expect(explain({ type: 'parallel', states })['goal']).toContain('took precedence')
  expect(explain({ initial: 'left', states })['goal']).toContain('never true')
  expect(explain({ on: { go: blocked } }, { on: { go: {} } })['goal']).toBe(NEVER)
})

test('an event does not arrive in the transient state to which it leads', () => {
  const others = { passing: { always: 'start', on: { go: 'goal' } } }
  expect(explain({ on: { go: 'passing' } }, { others })).toEqual({ goal: 'In "passing", no "go" event arrived.' })
})

test('names the unreached parent or predecessor, and an initial state that was bypassed', () => {
  const others = {
    box: { initial: 'first', states: { first: { on: { go: 'second' } }, second: {} }, on: { end: 'goal' } },
  }
  expect(explain({ on: { go: { guard: 'never', target: 'box.second' } } }, { others })).toEqual({
    goal: 'It follows "box", which was not reached.',
    box: NEVER,
    'box.first': 'Its parent "box" was not reached.',
    'box.second': 'Its parent "box" was not reached.',
  })
  expect(explain({ on: { go: 'box.second' } }, { others })).toEqual({
    'box.first': 'It is the initial state of "box", which was only entered at other states.',
  })
})

test.each([
  [{ maxDepth: 1 }, 'A path to it was found, but is not in the model. The search was limited by maxDepth.'],
  [{ maxStates: 2 }, 'A path to it was found, but is not in the model. The search was limited by maxStates.'],
  [{ stopWhen: () => true }, 'It follows "next", which was not reached. The search was limited by stopWhen.'],
  [{ filterEvents: () => false }, 'It follows "next", which was not reached. The search was limited by filterEvents.'],
])('names the limit %o', (options, reason) => {
  expect(explain({ on: { go: 'next' } }, { others: { next: { on: { go: 'goal' } } }, options })['goal']).toBe(reason)
})

test('names several limits in alphabetical order', () => {
  const options = { maxStates: 1, filterEvents: (_: unknown, { type }: { type: string }) => type === 'go' }
  expect(explain({ on: { go: 'goal', other: 'goal' } }, { options })['goal']).toContain(
    'by filterEvents and maxStates.',
  )
})
