/**
 * Lists everything that keeps manifests from being installed: the objects and keys that they lack, and the objects that
 * the API server rejects. An installation stops at the first of these steps, so one attempt shows only a part.
 */

import { groupBy } from '#actor-model/base/collections'
import type { LocatedManifest } from '#manifests/problems'
import { type FixableProblem, getManifestId, locateField } from '#manifests/source-position'
import { withVariableHint } from '#manifests/variables'
import type { KubectlFailure } from '#protocol/kubectl'
import { bootForCheck } from '#runtime/cluster/checkable'
import type { Cluster } from '#runtime/cluster/cluster'
import type { CheckSettings } from '#runtime/cluster/config/check-settings'
import { createCluster } from '#runtime/cluster/create'
import { inferAddOns } from '#runtime/cluster/install/add-ons'
import { ManifestRejectedError } from '#runtime/cluster/install/apply-objects'
import { type InstallOptions, installManifests } from '#runtime/cluster/install/install'
import { supplyProvidedObjects } from '#runtime/cluster/install/provided'
import { readApplication } from '#runtime/cluster/install/read-manifests'
import { isManifestRefusal } from '#runtime/cluster/install/refused-manifests'
import { MissingReferenceError } from '#runtime/cluster/install/require-references'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'
import type { Manifests } from '#runtime/cluster-state/queries/resource-types'
import { adviseOnApplyMethod, withApplyMethod } from './apply-method.ts'
import { runCheckScript } from './deployed-application.ts'

export interface Refusal extends FixableProblem {
  readonly cause: 'missing-reference' | 'rejected'
}

/** The API server follows its explanation of a format with a pattern of some hundred characters. */
const VALIDATION_PATTERN = /, regex used for validation is '.*?'(?=\))/g

/** Returns the error with which an installation is refused. Other errors are left to the check. */
function tryToInstall(cluster: Cluster, manifests: readonly LocatedManifest[], options: InstallOptions) {
  const { error } = runCheckScript(cluster, () => {
    cluster.assumedWrites.expect(manifests, { onlyHooks: true })
    installManifests(cluster, manifests, options)
  })
  return isManifestRefusal(error) ? error : undefined
}

function describeRejection(manifest: LocatedManifest, { status, message }: KubectlFailure): Refusal[] {
  const causes = (status?.reason === 'Invalid' && status.details?.causes) || []
  const reasons: typeof causes = causes.length > 0 ? causes : [{ message: status?.message ?? message }]
  const release = status?.releaseHint === undefined ? '' : ` ${status.releaseHint}; see the option kubernetesVersion.`
  return groupBy(reasons, (each) => each.message).map((group) => {
    const fields = [...new Set(group.flatMap(({ field }) => field ?? []))]
    const reason = group[0].message.replaceAll(VALIDATION_PATTERN, '')
    return {
      ...locateField(manifest, fields[0]),
      cause: 'rejected',
      message: `the API server rejects ${fields.join(' and ') || 'it'}: ${withVariableHint(reason, reason)}`,
      fix: `Correct what the error names.${release}`,
    }
  })
}

/** Installs the manifests again without the rejected objects, until the API server accepts the rest. */
function listRejections(platform: Cluster, manifests: readonly LocatedManifest[]): Refusal[] {
  const cluster = platform.fork()
  const error = tryToInstall(cluster, manifests, { assumeMissing: true })
  const rejections = error instanceof ManifestRejectedError ? error.rejections : []
  const findFailure = (manifest: LocatedManifest) => rejections.find(({ object }) => object === getManifestId(manifest))
  const rest = manifests.filter((manifest) => findFailure(manifest) === undefined)
  if (rest.length === manifests.length) return []
  const refusals = manifests.flatMap((manifest) => {
    const failure = findFailure(manifest)
    if (failure === undefined) return []
    const advice = adviseOnApplyMethod(cluster, manifests, getManifestId(manifest))
    return describeRejection(manifest, failure).map((each) =>
      advice ? { ...each, fix: `${each.fix} ${advice}` } : each,
    )
  })
  return [...refusals, ...listRejections(platform, rest)]
}

export function listRefusals(
  input: Manifests,
  { provided, ...options }: ClusterOptions,
  settings: CheckSettings,
): Refusal[] {
  const manifests = withApplyMethod(readApplication(input, createCluster({ ...options, ready: false }), {}), settings)
  const platform = bootForCheck({ ...inferAddOns(options, manifests), ...options })
  const error = tryToInstall(platform.fork(), manifests, {
    provided: provided ?? {},
    assumesTolerated: provided === undefined,
  })
  const missing = error instanceof MissingReferenceError ? error.problems : []
  if (provided !== undefined) supplyProvidedObjects(platform, provided, manifests, undefined)
  return [
    ...listRejections(platform, manifests),
    ...missing.map((problem): Refusal => ({ ...problem, cause: 'missing-reference' })),
  ]
}
