/** Merges the results of independent jobs. The report depends only on the results, not on where they were computed. */

import {
  type CheckSettings,
  EXPERIMENT_NAMES,
  type ExperimentName,
  type Suppression,
} from '#cluster/options/check-settings'
import { mergeSimulatorAssumptions } from '#cluster/queries/assumptions'
import type {
  CheckStatus,
  ExperimentJob,
  ExperimentResult,
  Finding,
  ManifestCheckReport,
  SuggestedPatch,
  VerificationJob,
  Violation,
} from './types.ts'

interface Occurrence {
  readonly job: ExperimentJob
  readonly violation: Violation
}

export const getCauseKey = ({ object, cause }: Violation): string => `${object} ${cause}`
export const isSelected = ({ experiments = EXPERIMENT_NAMES }: CheckSettings, name: ExperimentName): boolean =>
  name === 'deploy' || experiments.includes(name)

export const formatExperimentJob = ({ experiment, target, variant }: ExperimentJob): string =>
  [experiment, target, variant && `(${variant})`].filter(Boolean).join(' ')

function matchesSuppression(
  { object = '*', experiment, property, cause }: Suppression,
  { job, violation }: Occurrence,
): boolean {
  const pattern = new RegExp(
    `^${object
      .split('*')
      .map((part) => part.replaceAll(/\W/g, '\\$&'))
      .join('.*')}$`,
  )
  return (
    pattern.test(violation.object) &&
    (experiment ?? job.experiment) === job.experiment &&
    (property ?? violation.property) === violation.property &&
    (cause ?? violation.cause) === violation.cause
  )
}

const listOccurrences = (
  results: readonly ExperimentResult[],
  { suppress = [] }: CheckSettings,
  suppressed = false,
): Occurrence[] =>
  results
    .flatMap(({ job, violations }) => violations.map((violation) => ({ job, violation })))
    .filter((occurrence) => suppress.some((each) => matchesSuppression(each, occurrence)) === suppressed)

/** Groups by cause, errors first. The first occurrence of a group represents it. */
function groupByCause(occurrences: readonly Occurrence[]): [Occurrence, ...Occurrence[]][] {
  const groups = new Map<string, [Occurrence, ...Occurrence[]]>()
  const rank = ({ violation }: Occurrence) => Number(violation.severity === 'warning')
  for (const occurrence of occurrences.toSorted((a, b) => rank(a) - rank(b))) {
    const key = getCauseKey(occurrence.violation)
    if (groups.get(key)?.push(occurrence) === undefined) groups.set(key, [occurrence])
  }
  return [...groups.values()]
}

/** Returns one job per finding that has a patch to try. */
export function planVerifications(results: readonly ExperimentResult[], settings: CheckSettings): VerificationJob[] {
  if (settings.verify === false) return []
  const knownCauses = [...new Set(results.flatMap(({ violations }) => violations.map(getCauseKey)))]
  return groupByCause(listOccurrences(results, settings)).flatMap(([first]) =>
    first.violation.patches?.length ? [{ ...first, knownCauses }] : [],
  )
}

/**
 * @param results In the order of the planned jobs.
 * @param verified The result of each job of `planVerifications`, in order.
 */
export function buildManifestReport(
  results: readonly ExperimentResult[],
  verified: readonly (SuggestedPatch | null | undefined)[],
  settings: CheckSettings,
  complete = true,
): ManifestCheckReport {
  const patches = new Map(planVerifications(results, settings).map(({ violation }, i) => [violation, verified[i]]))
  const toFinding = (group: [Occurrence, ...Occurrence[]]): Finding => {
    const [{ job, violation }] = group
    const { patches: _, ...fields } = violation
    const patch = patches.get(violation)
    const experiments = [...new Set(group.map((each) => each.job.experiment))]
    const replay = `new ManifestCheck(manifests, options).replay(${JSON.stringify(job)})`
    return {
      experiment: job.experiment,
      ...fields,
      ...(patch && { patch, fix: patch.description }),
      verified: Boolean(patch),
      experiments,
      job,
      replay,
    }
  }
  const active = listOccurrences(results, settings)
  const { failOn = 'error' } = settings
  const failing = active.filter(({ violation }) => violation.severity === 'error' || failOn === 'warning')
  const names = EXPERIMENT_NAMES.filter((name) => isSelected(settings, name))
  const getStatus = (object: string, name: ExperimentName): CheckStatus => {
    const severities = active
      .filter(({ job, violation }) => job.experiment === name && (violation.workload ?? violation.object) === object)
      .map(({ violation }) => violation.severity)
    if (severities.length > 0) return severities.includes('error') ? 'error' : 'warning'
    return results.some(({ job, workloads }) => job.experiment === name && workloads.includes(object))
      ? 'passed'
      : 'not-run'
  }
  const rows = new Set([
    ...results.flatMap(({ workloads }) => workloads),
    ...active.map(({ violation }) => violation.workload ?? violation.object),
  ])
  return {
    ok: complete && (failOn === 'never' || failing.length === 0),
    complete,
    experiments: names.map((name) => {
      const runs = results.filter(({ job }) => job.experiment === name).length
      return { name, runs, passed: runs === 0 ? null : !failing.some(({ job }) => job.experiment === name) }
    }),
    workloads: [...rows].map((object) => ({
      object,
      results: Object.fromEntries(names.map((name) => [name, getStatus(object, name)])),
    })),
    findings: groupByCause(active).map(toFinding),
    suppressed: groupByCause(listOccurrences(results, settings, true)).map(toFinding),
    measurements: results.flatMap(({ measurements }) => measurements),
    assumptions: mergeSimulatorAssumptions(...results.map(({ assumptions }) => assumptions)),
  }
}
