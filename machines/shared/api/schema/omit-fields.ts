/** Removes fields from objects, without copying an object that lacks them. */

type Json = Readonly<Record<string, unknown>>

export function omitFields(object: Json, ...fields: readonly string[]): Json {
  if (fields.every((field) => !(field in object))) return object
  return Object.fromEntries(Object.entries(object).filter(([key]) => !fields.includes(key)))
}

/** Omits fields from one top-level field of an object, such as `spec`. */
export function omitNestedFields<T extends object>(object: T, parent: string, ...fields: readonly string[]): T {
  const child = (object as Json)[parent] as Json | undefined
  const remaining = child && omitFields(child, ...fields)
  return remaining === child ? object : { ...object, [parent]: remaining }
}

/** Removes image volumes and their mounts from a pod spec. */
export function dropImageVolumes(spec: Json): Json {
  const volumes = spec.volumes as readonly Json[] | undefined
  const images = new Set(volumes?.flatMap(({ name, image }) => (image === undefined ? [] : [name])))
  if (volumes === undefined || images.size === 0) return spec
  const dropImageMounts = (container: Json): Json => {
    const mounts = container.volumeMounts as readonly Json[] | undefined
    return mounts === undefined
      ? container
      : filterListField(container, 'volumeMounts', mounts, ({ name }) => !images.has(name))
  }
  const lists = ['containers', 'initContainers'].flatMap((list) =>
    Array.isArray(spec[list]) ? [[list, (spec[list] as readonly Json[]).map(dropImageMounts)] as const] : [],
  )
  return filterListField(
    { ...spec, ...Object.fromEntries(lists) },
    'volumes',
    volumes,
    ({ image }) => image === undefined,
  )
}

/** Filters a list field, and removes the field if the list becomes empty. */
function filterListField(object: Json, field: string, list: readonly Json[], predicate: (item: Json) => boolean): Json {
  const remaining = list.filter(predicate)
  return remaining.length === 0 ? omitFields(object, field) : { ...object, [field]: remaining }
}
