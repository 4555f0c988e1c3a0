/**
 * Holds the results of a check to a baseline, which lists what a team has accepted. `checkTest` and `orrery check` both
 * come here, through coordinate.ts.
 *
 * A new warning, a new untested object and a longer outage are regressions. An error is never accepted, and neither is a
 * workload that does not start. Start with `compareWithBaseline`.
 */

import { groupBy, uniqueBy } from '#actor-model/base/collections'
import { compareStrings } from '#base/collections/compare'
import type { ExperimentName, ResolvedCheckSettings } from '#runtime/cluster/config/check-settings'
import type { Task } from '#runtime/testing/engine/task'
import { listUnsupportedCalls } from '#runtime/testing/engine/verdict'
import { getWorkloadId, type Occurrence, type RunOutcome } from '../change/compare-with-base.ts'
import { confirmWithOtherSeeds } from '../downtime/confirm.ts'
import { listLongerOutages, wasAlreadyDown } from '../downtime/growth.ts'
import { type BaselineRules, isAboutStart, listOccurrences, skipSuppressedWorkloads } from '../report.ts'
import type { CheckBatch } from '../steps.ts'
import type { UntestedObject, Violation } from '../types.ts'
import { type AcceptedWarning, type Baseline, getWarningKey, replaceExperiments } from './entries.ts'
import {
  type ChangedObjects,
  type Figure,
  type FigureNote,
  listFigureNotes,
  listFigures,
  tabulateLimits,
  tabulateUpdate,
} from './figures.ts'
import { followRenames } from './renames.ts'

export interface BaselineOptions {
  readonly stored: Baseline
  /** The experiments in which a regression fails the check. Each of them has run. */
  readonly experiments: readonly ExperimentName[]
  /** Whether to accept the present warnings, untested objects and downtime of these experiments. */
  readonly isUpdate: boolean
  /** The objects of the manifests, as `Kind/namespace/name`. None of them has been renamed. */
  readonly objects: readonly string[]
  /** Set if the deployed version is known. Only a workload that it adds can then take the place of one that it removes. */
  readonly change?: ChangedObjects | undefined
  /** The entries of `suppress` with which an error no longer fails the check. Default: all. */
  readonly excuses?: ResolvedCheckSettings['suppress']
  /** Removes Secret values from a finding's `detail`, which a baseline stores and compares in that form. */
  readonly redact: (text: string) => string
}

export interface BaselineComparison<Result> extends BaselineRules {
  /** With the longer outages as violations, and without the new warnings that other seeds do not show. */
  readonly results: Result[]
  /** Set for an update. Applies it to the baseline, whose file may have changed since the check began. */
  readonly update: ((stored: Baseline) => Baseline) | undefined
  /** The figures that differ from the stored ones without failing the check. */
  readonly notes: readonly FigureNote[]
  /** The accepted warnings that these experiments no longer show. */
  readonly obsolete: readonly AcceptedWarning[]
  /** The workloads whose downtime the baseline has, and which no longer exist. */
  readonly vanished: readonly string[]
}

/** Whether the violation says that a workload does not start, whatever its severity. */
function isFailedStart({ run, violation }: Occurrence): boolean {
  if (run.job.experiment !== 'deploy' || run.job.variant !== undefined || !isAboutStart(violation)) return false
  return violation.severity === 'error' || run.untested.some(({ object }) => object === getWorkloadId(violation))
}

/** Whether the application did not come up. A failure that only the look-ahead has found does not count. */
export const hasFailedToStart = (results: readonly RunOutcome[], settings: ResolvedCheckSettings): boolean =>
  results.some(({ job, result }) => job.experiment === 'deploy' && result.failures.length > 0) ||
  listOccurrences(results, settings).active.some(
    (each) => isFailedStart(each) && each.violation.lookAheadMs === undefined,
  )

export const isAcceptable = (occurrence: Occurrence): boolean =>
  occurrence.violation.severity === 'warning' && !isFailedStart(occurrence)

const toEntry = ({ run, violation }: Occurrence, { redact }: BaselineOptions): AcceptedWarning => ({
  object: violation.object,
  cause: violation.cause,
  ...(violation.detail && { detail: redact(violation.detail) }),
  experiments: [run.job.experiment],
})

/**
 * Returns a function that lists the entries for an occurrence. The placement of pods decides which experiment shows a
 * cause, so an entry holds for all of them. `unexplained` names no cause, and would hide any harm.
 */
