import { expect, test } from 'vitest'
import { and, createMachine, not } from 'xstate'
import { describeStatechart } from '#runtime/diagrams/statechart/model'
import { createStatechartView, type ViewSelection } from '#runtime/diagrams/statechart/view'

type Branch = readonly [guard: unknown, target: string | undefined]
type Arguments = { context: { size: string } }

function viewDecision(branches: readonly Branch[], options: ViewSelection = { namesAllEvents: true }) {
  const go = branches.map(([guard, target]) => ({ guard: guard as string, target, actions: `act ${String(guard)}` }))
  const machine = createMachine({ initial: 'start', states: { start: { on: { go } }, x: {}, y: {} } })
  return createStatechartView(describeStatechart(machine), options)
}
const listLabels = (...args: Parameters<typeof viewDecision>) =>
  viewDecision(...args).edges.flatMap(({ labels }) => labels)

test.each<[string, Branch[], string[]]>([
  [
    'lead to different states',
    [
      ['a', 'x'],
      ['b', 'y'],
    ],
    ['go [1st: a]', 'go [2nd: b]'],
  ],
  [
    'share a state with a neighbour',
    [
      ['a', 'x'],
      ['b', 'x'],
      ['c', 'y'],
    ],
    ['go [1st: a]', 'go [2nd: b]', 'go [3rd: c]'],
  ],
  [
    'share a state around another',
    [
      ['a', 'x'],
      ['b', 'y'],
      ['c', 'x'],
    ],
    ['go [1st: a]', 'go [3rd: c]', 'go [2nd: b]'],
  ],
  [
    'overlap despite a negation',
    [
      ['a', 'x'],
      [not(and(['a', 'b'])), 'y'],
    ],
    ['go [1st: a]', 'go [2nd: not (a and b)]'],
  ],
])('guards are numbered if they %s', (_, branches, labels) => {
  expect(listLabels(branches)).toEqual(labels)
})

test.each<[string, Branch[]]>([
  [
    'one guard and a default branch',
    [
      ['a', 'x'],
      [undefined, 'y'],
    ],
  ],
  [
    'guards that lead to the same state',
    [
      ['a', 'x'],
      ['b', 'x'],
      [undefined, 'y'],
    ],
  ],
  [
    'a guard and its negation',
    [
      ['a', 'x'],
      [and([not('a'), 'b']), 'y'],
    ],
  ],
  [
    'comparisons with different values',
    [
      [({ context }: Arguments) => context.size === 'S', 'x'],
      [({ context }: Arguments) => context.size === 'L', 'y'],
    ],
  ],
])('the order does not matter for %s', (_, branches) => {
  const { edges, notes } = viewDecision(branches)
  expect(edges.flatMap(({ labels }) => labels).join()).not.toMatch(/1st|2nd/)
  expect(notes).toEqual([])
})

test('a branch without a target shows its number in the box', () => {
  const { nodes, edges, notes } = viewDecision([
    ['a', undefined],
    ['b', 'x'],
  ])
  expect(nodes.flatMap(({ body }) => body)).toEqual(['on go [1st: a]'])
  expect(edges.flatMap(({ labels }) => labels)).toEqual(['go [2nd: b]'])
  expect(notes[0]?.text).toContain('Numbered guards')
})

test('branches to one state are numbered where their actions are shown', () => {
  expect(
    listLabels(
      [
        ['a', 'x'],
        ['b', 'x'],
      ],
      { detail: true },
    ),
  ).toEqual(['go [1st: a] / act a', 'go [2nd: b] / act b'])
})

test.each<[string, Branch[], string[]]>([
  [
    'joins neighbours',
    [
      ['a', 'x'],
      ['b', 'x'],
      ['c', 'y'],
    ],
    ['go [1st: a or b]', 'go [2nd: c]'],
  ],
  [
    'leaves out a guard before an equal default',
    [
      ['a', 'x'],
      ['b', 'y'],
      [undefined, 'y'],
    ],
    ['go [a]', 'go [else]'],
  ],
  [
    'names a guard that leads to the default as an exception to the next guard',
    [
      ['a', 'y'],
      ['b', 'x'],
      [undefined, 'y'],
    ],
    ['go [else]', 'go [b, unless a]'],
  ],
])('an overview %s', (_, branches, labels) => {
  expect(listLabels(branches, {})).toEqual(labels)
})
