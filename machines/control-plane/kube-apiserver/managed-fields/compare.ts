/**
 * Computes the fields that a value sets and the fields in which two values differ (typed/tofieldset.go and compare.go
 * in structured-merge-diff).
 */

import { isGoZeroValue } from '#api/schema/decoding'
import type { Schema } from '#api/schema/schema'
import { deepEqual, isNullOrEmpty } from '#base/collections/equality'
import { getManagedChildFields, type ManagedChildField } from './children.ts'
import { createFieldSet, FIELD_SET_LEAF, type FieldSet } from './field-set.ts'

/** Returns the fields that an apply configuration sets, which its field manager will own. */
export function toFieldSet(schema: Schema, value: unknown): FieldSet | undefined {
  const children = getManagedChildFields(schema, value)
  if (children === undefined) return FIELD_SET_LEAF
  const entries = [...children].map(([element, child]) => [element, childToFieldSet(child)])
  return createFieldSet(false, Object.fromEntries(entries))
}

const childToFieldSet = ({ schema, value, isMember }: ManagedChildField): FieldSet | undefined => {
  const nested = toFieldSet(schema, value)
  return isMember || isNullOrEmpty(value) ? createFieldSet(true, nested ?? {}) : nested
}

export interface FieldComparison {
  /** The fields that were added or modified. */
  readonly changed: FieldSet | undefined
  readonly removed: FieldSet | undefined
}

/**
 * Returns the fields that changed or were removed between two values.
 *
 * @param isParentNew The enclosing value is new, so not even implicit zero values existed before.
 */
export function compareFields(
  schema: Schema,
  previous: unknown,
  current: unknown,
  isParentNew = false,
): FieldComparison {
  if (previous === current) return { changed: undefined, removed: undefined }
  const [before, after] = [getManagedChildFields(schema, previous), getManagedChildFields(schema, current)]
  const isLeaf = (before === undefined && after === undefined) || (isNullOrEmpty(previous) && isNullOrEmpty(current))
  if (isLeaf) return compareLeaf(schema, previous, current, isParentNew)
  const isNew = previous === undefined && (isParentNew || !isAlwaysPresent(schema))
  const changed: Record<string, FieldSet> = {}
  const removed: Record<string, FieldSet> = {}
  const compareChild = (child: ManagedChildField, element: string): void => {
    const result = compareFields(
      child.schema,
      before?.get(element)?.value,
      after?.get(element)?.value,
      isNew || child.isMember,
    )
    if (result.changed !== undefined) changed[element] = result.changed
    if (result.removed !== undefined) removed[element] = result.removed
  }
  after?.forEach(compareChild)
  before?.forEach((child, element) => {
    if (!after?.has(element)) compareChild(child, element)
  })
  return { changed: createFieldSet(isNew, changed), removed: createFieldSet(current === undefined, removed) }
}

function compareLeaf(schema: Schema, previous: unknown, current: unknown, isParentNew: boolean): FieldComparison {
  if (current === undefined) return { changed: undefined, removed: previous === undefined ? undefined : FIELD_SET_LEAF }
  const isUnchanged =
    previous === undefined ? !isParentNew && isImplicitZero(schema, current) : deepEqual(previous, current)
  return { changed: isUnchanged ? undefined : FIELD_SET_LEAF, removed: undefined }
}

/**
 * A non-pointer Go struct exists before any of its fields is set. So does a null or zero value that is always
 * serialized.
 */
const isAlwaysPresent = ({ default: defaultValue }: Schema): boolean =>
  defaultValue !== undefined && isNullOrEmpty(defaultValue)
const isImplicitZero = ({ default: defaultValue }: Schema, value: unknown): boolean =>
  value === null || (isGoZeroValue(value) && deepEqual(defaultValue, value))
