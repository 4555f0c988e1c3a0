/**
 * Decides what the manifest check assumes to exist outside the manifests. The base is the version before the change,
 * and the input is the version after it, which the code also calls `target`.
 *
 * The base is assumed to run in the user's cluster. The objects, keys and node labels that it refers to but does not
 * define must therefore exist there, and both versions get placeholders for them. For example, a Secret that both
 * versions mount gets a placeholder, whereas one that only the new version mounts is usually left missing. Start with
 * `planPlaceholders`.
 */

import type { SimulatorAssumption } from '#api/assumptions/assumption'
import { findNearestName } from '#base/collections/nearest'
import { isUpgradeOnlyHook, toOrdinaryManifest } from '#manifests/hooks'
import {
  addKeys,
  findMissingObjects,
  listDefinitions,
  listGeneratedSecrets,
  listRequiredReferences,
  PLACEHOLDER_ANNOTATION,
} from '#manifests/placeholders'
import type { LocatedManifest } from '#manifests/problems'
import { getManifestId } from '#manifests/source-position'
import type { ApiObject } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import type { InstallOptions } from '#runtime/cluster/install/install'
import { toSimulatorAssumption } from '#runtime/cluster-state/queries/assumptions'
import { hasDescribedNodes } from '../queries/objects.ts'
import { addLabelledNodes, findMissingLabels } from './node-labels.ts'

type Manifests = readonly LocatedManifest[]

export interface BaseInput {
  readonly manifests: Manifests
  readonly problems: readonly string[]
  /** What the whole repository of the base needs and lacks, as `describeMissingReference` names it. */
  readonly needs?: readonly string[] | undefined
}

/** An object, key or node label that the manifests refer to but do not define. */
interface MissingReference {
  readonly neededBy: LocatedManifest
  /** The kind of the object, or `Node` for a label. */
  readonly kind: string
  /** The object as `Kind/namespace/name`, or the label as `key=value`. */
  readonly id: string
  readonly key?: string
  readonly areSubPaths?: boolean
}

/** The placeholders with which one version of the manifests is installed. */
export interface SuppliedPlaceholders extends Pick<InstallOptions, 'assumeMissing' | 'assumesTolerated' | 'provided'> {
  /** The placeholders that only the new version needs, each with the most similar known name. */
  readonly newReferences?: readonly (MissingReference & { readonly nearest: string | undefined })[] | undefined
}

export const describeMissingReference = ({ kind, id, key }: MissingReference): string =>
  kind === 'Node' ? `node label ${id}` : key ? `${id} key ${key}` : id
const includesReference = (needs: readonly MissingReference[], need: MissingReference) =>
  needs.some(({ id, key }) => id === need.id && key === need.key)
const listMissingKeys = (needs: readonly MissingReference[], id: string) =>
  needs.flatMap((need) => (need.id === id && need.key) || [])
const withMissingKeys = (manifest: LocatedManifest, needs: readonly MissingReference[]): LocatedManifest => ({
  ...manifest,
  ...addKeys(manifest, listMissingKeys(needs, getManifestId(manifest))),
})

export function listMissingReferences(manifests: Manifests, nodes: readonly ApiObject[]): MissingReference[] {
  const defined = listDefinitions(manifests)
  const objects = listRequiredReferences(manifests).flatMap((need) => {
    const lacking = need.keys.filter((key) => !defined.get(need.id)?.includes(key))
    return [...(defined.has(need.id) ? [] : [need]), ...lacking.map((key) => ({ ...need, key }))]
  })
  const labels = (nodes.length > 0 ? manifests : []).flatMap((neededBy) =>
    Object.entries(findMissingLabels(neededBy.object, nodes)).map((label) => ({
      id: label.join('='),
      kind: 'Node',
      neededBy,
    })),
  )
  return [...objects, ...labels]
}

/** Lists the simulator's default nodes. The list is empty if the user has configured the nodes or their labels. */
function listDefaultNodes(cluster: Cluster): readonly ApiObject[] {
  const isDescribed = hasDescribedNodes(cluster) || Object.keys(cluster.options.labels).length > 0
  return isDescribed ? [] : cluster.get('nodes')
}

/**
 * If the new version defines the missing object, uses that definition as the placeholder in the base. A generic
 * placeholder could differ in immutable fields, which would make the upgrade fail.
 */
function useDefinitionAsPlaceholder(placeholder: LocatedManifest, target: Manifests): LocatedManifest {
  const { object } = target.find((each) => getManifestId(each) === getManifestId(placeholder)) ?? placeholder
  const metadata = { ...object.metadata, annotations: { [PLACEHOLDER_ANNOTATION]: 'assumed' } }
  return { ...placeholder, object: { ...object, metadata } }
}

/** Returns the kind and namespace of an object, or the key of a label. */
const getScope = (id: string): string => id.replace(/=.*|[^/=]*$/, '')

