/** Compares the objects of two versions. */
import { deepEqual } from '#base/collections/equality'
import type { ApiObject } from '#protocol/objects'
import { getId } from '#runtime/cluster-state/queries/pod-templates'
import type { ChangedObjects } from '#runtime/manifest-check/baseline/figures'

type Objects = readonly ApiObject[]

/** Lists the IDs of the objects that were added, removed or changed. */
export function listDifferentObjects(before: Objects, after: Objects): string[] {
  const old = new Map(before.map((object) => [getId(object), object]))
  const current = new Map(after.map((object) => [getId(object), object]))
  return [...new Set([...old.keys(), ...current.keys()])].filter((id) => !deepEqual(old.get(id), current.get(id)))
}

const withoutImages = (objects: Objects): Objects =>
  JSON.parse(JSON.stringify(objects, (key, value) => (key === 'image' ? undefined : value)))

export const listChangesBeyondImages = (before: Objects, after: Objects): string[] =>
  listDifferentObjects(withoutImages(before), withoutImages(after))

export function listRemovedAndAdded(before: Objects, after: Objects): ChangedObjects {
  const old = new Set(before.map(getId))
  const current = new Set(after.map(getId))
  return { removed: [...old.difference(current)], added: [...current.difference(old)] }
}
