/**
 * Merges an apply configuration into a live object (typed/merge.go and the pruning in merge/update.go of
 * structured-merge-diff).
 */
import type { Schema } from '#api/schema/schema'
import { isNullOrEmpty } from '#base/collections/equality'
import { getManagedChildFields, type ManagedChildField, type ManagedChildFields } from './children.ts'
import { type FieldSet, getChildPathElements } from './field-set.ts'

/** Returns the live value overlaid with every field of the configuration. */
export function mergeApplyConfiguration(schema: Schema, live: unknown, config: unknown): unknown {
  if (config === undefined) return live
  const [liveChildren, configChildren] = [getManagedChildFields(schema, live), getManagedChildFields(schema, config)]
  // Null is an empty map or list, which leaves the fields of other managers in place.
  if (config === null && liveChildren !== undefined && !isNullOrEmpty(live)) return live
  if (liveChildren === undefined || configChildren === undefined || isNullOrEmpty(live)) return config
  const mergeChild = (element: string): unknown => {
    const child = (configChildren.get(element) ?? liveChildren.get(element)) as ManagedChildField
    return mergeApplyConfiguration(child.schema, liveChildren.get(element)?.value, configChildren.get(element)?.value)
  }
  const elements = mergeElementOrder(liveChildren, configChildren)
  return assembleValue(
    schema,
    elements.map((element) => [element, mergeChild(element)]),
  )
}

/** Elements found only in the live value keep their positions; the rest follow the configuration's order. */
function mergeElementOrder(liveChildren: ManagedChildFields, configChildren: ManagedChildFields): readonly string[] {
  const [liveQueue, configQueue, order] = [[...liveChildren.keys()], [...configChildren.keys()], new Set<string>()]
  while (liveQueue.length > 0 || configQueue.length > 0) {
    const first = liveQueue[0]
    const takesLiveElement = first !== undefined && (!configChildren.has(first) || order.has(first))
    order.add((takesLiveElement || configQueue.length === 0 ? liveQueue.shift() : configQueue.shift()) as string)
  }
  return [...order]
}

const assembleValue = (schema: Schema, children: readonly (readonly [string, unknown])[]): unknown =>
  schema['x-kubernetes-list-type'] === undefined
    ? Object.fromEntries(children.map(([element, value]) => [element.slice(2), value]))
    : children.map(([, value]) => value)

/** Removes previously applied fields, unless a manager still owns the field or one of its descendants. */
export function pruneUnappliedFields(
  schema: Schema,
  value: unknown,
  lastApplied: FieldSet | undefined,
  managed: FieldSet | undefined,
): unknown {
  const children = getManagedChildFields(schema, value)
  if (children === undefined || getChildPathElements(lastApplied).length === 0) return value
  const retained = [...children].flatMap(([element, child]) => {
    if (lastApplied?.[element] === undefined) return [[element, child.value] as const]
    if (managed?.[element] === undefined) return []
    return [[element, pruneUnappliedFields(child.schema, child.value, lastApplied[element], managed[element])] as const]
  })
  return retained.length === children.size &&
    retained.every(([element, childValue]) => children.get(element)?.value === childValue)
    ? value
    : assembleValue(schema, retained)
}
