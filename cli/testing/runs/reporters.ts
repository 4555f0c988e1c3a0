/** The reporter flags of every command that has a verdict, and the JUnit and Markdown reports of a list of tests. */

import { stripVTControlCharacters } from 'node:util'
import type { Command, CommandUnknownOpts, OptionValues } from '@commander-js/extra-typings'
import type { AnyStateMachine } from 'xstate'
import { formatSimulatedTime } from '#actor-model/options/duration'
import { mergeSimulatorAssumptions } from '#api/assumptions/assumption'
import { formatSimulatorAssumptions } from '#runtime/cluster-state/queries/assumptions'
import { REDACTED } from '#runtime/inspection/redaction/redact'
import { type Diagnostic, formatMessage, type Verdict } from '#runtime/testing/engine/verdict'
import { filterText } from '../../output/filter.ts'
import { formatJunitSuites, type TestCase } from '../../output/junit.ts'
import { escapeText, formatComment, formatDetails } from '../../output/markdown.ts'
import { assertSafeOutputs, removeStaleOutputs } from '../../output/overwrite.ts'
import { writeReportFile } from '../../output/report-files.ts'
import { formatDiagnostic, formatWarningLines } from '../../output/sections.ts'
import type { TestScope } from '../../output/test-scope.ts'
import { formatFailure } from './verdict.ts'

export interface ReporterFlags {
  readonly json?: boolean | undefined
  readonly junit?: string | undefined
  readonly markdown?: string | undefined
  readonly report?: string | undefined
}

export interface ReportedTest {
  readonly name: string
  /** What was checked, such as `20 runs, 1 condition`. */
  readonly summary: string
  /** A table of the faults that the search has and has not tried. */
  readonly coverage?: string
  readonly verdict: Verdict
  /** False if there was nothing to check, so that a verdict without failures is not a pass. Default: true. */
  readonly checked?: boolean
  /**
   * Returns the commands that replay `failure`, or by default the inconclusive run. Absent if nothing was simulated.
   */
  formatReplay?(failure?: Diagnostic): readonly string[]
}

const STATUSES_WORST_FIRST = ['failed', 'inconclusive', 'unchecked', 'passed'] as const
const JUNIT_ELEMENTS = { failed: 'failure', inconclusive: 'error', unchecked: 'skipped', passed: 'system-out' } as const
const REPLAY_TOKEN = /(?<= )orrery1\.[\w-]+(?= |$)/g

export const addReporterFlags = <Args extends unknown[], Flags extends OptionValues>(command: Command<Args, Flags>) =>
  command
    .option('--json', 'print the result as JSON')
    .option('--junit <file>', 'write the result as JUnit XML')
    .option('--markdown <file>', 'write a summary for a comment on a pull request')
    .option('--report <file>', 'write a report as one HTML file')

/** Removes the report files of an earlier command, so that CI cannot publish them if this command ends early. */
export function removeStaleReports(command: CommandUnknownOpts): void {
  const { log, report, junit, sarif, markdown } = command.opts() as Record<string, string | undefined>
  const reports = { report, junit, sarif, markdown }
  assertSafeOutputs({ log, ...reports }, command.args)
  removeStaleOutputs(reports, command.args)
}

/** Filters a test with its own redactor, before it joins other tests in a report. */
export const filterReportedTest = (scope: TestScope, { formatReplay, ...data }: ReportedTest): ReportedTest => ({
  ...scope.filter(data),
  ...(formatReplay && { formatReplay: scope.bind(formatReplay) }),
})

/** Writes the files that `--junit` and `--markdown` ask for. */
export function writeTestReports(command: string, flags: ReporterFlags, tests: readonly ReportedTest[]): void {
  if (flags.junit !== undefined)
    writeReportFile(flags.junit, formatJunitSuites(command, new Map([[command, tests.map(toTestCase)]])), 'xml')
  if (flags.markdown !== undefined) writeReportFile(flags.markdown, formatMarkdown(command, tests), 'markdown')
}

