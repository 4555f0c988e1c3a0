/** Finds and deletes the objects that an upgrade no longer has. */

import { CRD_RESOURCE } from '#api/crd/crd'
import { listUnrenderedApplications } from '#manifests/applications'
import { hasSyncOption, isHelmHook, isHook, listHookEvents } from '#manifests/hooks'
import { listGeneratedSecrets } from '#manifests/placeholders'
import type { LocatedManifest } from '#manifests/problems'
import { getManifestId } from '#manifests/source-position'
import type { ManifestObject } from '#protocol/kubectl'
import type { ApiObject } from '#protocol/objects'
import { toDeleteCommand } from '../commands/kubectl-line.ts'
import { type InstallTarget, isPlaceholder, runCommand } from './target.ts'

export const RESOURCE_POLICY_ANNOTATION = 'helm.sh/resource-policy'
export const isKeptByHelm = ({ metadata }: ApiObject): boolean =>
  metadata.annotations?.[RESOURCE_POLICY_ANNOTATION] === 'keep'

/** Whether Helm, Flux or Argo CD is told to leave the object in place. */
function isExemptFromPruning({ object }: LocatedManifest): boolean {
  const marks = { ...object.metadata.labels, ...object.metadata.annotations }
  return (
    isKeptByHelm(object) ||
    marks['kustomize.toolkit.fluxcd.io/prune'] === 'disabled' ||
    hasSyncOption(marks, 'Prune=false')
  )
}

/** Identifies an object in any version of its API. Two groups may have a kind of the same name, as Traefik's do. */
export function getQualifiedId(manifest: ManifestObject): string {
  const group = manifest.object.apiVersion.replace(/[^/]*$/, '')
  return `${group}${getManifestId(manifest)}`
}

/** Lists the objects of `before` that `after` lacks. */
export function listRemovedManifests<T extends ManifestObject>(
  before: readonly T[],
  after: readonly ManifestObject[],
): T[] {
  const remaining = new Set(after.map(getQualifiedId))
  return before.filter((each) => !remaining.has(getQualifiedId(each)))
}

/** Lists the objects that an upgrade from `before` to `after` prunes. */
export function listUnusedManifests(
  before: readonly LocatedManifest[],
  after: readonly LocatedManifest[],
): LocatedManifest[] {
  const unrendered = listUnrenderedApplications(after).map(({ object }) => object)
  // What an application would install after the upgrade is unknown if it, or one above it, was not rendered.
  const owners = new Map(before.map((each) => [getManifestId(each), each.source?.application]))
  const isUnknown = ({ source }: LocatedManifest): boolean => {
    const ancestors = new Set([source?.application])
    for (const id of ancestors) if (id !== undefined) ancestors.add(owners.get(id))
    return unrendered.some((id) => ancestors.has(id))
  }
  const isChartCrd = ({ resource, source }: LocatedManifest) =>
    resource === CRD_RESOURCE && source?.renderedBy === 'helm' && source.file.split(/[\\/]/).includes('crds')
  const removed = listRemovedManifests(before, [...after, ...listGeneratedSecrets(after)]).filter(
    (each) => !isUnknown(each) && !isExemptFromPruning(each),
  )
  return [...removed, ...listTurnedIntoHooks(before, after)].filter(
    (each) => ![isHook, isPlaceholder, isChartCrd].some((is) => is(each)),
  )
}

/** Argo CD renders a chart with Helm too, but keeps no release. */
const isInstalledByHelm = ({ source }: LocatedManifest): boolean =>
  source?.renderedBy === 'helm' && (source.application?.startsWith('HelmRelease/') ?? true)

/** A hook is no part of a release, so Helm deletes an object that has become one, after the pre-upgrade hooks. */
function listTurnedIntoHooks(before: readonly LocatedManifest[], after: readonly LocatedManifest[]): LocatedManifest[] {
  const hooks = after.filter((each) => isInstalledByHelm(each) && isHelmHook(each))
  const hooksById = Map.groupBy(hooks, getQualifiedId)
  const objects = after.filter((each) => !hooks.includes(each))
  return listRemovedManifests(before.filter(isInstalledByHelm), objects).filter((manifest) => {
    const ownHooks = hooksById.get(getQualifiedId(manifest))
    if (ownHooks === undefined) return false
    // Helm reads the resource policy of the live object, which a pre-upgrade hook has replaced by then.
    const live = ownHooks.find((hook) => listHookEvents(hook).includes('pre-upgrade')) ?? manifest
    return !isKeptByHelm(live.object)
  })
}

/** Deletes objects without waiting for them. As in Helm, a deletion that fails does not stop the upgrade. */
export function pruneObjects(cluster: InstallTarget, manifests: readonly LocatedManifest[]): void {
  for (const { resource, object } of manifests) runCommand(cluster, toDeleteCommand(resource, object, '--wait=false'))
}
