/**
 * Decides to which figure of the baseline each workload is held, and notes the figures that differ without failing the
 * check. A figure is the downtime of one workload in one experiment.
 *
 * A workload is held to its own figure. If it has none, it may be a renamed one: see `pairWithVanished`.
 */

import { groupBy } from '#actor-model/base/collections'
import { compareStrings } from '#base/collections/compare'
import type { ExperimentName } from '#runtime/cluster/config/check-settings'
import type { RunOutcome } from '../change/compare-with-base.ts'
import { hasGrown } from '../downtime/growth.ts'
import { DOWNTIME_EXPERIMENTS, listWorstRuns, toSeconds } from '../downtime/table.ts'
import type { Downtime, DowntimeExperiment, DowntimeTable } from '../downtime/types.ts'
import { NODE_LOSS_DETECTION_MS } from '../observation/monitor.ts'
import type { Violation } from '../types.ts'
import type { Baseline } from './entries.ts'

/** The objects that a change removes and adds, as `Kind/namespace/name`. */
export interface ChangedObjects {
  readonly removed: readonly string[]
  readonly added: readonly string[]
}

interface Cell {
  readonly object: string
  readonly experiment: DowntimeExperiment
}

interface AcceptedFigure {
  readonly downtime: Downtime
  /** The workload under which the baseline stores the figure. */
  readonly owner: string
  /** Whether the baseline accepts that the operation may never end. The figure then holds only if that warning is wrong. */
  readonly isOpenEnded: boolean
}

/** What the check and the baseline know about one workload in one experiment. */
export interface Figure extends Cell {
  /** Absent if the experiment could not measure the workload. */
  readonly measured?: Downtime | undefined
  readonly isUnavoidable: boolean
  readonly hasError: boolean
  readonly accepted?: AcceptedFigure | undefined
}

/** For each experiment, the causes of the warnings which say that its operation may never end. */
const ENDLESS_CAUSES: Readonly<Partial<Record<DowntimeExperiment, readonly Violation['cause'][]>>> = {
  rollout: ['capacity', 'manual-update', 'multi-attach', 'placement', 'volume-topology'],
  'pod-loss': ['ordered-start'],
}

function findAcceptedFigure(
  { downtime, warnings }: Baseline,
  { object, experiment }: Cell,
): AcceptedFigure | undefined {
  const stored = downtime[object]?.[experiment]
  if (stored === undefined) return undefined
  const isOpenEnded = warnings
    .filter((entry) => entry.object === object && entry.experiments.includes(experiment))
    .some((entry) => ENDLESS_CAUSES[experiment]?.some((cause) => cause === entry.cause))
  return { downtime: stored, owner: object, isOpenEnded }
}

const getLimit = ({ downtime, isOpenEnded }: AcceptedFigure): Downtime =>
  isOpenEnded ? 'until-node-returns' : downtime

const getKind = (id: string): string => id.slice(0, id.indexOf('/'))

/** Sorts the longest downtime first, and an unknown one last. */
function sortByDowntime<Item>(items: readonly Item[], getDowntime: (item: Item) => Downtime | undefined): Item[] {
  const rank = (item: Item): number => Math.min(toSeconds(getDowntime(item) ?? -1), Number.MAX_SAFE_INTEGER)
  return items.toSorted((a, b) => rank(b) - rank(a))
}

/**
 * Gives the figures of vanished workloads to unknown ones of their kind, one to one. The longest are paired first, so
 * a harmless new workload cannot take the place of a renamed one that has become slow. Each experiment is paired on its
 * own, so workloads that have only been renamed pass, however their names and their figures are ordered.
 */
function pairWithVanished(
  unknown: readonly Figure[],
  vanished: readonly string[],
  stored: Baseline,
): Map<Figure, AcceptedFigure | undefined> {
  const groups = groupBy(unknown, ({ object, experiment }) => `${getKind(object)} ${experiment}`)
  return new Map(
    groups.flatMap((group) => {
      const [{ object, experiment }] = group
      const orphans = vanished
        .filter((id) => getKind(id) === getKind(object))
        .flatMap((id) => findAcceptedFigure(stored, { object: id, experiment }) ?? [])
      const longest = sortByDowntime(orphans, getLimit)
      return sortByDowntime(group, ({ measured }) => measured).map((figure, i) => [figure, longest[i]] as const)
    }),
  )
}

interface FigureOptions {
  /** The objects that still exist. */
  readonly existing: readonly string[]
  readonly change?: ChangedObjects | undefined
  readonly errors: readonly { readonly object: string; readonly experiment: ExperimentName }[]
}

