/** `orrery check MANIFESTS`: runs the experiments and writes the reports. */

import { type Duration, formatSeconds } from '#actor-model/options/duration'
import { parseImageName } from '#api/meta/image-name'
import { deepEqual } from '#base/collections/equality'
import { matchesImageBehaviour } from '#machines/container/behaviour'
import { getManifestId } from '#manifests/source-position'
import {
  type CheckSettings,
  listSelectedExperiments,
  type ResolvedCheckSettings,
  resolveCheckSettings,
} from '#runtime/cluster/config/check-settings'
import type { BaselineOptions } from '#runtime/manifest-check/baseline/compare'
import { type Baseline, EMPTY_BASELINE } from '#runtime/manifest-check/baseline/entries'
import { type CheckOutcome, type CoordinateOptions, coordinateCheck } from '#runtime/manifest-check/coordinate'
import { buildManifestReport, toAllowedGapWarning, toUntestedWarning } from '#runtime/manifest-check/report'
import type { ManifestCheckReport } from '#runtime/manifest-check/types'
import { runTaskAsync } from '#runtime/testing/engine/task'
import { createDiagnostic } from '#runtime/testing/engine/verdict'
import { describeError, EXIT_CODES, InvalidInputError } from '../common/errors.ts'
import { toClusterOptions, toConfiguredOptions } from '../input/cluster-options.ts'
import { getConfiguredProfile } from '../input/config.ts'
import type { ManifestInput } from '../input/manifests.ts'
import type { ImageProgram } from '../input/programs.ts'
import { applyStrictMode, type StrictModeFlag } from '../output/assumptions.ts'
import { redactSecrets } from '../output/filter.ts'
import { type ManifestJobSetup, omitExperimentCode, type RecordedExperiment } from '../testing/jobs/manifest-jobs.ts'
import { type JobRunner, type RunnerFlags, withJobRunner } from '../testing/jobs/runner.ts'
import { isUpdateRequested, readBaseline, saveBaseline } from './baseline/file.ts'
import { readSourceFiles } from './fix/fix.ts'
import { formatCounts } from './format.ts'
import { type FinishedCheck, type OutputFlags, printFindings, reportCheck, showsDetails } from './output.ts'
import { findRejectedParts } from './rejections.ts'
import type { RepositoryChange } from './repository/select.ts'
import type { ReportedCheck } from './types.ts'

type SettingFlags = Pick<CheckSettings, 'allowUntested' | 'failOn' | 'failOnExisting' | 'maxFailedRequests' | 'verify'>

export interface ManifestCheckFlags extends RunnerFlags, StrictModeFlag, OutputFlags, SettingFlags {
  readonly experiment?: readonly string[] | undefined
  readonly base?: readonly string[] | undefined
  readonly baseRef?: string | undefined
  readonly maxOutage?: number | undefined
  readonly timeout?: number | undefined
  readonly lookAhead?: number | undefined
  /** Where the baseline of these manifests lies, if they have one. */
  readonly baselinePath?: string | undefined
}

/** With `check.baseRef`, the config file lists `upgrade` for `checkTest`. Here, that experiment needs a flag for its base. */
function listConfiguredExperiments({ loadedConfig, base, baseRef }: ManifestCheckFlags): CheckSettings['experiments'] {
  const { experiments, baseRef: deployedBranch } = loadedConfig?.values.check ?? {}
  if (deployedBranch === undefined || (base ?? baseRef) !== undefined) return experiments
  return experiments && ['deploy', ...experiments.filter((name) => name !== 'upgrade')]
}

/** Flags override the `check` section of the config file, which overrides its `warnings`. */
function resolveSettings(flags: ManifestCheckFlags): ResolvedCheckSettings {
  const { experiment, allowUntested, failOn, failOnExisting, maxFailedRequests, maxOutage, timeout, verify } = flags
  const failsOnEveryWarning = flags.loadedConfig?.values.warnings?.['*'] === 'fail'
  return resolveCheckSettings({
    ...(failsOnEveryWarning && { failOn: 'warning' }),
    ...flags.loadedConfig?.values.check,
    experiments: experiment ?? listConfiguredExperiments(flags),
    ...(allowUntested && { allowUntested }),
    ...(failOn && { failOn }),
    ...(failOnExisting && { failOnExisting }),
    ...(maxFailedRequests !== undefined && { maxFailedRequests }),
    ...(maxOutage !== undefined && { maxOutage: formatSeconds(maxOutage) as Duration }),
    ...(timeout !== undefined && { timeout }),
    ...(flags.lookAhead !== undefined && { lookAhead: flags.lookAhead }),
    ...(verify === false && { verify }),
  })
}

