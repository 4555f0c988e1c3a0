/** The rule for what pods and claims require: Secrets and ConfigMaps with their keys, claims, classes and accounts. */

import { listObjectReferences, type ManifestReference } from '#manifests/placeholders'
import { describeUnmetReferences } from '#manifests/platform-objects'
import { findUnmetReferences, formatTarget, type UnmetReference } from '#manifests/unmet-references'
import type { ManifestObject } from '#protocol/kubectl'
import { type ApiObject, objectKey, toNamespacedKey } from '#protocol/objects'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import { isAddon } from '#runtime/cluster-state/queries/addons'
import type { ObjectHistory } from '#runtime/cluster-state/queries/object-history'
import { getId } from '#runtime/cluster-state/queries/pod-templates'
import { findReferenceSource } from '#runtime/cluster-state/queries/reference-sources'
import type { Reference } from '../rule.ts'
import {
  defineReferenceRule,
  formatAlternatives,
  listNeighbours,
  listPodTemplates,
  listVersionsOf,
} from './reference.ts'
import { listCustomHistory } from './suppliers.ts'

const CLAIMS = 'persistentvolumeclaims'

/** Of all resources, the check of references needs the names of only these two. */
const toManifest = (object: ApiObject): ManifestObject => ({
  resource: { PersistentVolumeClaim: CLAIMS, PersistentVolume: 'persistentvolumes' }[object.kind] ?? '',
  object,
})

/** The kubelet does not require the key of a `subPath`, for which there is another rule. */
const listRequirements = (object: ApiObject): ManifestReference[] =>
  listObjectReferences(toManifest(object))
    .filter(({ kind }) => kind !== 'Namespace')
    .map((reference) => (reference.areSubPaths ? { ...reference, keys: [] } : reference))

function listReferencesOf(workloads: readonly ApiObject[], claims: readonly ApiObject[]): ManifestReference[] {
  const ofWorkloads = workloads.flatMap(listRequirements)
  // A claim that was made from a template would repeat the template's reference.
  const ids = new Set(ofWorkloads.map(({ id }) => id))
  return [...ofWorkloads, ...claims.flatMap(listRequirements).filter(({ id }) => !ids.has(id))]
}

function findNeverMet(history: ObjectHistory, references: readonly ManifestReference[]): UnmetReference[] {
  if (references.length === 0) return []
  const suppliers = [
    ...listCustomHistory(history),
    ...history.list('persistentvolumes'),
    ...history.list('statefulsets.apps'),
  ]
  return findUnmetReferences(references, suppliers.map(toManifest), ({ resource, namespace, name }) =>
    listVersionsOf(history, resource, toNamespacedKey(namespace, name)),
  )
}

/** Returns the reference to the object, and one to each key. */
function resolve(history: ObjectHistory, reference: ManifestReference, unmet: readonly UnmetReference[]): Reference[] {
  const { neededBy, id, kind, resource, name, namespace, keys } = reference
  const from = neededBy.object
  const objectName = toNamespacedKey(namespace, name)
  const claim = `needs the ${kind} ${objectName}`
  const problems = unmet.filter((each) => each.id === id)
  if (problems.some(({ key }) => key === undefined)) {
    const candidates = listNeighbours(history.list(resource), name, namespace).map(objectKey)
    return [
      { from, claim, target: id, problem: `it never existed ${formatAlternatives('others', objectName, candidates)}` },
    ]
  }
  const ofKeys = keys.map((key) => {
    const knownKeys = problems.find((each) => each.key === key)?.knownKeys
    const problem = knownKeys && `it never had that key ${formatAlternatives('keys', key, knownKeys)}`
    return {
      from,
      claim: `needs the key ${key} of the ${kind} ${objectName}`,
      target: formatTarget({ id, key }),
      problem,
    }
  })
  return [{ from, claim, problem: undefined }, ...ofKeys]
}

export const requiredObject = defineReferenceRule({
  id: 'missing-configuration',
  resolve(history) {
    const workloads = listPodTemplates(history)
      .map(({ workload }) => workload)
      .filter((workload) => !isAddon(workload))
    const references = listReferencesOf(workloads, history.list(CLAIMS))
    const unmet = findNeverMet(history, references)
    return references.flatMap((reference) => resolve(history, reference, unmet))
  },
  fix: 'Correct the name, or add what is missing to your manifests. If your cluster has it, list it under the option `provided`.',
})

/**
 * Describes the objects and keys that these workloads or their claims need, and that have never existed.
 *
 * @param rejected The objects that get no line, because the API server's error already says why they are missing.
 * @returns The lines, and what they describe, as `formatTarget` names it.
 */
export function describeNeverMet(
  system: ActorSystem,
  history: ObjectHistory,
  workloads: readonly ApiObject[],
  rejected: readonly string[],
): { lines: string[]; targets: string[] } {
  const used = new Set(workloads.flatMap(listRequirements).map(({ id }) => id))
  const claims = history.list(CLAIMS).filter((claim) => used.has(getId(claim)))
  const unmet = findNeverMet(history, listReferencesOf(workloads, claims))
  const resources = [...new Set(unmet.map(({ resource }) => resource))]
  const candidates = [...resources.flatMap(history.list), ...listCustomHistory(history)]
  const located = unmet
    .filter(({ id }) => !rejected.includes(id))
    .map((reference) => {
      const source = findReferenceSource(system, getId(reference.neededBy.object), formatTarget(reference))
      return { ...reference, neededBy: { ...reference.neededBy, ...(source && { source }) } }
    })
  return { lines: describeUnmetReferences(located, candidates.map(toManifest)), targets: unmet.map(formatTarget) }
}
