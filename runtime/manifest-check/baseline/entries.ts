/** What a team has accepted about its manifests, and how the results of a check update that. */

import { groupBy } from '#actor-model/base/collections'
import { compareStrings } from '#base/collections/compare'
import type { ExperimentName } from '#runtime/cluster/config/check-settings'

import type { DowntimeTable } from '../downtime/types.ts'

interface AcceptedObject {
  /** As `Kind/namespace/name`. */
  readonly object: string
  /** The experiments in which the entry occurred. */
  readonly experiments: readonly ExperimentName[]
}

export interface AcceptedWarning extends AcceptedObject {
  readonly cause: string
  readonly detail?: string | undefined
}

/** The content of a baseline file. It has no messages, because their numbers and pod names vary. */
export interface Baseline {
  /** The experiments whose results the baseline holds. The others are not compared. */
  readonly experiments: readonly ExperimentName[]
  readonly warnings: readonly AcceptedWarning[]
  readonly untested: readonly AcceptedObject[]
  /** For each workload without a Service, the causes of the warnings that a Service would bring. Absent if empty. */
  readonly unserved?: Readonly<Record<string, readonly string[]>> | undefined
  readonly downtime: DowntimeTable
}

export const EMPTY_BASELINE: Baseline = { experiments: [], warnings: [], untested: [], downtime: {} }

export const getWarningKey = ({ object, cause, detail }: Omit<AcceptedWarning, 'experiments'>): string =>
  [object, cause, detail].filter(Boolean).join(' ')

const sortNames = (names: readonly string[]): string[] => [...new Set(names)].sort(compareStrings)

/** Joins the entries that differ only in their experiments, and sorts them. */
function mergeEntries<Entry extends AcceptedObject>(
  entries: readonly Entry[],
  getKey: (entry: Entry) => string,
): Entry[] {
  return groupBy(entries, getKey)
    .map((group) => ({ ...group[0], experiments: sortNames(group.flatMap(({ experiments }) => experiments)) }))
    .filter(({ experiments }) => experiments.length > 0)
    .sort((a, b) => compareStrings(getKey(a), getKey(b)))
}

/**
 * Returns the baseline with the entries of `current` in place of its own for the same experiments. The entries of the
 * other experiments stay, so that a filtered run loses nothing.
 *
 * @param workloads The workloads that still exist. One that could not be measured, as in a blocked drain, keeps its figure.
 */
export function replaceExperiments(previous: Baseline, current: Baseline, workloads: readonly string[]): Baseline {
  const isKept = (experiment: string): boolean => !current.experiments.includes(experiment)
  const narrow = <Entry extends AcceptedObject>(entry: Entry): Entry => ({
    ...entry,
    experiments: entry.experiments.filter(isKept),
  })
  const rows = sortNames([...Object.keys(previous.downtime), ...Object.keys(current.downtime)]).flatMap((id) => {
    const kept = Object.entries(previous.downtime[id] ?? {}).filter(([name]) => isKept(name) || workloads.includes(id))
    const measured = Object.entries(current.downtime[id] ?? {})
    const figures = [...kept, ...measured].sort(([a], [b]) => compareStrings(a, b))
    return figures.length === 0 ? [] : [[id, Object.fromEntries(figures)] as const]
  })
  const { unserved = {} } = isKept('deploy') ? previous : current
  return {
    experiments: sortNames([...previous.experiments, ...current.experiments]),
    warnings: mergeEntries([...previous.warnings.map(narrow), ...current.warnings], getWarningKey),
    untested: mergeEntries([...previous.untested.map(narrow), ...current.untested], ({ object }) => object),
    ...(Object.keys(unserved).length > 0 && { unserved }),
    downtime: Object.fromEntries(rows),
  }
}
