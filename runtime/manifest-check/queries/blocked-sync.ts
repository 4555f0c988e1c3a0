/** Tells apart the two ways in which an installation stops early, which are both recorded as a failed hook. */

import { isHook } from '#manifests/hooks'
import type { LocatedManifest } from '#manifests/problems'
import { getManifestId } from '#manifests/source-position'

/** Whether the object at which the installation of `manifests` stopped is no hook, but an object that Argo CD waits for. */
export const isBlockingObject = (manifests: readonly LocatedManifest[], id: string): boolean =>
  manifests.some((each) => getManifestId(each) === id && !isHook(each))
