/** A picture shows each transition in one place: on an arrow, in a footnote or in a box. */
import { expect, test } from 'vitest'
import { builtInMachines } from '#machines/catalogue'
import { createMainFlowView } from '#runtime/diagrams/statechart/flow'
import { describeStatechart, type Statechart } from '#runtime/diagrams/statechart/model'
import { createStatechartView, listFocusableStates, type StatechartView } from '#runtime/diagrams/statechart/view'
import { lifecycleMachines } from '#runtime/inspection/lifecycle/machines'

function listRepetitions({ transitions }: Statechart, { title, nodes, edges, notes }: StatechartView): string[] {
  const hasOneTarget = (id: number) => transitions.some((each) => each.id === id && each.targets.length === 1)
  const drawn = [
    ...[...edges, ...notes].flatMap((part) => [...new Set(part.transitions)].filter(hasOneTarget)),
    ...edges.map(({ source, target, labels }) => `${source} → ${target}: ${labels}`),
  ]
  // A box lists only transitions without a target, because the others have an arrow or a footnote.
  const namesTarget = (line: string) => transitions.some(({ targets }) => line.endsWith(`→ ${targets.join(', ')}`))
  const repeated = [
    ...drawn.filter((each, i) => drawn.indexOf(each) !== i),
    ...nodes.flatMap(({ body }) => body.filter(namesTarget)),
  ]
  return repeated.map((each) => `${title}: ${each}`)
}

test('no view or main flow of a built-in machine has a transition twice', () => {
  const repeated = [...builtInMachines, ...lifecycleMachines].flatMap((machine) => {
    const statechart = describeStatechart(machine)
    const views = listFocusableStates(statechart).flatMap(({ path: focus }) => [
      createMainFlowView(statechart, { focus }),
      ...[1, 2, Infinity].map((depth) => createStatechartView(statechart, { focus, depth })),
      createStatechartView(statechart, { focus, detail: true }),
    ])
    return views.flatMap((view) => (view === undefined ? [] : listRepetitions(statechart, view)))
  })
  expect(repeated).toEqual([])
})