/** An experiment of which the baseline has no results is judged as if there were no baseline, until an update adds it. */
function toBaselineOptions(
  stored: Baseline | undefined,
  settings: ResolvedCheckSettings,
  objects: readonly string[],
): BaselineOptions | undefined {
  const isUpdate = isUpdateRequested()
  if (stored === undefined && !isUpdate) return undefined
  const experiments = listSelectedExperiments(settings).filter(
    (name) => name !== 'upgrade' && (isUpdate || stored?.experiments.includes(name)),
  )
  return { stored: stored ?? EMPTY_BASELINE, experiments, isUpdate, objects, redact: redactSecrets }
}

async function runExperiments(
  runner: JobRunner,
  setup: ManifestJobSetup,
  flags: ManifestCheckFlags,
  given: Pick<CoordinateOptions<RecordedExperiment>, 'baseline' | 'onFindings'>,
) {
  const batch = runner.open('manifests', omitExperimentCode(setup))
  // The only single job is the plan. Every thread needs its own deployed cluster, so all of them deploy at once.
  const run: typeof batch.run = function* (name, input, label) {
    const copies = Array.from({ length: runner.threads }, () => input)
    return (yield* batch.runAll(name, copies, () => label))[0]
  }
  const options = { ...given, strict: flags.strict, explains: showsDetails(flags) }
  const outcome = await runTaskAsync(coordinateCheck<RecordedExperiment>({ ...batch, run }, setup.settings, options))
  return { ...outcome, report: applyStrictMode(outcome.report, flags) }
}

type Flags = ManifestCheckFlags & Parameters<typeof toClusterOptions>[0]

/** @param scope Given if this check is the whole result, so that its findings can be printed as soon as they are known. */
async function runCheck(
  paths: readonly string[],
  input: ManifestInput,
  flags: Flags,
  scope: Pick<ReportedCheck, 'repository'> | undefined,
): Promise<FinishedCheck> {
  const settings = resolveSettings(flags)
  if ((flags.fix || flags.diff) && !settings.verify)
    throw new InvalidInputError('--fix and --diff apply only verified patches; remove --no-verify or `verify: false`')
  const sources = readSourceFiles(input.manifests)
  const setup = { input, settings, overrides: toClusterOptions(flags) }
  const { baselinePath } = flags
  const stored = baselinePath === undefined ? undefined : readBaseline(baselinePath, isUpdateRequested())
  const baseline = toBaselineOptions(stored, settings, input.manifests.map(getManifestId))
  const profile = getConfiguredProfile(toConfiguredOptions(flags))
  const common = { paths, input, sources, profile, flags, settings }
  let patched: ReadonlySet<string> | undefined
  const onFindings = ({ report, results }: CheckOutcome<RecordedExperiment>, keys: ReadonlySet<string>): void => {
    if (scope === undefined || flags.json) return
    patched = keys
    printFindings({ ...common, report: { ...report, ...scope }, results }, keys)
  }
  const { report, results, comparison } = await withJobRunner(flags, (runner) =>
    runExperiments(runner, setup, flags, { baseline, onFindings }),
  )
  const baselineFile = baseline && baselinePath ? saveBaseline(baselinePath, stored, comparison) : undefined
  return { ...common, report, results, baselineFile, patched }
}

/** Checks the manifests loaded from `paths`, prints the result and sets the exit code. */
export async function checkManifestInput(
  paths: readonly string[],
  input: ManifestInput,
  unreadFiles: readonly string[],
  flags: Flags,
): Promise<void> {
  const check = await runCheck(paths, input, flags, {})
  await reportCheck({ ...check, report: addUntestedChanges(check, unreadFiles) })
}

/** The objects have not been validated, so their images are found in their JSON text. */
const usesImage = (manifests: ManifestInput['manifests'], program: ImageProgram): boolean =>
  [...JSON.stringify(manifests.map(({ object }) => object)).matchAll(/"image":"([^"]*)"/g)].some(([, image = '']) =>
    matchesImageBehaviour(program, parseImageName(image).full, ''),
  )

