import { expect, test } from 'vitest'
import { and, createMachine, not } from 'xstate'
import { drawStatechart } from '#runtime/diagrams/statechart/draw'
import { readGuardCondition } from '#runtime/diagrams/statechart/inline-guard'
import { describeStatechart, formatGuard, listFalseGuards } from '#runtime/diagrams/statechart/model'

test.each([
  ['({ context }) => context.kilos > 30', 'kilos > 30'],
  ['({\n  context\n}) =>\n  // heavy\n  context.kilos > _limits.MAX', 'kilos > MAX'],
  ['function ({ event }) { return event.context.ok; }', 'event.context.ok'],
  ['guard({ context }) { /* a */ return !context?.user }', '!user'],
  ['({context:e})=>e.size!==void 0', 'size!==undefined'],
  ['({ context }) => (0, _rules.isHeavy)(context)', 'isHeavy(context)'],
  ['({ context }) => context.url === "http://context.a"', 'url === "http://context.a"'],
  ['(_args) => _args.event.ok', '_args.event.ok'],
  ['({ context }) => context.ids[0] > max(...ids)', 'context.ids[0] > max(...ids)'],
  ['({ context }, { id }) => context.open && context.id === id', 'open && context.id === id'],
  ['({ context, event }) => context.id === (event.id ?? "id")', 'id === (event.id ?? "id")'],
  ['a => a.event.ok', 'a.event.ok'],
  [`() => ${'a'.repeat(60)}`, 'a'.repeat(60)],
  [`() => ${'a'.repeat(61)}`, undefined],
  ['() => { if (a) return true; return b }', undefined],
  ['function () { [native code] }', undefined],
])('the condition of %j is %j', (source, condition) => {
  expect(readGuardCondition(source)).toBe(condition)
})

test('an operand is parenthesized, and an imported name loses its module', () => {
  expect(formatGuard(and(['paid', not(() => formatGuard.length > 1)]))).toBe('paid and not (formatGuard.length > 1)')
})

const door = createMachine({
  initial: 'shut',
  states: {
    shut: {
      always: { guard: 'fire', target: 'open' },
      on: { kick: 'open', push: { guard: 'unlocked', target: 'open' }, ram: 'open' },
    },
    open: { on: { wait: 'open', hold: [{ guard: 'strong', target: 'open' }, { guard: 'tired' }, { target: 'shut' }] } },
  },
})

test.each(['mermaid', 'plantuml'] as const)('%s keeps each guard with its own event', async (format) => {
  const diagram = await drawStatechart(door, { format, detail: true })
  const labels = diagram.replaceAll('#58;', ':').match(/(?<= : ).*/g)
  expect(labels).toEqual(['push [unlocked]', 'always [fire]', 'kick | ram', 'hold [1st: strong] | wait', 'hold [else]'])
})

test('only a fallback has false guards, which are those of its own event', () => {
  const statechart = describeStatechart(door)
  expect(statechart.transitions.flatMap((each) => listFalseGuards(statechart, each))).toEqual(['strong', 'tired'])
})

test('a transition after an unguarded one is no fallback', () => {
  const { transitions } = describeStatechart(createMachine({ on: { go: [{ actions: 'a' }, { actions: 'b' }] } }))
  expect(transitions.map(({ guard }) => guard)).toEqual([undefined, undefined])
})

test('labels do not decide which guards were false', () => {
  const meta = { label: 'refuse' }
  const on = { push: { guard: 'locked', meta }, pull: [{ guard: 'strong' }, { meta }] }
  const statechart = describeStatechart(createMachine({ on }))
  expect(statechart.transitions.flatMap((each) => listFalseGuards(statechart, each))).toEqual(['strong'])
})

test('a transition without an event or a target shows its guard and actions, and is not listed as an event', async () => {
  const held = { always: { guard: 'new', actions: 'report' }, on: { ping: { actions: 'answer' } } }
  const svg = await drawStatechart(createMachine({ initial: 'held', states: { held } }), {}, true)
  expect(svg).toMatch(/>on ping<.*>\[new\] \/ report</s)
})

test('the caption is the description of the machine, or of the state in focus', async () => {
  const open = { description: 'Lets people in.', initial: 'ajar', states: { ajar: {} } }
  const machine = createMachine({ description: 'Guards a room.', initial: 'open', states: { open } })
  expect(await drawStatechart(machine)).toContain('>Guards a room.</text>')
  expect(await drawStatechart(machine, { focus: 'open' })).toContain('>Lets people in.</text>')
})
