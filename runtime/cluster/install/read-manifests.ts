/** Reads the manifests that the library accepts: a path, text or an object, or a list of them. */

import { LIMITS } from '#actor-model/options/limits'
import { UsageError } from '#actor-model/options/usage-error'
import { exceedsNestingDepth } from '#api/meta/request-limits'
import type { ApiProfile } from '#api/schema/schema'
import { MemoCache } from '#base/collections/memoize'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { TOO_DEEP_MESSAGE } from '#base/encoding/yaml/errors'
import { describeDuplicates } from '#manifests/duplicates'
import {
  describeMisplacedChart,
  restoreRelease,
  withoutInheritedNamespace,
  withoutNamespace,
} from '#manifests/loaded-objects'
import { type ManifestText, readManifestTexts, withCrds } from '#manifests/manifests'
import { getPlaceholderReason } from '#manifests/placeholders'
import { formatManifestProblem, type LocatedManifest } from '#manifests/problems'
import { fitServiceAddresses } from '#manifests/service-addresses'
import { getAttachedSource, getManifestId } from '#manifests/source-position'
import { listApiObjects } from '#manifests/typed-objects'
import type { ApiObject, Service } from '#protocol/objects'
import type { ResolvedClusterOptions } from '#runtime/cluster-state/options/options'
import type { Manifests, ManifestsOrPaths } from '#runtime/cluster-state/queries/resource-types'
import { flattenManifestLists } from '#runtime/cluster-state/topology/dump'
import type { ApplyOptions } from './install.ts'
import { InvalidManifestError } from './invalid-manifest-error.ts'
import { groupPathsAndTexts, isManifestPath, type ManifestGroup, readManifestPaths } from './manifest-paths.ts'

function parseTexts(
  texts: readonly ManifestText[],
  profile: ApiProfile,
  namespace: string,
): readonly LocatedManifest[] {
  const { manifests, problems } = readManifestTexts(texts, profile, namespace)
  if (problems.length > 0) throw new InvalidManifestError(problems.map(formatManifestProblem).join('\n'))
  return manifests.map(restoreRelease)
}

/** Reads text or objects. It never reads a file, so the text may come from a client or a recording. */
export function readLocatedManifests(
  input: Manifests,
  profile: ApiProfile,
  { file = 'manifest', namespace }: ApplyOptions,
  defaultNamespace = 'default',
): readonly LocatedManifest[] {
  const targetNamespace = namespace ?? defaultNamespace
  if (typeof input === 'string') return parseTexts([{ text: input, file }], profile, targetNamespace)

  let items = listApiObjects(input)
  if (items.some((item) => exceedsNestingDepth(item, LIMITS.nesting.max)))
    throw new InvalidManifestError(`${file}: ${TOO_DEEP_MESSAGE}`)
  for (const item of items) {
    const problem = describeMisplacedChart(item, namespace, defaultNamespace)
    if (problem !== undefined) throw new InvalidManifestError(problem)
  }
  if (namespace !== undefined) items = items.map(withoutInheritedNamespace)
  return restoreSources(parseObjects(items, file, profile, targetNamespace), items)
}

/** The results of `parseObjects`, as JSON. The bound is in bytes, because manifests differ so much in size. */
const parsedObjects = new MemoCache<string, string>({ maxBytes: 4 * 2 ** 20 })
let profileCount = 0
const getProfileNumber = memoizeByIdentity<ApiProfile, number>(() => ++profileCount)

/** The tests of a suite apply the same objects, so these are parsed once, and each caller gets its own copy. */
function parseObjects(
  items: readonly ApiObject[],
  file: string,
  profile: ApiProfile,
  namespace: string,
): LocatedManifest[] {
  const text = JSON.stringify({ apiVersion: 'v1', kind: 'List', items })
  const key = JSON.stringify([getProfileNumber(profile), file, namespace]) + text
  const json = parsedObjects.getOrCompute(key, () => JSON.stringify(parseTexts([{ text, file }], profile, namespace)))
  return JSON.parse(json)
}

