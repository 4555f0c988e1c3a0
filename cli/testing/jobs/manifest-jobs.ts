/** The parts of a manifest check that run on worker threads: deploying, running experiments and explaining findings. */

import { attachManifestSource } from '#manifests/source-position'
import {
  type CheckSettings,
  listExperimentNames,
  type ResolvedCheckSettings,
} from '#runtime/cluster/config/check-settings'
import type { ResolvedClusterOptions } from '#runtime/cluster-state/options/options'
import { getCauseKey } from '#runtime/manifest-check/change/compare-with-base'
import { ManifestCheck } from '#runtime/manifest-check/check-manifests'
import { listLongerOutages } from '#runtime/manifest-check/downtime/growth'
import { judgeFinding } from '#runtime/manifest-check/report'
import type { Severity } from '#runtime/manifest-check/rules/rule'
import type { CheckHandlers } from '#runtime/manifest-check/steps'
import type { ExperimentJob, ExperimentResult } from '#runtime/manifest-check/types'
import type { Diagnostic } from '#runtime/testing/engine/verdict'
import { InvalidInputError, trackRunForCrashReport } from '../../common/errors.ts'
import { type Config, restoreConfigCode, toRecordedOptions, withConfig } from '../../input/config.ts'
import type { ManifestInput } from '../../input/manifests.ts'
import { toRecordedFailure } from '../runs/recorded-failure.ts'
import type { RecordedTest, RunRecording } from '../runs/recording-setup.ts'
import { decodeReplayToken, encodeReplayToken } from '../runs/token.ts'

export interface ManifestJobSetup {
  readonly input: ManifestInput
  readonly overrides: Partial<ResolvedClusterOptions>
  readonly settings: ResolvedCheckSettings
  /** The experiments that `omitExperimentCode` has removed from `settings`. */
  readonly customExperiments?: readonly string[]
}

/** Replaces custom experiments with their names, because jobs are JSON. Workers load the code from the config file. */
export function omitExperimentCode(setup: ManifestJobSetup): ManifestJobSetup {
  const { customExperiments = [], ...settings } = setup.settings
  return { ...setup, settings, customExperiments: customExperiments.map(({ name }) => name) }
}

const listConfiguredExperiments = (config: Config | undefined) => listExperimentNames(config?.values.check ?? {})

/** @throws {InvalidInputError} When the config file does not define one of the experiments. */
function requireExperiments(names: readonly string[], config: Config | undefined): void {
  const missing = names.find((name) => !listConfiguredExperiments(config).includes(name))
  if (missing === undefined) return
  throw new InvalidInputError(
    `this run needs the experiment "${missing}" from a config file. If you trust that file, pass it with --config.`,
  )
}

/**
 * Restores the custom experiments from the config file. Unknown experiment names are dropped, so that a built-in
 * experiment can be replayed without that file.
 */
function restoreExperimentCode(
  { experiments, suppress = [], ...settings }: CheckSettings,
  config: Config | undefined,
): CheckSettings {
  const isKnown = (name = 'deploy') => listConfiguredExperiments(config).includes(name)
  return {
    ...settings,
    customExperiments: config?.values.check?.customExperiments,
    experiments: experiments && ['deploy', ...experiments.filter(isKnown)],
    suppress: suppress.filter(({ experiment }) => isKnown(experiment)),
  }
}

/** The result of an experiment. `token` is its recording, which is compressed because it contains all manifests. */
export type RecordedExperiment = Omit<ExperimentResult, 'recording'> & { readonly token: string | undefined }

type ExperimentTest = Extract<RecordedTest, { kind: 'experiment' }>

function deploy(
  { input: { manifests, assumeMissing, provided, base, upgraded }, settings, options }: Omit<ExperimentTest, 'job'>,
  config: Config | undefined,
) {
  const previous = base && 'manifests' in base ? base.manifests.map(attachManifestSource) : undefined
  return new ManifestCheck(
    manifests.map(attachManifestSource),
    {
      ...restoreExperimentCode(settings, config),
      assumeMissing,
      base: previous,
      cluster: { ...restoreConfigCode(options, config), provided },
    },
    {
      baseProblems: base && 'problems' in base ? base.problems : undefined,
      needs: base?.needs,
      upgraded: upgraded?.map(attachManifestSource),
    },
  )
}

const toRunRecording = (
  check: ManifestCheck,
  { recording, job }: ExperimentResult,
  test: Omit<ExperimentTest, 'job'>,
): RunRecording => ({
  ...recording,
  setting: toRecordedOptions(check.clusterOptions),
  test: { ...test, job },
})

/** Marks a failure in the recording of an experiment, and names the recording after it. */
export const markFailure = (
  recording: RunRecording,
  { experiment }: ExperimentJob,
  failure: Diagnostic,
  severity?: Severity,
): RunRecording => ({
  ...recording,
  failure: {
    ...toRecordedFailure(`${experiment}: ${failure.object ?? failure.property}`, failure),
    ...(severity && { severity }),
  },
})

export function createManifestJobs(
  { input, overrides, settings, customExperiments = [] }: ManifestJobSetup,
  config: Config | undefined,
): CheckHandlers<RecordedExperiment> {
  requireExperiments(customExperiments, config)
  const test = {
    kind: 'experiment',
    options: toRecordedOptions(withConfig(overrides, config)),
    input,
    settings,
  } as const
  const track = (job?: ExperimentJob) => trackRunForCrashReport(() => ({ setting: test.options, input, settings, job }))
  track()
  const check = deploy(test, config)
  return {
    plan: (version) => check.plan(version),
    run({ job, version }) {
      track(job)
      const outcome = check.run(job, version)
      const { recording, ...result } = outcome
      const hasProblem = result.violations.length + result.result.failures.length > 0
      // A downtime may become a finding later, when it is compared with an earlier one.
      const wasDown = result.downtime.some(({ own }) => own !== 0)
      const isReported = !version.base && !version.patches && !version.seedOffset
      // The recording of `deploy` is always kept, because the HTML report shows it when there are no findings.
      const isNeeded = isReported && (hasProblem || wasDown || job.experiment === 'deploy')
      return { ...result, token: isNeeded ? encodeReplayToken(toRunRecording(check, outcome, test)) : undefined }
    },
    explain: ({ result, ...job }) =>
      check.explain(job, { ...result, recording: decodeReplayToken(result.token ?? '') as RunRecording }),
  }
}

/** Deploys the recorded manifests and runs the experiment again. It fails if the finding appears again. */
export function repeatExperiment(test: ExperimentTest, config: Config | undefined) {
  requireExperiments([test.job.experiment], config)
  const check = deploy(test, config)
  const run = check.run(test.job)
  const longerOutages = listLongerOutages(test.downtimeBefore ?? {}, [run]).map(({ violation }) => violation)
  const result = { ...run, violations: [...run.violations, ...longerOutages] }
  const verdict = judgeFinding(result, test.finding)
  const recording = toRunRecording(check, result, test)
  const [failure] = verdict.failures
  const finding = result.violations.find((violation) => getCauseKey(violation) === test.finding)
  const severity = result.result.failures.length === 0 ? finding?.severity : undefined
  return { verdict, recording: failure === undefined ? recording : markFailure(recording, test.job, failure, severity) }
}
