/**
 * Compares the downtime of variants. Each has a range for a workload and an experiment, from its best seed to its
 * worst. One variant has a *gain* over another only where their ranges lie clearly apart, because any smaller
 * difference also occurs between the seeds of one variant.
 */

import { groupBy } from '#actor-model/base/collections'
import { mergeSimulatorAssumptions } from '#api/assumptions/assumption'
import { compareStrings } from '#base/collections/compare'
import { toSeconds } from '../downtime/table.ts'
import type { Downtime, DowntimeExperiment } from '../downtime/types.ts'
import type { ComparisonRow, MeasuredRange, VariantComparison, VariantMeasurement, VariantRange } from './types.ts'

const getName = (id: string): string => id.slice(id.lastIndexOf('/') + 1)

/**
 * Groups the IDs that stand for the same workload. A name is enough if no variant has it twice, so that a Deployment
 * can be compared with a StatefulSet, or one overlay with another in a different namespace.
 */
function pairWorkloads(variants: readonly VariantMeasurement[]): (readonly [string, ...string[]])[] {
  const isAmbiguous = (name: string) =>
    variants.some(({ workloads }) => workloads.filter((id) => getName(id) === name).length > 1)
  const ids = [...new Set(variants.flatMap(({ workloads }) => workloads))].sort(compareStrings)
  return groupBy(ids, (id) => (isAmbiguous(getName(id)) ? id : getName(id)))
}

function toRange(
  measurement: VariantMeasurement,
  ids: readonly string[],
  experiment: DowntimeExperiment,
): VariantRange {
  const { name: variant, workloads, tables, gaps, requested } = measurement
  const id = ids.find((each) => workloads.includes(each))
  if (id === undefined) return { variant, status: 'absent', reason: 'the variant has no such workload' }
  const gap = gaps.find((each) => each.workload === id && (each.experiment ?? experiment) === experiment)
  if (gap !== undefined) return { variant, status: gap.status, reason: gap.reason }
  const values = tables.flatMap((table) => table[id]?.[experiment] ?? [])
  if (values.length < tables.length) return { variant, status: 'untested', reason: 'it had no running pod to disrupt' }
  const sorted = values.toSorted((a, b) => toSeconds(a) - toSeconds(b) || 0)
  const [best, worst] = [sorted[0], sorted.at(-1)] as [Downtime, Downtime]
  return { variant, status: 'measured', best, worst, values, hasRequests: requested.includes(id), gainsOver: [] }
}

export const isMeasured = (range: VariantRange): range is MeasuredRange => range.status === 'measured'

export const isGap = ({ status }: VariantRange): boolean => status === 'failed-start' || status === 'untested'

const getWidthSeconds = ({ best, worst }: MeasuredRange): number =>
  best === worst ? 0 : toSeconds(worst) - toSeconds(best)

/**
 * Among the many rows of an application, two ranges of five seeds sometimes miss each other by chance. The distance
 * between them must therefore exceed the width of the narrower one.
 */
const isClearlyBelow = (range: MeasuredRange, other: MeasuredRange): boolean =>
  toSeconds(range.worst) + Math.min(getWidthSeconds(range), getWidthSeconds(other)) < toSeconds(other.best)

/** A workload without requests shows only a part of its outages, so it can lose against one with requests, but not win. */
const hasGain = (range: MeasuredRange, other: MeasuredRange): boolean =>
  isClearlyBelow(range, other) && (range.hasRequests || !other.hasRequests)

function addGains(ranges: readonly VariantRange[]): VariantRange[] {
  return ranges.map((range) => {
    if (!isMeasured(range)) return range
    const beaten = ranges.filter((other) => isMeasured(other) && hasGain(range, other))
    return { ...range, gainsOver: beaten.map(({ variant }) => variant) }
  })
}

function listRows(
  variants: readonly VariantMeasurement[],
  experiments: readonly DowntimeExperiment[],
): ComparisonRow[] {
  return pairWorkloads(variants).flatMap((ids) =>
    experiments.flatMap((experiment) => {
      // An experiment does not apply to some workloads, as a rollout does not to a Job.
      const applies = ({ tables, gaps }: VariantMeasurement) =>
        tables.some((table) => ids.some((id) => table[id]?.[experiment] !== undefined)) ||
        gaps.some((gap) => ids.includes(gap.workload) && (gap.experiment ?? experiment) === experiment)
      if (!variants.some(applies)) return []
      const ranges = addGains(variants.map((variant) => toRange(variant, ids, experiment)))
      return { workload: ids.length === 1 ? ids[0] : getName(ids[0]), experiment, ranges }
    }),
  )
}

/** Returns how far the variant at `index` is from the best. The earlier numbers matter more. */
function score(rows: readonly ComparisonRow[], index: number): [gaps: number, endless: number, seconds: number] {
  const comparable = rows.filter(({ ranges }) => ranges.some(isMeasured))
  const ranges = comparable.flatMap((row) => row.ranges[index] ?? [])
  const seconds = ranges.filter(isMeasured).flatMap(({ values }) => values.map(toSeconds))
  const finite = seconds.filter(Number.isFinite)
  // Without this, a variant with none of the workloads would have no downtime, and come first.
  const gaps = ranges.some(isMeasured) ? ranges.filter(isGap).length : Infinity
  return [gaps, seconds.length - finite.length, finite.reduce((sum, each) => sum + each, 0)]
}

function findBest(rows: readonly ComparisonRow[], contenders: readonly string[]): string | null {
  const ranges = rows.flatMap((row) => row.ranges).filter(isMeasured)
  const gainsOver = (name: string, other: string) =>
    ranges.some((range) => range.variant === name && range.gainsOver.includes(other))
  const isBest = (name: string) =>
    contenders.every((other) => other === name || gainsOver(name, other)) &&
    !ranges.some((range) => range.gainsOver.includes(name))
  return (contenders.length > 1 && contenders.find(isBest)) || null
}

export function compareVariants(
  measurements: readonly VariantMeasurement[],
  experiments: readonly DowntimeExperiment[],
): VariantComparison {
  const unsorted = listRows(measurements, experiments)
  const ranked = measurements
    .map((measurement, index) => ({ measurement, rank: score(unsorted, index) }))
    .sort(({ rank: a }, { rank: b }) => a[0] - b[0] || a[1] - b[1] || a[2] - b[2])
  const variants = ranked.map(({ measurement }) => measurement)
  const rows = listRows(variants, experiments)
  const contenders = ranked.filter(({ rank: [gaps] }) => gaps === 0).map(({ measurement }) => measurement.name)
  return {
    complete: contenders.length === variants.length && !rows.some(({ ranges }) => ranges.some(isGap)),
    variants: variants.map(({ name, seeds }) => ({ name, seeds })),
    best: findBest(rows, contenders),
    rows,
    assumptions: mergeSimulatorAssumptions(variants.flatMap(({ assumptions }) => assumptions)),
  }
}
