import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import { describeStatechart } from '#runtime/diagrams/statechart/model'
import { createSelectedStepsView } from '#runtime/diagrams/statechart/slide'
import { createStatechartView, isTransientNode } from '#runtime/diagrams/statechart/view'

const describeOuter = (states: Record<string, object>, outer: object = {}) =>
  describeStatechart(
    createMachine({
      meta: { slide: { arrows: {} } },
      initial: 'outer',
      states: { outer: { initial: 'a', states, ...outer }, x: { id: 'x' }, y: { id: 'y' } },
    }),
  )

test.each([
  ['a child that waits', false, { on: { go: '#x' } }],
  ['only transient children', true, { always: '#x' }],
])('a state that declares itself transient and has %s is in italics: %s', (_, isItalic, b) => {
  const statechart = describeOuter({ a: { always: 'b' }, b }, { meta: { transient: true } })
  expect(createStatechartView(statechart, { depth: 1 }).nodes.some(isTransientNode)).toBe(isItalic)
  expect(createSelectedStepsView(statechart)?.nodes.some(isTransientNode)).toBe(isItalic)
})

test.each<[string, Record<string, object>, string[]]>([
  ['have no label', { a: { always: '#x' }, b: { always: '#y' } }, ['(from a)', '(from b)']],
  [
    'have the same label',
    { a: { after: { 5: '#x' } }, b: { after: { 5: '#y' } } },
    ['after 5 ms (from a)', 'after 5 ms (from b)'],
  ],
  [
    'have an event that also stays inside',
    { a: { on: { reply: 'b' } }, b: { on: { reply: '#x' } } },
    ['reply (from b)'],
  ],
])('the exits of a collapsed state name their sources if they %s', (_, states, labels) => {
  const { edges } = createStatechartView(describeOuter(states), { depth: 1 })
  expect(edges.flatMap((edge) => edge.labels)).toEqual(labels)
})

test('the exits of a collapsed state name no source if their labels tell them apart', () => {
  const states = { a: { on: { ok: '#x' } }, b: { on: { ok: '#x', no: '#y' } } }
  const { edges } = createStatechartView(describeOuter(states), { depth: 1 })
  expect(edges.flatMap((edge) => edge.labels)).toEqual(['ok', 'no'])
})
