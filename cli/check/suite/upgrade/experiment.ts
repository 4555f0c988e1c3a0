/** Runs the experiment `upgrade` between two versions, and of the base only what its verdict needs. */
import { setImmediate } from 'node:timers/promises'
import { getAttachedSource } from '#manifests/source-position'
import type { ApiObject } from '#protocol/objects'
import { beginWork } from '#runtime/actor-system/observation/progress'
import type { ResolvedCheckSettings, Suppression } from '#runtime/cluster/config/check-settings'
import { isManifestRefusal } from '#runtime/cluster/install/refused-manifests'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'
import { getId } from '#runtime/cluster-state/queries/pod-templates'
import { existsInRestart, type Occurrence, planRestarts } from '#runtime/manifest-check/change/compare-with-base'
import { ManifestCheck } from '#runtime/manifest-check/check-manifests'
import { formatExperimentJob, matchesSuppression } from '#runtime/manifest-check/report'
import type { ExperimentJob, ExperimentResult, Violation } from '#runtime/manifest-check/types'
import { hasReason } from '../../format.ts'

export interface Upgrade {
  readonly base: readonly ApiObject[]
  readonly objects: readonly ApiObject[]
  /** What the upgrade applies, if Helm renders that differently from `objects`. */
  readonly upgraded?: readonly ApiObject[] | undefined
  readonly settings: ResolvedCheckSettings
  readonly cluster: ClusterOptions
  /** Whether objects that a version lacks get placeholders, whatever `provided` says. */
  readonly assumeMissing?: true
}

const MAIN_JOB: ExperimentJob = { experiment: 'upgrade' }

const deploy = ({ base, objects, upgraded, settings, cluster, assumeMissing }: Upgrade): ManifestCheck =>
  new ManifestCheck(
    objects,
    // The case `start` has already looked ahead.
    { ...settings, experiments: ['upgrade'], lookAhead: 0, base, cluster, ...(assumeMissing && { assumeMissing }) },
    { upgraded },
  )

/** Between two jobs, the test runner gets a turn to answer its main process. */
async function runJobs(check: ManifestCheck, jobs: readonly ExperimentJob[], base?: true): Promise<ExperimentResult[]> {
  const results: ExperimentResult[] = []
  for (const job of jobs) {
    await setImmediate()
    const endWork = beginWork(() => formatExperimentJob(job))
    try {
      results.push(check.run(job, base && { base }))
    } finally {
      endWork()
    }
  }
  return results
}

const isRefusal = ({ cause }: Violation): boolean => cause === 'rejected'

const listRefusals = (results: readonly ExperimentResult[]): Occurrence[] =>
  results.flatMap((run) => run.violations.filter(isRefusal).map((violation) => ({ run, violation })))

/** Whether the refused object is a Job that neither Helm, Argo CD nor Flux manages. Pipelines often delete those first. */
export function isUnmanagedJob(violation: Violation, objects: readonly ApiObject[]): boolean {
  const object = objects.find((each) => getId(each) === violation.object)
  const source = object && getAttachedSource(object)
  return isRefusal(violation) && object?.kind === 'Job' && source?.renderedBy !== 'helm' && !source?.application
}

/** Whether the team deletes the object before it applies the change. */
const isRecreated = (refusal: Occurrence, objects: readonly ApiObject[], suppress: readonly Suppression[]): boolean =>
  isUnmanagedJob(refusal.violation, objects) ||
  suppress.some((entry) => hasReason(entry) && matchesSuppression(entry, refusal))

/** The rules that compare two versions, such as `empty-disk`, judge the plain deployment. */
const isNeeded = ({ experiment, variant }: ExperimentJob): boolean => experiment === 'upgrade' || variant === undefined

/** Leaves out the errors that any rollout of the base has, since its pods cause them and the change cannot avoid that. */
async function omitErrorsOfBase(check: ManifestCheck, results: ExperimentResult[]): Promise<ExperimentResult[]> {
  const isSuspect = (each: Violation): boolean =>
    each.severity === 'error' && each.harm !== undefined && !isRefusal(each)
  const suspects = results.map((run) => ({ ...run, violations: run.violations.filter(isSuspect) }))
  const restarts = await runJobs(check, planRestarts(suspects, []), true)
  return results.map((run) => ({
    ...run,
    violations: run.violations.filter((each) => run.job.experiment !== 'upgrade' || !existsInRestart(restarts, each)),
  }))
}

/** Returns the results, or why the base cannot be installed. */
export async function runUpgrade(
  upgrade: Upgrade,
): Promise<{ readonly results: ExperimentResult[] } | { readonly problems: readonly string[] }> {
  const { base, objects, upgraded = objects, settings } = upgrade
  const check = deploy(upgrade)
  const plan = check.plan()
  if (plan.base?.problems.length) return { problems: plan.base.problems }
  const results = await omitErrorsOfBase(check, await runJobs(check, plan.jobs.filter(isNeeded)))
  // A refusal ends the upgrade. If the team recreates that object, the rest of the change still needs its test.
  const recreated = listRefusals(results)
    .filter((each) => isRecreated(each, objects, settings.suppress))
    .map(({ violation }) => violation.object)
  const findSuccessor = (object: ApiObject) =>
    upgraded.find((each) => getId(each) === getId(object) && recreated.includes(getId(each)))
  const prepared = base.map((object) => findSuccessor(object) ?? object)
  if (prepared.every((object, i) => object === base[i])) return { results }
  const rest = await runUpgrade({ ...upgrade, base: prepared })
  // The recreated pods run from the start of this second upgrade, but really get the new configuration.
  const isReal = ({ cause, object }: Violation) => cause !== 'stale-configuration' || !recreated.includes(object)
  const later = 'results' in rest ? rest.results : []
  return { results: [...results, ...later.map((run) => ({ ...run, violations: run.violations.filter(isReal) }))] }
}

/** Lists the objects for which an earlier upgrade was refused, and says whether the team has recreated each. */
export async function listRefusedObjects(upgrade: Upgrade): Promise<{ id: string; isRecreated: boolean }[]> {
  try {
    // `provided` describes what the present version needs.
    const results = await runJobs(deploy({ ...upgrade, assumeMissing: true }), [MAIN_JOB])
    return listRefusals(results).map((each) => ({
      id: each.violation.object,
      isRecreated: isRecreated(each, upgrade.objects, upgrade.settings.suppress),
    }))
  } catch (error) {
    if (isManifestRefusal(error)) return []
    throw error
  }
}
