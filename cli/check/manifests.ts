/** `orrery check MANIFESTS`: runs the experiments and writes the reports. */

import { type CheckSettings, type ResolvedCheckSettings, resolveCheckSettings } from '#cluster/options/check-settings'
import { type Duration, formatSeconds } from '#runtime/options/duration'
import { coordinateCheck } from '#testing/check/coordinate'
import { InvalidInputError } from '../errors.ts'
import { activeConfig, getConfiguredProfile } from '../input/config.ts'
import { type JobRunner, type RunnerFlags, withJobRunner } from '../jobs/runner.ts'
import { toClusterOptions } from '../options.ts'
import { applyStrictMode, type StrictModeFlag } from '../output/assumptions.ts'
import { readSourceFiles } from './fix/fix.ts'
import { type ManifestJobSetup, omitExperimentCode, type RecordedExperiment } from './manifest-jobs.ts'
import { type OutputFlags, reportCheck, showsDetails } from './output.ts'

export interface ManifestCheckFlags extends RunnerFlags, StrictModeFlag, OutputFlags {
  readonly experiment?: readonly string[] | undefined
  readonly allowUntested?: boolean | undefined
  readonly failOn?: CheckSettings['failOn']
  readonly failOnExisting?: boolean | undefined
  readonly maxFailedRequests?: number | undefined
  readonly maxOutage?: number | undefined
  readonly timeout?: number | undefined
  readonly lookAhead?: number | undefined
  readonly verify?: boolean | undefined
}

/** Flags override the `check` section of the config file. */
function resolveSettings(flags: ManifestCheckFlags): ResolvedCheckSettings {
  const { experiment, allowUntested, failOn, failOnExisting, maxFailedRequests, maxOutage, timeout, verify } = flags
  return resolveCheckSettings({
    ...activeConfig.values.check,
    ...(experiment && { experiments: experiment }),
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

async function runExperiments(runner: JobRunner, setup: ManifestJobSetup, flags: ManifestCheckFlags) {
  const { strict } = flags
  const batch = runner.open('manifests', omitExperimentCode(setup))
  const steps = coordinateCheck<RecordedExperiment>(setup.settings, { strict, explains: showsDetails(flags) })
  let step = steps.next()
  while (!step.done) {
    const { handler, inputs, labels } = step.value
    // Every thread needs its own deployed cluster, so all of them deploy at once.
    const calls = handler === 'plan' ? Array.from({ length: runner.threads }, () => inputs[0]) : inputs
    step = steps.next(await batch.runAll(handler, calls as never[], (input) => labels[inputs.indexOf(input)] ?? ''))
  }
  return { ...step.value, report: applyStrictMode(step.value.report, { strict }) }
}

/** Checks the manifests loaded from `paths`, prints the result and sets the exit code. */
export async function checkManifestInput(
  paths: readonly string[],
  input: ManifestJobSetup['input'],
  flags: ManifestCheckFlags & Parameters<typeof toClusterOptions>[0],
): Promise<void> {
  const settings = resolveSettings(flags)
  if ((flags.fix || flags.diff) && !settings.verify)
    throw new InvalidInputError('--fix and --diff apply only verified patches; remove --no-verify or `verify: false`')
  const sources = readSourceFiles(input.manifests)
  const setup = { input, settings, overrides: toClusterOptions(flags) }
  const { report, results } = await withJobRunner(flags, (runner) => runExperiments(runner, setup, flags))
  const profile = getConfiguredProfile(setup.overrides)
  await reportCheck({ paths, input, sources, profile, flags, settings, report, results })
}
