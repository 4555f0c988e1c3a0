/** Selects the default among classes, such as StorageClasses and IngressClasses. */

import type { SortedMap } from '#actor-model/base/sorted-map'
import type { ApiObject } from '#protocol/objects'

/** Returns the newest class for which one of the annotations is `true`, breaking ties by name. */
export function findDefaultClass<T extends ApiObject>(
  classes: SortedMap<T>,
  annotations: readonly string[],
): T | undefined {
  const isDefault = ({ metadata }: T): boolean => annotations.some((name) => metadata.annotations?.[name] === 'true')
  return classes.size === 0 ? undefined : classes.values().filter(isDefault).sort(compareNewestFirst)[0]
}

function compareNewestFirst({ metadata: a }: ApiObject, { metadata: b }: ApiObject): number {
  const [first, second] = [a.creationTimestamp ?? '', b.creationTimestamp ?? '']
  if (first !== second) return first > second ? -1 : 1
  return a.name < b.name ? -1 : 1
}
