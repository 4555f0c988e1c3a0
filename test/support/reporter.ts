/**
 * The Vitest reporter for `npm test`. It prints failures in full, the reasons for skips and a final `N passed, N failed`
 * line, and on a terminal the progress. A run of more than 20 files also lists those that cost the most CPU.
 * `ORRERY_MACHINE_COVERAGE=1` adds each machine's coverage, and `ORRERY_FAILURE_LOG` names a file to which the start of
 * each failure is appended.
 */

import { appendFileSync } from 'node:fs'
import { basename } from 'node:path'
import type { SerializedError, TestCase, TestModule, TestModuleState, TestRunEndReason } from 'vitest/node'
import { DefaultReporter } from 'vitest/node'
import type { Cost } from './cost.ts'
import type { CoverageReport } from './machine-coverage.ts'

/** The task metadata set by `expectFullCoverage` and by the cluster coverage test. */
interface CoverageMeta {
  readonly chart?: string
  readonly covered?: CoverageReport
  readonly clusterRuns?: Readonly<Record<string, CoverageReport>>
}

const LONG_FILE_MS = 10_000
const COSTLIEST_FILE_COUNT = 20
const COLUMN_WIDTH = 11
const MAX_LOGGED_ERROR_LENGTH = 1_500

export default class Reporter extends DefaultReporter {
  /** Files that take long are listed too, so that a CI log shows progress. */
  protected override printTestModule(module: TestModule): void {
    if (module.state() === 'failed' || isLong(module)) super.printTestModule(module)
  }

  /** Lists a test only if it has failed, and not for being slow. */
  protected override printTestCase(state: TestModuleState, test: TestCase): void {
    if (test.result().state === 'failed') super.printTestCase(state, test)
  }

  override onTestRunEnd(
    modules: readonly TestModule[],
    errors: readonly SerializedError[],
    reason: TestRunEndReason,
  ): void {
    super.onTestRunEnd(modules as TestModule[], errors as SerializedError[], reason)
    const tests = modules.flatMap((module) => [...module.children.allTests()])
    const coverage = process.env['ORRERY_MACHINE_COVERAGE'] ? formatMachineCoverage(tests) : []
    for (const line of [...coverage, ...formatCostliestFiles(modules), ...formatSkips(tests)]) this.log(line)
    const otherFailures = modules.filter((module) => failedOutsideTests(module)).length
    this.log(formatSummary(tests, otherFailures + errors.length))
    const failureLog = process.env['ORRERY_FAILURE_LOG']
    if (failureLog) appendFileSync(failureLog, formatFailures(modules, errors))
  }
}

const isLong = (module: TestModule): boolean => getDurationMs(module) > LONG_FILE_MS

/** Includes the import of the file, during which many files boot a cluster or install the package. */
function getDurationMs(module: TestModule): number {
  const { collectDuration, duration } = module.diagnostic()
  return collectDuration + duration
}

/** A file that could not be imported has no recorded cost. */
const getCost = (module: TestModule): Cost => module.meta().cost ?? { cpuMs: 0, steps: 0 }

function formatCostliestFiles(modules: readonly TestModule[]): string[] {
  if (modules.length <= COSTLIEST_FILE_COUNT) return []
  const costliest = modules.toSorted((a, b) => getCost(b).cpuMs - getCost(a).cpuMs).slice(0, COSTLIEST_FILE_COUNT)
  return [
    formatColumns(['CPU', 'Duration', 'Steps'], 'Costliest files'),
    ...costliest.map((module) => formatTotalCost([module], module.relativeModuleId)),
    formatTotalCost(modules, `all ${modules.length} files`),
  ]
}

function formatTotalCost(modules: readonly TestModule[], name: string): string {
  const sum = (read: (module: TestModule) => number): number => modules.reduce((total, each) => total + read(each), 0)
  const formatSeconds = (ms: number): string => `${(ms / 1_000).toFixed(1)}s`
  const cpu = formatSeconds(sum((module) => getCost(module).cpuMs))
  const steps = sum((module) => getCost(module).steps).toLocaleString('en-US')
  return formatColumns([cpu, formatSeconds(sum(getDurationMs)), steps], name)
}

const formatColumns = (numbers: readonly string[], name: string): string =>
  `${numbers.map((number) => number.padStart(COLUMN_WIDTH)).join('')}  ${name}`

/** Returns whether a file failed without a failing test, for example on import or in a hook. */
const failedOutsideTests = (module: TestModule): boolean =>
  module.state() === 'failed' && ![...module.children.allTests()].some((test) => test.result().state === 'failed')

function formatFailures(modules: readonly TestModule[], unhandledErrors: readonly SerializedError[]): string {
  const format = (place: string, errors: readonly SerializedError[] = []): string[] =>
    errors.map(({ message, stack }) => `FAIL ${place}\n${(stack || message).slice(0, MAX_LOGGED_ERROR_LENGTH)}\n`)
  const failures = modules.flatMap((module) => {
    const file = module.relativeModuleId
    const ofSuites = [...module.children.allSuites()].flatMap((suite) =>
      format(`${file} > ${suite.fullName}`, suite.errors()),
    )
    const ofTests = [...module.children.allTests('failed')].flatMap((test) =>
      format(`${file} > ${test.fullName}`, test.result().errors),
    )
    return [...format(file, module.errors()), ...ofSuites, ...ofTests]
  })
  return [...failures, ...format('outside the tests', unhandledErrors)].join('')
}

function formatSummary(tests: readonly TestCase[], otherFailures: number): string {
  const count = (state: string): number => tests.filter((test) => test.result().state === state).length
  const skipped = count('skipped')
  const suffix = skipped === 0 ? '' : `, ${skipped} skipped`
  return `${count('passed')} passed, ${count('failed') + otherFailures} failed${suffix}`
}

/** Returns one line for each reason. */
function formatSkips(tests: readonly TestCase[]): string[] {
  const filesByReason = new Map<string, string[]>()
  for (const test of tests) {
    const result = test.result()
    if (result.state !== 'skipped') continue
    const reason = result.note ?? 'not selected, or left to the soak'
    filesByReason.set(reason, [...(filesByReason.get(reason) ?? []), basename(test.module.moduleId)])
  }
  return [...filesByReason].map(
    ([reason, files]) => `${files.length} skipped: ${reason} (${[...new Set(files)].join(', ')})`,
  )
}

function formatMachineCoverage(tests: readonly TestCase[]): string[] {
  const metas = tests.map((test) => test.meta() as CoverageMeta)
  const clusterRuns = Object.assign({}, ...metas.map((meta) => meta.clusterRuns)) as Record<string, CoverageReport>
  const unitCoverage = new Map<string, CoverageReport>()
  for (const { chart, covered } of metas) {
    if (chart === undefined || covered === undefined) continue
    const best = unitCoverage.get(chart)
    if (best === undefined || best.missing.length > covered.missing.length) unitCoverage.set(chart, covered)
  }
  return [...unitCoverage].map(([chart, covered]) => {
    const clusterCoverage = clusterRuns[chart]
    return `machine ${chart}: tests ${formatCoverage(covered)}${clusterCoverage === undefined ? '' : `; cluster runs alone ${formatCoverage(clusterCoverage)}`}`
  })
}

const formatCoverage = ({ states, transitions }: CoverageReport): string =>
  `${states.taken}/${states.total} states, ${transitions.taken}/${transitions.total} transitions`
