/** The operations that traffic draws, and its record of them. */
import type { EventObject } from 'xstate'
import { deriveRandom } from '#actor-model/contract'
import type { HttpMessage, PacketPayload } from '#protocol/packet'
import type { RequestFailure, RequestResult } from './types.ts'

export interface PlannedOperation {
  readonly event: EventObject
  readonly payload: PacketPayload
}

export interface OperationPlan {
  readonly choices: readonly PlannedOperation[]
  readonly seed: number
}

/**
 * One request in the `history` of traffic that has the option `operations`. Times are simulated milliseconds since
 * power-on, like `cluster.now`.
 */
export interface HistoryEntry<Event extends EventObject = EventObject> {
  /** The `event` of the operation that was sent. */
  readonly event: Event
  /** When the client sent the request. */
  readonly startMs: number
  /** When the client got a response or gave up. Absent while the request is open. */
  readonly endMs?: number
  /** Absent unless an HTTP response has arrived. */
  readonly response?: HttpMessage & { readonly status: number }
  /** Set if the request has ended without a response, or with a status of 400 or above. */
  readonly failure?: RequestFailure
  /** The pod that received the request, as `namespace/name`, if that is known. */
  readonly server?: string
}

export const drawOperation = ({ choices, seed }: OperationPlan, index: number): PlannedOperation =>
  choices[deriveRandom(seed, 'operation', index) % choices.length] as PlannedOperation

/** The cube of a uniform fraction has the mean 1/4 and is often tiny, so requests overlap even at a fast server. */
export function drawGapMs({ seed }: OperationPlan, index: number, meanMs: number): number {
  const fraction = (deriveRandom(seed, 'gap', index) + 1) / 2 ** 32
  return 4 * fraction * fraction * fraction * meanMs
}

/** Returns a key that sorts as the ID of the request does. */
export const toHistoryKey = (id: number): string => String(id).padStart(10, '0')

export function completeEntry(entry: HistoryEntry, result: RequestResult, endMs: number): HistoryEntry {
  const { status, headers, body, failure } = result
  const server = result.server ?? result.hops.findLast(({ hop }) => hop === 'container')?.detail
  return {
    ...entry,
    endMs,
    ...(status !== undefined && { response: { status, headers, body } }),
    ...(failure && { failure }),
    ...(server !== undefined && { server }),
  }
}