function createEntryMatcher({ warnings }: Baseline, options: BaselineOptions) {
  // An entry can contain a value that was not secret when it was written, beside one that was.
  const getKey = ({ object, cause, detail }: Omit<AcceptedWarning, 'experiments'>): string =>
    getWarningKey({ object, cause, detail: detail && options.redact(detail) })
  return (occurrence: Occurrence): AcceptedWarning[] => {
    const { run, violation } = occurrence
    const key = getKey(violation)
    return warnings
      .filter((entry) => entry.object === violation.object && getKey(entry) === key)
      .filter((entry) => entry.cause !== 'unexplained' || entry.experiments.includes(run.job.experiment))
  }
}

/** Whether the misconfiguration behind the entry is still there, although no run has had the bad luck to show it. */
const isStillAtRisk = (entry: AcceptedWarning, results: readonly RunOutcome[]): boolean =>
  results.some(({ risks = [] }) => risks.some(({ object, cause }) => object === entry.object && cause === entry.cause))

/**
 * Lists what was not tested, apart from the workloads whose failed start is a finding. A port that gets no requests is
 * untested in every experiment that acts on its pods, and is listed only for the first, which is normally `deploy`.
 */
function listUntestedObjects(results: readonly RunOutcome[], settings: ResolvedCheckSettings): UntestedObject[] {
  const unstarted = listOccurrences(results, settings).active.filter(isFailedStart)
  const untested = results
    .flatMap((run) => skipSuppressedWorkloads(run, settings).untested)
    .filter(({ object }) => !unstarted.some(({ violation }) => getWorkloadId(violation) === object))
  return uniqueBy(untested, (each) => [each.object, each.reason, each.requestsOnly ?? each.experiment].join('\n'))
}

const listMetObjects = (results: readonly RunOutcome[]): string[] =>
  results.flatMap(({ workloads, untested, violations }) => [
    ...workloads,
    ...[...untested, ...violations].map(({ object }) => object),
  ])

function tabulateUnserved(results: readonly RunOutcome[]): Baseline['unserved'] {
  const dormant = results
    .flatMap(({ risks = [] }) => risks.filter(({ isDormant }) => isDormant))
    .sort((a, b) => compareStrings(a.object, b.object))
  const rows = groupBy(dormant, ({ object }) => object)
  return Object.fromEntries(rows.map((risks) => [risks[0].object, risks.map(({ cause }) => cause)]))
}

/** Lists the figures of the selected experiments. */
function listSelectedFigures(
  all: readonly RunOutcome[],
  settings: ResolvedCheckSettings,
  { stored, experiments, objects, change, excuses = settings.suppress }: BaselineOptions,
): Figure[] {
  const results = all.filter(({ job }) => experiments.includes(job.experiment))
  const errors = listOccurrences(results, { ...settings, suppress: excuses })
    .active.filter(({ violation }) => violation.severity === 'error')
    .map(({ run, violation }) => ({ object: getWorkloadId(violation), experiment: run.job.experiment }))
  return listFigures(stored, results, { existing: [...objects, ...listMetObjects(all)], change, errors })
}

/** A run that has ended early does not show that a warning is gone, so an update leaves its experiment as it is. */
function listFinishedExperiments(all: readonly RunOutcome[], { experiments }: BaselineOptions): ExperimentName[] {
  const isBroken = ({ result }: RunOutcome) => result.failures.length + listUnsupportedCalls(result).length > 0
  return experiments.filter((name) => !all.some((run) => run.job.experiment === name && isBroken(run)))
}

function updateBaseline(
  all: readonly RunOutcome[],
  settings: ResolvedCheckSettings,
  options: BaselineOptions,
): Baseline {
  const experiments = listFinishedExperiments(all, options)
  const results = all.filter(({ job }) => experiments.includes(job.experiment))
  const warnings = listOccurrences(results, settings).active.filter(isAcceptable)
  const current: Baseline = {
    experiments,
    warnings: [
      ...warnings.map((each) => toEntry(each, options)),
      ...options.stored.warnings.filter((entry) => isStillAtRisk(entry, all)),
    ],
    untested: listUntestedObjects(all, settings)
      .filter(({ experiment }) => experiments.includes(experiment))
      .map(({ object, experiment }) => ({ object, experiments: [experiment] })),
    unserved: tabulateUnserved(results),
    downtime: tabulateUpdate(listSelectedFigures(all, settings, { ...options, experiments })),
  }
  const workloads = all.flatMap((run) => run.workloads)
  return replaceExperiments(options.stored, current, workloads)
}

/** The baseline does not have the name of a paired workload, so its outage says where the figure comes from. */
function nameOwner(violation: Violation, experiment: ExperimentName, figures: readonly Figure[]): Violation {
  const { object, message } = violation
  const owner = figures.find((each) => each.object === object && each.experiment === experiment)?.accepted?.owner
  return owner === object ? violation : { ...violation, message: `${message}, compared with the vanished ${owner}` }
}

