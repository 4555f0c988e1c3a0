/** Notes where the manifests refer to something that is missing, because a stored object has no file and line. */

import { listRequiredReferences } from '#manifests/placeholders'
import type { LocatedManifest } from '#manifests/problems'
import { findFieldPosition, getManifestId } from '#manifests/source-position'
import { findUnmetReferences, formatTarget } from '#manifests/unmet-references'
import { noteReferenceSource } from '#runtime/cluster-state/queries/reference-sources'
import type { InstallTarget } from './target.ts'

/** @param placeholders The stand-ins that the installation is about to create. */
export function noteReferenceSources(
  { reader, system }: InstallTarget,
  manifests: readonly LocatedManifest[],
  placeholders: readonly LocatedManifest[],
): void {
  // No warning about references is given on a real cluster.
  if (reader.mirror !== undefined) return
  const references = listRequiredReferences(manifests).filter(({ kind }) => kind !== 'Namespace')
  const unmet = findUnmetReferences(references, [...placeholders, ...manifests], ({ resource, name, namespace }) => {
    const stored = reader.find(resource, name, namespace)
    return stored === undefined ? [] : [stored]
  })
  for (const reference of unmet) {
    const { neededBy, path } = reference
    if (neededBy.source === undefined) continue
    const position = { file: neededBy.source.file, ...findFieldPosition(neededBy.source, path) }
    noteReferenceSource(system, getManifestId(neededBy), formatTarget(reference), position)
  }
}
