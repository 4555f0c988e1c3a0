/** `orrery compare`: measures the downtime of the config file's variants. */

import { type CommandUnknownOpts, InvalidArgumentError } from '@commander-js/extra-typings'
import { DOWNTIME_EXPERIMENTS } from '#runtime/manifest-check/downtime/table'
import type { DowntimeExperiment } from '#runtime/manifest-check/downtime/types'
import { renderComparisonPage } from '../check/compare/page.ts'
import { formatComparison } from '../check/compare/text.ts'
import { runComparison } from '../check/compare/variants.ts'
import { toRelativePath } from '../common/confine.ts'
import { EXIT_CODES } from '../common/errors.ts'
import { addFlags, createCommandWithInputFlags } from '../input/options.ts'
import { writeReportFile } from '../output/report-files.ts'
import { printJson, printLine } from '../output/terminal.ts'
import { createRunnerFlags, rejectWorkersWithQueue } from '../testing/jobs/options.ts'
import { removeStaleReports } from '../testing/runs/reporters.ts'

function parseExperiments(text: string, previous: readonly DowntimeExperiment[] = []): readonly DowntimeExperiment[] {
  const names = text.split(',')
  if (!names.every((name) => DOWNTIME_EXPERIMENTS.some((each) => each === name)))
    throw new InvalidArgumentError(`Expected some of ${DOWNTIME_EXPERIMENTS.join(', ')}.`)
  return DOWNTIME_EXPERIMENTS.filter((name) => previous.includes(name) || names.includes(name))
}

function prepareCommand(command: CommandUnknownOpts): void {
  removeStaleReports(command)
  rejectWorkersWithQueue(command)
}

export const compareCommand = () =>
  addFlags(createCommandWithInputFlags('compare', prepareCommand), createRunnerFlags())
    .option(
      '--experiment <names>',
      `the experiments in which to measure downtime, separated by commas (default: all): ${DOWNTIME_EXPERIMENTS.join(', ')}`,
      parseExperiments,
    )
    .option('--json', 'print the result as JSON')
    .option('--report <file>', 'write a report with a plot of the ranges, as one HTML file')
    .option('--verbose', 'print everything that the simulator assumed')
    .action(async (flags) => {
      const comparison = await runComparison(flags, flags.experiment ?? DOWNTIME_EXPERIMENTS)
      // An incomplete comparison has the exit code of an inconclusive check.
      process.exitCode = comparison.complete ? EXIT_CODES.success : EXIT_CODES.invalidInput
      if (flags.json) printJson(comparison)
      else for (const line of formatComparison(comparison, flags.verbose === true)) printLine(line)
      if (flags.report === undefined) return
      const isWritten = writeReportFile(flags.report, renderComparisonPage(comparison), 'html')
      if (isWritten && !flags.json) printLine(`  Report: ${toRelativePath(flags.report)}`)
    })
