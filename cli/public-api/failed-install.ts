/**
 * Keeps the report of an application that cannot be installed, or of a workload that does not start, in one place. Every
 * test that needs it fails for the same reason, and the project's manifest check has the file, the line and the fix.
 */
import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { UsageError } from '#actor-model/options/usage-error'
import { createCluster } from '#runtime/cluster/create'
import { HookFailedError } from '#runtime/cluster/install/hooks'
import { isManifestRefusal } from '#runtime/cluster/install/refused-manifests'
import { awaitReadiness } from '#runtime/cluster/waits/readiness'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'
import { hasFailedToStart } from '#runtime/manifest-check/baseline/compare'
import { getWorkloadId } from '#runtime/manifest-check/change/compare-with-base'
import { isAboutStart, listOccurrences } from '#runtime/manifest-check/report'
import type { Diagnostic } from '#runtime/testing/engine/verdict'
import { runSuite } from '../check/suite/run.ts'
import { CHECK_FILE } from '../init/test-files.ts'
import { CONFIG_ORIGIN, type ConfigOrigin } from '../input/config.ts'
import { isVerboseRequested } from '../output/assumptions.ts'
import { createReportError } from './user-frames.ts'

/**
 * Returns the origin of a test's cluster options, if `check.test.ts` checks the same application. Only the result of
 * `loadConfig` qualifies, since a copy may differ from what the check installs.
 */
function findCheckedOrigin(app: unknown): ConfigOrigin | undefined {
  const origin: ConfigOrigin | undefined = Object(app)[CONFIG_ORIGIN]?.()
  if (origin === undefined || origin.app !== app || isVerboseRequested()) return undefined
  return existsSync(join(dirname(origin.config.file), CHECK_FILE)) ? origin : undefined
}

/** The error is the same for all tests, so vitest prints it once. */
const createReference = (problem: string): Error =>
  createReportError(
    `${problem}, and ${CHECK_FILE} says why. For this test's own report, set ORRERY_VERBOSE=1.`,
    undefined,
  )

const isInstallError = (error: unknown): boolean => isManifestRefusal(error) || error instanceof HookFailedError

/** A test can also apply manifests of its own, so only a new cluster shows whether the application is at fault. */
function failsToInstall(app: ClusterOptions): boolean {
  try {
    createCluster(app)
    return false
  } catch (error) {
    return isInstallError(error)
  }
}

/**
 * Returns a short error to throw in place of a test's report, if the application cannot be installed.
 *
 * @param app The test's cluster options.
 * @param ending The exception that has ended the test.
 */
export function referToFailedInstall(app: unknown, ending: unknown): Error | undefined {
  if (!isInstallError(ending) || findCheckedOrigin(app) === undefined) return undefined
  return failsToInstall(app as ClusterOptions) ? createReference('The application cannot be installed') : undefined
}

/** Whether the check fails because of this workload. It may wait longer than the test, or suppress the finding. */
async function isReportedAsNotStarting(app: ClusterOptions, origin: ConfigOrigin, workload: string): Promise<boolean> {
  // The check takes much longer than a start, and most failures have another cause.
  const { workloads } = awaitReadiness(createCluster(app), { selects: ({ id }) => id === workload })
  if (workloads.every(({ ready }) => ready)) return false
  const run = await runSuite(app, origin, ['deploy'], false)
  if ('refusals' in run || !hasFailedToStart(run.results, run.settings)) return false
  return listOccurrences(run.results, run.settings).active.some(
    ({ violation }) => isAboutStart(violation) && getWorkloadId(violation) === workload,
  )
}

/** Returns a short error to throw in place of a test's report, if the test has waited for a workload that never starts. */
export async function referToFailedStart(app: unknown, failure: Diagnostic | undefined): Promise<Error | undefined> {
  const origin = findCheckedOrigin(app)
  if (origin === undefined || (failure?.kind !== 'wait' && failure?.kind !== 'eventually')) return undefined
  const workload = failure.object ?? failure.reads?.objects[0]
  if (workload === undefined) return undefined
  try {
    const isReported = await isReportedAsNotStarting(app as ClusterOptions, origin, workload)
    return isReported ? createReference(`${workload} does not start`) : undefined
  } catch (error) {
    // The check reports its own errors, such as an invalid baseline. This test then keeps its report.
    if (error instanceof UsageError || isInstallError(error)) return undefined
    throw error
  }
}
