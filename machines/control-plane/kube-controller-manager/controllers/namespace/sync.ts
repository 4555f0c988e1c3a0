/** The context and events of the namespace deletion machine. */

import type { CallLostEvent } from '#actor-model/contract'
import type { DiscoveredResource } from '#client/discovery'
import type { ApiResponse } from '#protocol/api'
import type { ObjectReconcilerInput, SyncRequested } from '#protocol/cache'
import type { core, Namespace } from '#protocol/objects'
import { EMPTY_NAMESPACE_DELETION_PASS, type NamespaceDeletionPass } from './content.ts'

export interface NamespaceDeletionContext extends ObjectReconcilerInput {
  readonly isCached: boolean
  /** The group versions of unavailable APIServices. */
  readonly unavailableApis: readonly string[]
  readonly namespace: Namespace | undefined
  /** The kinds that this pass has not processed yet. */
  readonly pendingKinds: readonly DiscoveredResource[]
  /** How long objects of the current kind may take to terminate, or `undefined` if not estimated yet. */
  readonly gracePeriodSeconds: number | undefined
  readonly pass: NamespaceDeletionPass
  readonly conditions: readonly core.NamespaceCondition[] | undefined
}
export type NamespaceDeletionEvent = SyncRequested | ApiResponse | CallLostEvent

export const EMPTY_SYNC_STATE = {
  isCached: true,
  unavailableApis: [],
  namespace: undefined,
  pendingKinds: [],
  gracePeriodSeconds: undefined,
  pass: EMPTY_NAMESPACE_DELETION_PASS,
  conditions: undefined,
}