/** Lists a figure for each workload on which an experiment of the results has acted, sorted by workload. */
export function listFigures(
  stored: Baseline,
  results: readonly RunOutcome[],
  { existing, change, errors }: FigureOptions,
): Figure[] {
  const worstRuns = listWorstRuns(results, 'own')
  const figures = DOWNTIME_EXPERIMENTS.flatMap((experiment) => {
    const workloads = new Set(results.flatMap((run) => (run.job.experiment === experiment ? run.workloads : [])))
    return [...workloads].map((object): Figure => {
      const isHere = (each: (typeof errors)[number]) => each.object === object && each.experiment === experiment
      const worst = worstRuns.find(isHere)
      return {
        object,
        experiment,
        measured: worst?.own,
        isUnavoidable: worst?.isUnavoidable === true,
        hasError: errors.some(isHere),
        accepted: findAcceptedFigure(stored, { object, experiment }),
      }
    })
  }).sort((a, b) => compareStrings(a.object, b.object))
  const vanished = Object.keys(stored.downtime)
    .filter((id) => !existing.includes(id))
    .filter((id) => change?.removed.includes(id) ?? true)
  const unknown = figures
    .filter(({ object, accepted }) => accepted === undefined && (change?.added.includes(object) ?? true))
    // An old workload lacks a figure for as long as it cannot be measured, as in a blocked drain.
    .filter(({ object, measured }) => measured !== undefined || stored.downtime[object] === undefined)
  const pairs = pairWithVanished(unknown, vanished, stored)
  return figures.map((figure) => ({ ...figure, accepted: figure.accepted ?? pairs.get(figure) }))
}

function tabulate(figures: readonly Figure[], getDowntime: (figure: Figure) => Downtime | undefined): DowntimeTable {
  const table: Record<string, DowntimeTable[string]> = {}
  for (const figure of figures) {
    const downtime = getDowntime(figure)
    if (downtime !== undefined) table[figure.object] = { ...table[figure.object], [figure.experiment]: downtime }
  }
  return table
}

/** Returns the downtime whose growth fails the check. */
export const tabulateLimits = (figures: readonly Figure[]): DowntimeTable =>
  tabulate(figures, ({ accepted }) => accepted && getLimit(accepted))

/** Returns the figures that an update stores. An error is never accepted, and neither is the downtime that it causes. */
export const tabulateUpdate = (figures: readonly Figure[]): DowntimeTable =>
  tabulate(figures, ({ measured, hasError, accepted }) => (hasError ? undefined : measured) ?? accepted?.downtime)

export interface FigureNote extends Cell {
  /**
   * An update has `raised` a figure, or `withheld` that because of an error. Any other run finds a stored figure
   * `too-high`, or lets downtime pass because the figure is `open-ended` or `missing`.
   */
  readonly kind: 'raised' | 'withheld' | 'too-high' | 'open-ended' | 'missing'
  readonly before?: Downtime | undefined
  readonly after: Downtime
}

function classifyUpdate({ accepted, hasError }: Figure, measured: Downtime): FigureNote['kind'] | undefined {
  if (toSeconds(measured) <= toSeconds(accepted?.downtime ?? 0)) return undefined
  if (hasError) return 'withheld'
  return accepted && 'raised'
}

function classifyComparison(figure: Figure, measured: Downtime): FigureNote['kind'] | undefined {
  const { accepted, hasError, isUnavoidable, experiment } = figure
  if (hasError) return undefined
  if (accepted === undefined) return measured !== 0 && !isUnavoidable ? 'missing' : undefined
  if (accepted.isOpenEnded && hasGrown(accepted.downtime, measured)) return 'open-ended'
  // Luck decides how long requests go to a lost node until that is noticed.
  const wasUnavoidable = experiment === 'node-loss' && toSeconds(accepted.downtime) * 1_000 <= NODE_LOSS_DETECTION_MS
  return !wasUnavoidable && hasGrown(measured, accepted.downtime) ? 'too-high' : undefined
}

export const listFigureNotes = (figures: readonly Figure[], isUpdate: boolean): FigureNote[] =>
  figures.flatMap((figure) => {
    const { object, experiment, measured, accepted } = figure
    if (measured === undefined) return []
    const kind = isUpdate ? classifyUpdate(figure, measured) : classifyComparison(figure, measured)
    return kind === undefined ? [] : { kind, object, experiment, before: accepted?.downtime, after: measured }
  })
