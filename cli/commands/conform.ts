/** `orrery conform`: checks that the objects in a real cluster's watch log follow a state machine. */

import { Command } from '@commander-js/extra-typings'
import type { AnyStateMachine } from 'xstate'
import { formatRfc3339 } from '#base/time/time'
import { StateTracker } from '#runtime/inspection/lifecycle/history'
import { findKindMismatch } from '#runtime/inspection/lifecycle/machines'
import type { StateFunction } from '#runtime/inspection/lifecycle/states'
import {
  createDiagnostic,
  createRunResult,
  createWarning,
  type Diagnostic,
  judge,
} from '#runtime/testing/engine/verdict'
import { ConformanceChecker } from '#runtime/testing/lifecycle/conformance'
import { InvalidInputError } from '../common/errors.ts'
import { isModulePath } from '../input/import-module.ts'
import { formatLogName, readWatchLog } from '../input/watch-log.ts'
import { toSingleLine } from '../output/filter.ts'
import { colorize, pluralize, printJson, printLine } from '../output/terminal.ts'
import {
  addReporterFlags,
  removeStaleReports,
  writeStatechartReport,
  writeTestReports,
} from '../testing/runs/reporters.ts'
import { formatVerdict, formatWarningsAndUnchecked, getExitCode } from '../testing/runs/verdict.ts'
import { loadMachine } from '../testing/test-files/machine.ts'
import { createStateOption, importStateFunction, loadStateFunction } from '../testing/test-files/state-function.ts'

export const conformCommand = () =>
  addReporterFlags(new Command('conform'))
    .hook('preAction', removeStaleReports)
    .argument(
      '<machine>',
      'the state machine that the objects must follow: pod-lifecycle, node-lifecycle, job-lifecycle, claim-lifecycle, or your own in FILE.ts[#export] or FILE.json',
    )
    .argument('<file>', 'the output of kubectl get KIND --watch --output-watch-events -o json, or - for standard input')
    .addOption(createStateOption())
    .action(async (name, file, flags) => {
      const machine = await loadMachine(name, { preference: 'lifecycle' })
      const [path = ''] = name.split('#')
      const state =
        (await loadStateFunction(flags.state)) ?? (isModulePath(path) ? await importStateFunction(path) : undefined)
      const verdict = await checkWatchLog(machine, file, state)
      const exitCode = getExitCode(verdict)
      process.exitCode = exitCode
      const { events, transitions } = verdict.coverage
      const summary = `${pluralize(transitions, 'transition')} in ${pluralize(events, 'event')}, checked against ${machine.id}`
      const lines = [
        ...formatWarningsAndUnchecked(verdict),
        ...verdict.failures.map(formatViolation),
        `${formatVerdict(exitCode)}  ${summary}`,
      ]
      if (flags.json) printJson(verdict)
      else for (const line of lines) printLine(line)
      writeTestReports('conform', flags, [{ name: formatLogName(file), summary, verdict }])
      await writeStatechartReport(flags, machine, lines)
    })

const formatViolation = ({ message, details }: Diagnostic): string =>
  [`${colorize('red', 'FAIL')}  ${toSingleLine(message)}`, ...details.map(toSingleLine)].join('\n  ')

/** Reports the first object that made each illegal transition. */
async function checkWatchLog(machine: AnyStateMachine, file: string, state: StateFunction | undefined) {
  const checker = new ConformanceChecker(machine, formatRfc3339)
  const { property, warning } = checker
  const violations = new Map<string, { readonly first: Diagnostic; readonly location: string; count: number }>()
  const inconclusive: Diagnostic[] = []
  const tracker = new StateTracker(state)
  let events = 0
  let kind: string | undefined
  for await (const entry of readWatchLog(file)) {
    const location = `${formatLogName(file)}:${entry.line}`
    if ('gap' in entry) {
      const message = `${location}: ${entry.gap}; transitions may be missing`
      inconclusive.push(createDiagnostic({ kind: 'coverage', property: 'complete history', message }))
      continue
    }
    const { object } = entry.version
    events++
    kind ??= object.kind
    if (object.kind !== kind)
      throw new InvalidInputError(`${location}: a ${object.kind} in a log of ${kind} objects; watch one kind per file`)
    const mismatch = state === undefined ? findKindMismatch(machine, kind) : undefined
    if (mismatch !== undefined) throw new InvalidInputError(`${location}: ${mismatch}; name another machine or log`)
    for (const change of tracker.add(entry.version)) {
      const violation = checker.check(change)
      if (violation === undefined) continue
      const first = createDiagnostic({ ...violation.diagnostic, atMs: change.atMs ?? 0 })
      const tally = violations.getOrInsertComputed(violation.summary, () => ({ first, location, count: 0 }))
      tally.count++
    }
  }
  const failures = [...violations.values()].map(({ first, location, count }) => ({
    ...first,
    details: [...first.details, `At ${location}${count > 1 ? `, the first of ${count}` : ''}`],
  }))
  if (checker.checked === 0 && failures.length === 0) {
    const reason = kind === undefined ? 'has no objects' : `shows no ${kind} that changed its state`
    const message = `${formatLogName(file)} ${reason}, so nothing was checked`
    inconclusive.push(createDiagnostic({ kind: 'coverage', property, message }))
  }
  const warnings = warning === undefined ? [] : [createWarning(warning)]
  const verdict = judge([createRunResult({ failures, inconclusive, warnings, conditions: 1 })])
  return { ...verdict, coverage: { ...verdict.coverage, events, transitions: checker.checked } }
}
