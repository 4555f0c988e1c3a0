/** Joins the reports of environments that were checked in clusters of their own. */

import { groupBy, uniqueBy } from '#actor-model/base/collections'
import { getCauseKey } from '#runtime/manifest-check/change/compare-with-base'
import type { CheckStatus } from '#runtime/manifest-check/types'
import type { ReportedCheck } from './types.ts'

const STATUSES_WORST_FIRST: readonly CheckStatus[] = ['error', 'warning', 'untested', 'down', 'passed', 'not-run']

type ListKey = keyof { [Key in keyof ReportedCheck as ReportedCheck[Key] extends readonly unknown[] ? Key : never]: 0 }

const distinct = <T>(items: readonly T[], getKey: (item: T) => string = JSON.stringify): T[] => uniqueBy(items, getKey)

/** Keeps the status of the first report. What several reports have in common is listed once. */
export function mergeReports(first: ReportedCheck, others: readonly ReportedCheck[]): ReportedCheck {
  if (others.length === 0) return first
  const reports = [first, ...others]
  const collect = <Key extends ListKey>(key: Key) => reports.flatMap<ReportedCheck[Key][number]>((each) => each[key])
  const experiments = groupBy(collect('experiments'), ({ name }) => name).map((all) => {
    const runs = all.reduce((sum, each) => sum + each.runs, 0)
    return { name: all[0].name, runs, passed: runs === 0 ? null : all.every(({ passed }) => passed !== false) }
  })
  const workloads = groupBy(collect('workloads'), ({ object }) => object).map((rows) => {
    const cells = experiments.map(({ name }) => [
      name,
      STATUSES_WORST_FIRST.find((status) => rows.some(({ results }) => results[name] === status)),
    ])
    return { object: rows[0].object, results: Object.fromEntries(cells) }
  })
  const isSkippedEverywhere = (id: string) =>
    reports.every(
      (each) =>
        each.base?.skipped.includes(id) || ![...each.workloads, ...each.changes].some(({ object }) => object === id),
    )
  const problems = distinct(reports.flatMap(({ base }) => base?.problems ?? []))
  const skipped = distinct(reports.flatMap(({ base }) => base?.skipped ?? [])).filter(isSkippedEverywhere)
  return {
    ...first,
    base: { problems, skipped },
    experiments,
    workloads,
    findings: distinct(collect('findings'), (each) => `${getCauseKey(each)} ${each.status} ${each.severity}`),
    suppressed: distinct(collect('suppressed'), getCauseKey),
    fixed: distinct(collect('fixed'), getCauseKey),
    changes: distinct(collect('changes')),
    measurements: distinct(collect('measurements')),
    untested: distinct(collect('untested')),
    failures: distinct(collect('failures')),
    inconclusive: distinct(collect('inconclusive')),
    warnings: distinct(collect('warnings')),
    assumptions: distinct(collect('assumptions')),
  }
}
