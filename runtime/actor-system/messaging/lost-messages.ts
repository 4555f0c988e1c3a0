/** Tells an actor that a message with `ifLost` will never arrive. */
import { getAddressHost, type LossTracking, type MessageLostEvent } from '#actor-model/contract'
import type { EventQueueItem } from '../queue/queue-item.ts'
import { enqueueDisconnectNotice } from '../state/scheduling.ts'
import type { ActorSystemState } from '../state/state.ts'

export function reportLostMessage(state: ActorSystemState, item: EventQueueItem): void {
  const { ifLost } = item.event as LossTracking
  if (ifLost === undefined || !state.actors.has(ifLost.notify)) return
  const event: MessageLostEvent = { type: 'message.lost', id: ifLost.id }
  const notice = { from: item.to, to: ifLost.notify, event, number: 0 }
  const name = getAddressHost(item.to)
  const host = state.hosts.get(name)
  if (host?.up !== false) return enqueueDisconnectNotice(state, notice)
  // Until the host is back, a repetition would be lost too. It may never be, so each live actor keeps only one notice.
  const others = host.connectAttempts.filter(
    ({ to, number }) => number > 0 || (to !== notice.to && state.actors.has(to)),
  )
  state.hosts.set(name, { ...host, connectAttempts: [...others, notice] })
}