/** Finds the most similar known name. `known` maps each object ID or node label to its keys. */
function findSimilarName(
  { id, key }: MissingReference,
  known: ReadonlyMap<string, readonly string[]>,
): string | undefined {
  const candidates = key ? known.get(id) : [...known.keys()].filter((each) => getScope(each) === getScope(id))
  return findNearestName(key ?? id, candidates ?? [])
}

const toAssumption = (need: MissingReference): SimulatorAssumption =>
  toSimulatorAssumption({
    feature: 'supplied-setting',
    object: getManifestId(need.neededBy),
    field: 'spec',
    detail: describeMissingReference(need),
  })

/** Turns the hooks that only an upgrade runs into ordinary objects, so that their references are found too. */
const includeUpgradeHooks = (manifests: Manifests): Manifests =>
  manifests.map((each) => (isUpgradeOnlyHook(each) ? { ...each, ...toOrdinaryManifest(each) } : each))

/**
 * Decides which placeholders, keys and labelled nodes each version gets. The input gets what the base needs too, and
 * beyond that only what `assumeMissing` asks for, or what replaces another unknown name. With `provided`, the user
 * has said which objects exist, so a new name of an object is never assumed to be right.
 *
 * @param empty The cluster before any manifest is installed, with the provided objects.
 */
export function planPlaceholders(
  previous: BaseInput,
  input: Manifests,
  empty: Cluster,
  { assumeMissing, provided }: Pick<InstallOptions, 'provided'> & { readonly assumeMissing?: boolean | undefined } = {},
) {
  const base = includeUpgradeHooks(previous.manifests)
  const target = includeUpgradeHooks(input)
  const nodes = listDefaultNodes(empty)
  const after = listMissingReferences(target, nodes)
  const neededElsewhere = after.filter((need) => previous.needs?.includes(describeMissingReference(need)))
  const before = [...listMissingReferences(base, nodes), ...neededElsewhere]
  const added = after.filter((need) => !includesReference(before, need))
  const dropped = before.filter((need) => !need.key && !includesReference(after, need))
  // If the change replaces one unknown name with another, nothing shows which of them is misspelt.
  const replacesUnknown = ({ neededBy, kind }: MissingReference) =>
    dropped.some((each) => each.kind === kind && getManifestId(each.neededBy) === getManifestId(neededBy))
  const mayBeRenamed = (need: MissingReference) =>
    (provided === undefined || need.kind === 'Node') && replacesUnknown(need)
  const granted = added.filter((need) => !need.key && (assumeMissing || mayBeRenamed(need)))
  const supplied = [...before, ...granted]
  const isAbsent = ({ resource, object: { metadata } }: LocatedManifest) =>
    !empty.reader.find(resource, metadata.name, metadata.namespace)
  const listPlaceholders = (manifests: Manifests) =>
    findMissingObjects(manifests)
      .map(({ placeholder }) => withMissingKeys(placeholder, [...before, ...after]))
      .filter((each) => isAbsent(each) && supplied.some(({ id, key }) => !key && id === getManifestId(each)))
  const ofTarget = listPlaceholders(target)
  const standIns = listDefinitions([...ofTarget, ...listGeneratedSecrets(target).filter(isAbsent)])
  const isSuppliedForChange = (need: MissingReference) =>
    need.key
      ? standIns.get(need.id)?.includes(need.key) && !granted.some(({ id }) => id === need.id)
      : granted.includes(need) && (need.kind === 'Node' || standIns.has(need.id))
  const known = new Map([
    ...listDefinitions(target),
    ...before.map(({ id }) => [id, listMissingKeys(before, id)] as const),
  ])
  const newReferences = added
    .filter(isSuppliedForChange)
    .map((need) => ({ ...need, nearest: findSimilarName(need, known) }))
  const keys = before.filter(({ id, areSubPaths }) => !areSubPaths && base.some((each) => getManifestId(each) === id))
  const labels = supplied.filter(({ kind }) => kind === 'Node')
  const labelSets = labels.map(({ neededBy }) => findMissingLabels(neededBy.object, nodes))
  return {
    base: {
      // `provided` describes what the new version needs, so it may lack the pull Secret that a change replaces.
      assumesTolerated: true,
      assumeMissing: listPlaceholders(base).map((each) =>
        withMissingKeys(useDefinitionAsPlaceholder(each, target), before),
      ),
    },
    target: { assumeMissing: ofTarget, assumesTolerated: assumeMissing, newReferences },
    /** Adds the keys that pods of the base read, but that its ConfigMaps and Secrets do not define. */
    addKeys: (manifests: Manifests): Manifests => manifests.map((each) => withMissingKeys(each, keys)),
    nodeOptions: labels.length > 0 ? addLabelledNodes(empty.options, nodes, labelSets) : undefined,
    /** Notes for the report: the ConfigMap keys, Secret keys and node labels that were assumed to exist. */
    assumptions: [...keys, ...labels].map(toAssumption),
  }
}
