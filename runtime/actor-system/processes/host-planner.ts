/** Lets actors add hosts, although only the code that has built the system knows what a host runs. */
import type { HostsAddedEvent } from '#actor-model/contract'
import { createLocalQueueItem } from '../state/scheduling.ts'
import type { ActorSystemState, HostOrder } from '../state/state.ts'

/**
 * A planner keeps no data of its own, so that forks can share it. It is called after the actor's step, and before anyone
 * else can act. The operations that it applies are not recorded, because a replay of the step applies them again.
 */
export interface HostPlanner<System> {
  /** Carries out the effect `addHosts`. Returns why it has added no host, or undefined if it has added all. */
  addHosts(system: System, request: unknown): string | undefined
  /** Called when an actor has removed a host. */
  onHostRemoved(system: System): void
}

/** Queues the answer to an order, after the messages that the planner has sent at the same instant. */
export function answerHostOrder(state: ActorSystemState, order: HostOrder, error: string | undefined): void {
  const event: HostsAddedEvent = { type: 'hosts.added', ...(error !== undefined && { error }) }
  const item = createLocalQueueItem(state, 'message', order.from, { seq: state.seq++, key: '', afterMs: 0, event })
  state.eventQueue.add({ ...item, cause: order.cause })
}
