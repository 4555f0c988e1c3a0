/** Runs the guide's code. `npm run update` rewrites its quoted results and its pictures. */
import { readFileSync } from 'node:fs'
import { drawSequence, drawStatechart, recordTrace } from 'kube-orrery/diagrams'
import { exploreStateSpace, ReplayDivergedError } from 'kube-orrery/runtime'
import { expect, test } from 'vitest'
import { expectQuotation } from '#test/support/quotations/expect'
import { fixedCoordinator, result } from './fix.ts'
import { coordinator, participant } from './machines.ts'
import { search } from './search.ts'
import { startTransaction } from './transaction.ts'

const read = (path: string) => readFileSync(new URL(path, import.meta.url), 'utf8')
const guide = read('../../guides/two-phase-commit.md')
const failure = search()
const steps = JSON.parse(JSON.stringify(failure.counterexample?.steps))

test('the guide shows these files', () => {
  for (const name of ['machines', 'transaction', 'faults', 'search', 'replay', 'fix'])
    expect(guide).toContain(read(`${name}.ts`))
})

test('the guide quotes their results', { tags: 'update' }, () => {
  for (const [index, { report }] of [failure, result].entries())
    expectQuotation({ page: 'docs/guides/two-phase-commit.md', index, extent: 'whole' }, report)
})

test('the assertions of faults.ts hold', () => import('./faults.ts'))

test('the pictures are current', { tags: 'update' }, async () => {
  const { simulation, states } = startTransaction()
  const trace = recordTrace(simulation, () => simulation.replay(steps))
  expect(states()).toEqual(['committed', 'aborted'])
  await expect(drawSequence(trace)).toMatchFileSnapshot('../../guides/pictures/commit-sequence.svg')
  for (const machine of [coordinator, participant])
    await expect(await drawStatechart(machine)).toMatchFileSnapshot(`../../guides/pictures/commit-${machine.id}.svg`)
})

test('the counterexample cannot happen with the fixed coordinator', () => {
  expect(() => startTransaction(fixedCoordinator).simulation.replay(steps)).toThrow(ReplayDivergedError)
})

test('a crash of the coordinator blocks a prepared participant', () => {
  const { simulation, states } = startTransaction(fixedCoordinator)
  const { counterexample } = exploreStateSpace(simulation, {
    atEnd: { 'all decide': () => states().every((state) => state === 'committed' || state === 'aborted') },
    faults: [{ kind: 'crash', process: 'coordinator/c' }],
  })
  expect(counterexample?.steps).toContainEqual({ kind: 'crash', process: 'coordinator/c' })
})

test('a participant that restarts forgets its vote', () => {
  const { simulation, states } = startTransaction(fixedCoordinator)
  const { counterexample } = exploreStateSpace(simulation, {
    always: { agree: () => !(states().includes('committed') && states().includes('aborted')) },
    faults: [{ kind: 'restart', process: 'participant/a' }],
  })
  expect(counterexample?.steps).toContainEqual({ kind: 'restart', process: 'participant/a' })
})
