/** A queued item that has been matched to its receiver. */
import type { EventObject } from 'xstate'
import type { EventQueueItem } from '../queue/queue-item.ts'
import type { ChannelTable } from '../state/channel-table.ts'
import type { ActorRecord, ActorTimer } from '../state/state.ts'

/** An event ready for delivery. `timers` and `channels` already exclude the timer or call that the event consumes. */
export interface DeliverableActorEvent {
  readonly actor: ActorRecord
  readonly timers: readonly ActorTimer[]
  readonly channels: ChannelTable
  readonly event: EventObject
  readonly item: EventQueueItem
  readonly call: number
  readonly channel: string
}
