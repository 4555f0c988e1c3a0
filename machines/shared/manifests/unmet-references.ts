/**
 * The check of references: which objects and keys do workloads, claims and Ingresses need that nothing has?
 *
 * The set-up of a cluster with the option `provided` asks this about the manifests, and fails. Every test asks it again
 * at its end, about all objects that were ever stored, and warns.
 */

import type { ApiObject, Secret } from '#protocol/objects'
import { findGeneratedSecret } from './generated-secrets.ts'
import { isUpgradeOnlyHook, toOrdinaryManifest } from './hooks.ts'
import { getKeys, getPlaceholderReason, listDefinitions, type ManifestReference } from './placeholders.ts'
import type { LocatedManifest } from './problems.ts'

/** The token controller adds these keys to a Secret of that type. */
const TOKEN_TYPE = 'kubernetes.io/service-account-token'
const TOKEN_KEYS = ['ca.crt', 'namespace', 'token']

export interface UnmetReference extends ManifestReference {
  /** Set if the object exists and lacks this key. */
  readonly key?: string
  /** The keys that the object has. */
  readonly knownKeys: readonly string[]
}

/** Names what is missing, as `Kind/namespace/name`, followed by a space and the key if only a key is. */
export const formatTarget = ({ id, key }: Pick<UnmetReference, 'id' | 'key'>): string =>
  key === undefined ? id : `${id} ${key}`

/**
 * Returns each reference whose object is missing, and a reference once for each key that its object lacks.
 *
 * @param manifests Objects that count as existing, together with those that they generate.
 * @param listStored Returns the stored versions of the object that a reference names.
 */
export function findUnmetReferences(
  references: readonly ManifestReference[],
  manifests: readonly LocatedManifest[],
  listStored: (reference: ManifestReference) => readonly ApiObject[],
): UnmetReference[] {
  const defined = listDefinitions(manifests)
  const upgradeHooks = manifests.filter(isUpgradeOnlyHook).map(toOrdinaryManifest)
  const definedInUpgrade = upgradeHooks.length === 0 ? defined : listDefinitions([...manifests, ...upgradeHooks])
  const objects = manifests.map(({ object }) => object)
  return references.flatMap((reference): UnmetReference[] => {
    const definedKeys = (isUpgradeOnlyHook(reference.neededBy) ? definedInUpgrade : defined).get(reference.id)
    const stored = listStored(reference)
    if (definedKeys === undefined && stored.length === 0) return [{ ...reference, knownKeys: [] }]
    const knownKeys = [...new Set([...(definedKeys ?? []), ...stored.flatMap(getKeys)])]
    const lacking = reference.keys.filter((key) => !knownKeys.includes(key))
    return lacking
      .filter((key) => !mayGetKey(reference, key, [...objects, ...stored]))
      .map((key) => ({ ...reference, key, knownKeys }))
  })
}

/** Whether a controller may give the Secret a key that no manifest lists. */
function mayGetKey({ kind, name, namespace }: ManifestReference, key: string, objects: readonly ApiObject[]): boolean {
  if (kind !== 'Secret') return false
  const neighbours = objects.filter(({ metadata }) => metadata.namespace === namespace)
  const versions = neighbours.filter((object) => object.kind === kind && object.metadata.name === name)
  if (versions.some((secret) => (secret as Secret).type === TOKEN_TYPE)) return TOKEN_KEYS.includes(key)
  // The declared keys settle what an ExternalSecret with `dataFrom` leaves open.
  if (versions.some((secret) => getPlaceholderReason(secret) === 'provided')) return false
  return neighbours.map(findGeneratedSecret).some((secret) => secret?.name === name && secret.hasOtherKeys)
}
