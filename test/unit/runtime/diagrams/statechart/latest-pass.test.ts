import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import { markAllPasses, markLatestPass } from '#runtime/diagrams/statechart/latest-pass'
import {
  areInParallelRegions,
  describeStatechart,
  listInitialStatePaths,
  type SlideMeta,
} from '#runtime/diagrams/statechart/model'
import { createSelectedStepsView } from '#runtime/diagrams/statechart/slide'
import { isTransientNode } from '#runtime/diagrams/statechart/view'

const slide: SlideMeta = {
  states: { boot: 'Boot', idle: 'Idle', check: 'Check', create: 'Create', delete: 'Delete', log: 'Log', tell: 'Tell' },
  owns: { idle: ['waiting'], check: ['fetch'], log: ['format'] },
  optional: ['log', 'tell'],
  arrows: { 'boot > idle > check > create > idle': '', 'create > check > delete > log > tell > idle': '' },
  sidePaths: ['backoff', 'paused'],
}
const states = {
  boot: { on: { go: 'idle' } },
  idle: { on: { go: 'hidden' } },
  hidden: { always: 'check' },
  check: { always: 'fetch' },
  fetch: { on: { few: 'create', many: 'delete' } },
  create: { initial: 'send', states: { send: { on: { sent: 'waiting' } }, waiting: {} }, on: { again: 'check' } },
  delete: { on: { go: 'log' } },
  log: { always: 'format' },
  format: { always: 'tell' },
  tell: { on: { go: 'idle' } },
  backoff: {},
  paused: {},
}
const statechart = describeStatechart(
  createMachine({ meta: { slide }, type: 'parallel', states: { work: { initial: 'boot', states }, clock: {} } }),
)
const flow = createSelectedStepsView(statechart) ?? expect.unreachable()

const toPaths = (names: string): string[] =>
  (names.match(/\w+/g) ?? []).flatMap((name) => [
    statechart.states.find((state) => state.name === name)?.path ?? '',
    'clock',
  ])

/** An asterisk among the names marks the moment of the latest change. */
function mark(names: string) {
  const visited = toPaths(names)
  const [before = [], after] = names.split('*').map(toPaths)
  return markLatestPass(flow, statechart, visited, visited.slice(-2), after && { atMs: 1_500, before, after })
}

test.each([
  ['boot', '', ''],
  ['paused', '', 'Outside the main flow, in work.paused.'],
  ['tell idle check', 'idle>check', ''],
  ['idle check send delete', 'idle>check check>create', 'Left the main flow at "Create".'],
  ['boot idle', 'boot>idle', ''],
  ['boot idle hidden check fetch', 'boot>idle idle>check', ''],
  ['boot idle check send idle check', 'idle>check', ''],
  ['idle check send waiting', 'idle>check check>create create>idle', ''],
  ['check send idle check', 'idle>check', ''],
  ['idle check send idle check delete', 'idle>check check>delete', ''],
  ['idle check send check', 'idle>check check>create create>check', ''],
  ['idle check send check delete', 'idle>check check>delete', ''],
  ['delete idle', 'delete>log log>tell tell>idle', ''],
  ['delete log idle', 'delete>log log>tell tell>idle', ''],
  ['delete tell log', 'delete>log', 'Went back from "Tell".'],
  ['idle check idle', 'idle>check', 'Left the main flow at "Check".'],
  ['idle check send delete log', 'delete>log', ''],
  ['check delete backoff', 'check>delete', 'Outside the main flow, in work.backoff.'],
  ['check delete backoff idle', 'check>delete', 'Left the main flow at "Delete".'],
  ['check delete backoff idle check', 'idle>check', ''],
  ['check delete backoff delete log', 'check>delete delete>log', ''],
  // While the actor rests, the pass of its change is lit.
  ['idle check send * idle check delete idle', 'idle>check check>create create>idle', ''],
  ['idle check send idle * check delete idle', 'idle>check check>create create>idle', ''],
  ['idle check send * idle check idle', 'idle>check check>create create>idle', ''],
  ['idle check send * backoff idle check delete idle', 'idle>check check>create', 'Left the main flow at "Create".'],
  [
    'idle check send * check delete idle check idle',
    'idle>check check>create create>check check>delete delete>log log>tell tell>idle',
    '',
  ],
  // A pass that is under way, or has failed, is lit although it has changed nothing.
  ['idle check send * idle check delete', 'idle>check check>delete', ''],
  ['idle check send * idle check delete backoff idle', 'idle>check check>delete', 'Left the main flow at "Delete".'],
  [
    'idle check send * idle check delete idle paused',
    'idle>check check>delete delete>log log>tell tell>idle',
    'Outside the main flow, in work.paused.',
  ],
])('the latest pass of "%s" has the arrows "%s" and the remark "%s"', (names, arrows, remark) => {
  const pass = mark(names)
  const lit = pass.layout.edges.filter(({ transitions }) =>
    transitions.some((id) => pass.overlay.takenTransitions.includes(id)),
  )
  const text = lit.map(({ source, target }) => `${source}>${target}`).join(' ')
  expect([text.replaceAll('state:work.', ''), pass.remark]).toEqual([arrows, remark])
})

