/**
 * Installs the charts of the config file as Helm releases, so that a test's `helm upgrade` or `rollback` finds them.
 *
 * Their objects are applied with all others, as the test has edited them. `withHelmMetadata` makes those writes Helm's,
 * and `storeReleases` writes the Secret of revision 1 before and after them.
 */

import { clearBetweenRuns } from '#actor-model/base/reruns'
import type { Duration } from '#actor-model/options/duration'
import { formatRfc3339 } from '#base/time/time'
import { LAST_APPLIED_ANNOTATION } from '#machines/kubectl/apply-patch'
import { isHelmHook } from '#manifests/hooks'
import { listNamespacePlaceholders } from '#manifests/placeholders'
import type { LocatedManifest } from '#manifests/problems'
import type { ApiObject } from '#protocol/objects'
import {
  RELEASE_NAME_ANNOTATION,
  RELEASE_NAMESPACE_ANNOTATION,
  toReleaseSecretName,
} from '#runtime/cluster-state/queries/release-view'
import { applyObjects } from './apply-objects.ts'
import { findLive, type InstallTarget } from './target.ts'

interface ReleaseName {
  readonly name: string
  readonly namespace: string
}

type InstallationStatus = 'pending-install' | 'deployed'

/** What an installation needs to know about a chart besides its objects. */
export interface ChartRelease extends ReleaseName {
  /** Whether Helm writes objects with server-side apply, as Helm 4 does. */
  readonly isServerSide: boolean
  /** The passwords and tokens among its values. */
  readonly credentials: readonly string[]
  /** Returns the Secret of revision 1, with these objects and hooks. */
  toSecret(manifests: readonly LocatedManifest[], status: InstallationStatus, timestamp: string): ApiObject
}

/** By the `release` of their objects. */
export type ChartReleases = ReadonlyMap<string, ChartRelease>

/** The releases that `loadConfig` has read in this process. A copy of an object has only the key of its release. */
export const loadedReleases = clearBetweenRuns(new Map<string, ChartRelease>())

/** Returns the label and annotations by which Helm recognizes the objects of a release. */
export const toOwnershipMetadata = ({ name, namespace }: ReleaseName) => ({
  labels: { 'app.kubernetes.io/managed-by': 'Helm' },
  annotations: { [RELEASE_NAME_ANNOTATION]: name, [RELEASE_NAMESPACE_ANNOTATION]: namespace },
})

/**
 * Selects the releases of `manifests` that have yet to be installed. Applying the objects of an installed release again
 * is no Helm upgrade, and adds no revision.
 */
export function selectNewReleases(
  { reader }: InstallTarget,
  manifests: readonly LocatedManifest[],
  releases: ChartReleases = new Map(),
): ChartReleases {
  // A real cluster renames the namespace in each object, but could not do so inside the release's Secret.
  if (reader.mirror !== undefined) return new Map()
  const isNew = ({ name, namespace }: ChartRelease): boolean =>
    reader.list('secrets', namespace).every(({ metadata }) => {
      const { owner, name: release, status } = metadata.labels ?? {}
      const isInterrupted = metadata.name === toReleaseSecretName(name, 1) && status === 'pending-install'
      return owner !== 'helm' || release !== name || isInterrupted
    })
  return new Map([...releases].filter(([key, each]) => manifests.some(({ release }) => release === key) && isNew(each)))
}

/** Has an object or a hook of one of the releases written as Helm writes it. */
export function withHelmMetadata(
  cluster: InstallTarget,
  manifest: LocatedManifest,
  releases: ChartReleases,
): LocatedManifest {
  const release = releases.get(manifest.release ?? '')
  if (release === undefined) return manifest
  // Server-side apply would not remove the fields of an earlier version that kubectl has applied.
  const live = manifest.object.metadata.name ? findLive(cluster, manifest) : undefined
  const wasApplied = live?.metadata.annotations?.[LAST_APPLIED_ANNOTATION] !== undefined
  return {
    ...manifest,
    helmMetadata: isHelmHook(manifest) ? {} : toOwnershipMetadata(release),
    serverSide: release.isServerSide && !wasApplied,
  }
}

/** Stores revision 1 of each release. As in Helm, the first write precedes a quota of the chart that could refuse it. */
export function storeReleases(
  cluster: InstallTarget,
  releases: ChartReleases,
  manifests: readonly LocatedManifest[],
  status: InstallationStatus,
  within: Duration | undefined,
): void {
  const timestamp = formatRfc3339(cluster.options.epoch + cluster.now)
  for (const [key, release] of releases) {
    const own = manifests.filter((each) => each.release === key)
    const object = release.toSecret(own, status, timestamp)
    const source = { file: `the release ${release.name}`, line: 1, column: 1, secretValues: release.credentials }
    // The test may have left the namespace out of the objects, or have moved those to another.
    const missing = listNamespacePlaceholders(release.namespace).filter((each) => !findLive(cluster, each))
    applyObjects(cluster, [...missing, { resource: 'secrets', object, serverSide: true, source }], [], within)
  }
}
