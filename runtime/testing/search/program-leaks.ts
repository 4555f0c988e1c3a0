/**
 * Finds the user's Node.js programs that depend on something outside the simulation, whose runs would not be
 * repeatable. Such a dependence is called a leak. To find one, an instance of the program is rebuilt: a new instance
 * gets the logged inputs of the old one, and must produce the same effects.
 */

import { UNREPEATABLE_PROGRAM_ADVICE } from '#api/assumptions/features'
import { InputLog } from '#machines/container/node-process/input-log'
import type { FinishedRun } from '../engine/run.ts'
import type { Task } from '../engine/task.ts'
import { createDiagnostic, makeInconclusive } from '../engine/verdict.ts'

/** The hashes of the programs that each search has rebuilt on this thread. */
const rebuiltPrograms = new WeakMap<object, Set<string>>()

/**
 * Performs one run of a search, and rebuilds the busiest instance of each program that the search has not rebuilt yet.
 * The run is inconclusive if that instance does not repeat its effects.
 */
export function* runWithLeakCheck<Run extends FinishedRun>(search: object, task: Task<Run>): Task<Run> {
  const rebuilt = rebuiltPrograms.getOrInsertComputed(search, () => new Set())
  const longestLogs = new Map<string, InputLog>()
  const stopObserving = InputLog.observe((log) => {
    const { hash } = log.program
    if (!rebuilt.has(hash) && log.length > (longestLogs.get(hash)?.length ?? 0)) longestLogs.set(hash, log)
  })
  let run: Run
  try {
    run = yield* task
  } finally {
    stopObserving()
  }
  const reasons = [...longestLogs].flatMap(([hash, log]) => {
    const leak = log.findLeak()
    if (leak === undefined) {
      rebuilt.add(hash)
      return []
    }
    const message = `the program ${leak}. ${UNREPEATABLE_PROGRAM_ADVICE}`
    return createDiagnostic({
      kind: 'coverage',
      property: `unrepeatable-program ${log.program.name}`,
      seed: run.result.seed,
      message,
    })
  })
  return reasons.length === 0 ? run : { ...run, result: makeInconclusive(run.result, reasons) }
}
