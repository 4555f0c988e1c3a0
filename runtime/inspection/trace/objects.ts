/** Reads the API objects of a trace. */

import { getPodClaims } from '#api/storage/pod-claims'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import type { ApiObject, PersistentVolume, PersistentVolumeClaim, Pod } from '#protocol/objects'
import type { ClusterTrace, ObjectRevision } from './trace.ts'

/** Returns the object of a revision; undefined for a deletion. */
export const parseRevision = memoizeByIdentity(({ json }: ObjectRevision) =>
  json === undefined ? undefined : (JSON.parse(json) as ApiObject),
)

/** One object from its creation to its deletion. A later object of the same name has a life of its own. */
export interface ObjectLife {
  readonly key: string
  /** Ends with the deletion, if the trace has it. */
  readonly revisions: readonly [ObjectRevision, ...ObjectRevision[]]
  /** The last stored version, and the step that stored it. */
  readonly lastObject: ApiObject
  readonly lastStep: number
}

export function listLives(trace: ClusterTrace, resource: string): ObjectLife[] {
  const lives: [ObjectRevision, ...ObjectRevision[]][] = []
  for (const [key, revisions] of trace.objects) {
    if (!key.startsWith(`${resource}/`)) continue
    for (const [i, revision] of revisions.entries()) {
      const existed = revisions[i - 1]?.json !== undefined
      if (existed) lives.at(-1)?.push(revision)
      else if (revision.json !== undefined) lives.push([revision])
    }
  }
  return lives.map((revisions) => {
    const last = revisions.findLast(({ json }) => json !== undefined) as ObjectRevision
    return { key: last.key, revisions, lastObject: parseRevision(last) as ApiObject, lastStep: last.step }
  })
}

/** Finds the resources that a name such as `deploy`, `deployments` or `deployment.apps` stands for. */
export const findResourceNames = (trace: ClusterTrace, alias: string): string[] =>
  [...trace.resources.values()]
    .filter(({ plural, kind, group, version, shortNames = [] }) =>
      [plural, kind.toLowerCase(), ...shortNames].some((name) =>
        [name, `${name}.${group}`, `${name}.${version}.${group}`].includes(alias.toLowerCase()),
      ),
    )
    .map(({ name }) => name)

/** Adds the claims that the pods among `keys` use, and the volumes of all claims. Neither needs to have an owner. */
function addStorageKeys(trace: ClusterTrace, keys: Set<string>): void {
  for (const { key, lastObject } of listLives(trace, 'pods')) {
    if (!keys.has(key)) continue
    for (const { name } of getPodClaims(lastObject as Pod))
      keys.add(`persistentvolumeclaims/${lastObject.metadata.namespace}/${name}`)
  }
  for (const { key, lastObject } of listLives(trace, 'persistentvolumeclaims')) {
    const volumeName = (lastObject as PersistentVolumeClaim).spec?.volumeName
    if (keys.has(key) && volumeName) keys.add(`persistentvolumes//${volumeName}`)
  }
  // A provisioned volume names its claim before the claim names the volume.
  for (const { key, lastObject } of listLives(trace, 'persistentvolumes')) {
    const claim = (lastObject as PersistentVolume).spec?.claimRef
    if (claim && keys.has(`persistentvolumeclaims/${claim.namespace}/${claim.name}`)) keys.add(key)
  }
}

/** Lists the revisions of an object, of everything that it owns, directly or not, and of their claims and volumes. */
export function listRelatedRevisions(trace: ClusterTrace, key: string): ObjectRevision[] {
  const dependentsByUid = new Map<string | undefined, Set<string>>()
  for (const [candidate, revisions] of trace.objects) {
    const ends = [revisions[0], revisions.findLast(({ json }) => json !== undefined)]
    for (const { uid } of ends.flatMap(
      (revision) => (revision && parseRevision(revision)?.metadata.ownerReferences) ?? [],
    ))
      dependentsByUid.set(uid, (dependentsByUid.get(uid) ?? new Set<string>()).add(candidate))
  }
  const keys = new Set([key])
  for (const owner of keys) {
    const uids = new Set(trace.objects.get(owner)?.map((revision) => parseRevision(revision)?.metadata.uid))
    for (const uid of uids) for (const dependent of dependentsByUid.get(uid) ?? []) keys.add(dependent)
  }
  addStorageKeys(trace, keys)
  return [...keys].flatMap((related) => trace.objects.get(related) ?? [])
}
