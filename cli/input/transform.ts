/** The options of `loadConfig`, among which `transform` edits every version of the manifests in the same way. */

import { UsageError } from '#actor-model/options/usage-error'
import { toLoadedObject } from '#manifests/loaded-objects'
import type { LocatedManifest } from '#manifests/problems'
import type { ApiObject } from '#protocol/objects'
import type { HelmOptions } from '../helm/render.ts'

/** The options of `loadConfig`. */
export interface LoadConfigOptions
  extends Pick<HelmOptions, 'values' | 'set' | 'allowRemote' | 'enableHelm' | 'apiVersions'> {
  /**
   * Edits the manifests as your pipeline does before it deploys them, for example to fill in an image tag. It gets the
   * objects, and returns those to install. The case `upgrade` of `checkTest` also calls it for the deployed version.
   */
  readonly transform?: ((manifests: ApiObject[]) => readonly ApiObject[]) | undefined
}

/** @throws {UsageError} When `transform` returns no list. */
export function toTransformedObjects(
  manifests: readonly LocatedManifest[],
  namespace: string | undefined,
  transform: LoadConfigOptions['transform'],
): readonly ApiObject[] {
  if (transform === undefined || manifests.length === 0) return manifests.map((each) => toLoadedObject(each, namespace))
  // The function may edit its argument, which must leave the manifests as they were read.
  const copies = manifests.map((each) => toLoadedObject({ ...each, object: structuredClone(each.object) }, namespace))
  const transformed = transform(copies)
  if (!Array.isArray(transformed))
    throw new UsageError(
      'loadConfig: transform must return the list of objects to install, also if it edits them in place. It cannot be async.',
    )
  return transformed
}
