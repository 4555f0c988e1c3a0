/** Turns the verdicts of a model into the outcomes of its test cases. */

import { relative } from 'node:path'
import type { RunnerTask } from 'vitest'
import type { AnyStateMachine } from 'xstate'
import { recordCluster } from '#on-demand/cli/input/config'
import { describeModelRun } from '#on-demand/cli/testing/runs/model-run'
import { type RecordedModelRun, type RunRecording, recordModelPath } from '#on-demand/cli/testing/runs/recording-setup'
import { getDiagnosticKey, type Verdict } from '#runtime/testing/engine/verdict'
import { listEventKeys } from '#runtime/testing/model/paths/path'
import { describeSkippedMidTimerPath } from '#runtime/testing/model/planning/mid-timer-paths'
import { endRepeatedCase } from '#runtime/testing/model/repeated-failures'
import type { PathOutcome } from '#runtime/testing/model/running/path-run'
import type { JudgedCase } from '#runtime/testing/model/test-model'
import { filterText } from '../../output/filter.ts'
import { formatWarningsAndUnchecked } from '../../testing/runs/verdict.ts'
import { countEarlierWithSameName } from '../../testing/test-files/tasks.ts'
import { printTestNotes } from './notes.ts'
import { assertVerdict } from './report.ts'

/** @param task The case, if the framework is vitest. @throws {Error} With the report, unless the verdict is a pass. */
export type AssertModelVerdict = (judged: JudgedCase, task: RunnerTask | undefined) => Promise<void>

/** Creates the assertion for a model's test cases. They share steps, so each warning is printed once. */
export function createModelAssertion(machine: AnyStateMachine): AssertModelVerdict {
  const name = machine.id
  const shownWarnings = new Set<string>()
  const omitShownWarnings = <V extends Verdict>(verdict: V): V => {
    const warnings = verdict.warnings.filter((each) => !shownWarnings.has(getDiagnosticKey(each)))
    for (const each of warnings) shownWarnings.add(getDiagnosticKey(each))
    return { ...verdict, warnings }
  }
  return async (judged, task) => {
    // Node.js's test runner has no task, and runs each test file as the main module of a process.
    const file = task?.file?.filepath ?? process.argv[1] ?? ''
    if ('repeated' in judged) {
      const { note, skip } = judged.repeated
      const lines = judged.verdict ? formatWarningsAndUnchecked(omitShownWarnings(judged.verdict), 'none') : []
      // A reporter shows the note of a skipped case on one line, if at all.
      if (skip !== undefined) printTestNotes(file, name, lines)
      return endRepeatedCase({ note: filterText(note), skip }, skip === undefined ? filterText(lines.join('\n')) : '')
    }
    const { verdict, failed, runner } = judged
    const { skippedWalks, skippedMidTimerPaths = [], slowProbe } = verdict.coverage
    const skipped = skippedMidTimerPaths.map(describeSkippedMidTimerPath)
    if (verdict.ok && skippedWalks !== undefined) skipped.unshift(`The random walks were skipped. ${skippedWalks}`)
    printTestNotes(file, name, [...skipped, ...(slowProbe === undefined ? [] : [slowProbe])])
    // Each case that passes on a real cluster says so, which must not read like the verdict of the whole model.
    const title = verdict.realCluster && task ? task.name : name
    await assertVerdict({ name: title, file }, omitShownWarnings(verdict), (failure) => {
      if (failed?.cluster === undefined) return { error: failed?.error, isSimulation: failed?.simulation !== undefined }
      const { cluster, error } = failed
      const recorded = describeModelRun(runner, failed, failure)
      return { error, cluster, recording: recordFailedPath(machine, { ...failed, cluster }, recorded, task) }
    })
  }
}

/** Records a failed path. Only vitest's `task` names the test file, which a replay needs to evaluate the conditions. */
function recordFailedPath(
  machine: AnyStateMachine,
  { cluster, path, result, faults }: PathOutcome & Required<Pick<PathOutcome, 'cluster'>>,
  recorded: RecordedModelRun,
  task: RunnerTask | undefined,
): RunRecording {
  if (task?.file === undefined) return { ...recordCluster(cluster), ...recorded }
  const testCase = { name: task.name, index: countEarlierWithSameName(task) }
  const file = relative(process.cwd(), task.file.filepath)
  const run = { events: listEventKeys(path), ...(faults && { faults: result.faults }) }
  return recordModelPath(cluster, { kind: 'model', file, name: machine.id, testCase, ...run }, recorded)
}
