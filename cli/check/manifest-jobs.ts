/** The jobs of a manifest check. */
import type { CheckSettings } from '#cluster/options/check-settings'
import type { ClusterOptions } from '#cluster/options/options'
import { attachManifestSource } from '#manifests/source-position'
import { ManifestCheck } from '#testing/check/check-manifests'
import type { ExperimentJob, ExperimentResult, VerificationJob } from '#testing/check/types'
import { trackRunForCrashReport } from '../errors.ts'
import { omitConfigCode, withConfig } from '../input/config.ts'
import type { ManifestInput } from '../input/manifests.ts'
import { encodeReplayToken } from '../input/token.ts'

export interface ManifestJobSetup {
  readonly input: ManifestInput
  readonly overrides: Partial<ClusterOptions>
  readonly settings: CheckSettings
}

/** Every recording repeats the manifests, so it is kept compressed. */
export type RecordedExperiment = Omit<ExperimentResult, 'recording'> & { readonly token: string | undefined }

export function createManifestJobs({ input, overrides, settings }: ManifestJobSetup) {
  const { manifests, assumeMissing = false } = input
  const cluster = withConfig(overrides)
  const track = (job?: ExperimentJob) =>
    trackRunForCrashReport(() => ({ setting: omitConfigCode(cluster), input, settings, job }))
  track()
  const check = new ManifestCheck(manifests.map(attachManifestSource), { ...settings, assumeMissing, cluster })
  const setting = omitConfigCode(check.clusterOptions)
  return {
    plan: () => check.jobs,
    run(job: ExperimentJob): RecordedExperiment {
      track(job)
      const { recording, ...result } = check.run(job)
      return { ...result, token: recording && encodeReplayToken({ ...recording, setting }) }
    },
    verify: (job: VerificationJob) => check.verify(job),
    record: (job: ExperimentJob) => encodeReplayToken({ ...check.replay(job).recording, setting }),
  }
}
