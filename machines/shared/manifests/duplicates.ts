/** Finds the objects that an input defines more than once. */

import { groupBy } from '#actor-model/base/collections'
import { CRD_RESOURCE } from '#api/crd/crd'
import { deepEqual } from '#base/collections/equality'
import { isHook, listHookEvents } from './hooks.ts'
import type { LocatedManifest } from './problems.ts'
import { formatObjectProblem, getManifestId } from './source-position.ts'

/** Whether two definitions of one object are alternatives, as those of two overlays are. Equal ones can be, too. */
export function isConflict(first: LocatedManifest, second: LocatedManifest): boolean {
  // Files that are meant to be applied alone often each begin with their Namespace.
  if (first.resource === 'namespaces') return false
  // A hook may stand in for an object until that is installed, and each event may have its own.
  if (isHook(first) || isHook(second))
    return listHookEvents(first).some((event) => listHookEvents(second).includes(event))
  // Applications that are installed together often each bring the same CRD.
  const isShared = first.resource === CRD_RESOURCE
  const isEqual = deepEqual(first.object, second.object)
  return first.source?.application === second.source?.application ? !(isShared && isEqual) : !(isShared || isEqual)
}

/** kubectl applies an equal copy without effect. Helm 3 creates each object of a release, and fails at the copy. */
function isHarmlessCopy(first: LocatedManifest, second: LocatedManifest): boolean {
  const isForHelm = [first, second].every((each) => isHook(each) || each.source?.renderedBy === 'helm')
  return !isForHelm && deepEqual(first.object, second.object)
}

function describePlace({ source }: LocatedManifest): string {
  if (source === undefined) return 'earlier in your manifests'
  return `at ${source.file}:${source.line}${source.application ? `, for ${source.application}` : ''}`
}

/** Returns the objects whose CustomResourceDefinition is among the manifests. */
export function listCustomResources(manifests: readonly LocatedManifest[]): readonly LocatedManifest[] {
  const definitions = manifests.filter(({ resource }) => resource === CRD_RESOURCE)
  return manifests.filter(({ resource }) => definitions.some(({ object }) => object.metadata.name === resource))
}

/** Groups the definitions of each named object, in the order of the input. */
export function groupDefinitions(manifests: readonly LocatedManifest[]): readonly (readonly LocatedManifest[])[] {
  const named = manifests.filter(({ object }) => object.metadata.name !== undefined)
  return groupBy(named, (each) => `${each.resource} ${getManifestId(each)}`)
}

/** Returns a line that names both places for each conflicting definition. */
export function describeDuplicates(manifests: readonly LocatedManifest[]): string[] {
  return groupDefinitions(manifests).flatMap((group) =>
    group.flatMap((manifest, i) => {
      const first = group
        .slice(0, i)
        .find((earlier) => isConflict(earlier, manifest) && !isHarmlessCopy(earlier, manifest))
      return first ? formatObjectProblem(manifest, `is defined twice: here and ${describePlace(first)}`) : []
    }),
  )
}
