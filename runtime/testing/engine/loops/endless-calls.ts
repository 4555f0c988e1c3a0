/**
 * Detects a spawned actor in which the end of each child starts the next, and ends the run.
 *
 * For example, a state invokes a `fromClient` function that always fails, and its `onError` enters the state again
 * without a pause. Such a loop costs about as much real time as simulated time. The calls might have succeeded in the
 * end, so the run is inconclusive.
 */

import type { Address } from '#actor-model/contract'
import { getRootAddress } from '#runtime/actor-system/handles/spawned'
import { ACTOR_START_EVENT, type TraceRecord } from '#runtime/actor-system/observation/trace'
import { RunEndedError } from '../errors.ts'

/** How many children an actor may run back to back. A child that runs for `pauseMs` counts as a pause. */
const CHAIN_LIMIT = { count: 2_000, perWatchedObject: 5, pauseMs: 1_000 }
const CHILD_END_EVENT = /^xstate\.(done|error)\.actor\./

export class EndlessCallsDetector {
  /** The running children. A child's `position` is its number in the chain of children that has led to it. */
  private readonly children = new Map<Address, { readonly position: number; readonly startedAtMs: number }>()
  /** The length of the chain that has led to the present step. */
  private length = 0

  /** Follows the start or the end of a child, and throws if the chain has reached its limit. */
  observeStep({ event, from, to, at }: TraceRecord, watchedObjectCount: number): void {
    if (event.type === ACTOR_START_EVENT) this.children.set(to, { position: this.length + 1, startedAtMs: at })
    if (!CHILD_END_EVENT.test(event.type)) return
    const child = this.children.get(from)
    this.children.delete(from)
    const continuesChain = child !== undefined && at - child.startedAtMs < CHAIN_LIMIT.pauseMs
    this.length = continuesChain ? child.position : 0
    if (this.length < CHAIN_LIMIT.count + CHAIN_LIMIT.perWatchedObject * watchedObjectCount) return
    throw new RunEndedError('inconclusive', {
      kind: 'coverage',
      property: `the actor ${getRootAddress(to)} pauses between its calls`,
      message: `the actor ${to} has made ${this.length} calls in a row without a pause, the last being ${from}, so the run was stopped`,
      details: ['Let onError and onDone lead to a state that waits with "after".'],
    })
  }

  /** Breaks the chain, because `receiver` has waited for a timer, a message, or a change by someone else. */
  observeOutsideEvent(receiver: Address): void {
    this.length = 0
    this.children.delete(receiver)
  }
}
