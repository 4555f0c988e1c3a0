import { afterEach, expect, test, vi } from 'vitest'
import { Steps } from '../../../../runtime/compile/compile.ts'
import { context, small } from './small.ts'

const chart = small.createMachine({
  context,
  on: { go: [{ guard: 'count is small', actions: 'tell and count' }, { actions: 'count again' }] },
})
const GO = { type: 'go' }

/** A chart for which twice is often. */
function learner() {
  const steps = new Steps(chart, 2)
  const at = (count: number) => steps.start({ count }).snapshot
  return {
    go: (count: number, times: number) =>
      Array.from({ length: times }, () => steps.step(at(count), GO).snapshot.context.count),
    byShortcut: (count: number) =>
      at(count).configuration.habits.get('go')?.shortcut?.(at(count), GO)?.snapshot.context.count,
  }
}
afterEach(() => vi.unstubAllGlobals())

test('what is done often gets a shortcut, and nothing else does', () => {
  const { go, byShortcut } = learner()
  expect([go(1, 3), byShortcut(1)]).toEqual([[2, 2, 2], undefined])
  expect([go(1, 1), byShortcut(1), byShortcut(2)]).toEqual([[2], 2, 3])
})

test('a step that leaves the trails is taken the long way, until that is a habit too', () => {
  const { go, byShortcut } = learner()
  go(1, 4)
  expect([go(7, 1), byShortcut(7)]).toEqual([[0], undefined])
  expect([go(7, 3), byShortcut(7), byShortcut(1)]).toEqual([[0, 0, 0], 0, 2])
})

test('where code may not be made from text, every step is taken the long way', () => {
  vi.stubGlobal('Function', function refused() {
    throw new EvalError('against the policy of this page')
  })
  const { go, byShortcut } = learner()
  expect([go(1, 6), byShortcut(1)]).toEqual([[2, 2, 2, 2, 2, 2], undefined])
})
