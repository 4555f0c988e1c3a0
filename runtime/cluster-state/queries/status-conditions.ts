/** The public checks of status conditions. Unlike those that the simulator uses, they also take summaries. */

import { rejectArgumentsBeyondIndex, rejectExtraArguments } from '#actor-model/options/arguments'
import { UsageError } from '#actor-model/options/usage-error'
import type { ApiObject, Node, Pod } from '#protocol/objects'
import { isView, requireUnchangedPart, type ViewOf } from './checked-view.ts'
import type { NodeView } from './node-view.ts'
import type { ObjectView } from './object-view.ts'
import type { PodView } from './pod-view.ts'
import * as objects from './views.ts'

/**
 * Returns the object of a view, or else `value` itself, for a check of a status condition.
 *
 * @param select The part of the condition that the check depends on. Default: its status.
 * @throws {UsageError} When that part has changed since the view was made.
 */
export function toObjectWithCondition(
  value: unknown,
  type: string,
  select = (condition: objects.Condition | undefined): unknown => condition?.status,
): ApiObject | undefined {
  if (!isView(value)) return value as ApiObject | undefined
  const view = value as ViewOf<ApiObject>
  requireUnchangedPart(view, `the condition ${type}`, (object) => select(objects.getObjectCondition(object, type)))
  return view.object
}

/**
 * Returns the status condition of a Kubernetes object or of a query's result, such as `cluster.pod(name)`. It returns
 * undefined if the object or the status condition is missing.
 *
 * @param type Such as `Ready` or `Progressing`.
 * @throws {UsageError} When the condition has changed since the query.
 */
export function getObjectCondition(
  object: ApiObject | ObjectView<ApiObject> | undefined,
  type: string,
): objects.Condition | undefined {
  rejectExtraArguments('getObjectCondition(object, type)', arguments)
  requireObject('getObjectCondition', object)
  if (typeof type !== 'string')
    throw new UsageError("getObjectCondition takes the type of a condition, such as 'Ready'")
  const withCondition = toObjectWithCondition(object, type, (condition) => condition)
  return objects.getObjectCondition(withCondition, type)
}

/**
 * Whether a Pod or Node exists and its status condition `Ready` is True. It takes the Kubernetes object, or the result
 * of `cluster.pod` or `cluster.node`.
 *
 * @throws {UsageError} When it gets the result of a query, and the readiness has changed since that query.
 */
export function isReady(object: Pod | Node | PodView | NodeView | undefined): boolean {
  rejectArgumentsBeyondIndex('isReady(object)', arguments)
  requireObject('isReady', object)
  if (isView(object)) return (object as PodView | NodeView).ready
  return objects.isReady(object as Pod | Node | undefined)
}

/** A name or a list has no conditions, so it would silently count as not ready. */
function requireObject(call: string, value: unknown): void {
  if (value === undefined || (typeof value === 'object' && !Array.isArray(value))) return
  throw new UsageError(
    `${call} takes one Kubernetes object, or the result of a query such as cluster.pod('web'), and not a name or a list`,
  )
}
