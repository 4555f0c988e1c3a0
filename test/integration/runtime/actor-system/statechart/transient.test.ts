import { expect, test } from 'vitest'
import { assign, createActor, createMachine, emit, raise } from 'xstate'
import { isAlwaysTransient } from '#runtime/actor-system/statechart/transient'
import { drawStatechart } from '#runtime/diagrams/statechart/draw'

const no = () => false
const yes = () => true
const countOnce = { guard: ({ context }: { context: { n: number } }) => context.n === 0, actions: assign({ n: 1 }) }
const finished = { initial: 'end', states: { end: { type: 'final' } } }
const createSample = (state: object) =>
  createMachine({ id: 'm', context: { n: 0 }, initial: 'state', states: { state, out: { id: 'out' } } })

test.each<[string, boolean, object]>([
  ['an eventless fallback', true, { always: [{ guard: no, target: 'out' }, { target: 'out' }] }],
  ['only guarded ways out', false, { always: { guard: no, target: 'out' } }],
  ['a branch that stays', false, { always: [{ guard: yes }, { target: 'out' }] }],
  ['a branch to itself', false, { always: [{ guard: yes, target: 'state' }, { target: 'out' }] }],
  ['a loop that assigns', true, { always: [countOnce, { target: 'out' }] }],
  ['an inherited way out', true, { always: 'out', initial: 'a', states: { a: {} } }],
  ['a child that waits', false, { initial: 'a', states: { a: { always: 'b' }, b: {} } }],
  ['a transient region', true, { type: 'parallel', states: { a: {}, b: { always: '#out' } } }],
  ['a final child and onDone', true, { ...finished, onDone: 'out' }],
  ['a final child and a guarded onDone', false, { ...finished, onDone: { guard: no, target: 'out' } }],
  ['the end of the machine', false, { type: 'final', always: 'out' }],
  ['a raised event', true, { entry: raise({ type: 'go' }), on: { go: 'out' } }],
  ['a branch that only acts', false, { always: [{ guard: yes, actions: no }, { target: 'out' }] }],
  ['a child that is not final and onDone', false, { initial: 'a', states: { a: {} }, onDone: 'out' }],
  ['an emitted event', false, { entry: emit({ type: 'go' }), on: { go: 'out' } }],
  ['a delay of 0', false, { after: { 0: 'out' } }],
])('a state with %s is transient: %s, as XState shows', (_, expected, state) => {
  const machine = createSample(state)
  expect(isAlwaysTransient(machine.getStateNodeById('m.state'))).toBe(expected)
  expect(createActor(machine).getSnapshot().value === 'out').toBe(expected)
})

test('a state may declare itself transient, unless it is the root or a history state', () => {
  const meta = { transient: true }
  const machine = createMachine({
    id: 'm',
    meta,
    initial: 'a',
    states: { a: { meta }, past: { type: 'history', meta } },
  })
  expect(['m.a', 'm', 'm.past'].map((id) => isAlwaysTransient(machine.getStateNodeById(id)))).toEqual([
    true,
    false,
    false,
  ])
})

test('the final state of a last region stays in the snapshot', () => {
  const region = { initial: 'end', states: { end: { type: 'final', always: 'more' }, more: {} } } as const
  const machine = createMachine({ id: 'm', type: 'parallel', states: { region } })
  expect(createActor(machine).getSnapshot().value).toEqual({ region: 'end' })
  expect(isAlwaysTransient(machine.getStateNodeById('m.region.end'))).toBe(false)
})

test.each([
  ['svg', 'data-state="state" font-style="italic"'],
  ['mermaid', '<i>state</i>'],
  ['plantuml', '<i>state</i>'],
  ['dot', 'label="state" fontname="Helvetica-Oblique"'],
] as const)('%s marks a transient state, and explains the mark', async (format, mark) => {
  for (const slide of [false, true]) {
    const marked = String(await drawStatechart(createSample({ always: 'out' }), { format, slide }))
    expect(marked).toContain(mark)
    expect(marked).toContain('States in italics are transient')
  }
  expect(await drawStatechart(createSample({ on: { go: 'out' } }), { format })).not.toMatch(
    /"italic"|italics|Oblique|<i>/,
  )
})
