/** Chooses the kinds that Helm's view of a cluster serves in a dry run, because Helm refuses an unknown kind. */

import { groupBy } from '#actor-model/base/collections'
import { guessPlural } from '#api/meta/plural'
import { type ApiProfile, findResourceByKind } from '#api/schema/schema'
import { createPlaceholderCrd } from '#manifests/custom-kinds'
import { withCrds } from '#manifests/manifests'
import type { ManifestObject } from '#protocol/kubectl'

/** Returns an object of each API of the option `apiVersions`, which a template may insist on. */
function listAddOnObjects(apiVersions: readonly string[]): ManifestObject[] {
  return apiVersions
    .flatMap((each) => each.split(','))
    .flatMap((api) => {
      const [group = '', version, kind = 'Placeholder'] = api.split('/')
      if (version === undefined || !group.includes('.')) return []
      const object = { apiVersion: `${group}/${version}`, kind, metadata: { name: '' } }
      return { resource: `${guessPlural(kind)}.${group}`, object }
    })
}

/** Adds the CRDs among the manifests, and placeholders for their other kinds and for the option `apiVersions`. */
export function withKindsOf(
  own: readonly ManifestObject[],
  served: ApiProfile,
  apiVersions: readonly string[] = [],
): ApiProfile {
  const manifests = [...own, ...listAddOnObjects(apiVersions)]
  const objects = manifests.map(({ object }) => object)
  const profile = withCrds(objects, served)
  const unserved = manifests.filter(({ object }) => !findResourceByKind(profile, object.apiVersion, object.kind))
  const crds = groupBy(unserved, ({ resource }) => resource).map((each) => createPlaceholderCrd(each, undefined).object)
  return withCrds(crds, profile)
}
