/**
 * Decides whether the check sends an object with client-side or server-side apply. The two accept different changes.
 * Only client-side apply removes the default `rollingUpdate` of a Deployment that changes to `Recreate`, and only
 * server-side apply adds 53/UDP to a Service that has 53/TCP.
 */

import { type ApplyMethod, createApplyMethodFinder } from '#manifests/applications'
import type { LocatedManifest } from '#manifests/problems'
import { getManifestId } from '#manifests/source-position'
import type { Cluster } from '#runtime/cluster/cluster'
import type { CheckSettings } from '#runtime/cluster/config/check-settings'
import { loadedReleases } from '#runtime/cluster/install/releases'
import { isPlaceholder } from '#runtime/cluster/install/target'

/**
 * Marks the objects that are sent with server-side apply.
 *
 * @param next The version that these manifests are upgraded to. Its method counts for both, because a tool that changes
 * its method takes over the fields that it has written before.
 */
export function withApplyMethod(
  manifests: readonly LocatedManifest[],
  { apply }: Pick<CheckSettings, 'apply'>,
  next: readonly LocatedManifest[] = [],
): LocatedManifest[] {
  const methods = new Map([...listToolMethods(manifests), ...listToolMethods(next)])
  return manifests.map((manifest) => {
    const method = apply ?? methods.get(getManifestId(manifest))
    return method === 'server' && !isPlaceholder(manifest) ? toServerSide(manifest) : manifest
  })
}

function listToolMethods(manifests: readonly LocatedManifest[]): [id: string, method: ApplyMethod][] {
  const findMethod = createApplyMethodFinder(manifests)
  // A copy of a loaded object has lost its source, but still names its release.
  const isInServerSideRelease = ({ release = '' }: LocatedManifest) => loadedReleases.get(release)?.isServerSide
  return manifests.map((each) => [getManifestId(each), isInServerSideRelease(each) ? 'server' : findMethod(each)])
}

/** The write is that of a test's Helm release, whose last-applied annotation lets an experiment use `cluster.apply`. */
const toServerSide = (manifest: LocatedManifest): LocatedManifest => ({
  ...manifest,
  serverSide: true,
  helmMetadata: {},
})

export const usesServerSideApply = (manifests: readonly LocatedManifest[], id: string): boolean =>
  manifests.some((each) => each.serverSide && getManifestId(each) === id)

export const SERVER_SIDE_ADVICE =
  'If you deploy with server-side apply, as with kubectl apply --server-side, set check.apply: server in the config file.'
const CLIENT_SIDE_ADVICE =
  'If you deploy with client-side apply, as Helm does for a release that Helm 3 has installed, set check.apply: client in the config file.'

/** Names the setting `check.apply`, if the other method is accepted for an object that the cluster has refused. */
export function adviseOnApplyMethod(
  cluster: Cluster,
  manifests: readonly LocatedManifest[],
  id: string,
): string | undefined {
  const refused = manifests.findLast((each) => getManifestId(each) === id)
  if (refused?.object.metadata.name === undefined) return undefined
  const { resource, object, serverSide = false } = refused
  const isAccepted = (isServerSide: boolean): boolean => {
    const objects = [isServerSide ? toServerSide({ resource, object }) : { resource, object }]
    const flags = { dryRun: 'server', forceConflicts: true } as const
    return cluster.fork().kubectl.runner.attempt({ command: 'apply', objects, flags }).exitCode === 0
  }
  // The cause of a refusal may be gone by now, as when a webhook has started.
  if (!isAccepted(!serverSide) || isAccepted(serverSide)) return undefined
  return serverSide
    ? `Only server-side apply is refused. ${CLIENT_SIDE_ADVICE}`
    : `Only client-side apply is refused. ${SERVER_SIDE_ADVICE}`
}