/** Writes the `--report` of a test that has no simulated run to inspect: its printed result above its statechart. */
export async function writeStatechartReport(
  { report }: ReporterFlags,
  machine: AnyStateMachine,
  lines: readonly string[],
): Promise<void> {
  if (report === undefined) return
  const { renderStatechartHtml } = await import('../../output/statechart-html.ts')
  const preface = stripVTControlCharacters(lines.map(filterText).join('\n'))
  writeReportFile(report, await renderStatechartHtml(machine, { statechart: true }, preface), 'html')
}

const getStatus = ({ verdict, checked = true }: ReportedTest) => (verdict.ok && !checked ? 'unchecked' : verdict.status)

/** Lists a test's failures with their replay commands. Without failures, gives the first reason it is inconclusive. */
function listProblems({ name, verdict, formatReplay }: ReportedTest) {
  // The command of `orrery replay` repeats its arguments, and a token among them may hold Secrets.
  const getCommands = (failure?: Diagnostic) =>
    (formatReplay?.(failure) ?? []).map((line) => line.replaceAll(REPLAY_TOKEN, REDACTED))
  if (verdict.failures.length === 0)
    return verdict.inconclusive.slice(0, 1).map(({ message }) => ({ message, lines: getCommands() }))
  return verdict.failures.map((failure) => {
    const [_heading, ...details] = formatFailure(name, failure)
    const time = formatReplay ? [`  Seed ${failure.seed}, at ${formatSimulatedTime(failure.atMs)}`] : []
    // The commands come before the details, which Markdown may cut short.
    return { message: failure.message, lines: [...time, ...getCommands(failure), ...details] }
  })
}

function toTestCase(test: ReportedTest): TestCase {
  const { name, summary, verdict } = test
  const problems = listProblems(test)
  const text = [
    summary,
    ...(test.coverage === undefined ? [] : [test.coverage]),
    ...verdict.inconclusive.map((reason) => `Not checked: ${formatDiagnostic(reason)}`),
    ...problems.flatMap(({ lines }) => lines),
    ...verdict.warnings.flatMap(formatWarningLines),
    ...(verdict.assumptions.length > 0 ? ['Assumptions:', ...formatSimulatorAssumptions(verdict.assumptions)] : []),
  ].join('\n')
  return { name, element: JUNIT_ELEMENTS[getStatus(test)], message: problems[0]?.message ?? summary, text }
}

const formatMarkdownProblems = (test: ReportedTest): string[] =>
  listProblems(test).map(({ message, lines }) => {
    const heading = `**${getStatus(test).toUpperCase()}** ${escapeText(`${test.name}: ${message}`)}`
    return lines.length === 0 ? heading : `${heading}\n\n${formatDetails('Details', lines)}`
  })

function formatMarkdown(command: string, tests: readonly ReportedTest[]): string {
  const ranked = STATUSES_WORST_FIRST.flatMap((status) => tests.filter((test) => getStatus(test) === status))
  const listRemarks = (field: 'inconclusive' | 'warnings', format: typeof formatDiagnostic) =>
    ranked.flatMap(({ name, verdict }) => verdict[field].map((remark) => `${name}: ${format(remark)}`))
  const coverage = ranked.flatMap((test) => (test.coverage === undefined ? [] : [test.name, test.coverage]))
  return formatComment({
    command,
    status: ranked[0] ? getStatus(ranked[0]) : 'unchecked',
    introduction: [],
    entries: ranked.flatMap(formatMarkdownProblems),
    coverage,
    sections: [
      { title: 'Tests', items: ranked.map((test) => `${getStatus(test)}: ${test.name} (${test.summary})`) },
      { title: 'Not checked', items: listRemarks('inconclusive', formatDiagnostic) },
      {
        title: 'Warnings',
        items: listRemarks('warnings', formatMessage),
        subitems: ranked.flatMap(({ verdict }) => verdict.warnings.map(({ details }) => details)),
      },
    ],
    assumptions: mergeSimulatorAssumptions(tests.flatMap(({ verdict }) => verdict.assumptions)),
  })
}