/** The parser has seen only the JSON of the items, so this gives each manifest the file and line of its item. */
function restoreSources(manifests: readonly LocatedManifest[], items: readonly ApiObject[]): LocatedManifest[] {
  const itemsById = Map.groupBy(items.filter(getAttachedSource), (object) => getManifestId({ object }))
  return manifests.map((manifest) => {
    const object = manifest.inheritsNamespace ? withoutNamespace(manifest.object) : manifest.object
    return { ...manifest, source: getAttachedSource(itemsById.get(getManifestId({ object }))?.shift()) }
  })
}

/**
 * Reads manifests that are about to be installed, of which there must be at least one.
 *
 * @param defaultNamespace The namespace of objects that name none, unless the option `namespace` is set.
 */
export function readManifestsToApply(
  input: ManifestsOrPaths,
  profile: ApiProfile,
  options: ApplyOptions,
  defaultNamespace = 'default',
): readonly LocatedManifest[] {
  rejectPromise(input)
  if (typeof input !== 'string' && (typeof input !== 'object' || input === null))
    throw new UsageError(
      `expected manifests as a path, YAML text or objects, but got ${typeof input === 'function' ? 'a function' : input}`,
    )
  const { file = 'manifest', namespace = defaultNamespace } = options
  if (isManifestPath(input)) return readManifestPaths([input], profile, namespace)
  const groups = Array.isArray(input) ? groupPathsAndTexts(input, file) : []
  const manifests =
    groups.length > 0
      ? readGroups(groups, profile, namespace)
      : readLocatedManifests(input as Manifests, profile, options, defaultNamespace)
  const hasPaths = groups.some((group) => 'paths' in group)
  if (manifests.length === 0 && !hasPaths) throw new InvalidManifestError(`${file}: no objects passed to apply`)
  return manifests
}

/** Reads the groups in their order, so that each can use the CRDs of those before it. */
function readGroups(
  groups: readonly ManifestGroup[],
  served: ApiProfile,
  namespace: string,
): readonly LocatedManifest[] {
  let manifests: readonly LocatedManifest[] = []
  for (const group of groups) {
    const profile = withCrds(
      manifests.map(({ object }) => object),
      served,
    )
    const added =
      'paths' in group
        ? readManifestPaths(group.paths, profile, namespace)
        : parseTexts(group.texts, profile, namespace)
    manifests = manifests.length === 0 ? added : joinManifests(manifests, added)
  }
  return manifests
}

/** Each part has a placeholder for its namespace, which must neither be repeated nor replace the other's Namespace. */
function joinManifests(earlier: readonly LocatedManifest[], later: readonly LocatedManifest[]): LocatedManifest[] {
  const isNeededBeside = (others: readonly LocatedManifest[]) => (manifest: LocatedManifest) =>
    getPlaceholderReason(manifest.object) !== 'requested' ||
    !others.some((other) => getManifestId(other) === getManifestId(manifest))
  const added = later.filter(isNeededBeside(earlier))
  return [...earlier.filter(isNeededBeside(added)), ...added]
}

/** A promise has no fields, so the parser would report a valid file as an object without an `apiVersion`. */
function rejectPromise(input: unknown): void {
  const isPromise = (item: unknown): boolean => typeof Object(item).then === 'function'
  if (![input].flat(2).some(isPromise)) return
  throw new UsageError(
    "expected manifests, but got a promise. Pass the path itself, such as 'k8s/', or write await loadManifests(…) before the test.",
  )
}

/**
 * Reads a whole application for a check. It must not define an object other than a Namespace in two different ways,
 * whereas `kubectl apply` lets the last definition win. Its Services are fitted to the cluster's network.
 */
export function readApplication(
  input: Manifests,
  {
    reader,
    options: { serviceCidr, objects },
  }: { readonly reader: { readonly profile: ApiProfile }; readonly options: ResolvedClusterOptions },
  options: ApplyOptions,
): readonly LocatedManifest[] {
  const manifests = readManifestsToApply(input, reader.profile, options)
  const duplicates = describeDuplicates(manifests)
  if (duplicates.length > 0) throw new InvalidManifestError(duplicates.join('\n'))
  const allocatedIps = flattenManifestLists(objects).map((object) => (object as Service).spec?.clusterIP)
  return manifests.map((manifest) => fitServiceAddresses(manifest, serviceCidr, allocatedIps))
}
