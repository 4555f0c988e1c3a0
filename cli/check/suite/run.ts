/** Runs the manifest check for `checkTest`, on the application that `loadConfig` has returned. */

import { setImmediate } from 'node:timers/promises'
import { withTargetNamespace } from '#manifests/placeholders'
import { attachManifestSource, findManifestSource, getAttachedSource, getManifestId } from '#manifests/source-position'
import { beginWork } from '#runtime/actor-system/observation/progress'
import {
  type ExperimentName,
  listSelectedExperiments,
  type ResolvedCheckSettings,
  resolveCheckSettings,
} from '#runtime/cluster/config/check-settings'
import { readManifestsToApply } from '#runtime/cluster/install/read-manifests'
import { isManifestRefusal } from '#runtime/cluster/install/refused-manifests'
import { type ClusterOptions, omitSetupOptions } from '#runtime/cluster-state/options/options'
import { getId } from '#runtime/cluster-state/queries/pod-templates'
import type { BaselineOptions } from '#runtime/manifest-check/baseline/compare'
import { EMPTY_BASELINE } from '#runtime/manifest-check/baseline/entries'
import { ManifestCheck } from '#runtime/manifest-check/check-manifests'
import { type CheckOutcome, coordinateCheck } from '#runtime/manifest-check/coordinate'
import { listRefusals, type Refusal } from '#runtime/manifest-check/refusals'
import { formatExperimentJob } from '#runtime/manifest-check/report'
import type { CheckHandlers } from '#runtime/manifest-check/steps'
import type { ExperimentResult } from '#runtime/manifest-check/types'
import { createLocalBatch } from '#runtime/testing/engine/jobs'
import { runTaskAsync, toTaskFunction } from '#runtime/testing/engine/task'
import { InvalidInputError } from '../../common/errors.ts'
import { type ConfigOrigin, getConfiguredProfile } from '../../input/config.ts'
import { withCheckedProvided } from '../../input/configured-manifests.ts'
import { getOutputRedactor, redactSecrets, registerManifestWithFilter } from '../../output/filter.ts'
import { printProgressSync } from '../../output/terminal.ts'
import { type BaselineFile, readBaseline, saveBaseline } from '../baseline/file.ts'
import { getBaselinePath } from '../baseline/path.ts'
import { hasReason } from '../format.ts'

const DEFAULT_EXPERIMENTS: readonly ExperimentName[] = [
  'deploy',
  'reapply',
  'upgrade',
  'rollout',
  'pod-loss',
  'drain',
  'node-loss',
]

/** An experiment announces itself unless the last announcement is more recent than this. */
const PROGRESS_INTERVAL_MS = 2_000

/** Lists the experiments that become test cases. `upgrade` needs to know the deployed branch. */
export function listSuiteExperiments({ config }: ConfigOrigin): ExperimentName[] {
  const { experiments, customExperiments = [], baseRef } = config.values.check ?? {}
  const chosen = experiments ?? [...DEFAULT_EXPERIMENTS, ...customExperiments.map(({ name }) => name)]
  const selected = listSelectedExperiments({ customExperiments, experiments: chosen })
  return selected.filter((name) => name !== 'upgrade' || baseRef !== undefined)
}

export interface SuiteRun extends CheckOutcome<ExperimentResult> {
  readonly origin: ConfigOrigin
  readonly settings: ResolvedCheckSettings
  /** The experiments whose cases were selected. `deploy` has run even if it is not among them. */
  readonly experiments: readonly ExperimentName[]
  readonly file: BaselineFile
  readonly cluster: ClusterOptions
}

/** The result if the manifests could not be installed. */
export interface RefusedRun extends Pick<SuiteRun, 'origin' | 'settings' | 'cluster'> {
  readonly refusals: readonly Refusal[]
}

/** Returns the objects to install. A copy of a loaded object has lost its file and line, and gets them back. */
export function readApplication(
  app: ClusterOptions,
  { config, manifests: loaded }: ConfigOrigin,
  omitted: readonly string[],
) {
  const { namespace = 'default' } = app
  if (app.manifests === undefined)
    throw new InvalidInputError(`${config.file}: there is nothing to check. List your manifests under "manifests".`)
  const profile = getConfiguredProfile(omitSetupOptions(app))
  const located = withTargetNamespace(readManifestsToApply(app.manifests, profile, {}, namespace), namespace)
  const { provided } = withCheckedProvided({ manifests: located, namespace, provided: app.provided }, profile, config)
  const withSources = located.map((manifest) => ({
    ...manifest,
    source: manifest.source ?? findManifestSource(loaded, getManifestId(manifest)),
  }))
  const manifests = withSources.filter((each) => !omitted.includes(getManifestId(each))).map(attachManifestSource)
  for (const object of manifests) {
    registerManifestWithFilter(object)
    for (const value of getAttachedSource(object)?.secretValues ?? []) getOutputRedactor().learnValue(value)
  }
  return { manifests, provided }
}

