/** Lists the lines of the config file's `provided`: what the manifests expect from their platform. */

import { groupBy } from '#actor-model/base/collections'
import { findOperatedKind } from '#api/assumptions/operated-kinds'
import { listHookEvents } from '#manifests/hooks'
import { findMissingObjects, toMissingObjects } from '#manifests/placeholders'
import { findSimilarKey, listPlatformObjects } from '#manifests/platform-objects'
import type { LocatedManifest } from '#manifests/problems'
import { getManifestId } from '#manifests/source-position'
import type { UnmetReference } from '#manifests/unmet-references'
import type { ProvidedObject } from '#runtime/cluster/install/provided'
import { toEmptyDirectoryKey } from '#runtime/cluster-state/options/provided'
import { describeLack } from './real-cluster/classes.ts'
import { describeObject, listTestedWorkloads, toFullName } from './workloads.ts'

export interface ProvidedEntry {
  /** Such as `books/secret/ledger-database`. */
  readonly name: string
  readonly keys: readonly string[]
  /** Set if the declared entry has stand-ins, which may be confidential. `keys` then has only the lacking keys. */
  readonly hasValues?: boolean
  readonly reason: string
  /** Whether declaring the entry would probably hide a mistake, so that it is only offered in a comment. */
  readonly isDoubtful: boolean
}

/**
 * Returns the entries that `declared` lacks. If it lacks only keys, the entry has the declared keys too.
 *
 * @param unmet The references that neither the manifests nor a new cluster satisfy.
 * @param completeKinds The kinds of which the config file lists every object that the real cluster has.
 */
export function listProvidedEntries(
  manifests: readonly LocatedManifest[],
  unmet: readonly UnmetReference[],
  declared: readonly ProvidedObject[],
  completeKinds: readonly string[],
): ProvidedEntry[] {
  const findDeclared = (id: string) => declared.find((each) => each.id === id)
  const missing = toMissingObjects(unmet.filter(({ id, key }) => key === undefined && !findDeclared(id)))
  const placeholders = declared.flatMap(({ placeholder }) => placeholder?.object ?? [])
  const objects = listPlatformObjects(missing, manifests, placeholders).map((object) => {
    const { name, keys, neededBy, similarName, namespaceAdvice } = object
    if (completeKinds.includes(object.placeholder.object.kind))
      return { name, keys, reason: describeLack(neededBy.object), isDoubtful: true }
    const purpose = `for ${describeObject(neededBy.object)}`
    const advice = namespaceAdvice === undefined ? '' : `. ${namespaceAdvice}`
    const reason = similarName === undefined ? purpose : `${purpose}, which may mean ${similarName}${advice}`
    return { name, keys, reason, isDoubtful: similarName !== undefined }
  })
  const hasPods = listTestedWorkloads(manifests).some(({ object }) => object.kind !== 'CronJob')
  const undeclared = manifests.filter((each) => !findDeclared(getManifestId(each)))
  return [
    ...objects,
    ...listKeyEntries(unmet, declared),
    // If nothing else runs, `orrery run` must stay inconclusive, and not pass on the strength of these entries.
    ...(hasPods ? listOperatedObjects(undeclared) : []),
    ...listHookNeeds(manifests, undeclared),
  ]
}

/** Whether the pod starts without the key, and nothing suggests that another key was meant. */
const isEmptyMount = (reference: UnmetReference): boolean =>
  reference.key !== undefined && reference.areSubPaths === true && findSimilarKey(reference) === undefined

/**
 * A key that a defined object lacks is probably a mistake, unless only a `subPath` names it, as some charts do for a
 * feature that is off. A declared object may well have more keys than its entry.
 */
function listKeyEntries(unmet: readonly UnmetReference[], declared: readonly ProvidedObject[]): ProvidedEntry[] {
  return groupBy(unmet, ({ id }) => id).flatMap((references) => {
    const [{ id, kind, name, namespace, key: firstKey }] = references
    const entry = declared.find((each) => each.id === id)
    const isDefined = firstKey !== undefined
    if (!isDefined && entry === undefined) return []
    const declaredKeys = entry?.keys ?? []
    const listLacking = ({ key, keys, areSubPaths }: UnmetReference) =>
      (key === undefined ? keys : [key])
        .filter((each) => !declaredKeys.includes(each))
        .filter((each) => !(areSubPaths && declaredKeys.includes(toEmptyDirectoryKey(each))))
    const readers = references.filter((each) => listLacking(each).length > 0)
    const strictReaders = readers.filter((each) => !isEmptyMount(each))
    const reader = strictReaders[0] ?? readers[0]
    if (reader === undefined) return []

    const needed = [...new Set(strictReaders.flatMap(listLacking))]
    const mounted = [...new Set(readers.flatMap(listLacking))].filter((key) => !needed.includes(key))
    const workload = describeObject(reader.neededBy.object)
    const lack = `which the manifests do not give this ${kind}`
    const need = `${workload} also reads ${needed.join(', ')}${isDefined ? `, ${lack}` : ''}`
    const mount = `${workload} has the subPath ${mounted.join(', ')}, ${lack}, so the kubelet mounts an empty directory. If your cluster has the key, remove the slash.`
    const hasValues = Object.keys(entry?.values ?? {}).length > 0
    return {
      hasValues,
      name: entry?.text ?? toFullName({ apiVersion: 'v1', kind, metadata: { name, ...(namespace && { namespace }) } }),
      keys: [...(hasValues ? [] : declaredKeys), ...needed, ...mounted.map(toEmptyDirectoryKey)],
      reason: needed.length > 0 ? need : mount,
      isDoubtful: isDefined && needed.length > 0,
    }
  })
}

/** Lists custom resources such as a CloudNativePG Cluster, without which no wait for all workloads could pass. */
const listOperatedObjects = (manifests: readonly LocatedManifest[]): ProvidedEntry[] =>
  manifests
    .filter(({ object }) => findOperatedKind(object)?.role === 'workload')
    .map(({ object }) => ({
      name: toFullName(object),
      keys: [],
      reason: 'its operator is not simulated, so it has no pods and no test waits for it',
      isDoubtful: false,
    }))

/** Lists what a hook needs before the installation has created it. Only an upgrade would find such an object. */
function listHookNeeds(manifests: readonly LocatedManifest[], undeclared: readonly LocatedManifest[]): ProvidedEntry[] {
  const early = manifests.filter((each) => listHookEvents(each).includes('pre-install'))
  return findMissingObjects(early).flatMap(({ placeholder, neededBy }) => {
    const late = undeclared.find((each) => getManifestId(each) === getManifestId(placeholder))
    const isSameInstallation = late !== undefined && late.source?.application === neededBy.source?.application
    if (!isSameInstallation || late.resource === 'namespaces') return []
    const isInOtherPath = late.source?.chart !== neededBy.source?.chart
    if (isInOtherPath && manifests.indexOf(late) < manifests.indexOf(neededBy)) return []
    const reason = `the hook ${describeObject(neededBy.object)} runs before this is created, so a first installation fails`
    return { name: toFullName(late.object), keys: [], reason, isDoubtful: true }
  })
}
