/** The interface through which a schedule of faults takes part in a run. `runtime/faults` implements it. */
import type { EventObject } from 'xstate'
import type { EventQueueItem } from '../queue/queue-item.ts'

/**
 * A scheduler keeps all its data in `ActorSystemState.faultSchedule`, so that it forks and is restored with the system.
 * The operations that it applies are not recorded, because a replay of its events applies them again.
 */
export interface FaultScheduler<System> {
  /** Handles the event of a `fault` operation or of a `fault` queue item. */
  handle(system: System, event: EventObject): void
  /** Called after a step of the actor `parent`, or an operation, in which an actor started. */
  onActorStart(system: System, parent?: string): void
  onHostRemoved(system: System, host: string): void
  /** Called for each message or stream event that crosses no link, while `ActorSystemState.interceptsMessages` is set. */
  onLocalMessage(system: System, item: EventQueueItem): void
  /** Called before a timer is delivered, while `ActorSystemState.interceptsMessages` is set. It may have been cancelled. */
  onTimer(system: System, item: EventQueueItem): void
  /**
   * Called once for each message that has crossed a link, while `ActorSystemState.interceptsMessages` is set.
   *
   * @returns Whether the message is delivered.
   */
  intercept(system: System, item: EventQueueItem): boolean
}