/** Runs the jobs on this thread. Between two of them, the test runner gets a turn to answer its main process. */
function createBatch(check: ManifestCheck, experiments: readonly ExperimentName[]) {
  let announced = { experiment: 'deploy', atMs: performance.now() }
  return createLocalBatch<CheckHandlers<ExperimentResult>>({
    plan: toTaskFunction((version) => check.plan(version)),
    run: toTaskFunction(async ({ job, version }) => {
      await setImmediate()
      const { experiment } = job
      const step = version.seedOffset
        ? 'repeated with another seed'
        : `${experiments.indexOf(experiment) + 1} of ${experiments.length}`
      if (
        `${experiment} ${step}` !== announced.experiment &&
        performance.now() - announced.atMs > PROGRESS_INTERVAL_MS
      ) {
        announced = { experiment: `${experiment} ${step}`, atMs: performance.now() }
        printProgressSync(`Checking the manifests: ${experiment === 'deploy' ? 'start' : experiment} (${step})`)
      }
      const endWork = beginWork(() => formatExperimentJob(job))
      try {
        return check.run(job, version)
      } finally {
        endWork()
      }
    }),
    explain: toTaskFunction((job) => check.explain(job, job.result)),
  })
}

/**
 * Deploys once, runs the experiments, and compares them with the baseline file, or updates it. It leaves out `upgrade`,
 * which has a deployment of its own and no baseline: see upgrade/case.ts.
 *
 * @param options.omitted The objects to leave out, as `Kind/namespace/name`.
 * @throws {UsageError} When the options, the manifests or the baseline file are invalid.
 */
export async function runSuite(
  app: ClusterOptions,
  origin: ConfigOrigin,
  selected: readonly ExperimentName[],
  isUpdate: boolean,
  { omitted = [], change }: { readonly omitted?: readonly string[] } & Pick<BaselineOptions, 'change'> = {},
): Promise<SuiteRun | RefusedRun> {
  const configured = origin.config.values.check
  const experiments = selected.filter((name) => name !== 'upgrade')
  const planned = ['deploy', ...experiments]
  // Only an experiment that the user has asked for by name must find something to act on.
  const named = configured?.experiments && planned
  const settings = resolveCheckSettings({
    ...configured,
    experiments: named,
    // The setting must not let a check pass that has tested nothing, so problems.ts applies it to the rest.
    allowUntested: false,
    failOn: 'error',
    failOnExisting: false,
    verify: false,
  })
  const { manifests, provided } = readApplication(app, origin, omitted)
  const path = getBaselinePath(origin.config.file)
  const stored = readBaseline(path, isUpdate)
  const cluster = { ...omitSetupOptions(app), provided }
  let check: ManifestCheck
  try {
    check = new ManifestCheck(manifests, { ...settings, experiments: planned, cluster })
  } catch (error) {
    const refusals = isManifestRefusal(error) ? listRefusals(manifests, cluster, settings) : []
    if (refusals.length === 0) throw error
    return { refusals, origin, settings, cluster }
  }
  const baseline = {
    stored: stored ?? EMPTY_BASELINE,
    experiments,
    isUpdate: isUpdate && experiments.length > 0,
    change,
    objects: [...manifests.map(getId), ...omitted],
    excuses: settings.suppress.filter(hasReason),
    redact: redactSecrets,
  }
  const batch = createBatch(check, listSelectedExperiments(check.settings))
  const outcome = await runTaskAsync(
    coordinateCheck(batch, settings, { explains: false, stopsAtFailedStart: true, baseline }),
  )
  // A missing reference does not throw, but breaks off the deployment.
  const mayLackReference = provided !== undefined && outcome.results[0]?.result.failures.length !== 0
  const refusals = mayLackReference ? listRefusals(manifests, cluster, settings) : []
  if (refusals.length > 0) return { refusals, origin, settings, cluster }
  const file = saveBaseline(path, stored, outcome.comparison)
  return { ...outcome, origin, settings, experiments: selected, file, cluster }
}
