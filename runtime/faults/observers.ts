/** What a cluster and its faults tell tests and traces, besides what the runtime's own observers report. */

import type { EventObject } from 'xstate'
import type { Address, Effect } from '#actor-model/contract'
import type { TrafficContext } from '#machines/container/network/traffic'
import type { ActorSystem, EventQueueItem } from '#runtime/actor-system/actor-system'
import { Emitter } from '#runtime/actor-system/observation/observers'

/** A message that a fault has acted on. The runtime reports only those that reach an actor. */
export interface Interception {
  readonly faultId: number
  readonly outcome: 'rejected' | 'dropped' | 'delayed'
  readonly client: Address
  readonly request: EventObject
  /** The request itself, its response or a watch event. */
  readonly item: EventQueueItem
  /** What the fault does in place of the server, such as responding. */
  readonly effects?: readonly Effect[] | undefined
}

/** Whether any request had finished when the counters of some traffic were last read, and what was read. */
export type CounterRead = 'read' | 'only latency' | 'too early'

/** Traffic that a pod of a real cluster sends. */
interface RealTrafficGenerator {
  readonly context: TrafficContext
  /** Stops sending, and advances time until the requests in flight have ended. */
  finish(): void
}

/** The start or the stop of traffic. */
export type LoadChange = 'start' | 'stop'

/** None of this is recorded or copied: a fork starts without listeners, reads or expectations. */
class ClusterObservers {
  /** Reporting interceptions as operations would change the run. */
  readonly interceptions = new Emitter<[Interception]>()
  /** Traffic is about to start or stop. Listeners may advance time. */
  readonly beforeLoadChange = new Emitter<[LoadChange]>()
  /** The script is about to send a `request`. */
  readonly beforeRequest = new Emitter<[]>()
  /** What has been read of each traffic generator, by its address. */
  readonly counterReads = new Map<Address, CounterRead>()
  /** The traffic generators of which single results have been read. Unlike the counters, those show the HTTP status. */
  readonly resultReads = new Set<Address>()
  /** The IDs of the Ingresses and Services whose missing address a wait, a condition or a request has needed. */
  readonly awaitedAddresses = new Set<string>()
  /** A real cluster has no actors, so its traffic generators are kept here. */
  readonly realTraffic = new Map<Address, RealTrafficGenerator>()
  /** Whether a search may inject faults that are not on the schedule yet. */
  expectsGeneratedFaults = false
  /** Whether a command is being repeated because of an outage, and so is no new action of the script. */
  isRepeatingCommand = false
}

export const getClusterObservers = (system: ActorSystem): ClusterObservers =>
  system.observers.getExtension(ClusterObservers)
