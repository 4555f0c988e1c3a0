/** Joins the reports of environments that were checked in clusters of their own. */
import { groupBy } from '#base/collections/group-by'
import { getCauseKey } from '#check/change/compare-with-base'
import type { CheckStatus } from '#check/types'
import type { ReportedCheck } from './types.ts'

const STATUSES_WORST_FIRST: readonly CheckStatus[] = ['error', 'warning', 'untested', 'down', 'passed', 'not-run']

/** Keeps the status of the first report. What several reports have in common is listed once. */
export function mergeReports(first: ReportedCheck, others: readonly ReportedCheck[]): ReportedCheck {
  if (others.length === 0) return first
  const group = <T>(list: (report: ReportedCheck) => readonly T[], getKey: (item: T) => string) =>
    groupBy([first, ...others].flatMap(list), getKey)
  const join = <T>(list: (report: ReportedCheck) => readonly T[], getKey: (item: T) => string = JSON.stringify) =>
    group(list, getKey).map(([item]) => item)
  const experiments = group(
    (each) => each.experiments,
    ({ name }) => name,
  ).map((all) => {
    const runs = all.reduce((sum, each) => sum + each.runs, 0)
    return { name: all[0].name, runs, passed: runs === 0 ? null : all.every(({ passed }) => passed !== false) }
  })
  const workloads = group(
    (each) => each.workloads,
    ({ object }) => object,
  ).map((rows) => {
    const cells = experiments.map(({ name }) => [
      name,
      STATUSES_WORST_FIRST.find((status) => rows.some(({ results }) => results[name] === status)),
    ])
    return { object: rows[0].object, results: Object.fromEntries(cells) }
  })
  const isSkippedEverywhere = (id: string) =>
    [first, ...others].every(
      (each) =>
        each.base?.skipped.includes(id) || ![...each.workloads, ...each.changes].some(({ object }) => object === id),
    )
  const problems = join((each) => each.base?.problems ?? [])
  const skipped = join((each) => each.base?.skipped ?? []).filter(isSkippedEverywhere)
  return {
    ...first,
    base: { problems, skipped },
    experiments,
    workloads,
    findings: join(
      (each) => each.findings,
      (each) => `${getCauseKey(each)} ${each.status} ${each.severity}`,
    ),
    suppressed: join((each) => each.suppressed, getCauseKey),
    fixed: join((each) => each.fixed, getCauseKey),
    changes: join((each) => each.changes),
    measurements: join((each) => each.measurements),
    untested: join((each) => each.untested),
    failures: join((each) => each.failures),
    inconclusive: join((each) => each.inconclusive),
    warnings: join((each) => each.warnings),
    assumptions: join((each) => each.assumptions),
  }
}
