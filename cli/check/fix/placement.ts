/** Finds the Helm values or the kustomization in which a patch belongs. `--fix` cannot edit rendered objects. */
import type { ApiProfile } from '#api/schema/schema'
import type { LocatedManifest } from '#manifests/problems'
import { getManifestId } from '#manifests/source-position'
import type { SuggestedPatch } from '#runtime/manifest-check/types'
import { isInside } from '../../common/confine.ts'
import { InvalidInputError } from '../../common/errors.ts'
import type { HelmOptions } from '../../helm/render.ts'
import type { PatchPlacement } from '../types.ts'
import { HelmValueFinder } from './helm-values.ts'

/** @param paths The inputs that the user named. */
export function createPatchLocator(
  paths: readonly string[],
  manifests: readonly LocatedManifest[],
  profile: ApiProfile,
  options: HelmOptions,
): (patch: SuggestedPatch) => PatchPlacement | undefined {
  const finders = new Map<string, HelmValueFinder>()
  const findValues = (chart: string, { object }: LocatedManifest, patch: object) => {
    try {
      const finder =
        finders.get(chart) ??
        new HelmValueFinder(chart, paths.find((path) => isInside(path, chart)) ?? chart, profile, options)
      finders.set(chart, finder)
      return finder.find(object, patch)
    } catch (error) {
      // The chart has changed during the check, or its values came from a pipe.
      if (error instanceof InvalidInputError) return undefined
      throw error
    }
  }
  return ({ object: id, patch }) => {
    const manifest = manifests.findLast((each) => getManifestId(each) === id)
    if (manifest?.source?.renderedBy === undefined) return undefined
    const { renderedBy, chart, kustomization, application } = manifest.source
    if (application !== undefined) return { kind: 'rendered', renderedBy: application }
    const values = chart === undefined ? undefined : findValues(chart, manifest, patch)
    if (values !== undefined) return { kind: 'helm', ...values }
    // The patch goes into the overlay that was checked, because other overlays may share its kustomize base.
    return kustomization === undefined ? { kind: 'rendered', renderedBy } : { kind: 'kustomize', kustomization }
  }
}