/** Checks each environment in a cluster of its own, and reports them together. The worst result decides. */
export async function checkRepositoryChange(
  paths: readonly string[],
  change: RepositoryChange,
  flags: Flags,
  finished: readonly FinishedCheck[] = [],
): Promise<void> {
  const { scope, environments } = change
  const checks: FinishedCheck[] = []
  // The findings of several environments are merged, so none can be printed before all are known.
  const wholeResult = environments.length === 1 ? { repository: { ...scope, environments: [] } } : undefined
  for (const environment of environments) {
    const { changed, manifests, base, upgraded } = environment
    const input = { manifests, base, upgraded, assumeMissing: flags.assumeMissing }
    try {
      // A program for another application cannot start here. One for no application stays, so that it is reported.
      const loadedPrograms = flags.loadedPrograms?.filter(
        (each) => usesImage(manifests, each) || !usesImage(change.manifests, each),
      )
      const check =
        finished.find((each) => deepEqual(each.input, input)) ??
        (await runCheck(paths, input, { ...flags, loadedPrograms }, wholeResult))
      checks.push({ ...check, environment: environments.length > 1 ? changed.join(', ') : undefined })
      if (!check.report.complete) break
    } catch (error) {
      if (describeError(error).exitCode !== EXIT_CODES.invalidInput) throw error
      const setup = { settings: resolveSettings(flags), overrides: toClusterOptions(flags) }
      const rejected = findRejectedParts({ ...environment, ...input }, setup, flags.loadedConfig)
      if (rejected.size === 0) throw error
      return checkRepositoryChange(paths, change.omit(rejected), flags, checks)
    }
  }
  const rank = ({ complete, status }: ManifestCheckReport) => (complete ? STATUSES_WORST_FIRST.indexOf(status) : -1)
  checks.sort((a, b) => rank(a.report) - rank(b.report))
  const lines = checks.flatMap(({ environment, report }) =>
    environment === undefined ? [] : `${environment}: ${report.status} (${formatCounts(report)})`,
  )
  const [worst = createUnchangedResult(paths, flags), ...others] = checks
  const report = {
    ...addUntestedChanges(worst, scope.untestedFiles, change.broken),
    repository: { ...scope, environments: lines },
  }
  await reportCheck({ ...worst, report }, others)
}

const STATUSES_WORST_FIRST = ['failed', 'inconclusive', 'passed']

const BROKEN_APPLICATION_ADVICE = {
  why: 'The application could not be loaded, so a problem that your change causes in it would go unnoticed.',
  fix: 'correct the error above, and run the check again.',
}

function addUntestedChanges(
  { report, settings }: FinishedCheck,
  untestedFiles: readonly string[],
  broken: RepositoryChange['broken'] = [],
): ManifestCheckReport {
  const createGap = (target: string, reason: string, detail: string) => {
    const message = `the change to ${target} was not tested: ${reason}`
    return createDiagnostic({ kind: 'coverage', property: 'deploy', message, details: [detail] })
  }
  const advice =
    'List a manifest in its kustomization, or check it by its path. Check a chart with the --values that you deploy. Or pass --allow-untested.'
  const describe = ({ name, problem }: (typeof broken)[number]) =>
    createGap(name, 'it fails in the same way before the change', problem)
  const gaps = [
    ...untestedFiles.map((file) => createGap(file, 'no rendered object shows its effect', advice)),
    ...broken.filter(({ hasAlternative }) => !hasAlternative).map(describe),
  ]
  const warnings = [
    ...report.warnings,
    ...broken
      .filter(({ hasAlternative }) => hasAlternative)
      .map(describe)
      .map((gap) => toUntestedWarning(gap, BROKEN_APPLICATION_ADVICE)),
  ]
  if (settings.allowUntested || gaps.length === 0)
    return { ...report, warnings: [...warnings, ...gaps.map(toAllowedGapWarning)] }
  const status = report.status === 'failed' ? 'failed' : 'inconclusive'
  return { ...report, status, ok: false, warnings, inconclusive: [...report.inconclusive, ...gaps] }
}

/** Both versions have been rendered and found equal, so there is nothing to simulate. */
function createUnchangedResult(paths: readonly string[], flags: Flags): FinishedCheck {
  const settings = resolveSettings(flags)
  const report: ManifestCheckReport = {
    ...buildManifestReport([], settings),
    status: 'passed',
    ok: true,
    inconclusive: [],
    warnings: [],
  }
  const profile = getConfiguredProfile(toConfiguredOptions(flags))
  return { paths, input: { manifests: [] }, sources: new Map(), profile, flags, settings, report, results: [] }
}
