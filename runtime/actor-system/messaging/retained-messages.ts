/** Keeps the messages of `sendRetained`, and delivers them to each incarnation of their receiver. */

import { SortedMap } from '#actor-model/base/sorted-map'
import type { Address, SendEffect } from '#actor-model/contract'
import { createLocalQueueItem } from '../state/scheduling.ts'
import type { ActorSystemState, RetainedMessage } from '../state/state.ts'

export function retainMessage(
  state: ActorSystemState,
  key: string,
  message: Omit<RetainedMessage, 'seq'>,
  { isWithdrawal }: Pick<SendEffect, 'isWithdrawal'> = {},
): void {
  const retained = { ...message, seq: state.seq++ }
  const messages = state.retainedMessages.get(message.to) ?? SortedMap.of<RetainedMessage>()
  state.retainedMessages.set(message.to, isWithdrawal ? messages.delete(key) : messages.set(key, retained))
  if (state.actors.has(message.to)) enqueueRetainedMessage(state, retained)
}

/** Queues the messages for an actor that has just started, in the order in which they were sent. */
export function redeliverRetainedMessages(state: ActorSystemState, address: Address): void {
  const messages = state.retainedMessages.get(address)
  if (messages === undefined) return
  for (const message of messages.values().toSorted((a, b) => a.seq - b.seq))
    enqueueRetainedMessage(state, { ...message, seq: state.seq++ })
}

/** The item is on no link, so no partition, reset or delay can affect it. */
function enqueueRetainedMessage(state: ActorSystemState, { from, to, event, seq }: RetainedMessage): void {
  state.eventQueue.add({ ...createLocalQueueItem(state, 'message', to, { seq, key: '', afterMs: 0, event }), from })
}
