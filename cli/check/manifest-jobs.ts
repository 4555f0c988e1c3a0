/** The jobs of a manifest check. */
import type { ResolvedCheckSettings } from '#cluster/options/check-settings'
import type { ClusterOptions } from '#cluster/options/options'
import { attachManifestSource } from '#manifests/source-position'
import type { Recording } from '#runtime/record'
import { ManifestCheck } from '#testing/check/check-manifests'
import type { ExplanationJob } from '#testing/check/explain'
import { judgeFinding } from '#testing/check/report'
import type { ExperimentJob, ExperimentResult, VerificationJob } from '#testing/check/types'
import type { Diagnostic } from '#testing/engine/verdict'
import { trackRunForCrashReport } from '../errors.ts'
import { restoreConfigCode, toRecordedOptions, withConfig } from '../input/config.ts'
import type { ManifestInput } from '../input/manifests.ts'
import { type RecordedTest, type RunRecording, toRecordedFailure } from '../input/recording-setup.ts'
import { decodeReplayToken, encodeReplayToken } from '../input/token.ts'

export interface ManifestJobSetup {
  readonly input: ManifestInput
  readonly overrides: Partial<ClusterOptions>
  readonly settings: ResolvedCheckSettings
}

/** Every recording repeats the manifests, so it is kept compressed. */
export type RecordedExperiment = Omit<ExperimentResult, 'recording'> & { readonly token: string | undefined }

type ExperimentTest = Extract<RecordedTest, { kind: 'experiment' }>

const deploy = ({ input: { manifests, assumeMissing }, settings, options }: Omit<ExperimentTest, 'job'>) =>
  new ManifestCheck(manifests.map(attachManifestSource), {
    ...settings,
    assumeMissing,
    cluster: restoreConfigCode(options),
  })

const record = (check: ManifestCheck, recording: Omit<Recording, 'setting'>, test: ExperimentTest): RunRecording => ({
  ...recording,
  setting: toRecordedOptions(check.clusterOptions),
  test,
})

/** Marks a failure in the recording of an experiment, and names the recording after it. */
export const markFailure = (
  recording: RunRecording,
  { experiment }: ExperimentJob,
  failure: Diagnostic,
): RunRecording => ({
  ...recording,
  failure: toRecordedFailure(`${experiment}: ${failure.object ?? failure.property}`, failure),
})

export function createManifestJobs({ input, overrides, settings }: ManifestJobSetup) {
  const test = { kind: 'experiment', options: toRecordedOptions(withConfig(overrides)), input, settings } as const
  const track = (job?: ExperimentJob) => trackRunForCrashReport(() => ({ setting: test.options, input, settings, job }))
  track()
  const check = deploy(test)
  return {
    plan: () => check.jobs,
    run(job: ExperimentJob): RecordedExperiment {
      track(job)
      const { recording, ...result } = check.run(job)
      const hasProblem = result.violations.length + result.result.failures.length > 0
      // The report of a check without findings shows the deployment.
      const isNeeded = hasProblem || job.experiment === 'deploy'
      return { ...result, token: isNeeded ? encodeReplayToken(record(check, recording, { ...test, job })) : undefined }
    },
    verify: (job: VerificationJob) => check.verify(job),
    explain: (job: ExplanationJob & { readonly token: string }) =>
      check.explain(job, decodeReplayToken(job.token) as RunRecording),
  }
}

/** Deploys the recorded manifests and runs the experiment again. It fails if the finding appears again. */
export function repeatExperiment(test: ExperimentTest) {
  const check = deploy(test)
  const result = check.run(test.job)
  const verdict = judgeFinding(result, test.finding)
  const recording = record(check, result.recording, test)
  const [failure] = verdict.failures
  return { verdict, recording: failure === undefined ? recording : markFailure(recording, test.job, failure) }
}
