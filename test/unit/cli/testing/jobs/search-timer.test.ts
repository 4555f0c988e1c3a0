import { expect, onTestFinished, test, vi } from 'vitest'
import { SearchTimer } from '#cli/testing/jobs/search-timer'
import type { Fault } from '#runtime/faults/kinds'
import { createDiagnostic, createRunResult, type Diagnostic } from '#runtime/testing/engine/verdict'

/** Each run takes a second of a budget of a minute. */
function createSearch(minAnnouncedMs = 0) {
  const stderr = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  onTestFinished(() => stderr.mockRestore())
  let nowMs = 0
  const timer = new SearchTimer(60_000, { now: () => nowMs, minAnnouncedMs })
  const job = { seed: 1, faults: [{ kind: 'crash' } as Fault] }
  function countRuns(planned: number, searchesLeft: number, failures: Diagnostic[] = []): number {
    timer.startSearch('script', searchesLeft)
    timer.notePlan(Array.from({ length: planned }, () => job))
    let runs = 0
    for (; runs < planned && !timer.isOver(); runs++) {
      nowMs += 1_000
      timer.noteResult({ job, result: createRunResult({ failures }) })
    }
    return runs
  }
  return { countRuns, stderr, timer, spend: (ms: number) => (nowMs += ms) }
}

test('searches share the time that is left, and none starts a fault after it', () => {
  const { countRuns, stderr } = createSearch()
  expect([countRuns(10, 3), countRuns(300, 2), countRuns(300, 1), countRuns(300, 1)]).toEqual([10, 25, 25, 0])
  expect(stderr.mock.calls.slice(0, 2).map(([line]) => line)).toEqual([
    'script: 10 runs with one fault, about 10s on 1 worker\n',
    'script: 300 runs with one fault, about 5m on 1 worker; the budget allows about 25\n',
  ])
})

test('the runs without faults count, and may take the share of a later search until a fault has run', () => {
  const { timer, spend } = createSearch()
  timer.startSearch('script', 3)
  spend(59_999)
  expect([timer.isOver(), timer.getHints()?.timeLeftMs]).toEqual([false, 1])
  spend(1)
  expect(timer.isOver()).toBe(true)
})

test("what an operator's script has learned and tried is passed on", () => {
  const { timer, countRuns } = createSearch()
  const learned = { script: 'create', kinds: '', samples: [], calibration: {} }
  timer.noteResult({
    job: { seed: 1 },
    result: createRunResult({}),
    found: { referenceRun: { learned }, nextFaults: [{ kind: 'downtime' }] },
  })
  countRuns(2, 2)
  expect(timer.getHints()).toMatchObject({
    learned: [learned],
    earlierFaults: { triedKinds: ['crash', 'crash'], points: [expect.stringContaining('downtime')] },
  })
})

test('random runs leave the budget to the fault points of a later search', () => {
  const { timer, countRuns, spend } = createSearch()
  expect(countRuns(300, 2)).toBe(30)
  const job = { seed: 1, part: 'random' } as const
  timer.notePlan([job])
  spend(100_000)
  timer.noteResult({ job, result: createRunResult({}) })
  expect(countRuns(300, 1)).toBe(30)
})

test('time is set aside to confirm a finding', () => {
  const failure = createDiagnostic({ kind: 'always', property: 'safe', message: '' })
  expect(createSearch().countRuns(300, 1, [failure])).toBe(57)
})

test.each([
  [9, 0],
  [10, 1],
])('a search of %i seconds prints %i estimates if only ten seconds are worth one', (runs, estimates) => {
  const { countRuns, stderr } = createSearch(10_000)
  countRuns(runs, 1)
  expect(stderr).toHaveBeenCalledTimes(estimates)
})
