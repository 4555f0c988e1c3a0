import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import { drawStatechart } from '#runtime/diagrams/statechart/draw'
import { layoutChartForm } from '#runtime/diagrams/statechart/fit'
import { describeStatechart } from '#runtime/diagrams/statechart/model'
import { createSelectedStepsView } from '#runtime/diagrams/statechart/slide'
import { createStatechartView } from '#runtime/diagrams/statechart/view'

/** The guards and the default branch of a nested decision all lead to `committing`. */
function describeDecision(guards: readonly string[]) {
  const always = [
    ...['invalid', 'forbidden'].map((guard) => ({ guard, target: '#write.rejected' })),
    ...guards.map((guard) => ({ guard, target: '#write.committing' })),
    { target: '#write.committing' },
  ]
  return describeStatechart(
    createMachine({
      id: 'write',
      meta: { slide: { states: { validating: 'Validate', committing: 'Commit', rejected: 'Reject' } } },
      initial: 'validating',
      states: { validating: { initial: 'checking', states: { checking: { always } } }, committing: {}, rejected: {} },
    }),
  )
}
const leadsToCommit = ({ target }: { target: string }) => target === 'state:committing'

test.each([
  ['names its source if it is on its own', [], ['(from checking)']],
  ['is named beside a guard', ['a'], ['[a]', '[else]']],
  ['stays in a shortened list', ['a', 'b', 'c'], ['[a]', '[else]', '+2 more']],
])('the default branch of a collapsed state %s', (_, guards, labels) => {
  for (const isComplete of [false, true]) {
    const { edges } = createStatechartView(describeDecision(guards), { depth: 1, isComplete })
    expect(edges.find(leadsToCommit)?.labels).toEqual(labels)
  }
})

test('an arrow of a main flow keeps its default branch', () => {
  expect(createSelectedStepsView(describeDecision(['a']))?.edges.find(leadsToCommit)?.labels).toEqual(['[a]', '[else]'])
})

test.each([
  ['an active state is shown', { overlay: { activeStates: { b: { inner: 's3' } } } }, true],
  ['a failed state is shown', { overlay: { failedStates: ['b.inner.s3'] } }, true],
  ['the other states stay collapsed', { overlay: { activeStates: ['a.inner.s3'] } }, false],
  ['an explicit depth is kept', { overlay: { activeStates: ['b.inner.s3'] }, depth: 1 }, false],
])('in a large machine with an overlay, %s', async (_, options, isShown) => {
  const states = Object.fromEntries(Array.from({ length: 10 }, (_item, i) => [`s${i}`, {}]))
  const branch = { initial: 'inner', states: { inner: { initial: 's0', states } } }
  const machine = createMachine({ initial: 'a', states: { a: branch, b: branch, c: branch } })
  expect((await drawStatechart(machine, options)).includes('data-state="b.inner.s3"')).toBe(isShown)
})

test('the full chart of a large machine shows the active state', async () => {
  const states = Object.fromEntries(Array.from({ length: 16 }, (_, i) => [`s${i}`, {}]))
  const branch = { initial: 'inner', states: { inner: { initial: 's0', states } } }
  const statechart = describeStatechart(createMachine({ initial: 'a', states: { a: branch, b: branch, c: branch } }))
  const { nodes } = await layoutChartForm(statechart, '', 'full', { width: 800, height: 600 }, [], ['b.inner.s3'])
  expect(nodes.map(({ state }) => state?.path)).toContain('b.inner.s3')
})

test('a completion that shares an arrow of a main flow is not called a default branch', () => {
  const machine = createMachine({
    meta: { slide: { states: { validating: 'Validate', committing: 'Commit' } } },
    initial: 'validating',
    states: {
      validating: { invoke: { src: 'validate', onDone: 'committing' }, on: { skip: 'committing' } },
      committing: {},
    },
  })
  const view = createSelectedStepsView(describeStatechart(machine))
  expect(view?.edges.find(leadsToCommit)?.labels).toEqual(['skip', 'done'])
})
