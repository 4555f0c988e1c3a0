/** Messages between the garbage collector and its attempt actors. */

import { defineChildActor, type Recipient } from '#actor-model/contract'
import type { DiscoveredResource } from '#client/discovery'
import type { ControllerInput } from '#protocol/cache'
import type { GcObjectIdentity } from './graph.ts'

export interface GcAttemptInput extends ControllerInput {
  readonly collector: Recipient<GcAttemptFinishedEvent>
  readonly task: 'delete' | 'orphan'
  readonly item: GcObjectIdentity
  readonly isDeletingDependents: boolean
  /** A dependent blocks the object's foreground deletion. */
  readonly isBlocked: boolean
  readonly hasDependents: boolean
  /** A dependent is itself in foreground deletion, which may indicate an ownership cycle. */
  readonly hasWaitingDependents: boolean
  /** The dependents to orphan. Empty for a delete task. */
  readonly dependents: readonly GcObjectIdentity[]
  /** Keys (`toAbsentOwnerKey`) of the owners that are known not to exist. */
  readonly absent: readonly string[]
  readonly customResources: readonly DiscoveredResource[]
}

export interface GcAttemptProtocol {
  readonly machine: 'garbage-attempt'
  readonly input: GcAttemptInput
}
export const gcAttemptActor = defineChildActor<GcAttemptProtocol>()

/**
 * The result of an attempt: `done`, `failed` (retry), `absent` (the object does not exist) or `blocked` (its dependents
 * must be deleted first).
 */
export interface GcAttemptFinishedEvent {
  readonly type: 'attempt.finished'
  readonly task: 'delete' | 'orphan'
  readonly uid: string
  readonly outcome: 'done' | 'failed' | 'absent' | 'blocked'
  /** Keys of the owners that the attempt found not to exist. */
  readonly absent: readonly string[]
}