/** Adds the longer outages to their runs, and removes the new warnings that were only the luck of one seed. */
function* confirmRegressions<Result extends RunOutcome>(
  batch: CheckBatch<Result>,
  results: readonly Result[],
  settings: ResolvedCheckSettings,
  { stored, experiments }: BaselineOptions,
  isAccepted: BaselineRules['isAccepted'],
  figures: readonly Figure[],
): Task<Result[]> {
  const compared = results.filter(({ job }) =>
    [stored.experiments, experiments].every((each) => each.includes(job.experiment)),
  )
  const limits = tabulateLimits(figures)
  const outages = listLongerOutages(limits, compared).map(({ run, violation }) => ({
    run,
    violation: nameOwner(violation, run.job.experiment, figures),
  }))
  const withOutages = compared.map((run) => ({
    ...run,
    violations: [...run.violations, ...outages.filter((each) => each.run === run).map(({ violation }) => violation)],
  }))
  const isOutage = (violation: Violation): boolean => outages.some((each) => each.violation === violation)
  const suspects = listOccurrences(withOutages, settings).active.filter(
    (each) => isOutage(each.violation) || (isAcceptable(each) && !isAccepted(each)),
  )
  const confirmed = yield* confirmWithOtherSeeds(batch, suspects, limits)
  const refuted = new Set(suspects.filter((each) => !confirmed.includes(each)).map(({ violation }) => violation))
  return results.map((run) => {
    const { violations } = withOutages[compared.indexOf(run)] ?? run
    return { ...run, violations: violations.filter((violation) => !refuted.has(violation)) }
  })
}

/**
 * Compares the results with the baseline, after updating it if the options say so. An application that does not start
 * shows nothing about its other problems, so it leaves the baseline as it is.
 */
export function* compareWithBaseline<Result extends RunOutcome>(
  batch: CheckBatch<Result>,
  results: readonly Result[],
  settings: ResolvedCheckSettings,
  given: BaselineOptions,
): Task<BaselineComparison<Result>> {
  const present = listMetObjects(results)
  const withStored = (stored: Baseline) => ({ ...given, stored: followRenames(stored, present, given.objects) })
  const options = withStored(given.stored)
  const { experiments } = options
  const hasTestedWorkload = results.some((run) => skipSuppressedWorkloads(run, settings).workloads.length > 0)
  const hasStarted = hasTestedWorkload && !hasFailedToStart(results, settings)
  const isUpdate = options.isUpdate && hasStarted
  const update = (stored: Baseline): Baseline => updateBaseline(results, settings, withStored(stored))
  const baseline = isUpdate ? update(given.stored) : options.stored
  const figures = listSelectedFigures(results, settings, {
    ...options,
    experiments: isUpdate
      ? listFinishedExperiments(results, options)
      : experiments.filter((name) => baseline.experiments.includes(name)),
  })
  // A paired workload may be an unrelated one, so the downtime of the vanished one excuses none of its warnings.
  const ownLimits = tabulateLimits(figures.filter(({ object, accepted }) => accepted?.owner === object))
  const listMatchingEntries = createEntryMatcher(baseline, options)
  const isAccepted = (occurrence: Occurrence): boolean =>
    isAcceptable(occurrence) &&
    (listMatchingEntries(occurrence).length > 0 ||
      baseline.unserved?.[occurrence.violation.object]?.includes(occurrence.violation.cause) ||
      wasAlreadyDown(baseline.downtime, occurrence) ||
      wasAlreadyDown(ownLimits, occurrence))
  const isAcceptedAsUntested = ({ object, experiment, requestsOnly }: UntestedObject): boolean =>
    baseline.untested.some(
      (entry) => entry.object === object && (requestsOnly || entry.experiments.includes(experiment)),
    )
  const matchedEntries = new Set(listOccurrences(results, settings).active.flatMap(listMatchingEntries))
  const isObsolete = (entry: AcceptedWarning): boolean =>
    entry.experiments.every((name) => experiments.includes(name)) &&
    !matchedEntries.has(entry) &&
    !isStillAtRisk(entry, results)
  const needsConfirmation = hasStarted && !isUpdate
  return {
    results: needsConfirmation
      ? yield* confirmRegressions(batch, results, settings, options, isAccepted, figures)
      : [...results],
    update: isUpdate ? update : undefined,
    notes: hasStarted ? listFigureNotes(figures, isUpdate) : [],
    obsolete: hasStarted ? baseline.warnings.filter(isObsolete) : [],
    vanished: hasStarted ? Object.keys(baseline.downtime).filter((id) => !present.includes(id)) : [],
    experiments,
    isAccepted,
    isAcceptedAsUntested,
    newUntested: listUntestedObjects(results, settings).filter(
      (each) => experiments.includes(each.experiment) && !isAcceptedAsUntested(each),
    ),
  }
}
