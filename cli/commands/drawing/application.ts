/** Installs manifests in a simulated cluster, and draws the application. */

import { getPlaceholderReason } from '#manifests/placeholders'
import type { Cluster } from '#runtime/cluster/cluster'
import { HookFailedError } from '#runtime/cluster/install/hooks'
import { awaitReadiness } from '#runtime/cluster/waits/readiness'
import { shorten } from '#runtime/diagrams/statechart/view'
import type { DowntimeTable } from '#runtime/manifest-check/downtime/types'
import { drawApplication } from '#runtime/manifest-check/picture/draw'
import { readBaseline } from '../../check/baseline/file.ts'
import { getBaselinePath } from '../../check/baseline/path.ts'
import { InvalidInputError } from '../../common/errors.ts'
import { applyManifestInput, createClusterForManifests } from '../../input/apply-manifests.ts'
import { toConfiguredOptions } from '../../input/cluster-options.ts'
import { getConfiguredProfile } from '../../input/config.ts'
import { hasConfiguredManifests } from '../../input/configured-manifests.ts'
import type { ManifestInput } from '../../input/manifests.ts'
import { formatAssumedObjects, listAssumedObjects, withPlaceholders } from '../../input/missing-objects.ts'
import { printErrorLine } from '../../output/terminal.ts'
import { loadInputFiles } from '../../testing/test-files/load.ts'
import { type DrawFlags, type TextFormat, toPage } from './flags.ts'

/** The picture does not depend on ready pods. This is the time for controllers to create their objects. */
const SETTLING_MS = 30_000
const MAX_NAMED_SECRETS = 5

/** @param output Takes the picture, and resolves to false if `--check` has found a stale one. */
export async function drawManifests(
  inputs: readonly string[],
  format: TextFormat,
  flags: DrawFlags,
  output: (drawing: string) => Promise<boolean>,
): Promise<void> {
  if (inputs.length === 0 && flags.from === undefined && !hasConfiguredManifests(flags))
    throw new InvalidInputError('name the manifests to draw, or list them under "manifests" in orrery.config.yaml')
  const options = toConfiguredOptions(flags)
  const { scenarios, ...input } = await loadInputFiles(inputs, getConfiguredProfile(options), flags)
  if (scenarios.length > 0)
    throw new InvalidInputError(
      '--application draws manifests; for the cluster of a test, call drawApplication(cluster)',
    )
  const downtime = inputs.length === 0 ? readDowntime(flags) : undefined
  const cluster = createClusterForManifests(options, input)
  install(cluster, input)
  const isCurrent = await output(await drawApplication(cluster, { ...toPage(flags, format), downtime }))
  if (!isCurrent) reportPlaceholderSecrets(cluster)
}

/** As in `orrery check`, the baseline describes only the config file's own manifests, with its own settings. */
function readDowntime({ loadedConfig, values, set, namespace, release }: DrawFlags): DowntimeTable | undefined {
  const readsOtherVersion = [values, set, namespace, release].some((flag) => flag !== undefined)
  if (loadedConfig === undefined || readsOtherVersion) return undefined
  return readBaseline(getBaselinePath(loadedConfig.file), false)?.downtime
}

function install(cluster: Cluster, input: ManifestInput): void {
  const assumed = listAssumedObjects(cluster, input, 'everything')
  if (assumed.length > 0) printErrorLine(formatAssumedObjects(assumed))
  try {
    applyManifestInput(cluster, withPlaceholders(input, assumed))
  } catch (error) {
    if (!(error instanceof HookFailedError)) throw error
    throw new InvalidInputError(
      `the installation stopped, so the picture would lack parts of the application: ${error.message}\nTo see why, use orrery run with the same manifests.`,
    )
  }
  awaitReadiness(cluster, { within: SETTLING_MS, stableFor: 0 })
}

function reportPlaceholderSecrets(cluster: Cluster): void {
  const placeholders = cluster.reader.list('secrets').filter((secret) => getPlaceholderReason(secret) !== undefined)
  if (placeholders.length === 0) return
  const names = shorten(
    placeholders.map(({ metadata }) => `${metadata.namespace}/${metadata.name}`),
    MAX_NAMED_SECRETS,
  )
  printErrorLine(
    `Some Secrets are only placeholders here (${names.join(', ')}). That can explain the difference, because a real Secret may hold the address of a call. Draw the picture without the real Secrets, or write those addresses in dependsOn.`,
  )
}