test('a pass that has left the flow names the step at which its arrows end', () => {
  expect(mark('check delete backoff').lastStep).toBe('work.delete')
})

const createFlow = (change: object) =>
  createSelectedStepsView(
    describeStatechart(createMachine({ meta: { slide: { ...slide, ...change } }, initial: 'boot', states })),
  )

test('a skipped step that the pass has already been in does not fork the path', () => {
  const skipping = createFlow({ optional: ['check'] }) ?? expect.unreachable()
  const { overlay } = markLatestPass(
    skipping,
    { ...statechart, states: [] },
    ['idle', 'check', 'create.send', 'delete'],
    [],
  )
  expect(overlay.takenTransitions.map((id) => skipping.edges[id]?.target)).toEqual(['state:check', 'state:delete'])
})

test.each([
  [{ optional: true }, 'needs a list of states as optional, not true'],
  [{ optional: { log: true } }, 'needs a list of states as optional'],
  [{ owns: { idle: ['waiting', undefined] } }, 'needs a list of states as owns.idle'],
  [{ owns: ['waiting'] }, "needs { step: ['state'] } as owns"],
  [{ owns: 'waiting' }, "needs { step: ['state'] } as owns"],
  [{ owns: null }, "needs { step: ['state'] } as owns"],
  [{ owns: { idel: [] } }, 'has no state "idel"'],
  [{ states: undefined, arrows: undefined, optional: ['lgo'] }, 'has no state "lgo"'],
  [{ sidePaths: ['backof'] }, 'has the side path "backof"'],
])('the mistake %j is refused', (change, message) => {
  expect(() => createFlow(change)).toThrow(message)
})

test('an actor is outside the flow only while no step owns its state', () => {
  expect([mark('check backoff').isOutside, mark('backoff check').isOutside]).toEqual([true, false])
})

test('only a skipped step is marked as such', () => {
  expect(mark('delete log idle').layout.nodes.filter(({ isSkipped }) => isSkipped)).toMatchObject([{ title: 'Tell' }])
})

test.each([
  ['idle check send idle', ''],
  ['delete log idle', 'Grey steps were skipped.'],
  ['idle check send * idle check delete idle', 'Orange arrows led to its latest change, at 1.500s.'],
  ['idle check delete * idle', 'Orange arrows led to its latest change, at 1.500s. Grey steps were skipped.'],
])('the legend of "%s" is "%s"', (names, legend) => {
  expect(mark(names).legend).toBe(legend)
})

test('the picture of a run explains grey steps only if it has any', () => {
  const readNote = (names: string) => markAllPasses(flow, statechart, [toPaths(names)], []).notes[0]?.text
  expect(readNote('delete log idle')).toContain('Grey steps were skipped.')
  expect(readNote('delete log tell idle')).not.toContain('Grey')
})

test('a step is transient only if all its states are', () => {
  expect(flow.nodes.filter(isTransientNode)).toMatchObject([{ title: 'Log' }])
})

test('a parallel state starts in each of its regions', () => {
  expect(listInitialStatePaths(statechart, '')).toEqual(['work.boot', 'clock'])
})

test.each([
  ['work.idle', 'clock', true],
  ['work.idle', 'work.boot', false],
  ['', 'clock', false],
  ['clock', '', false],
])('"%s" and "%s" are in parallel regions: %s', (first, second, expected) => {
  expect(areInParallelRegions(statechart, first, second)).toBe(expected)
})

const oneShot = describeStatechart(
  createMachine({
    meta: {
      slide: {
        states: { check: 'Check', attach: 'Attach', done: 'Done', rejected: 'Rejected' },
        arrows: { 'check > attach > done': '', 'check > done': 'nothing to do', 'check > rejected': 'invalid' },
      },
    },
    initial: 'check',
    states: {
      check: { on: { work: 'attach', rest: 'done', reject: 'rejected' } },
      attach: { on: { go: 'done' } },
      done: { type: 'final' },
      rejected: { type: 'final' },
    },
  }),
)

test.each([
  ['has found nothing to do shows the work of its predecessor', 'done', ['state:attach', 'state:done']],
  ['has ended otherwise than its predecessor shows its own pass', 'rejected', ['state:rejected']],
])('an actor that %s', (_, end, targets) => {
  const view = createSelectedStepsView(oneShot) ?? expect.unreachable()
  const change = { atMs: 0, before: ['check', 'attach'], after: ['done'] }
  const { overlay } = markLatestPass(view, oneShot, ['check', end], [end], change)
  expect(overlay.takenTransitions.map((id) => view.edges[id]?.target)).toEqual(targets)
})
