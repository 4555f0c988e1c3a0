/** Forwards the API server's webhook calls to an operator's process. */
import type { EventObject } from 'xstate'
import { WEBHOOK_GATEWAY_ADDRESS, type WebhookHttpRequest } from '#protocol/webhook'
import type { ActorSystem, EventQueueItem } from '#runtime/actor-system/actor-system'

export class WebhookForwarder {
  /** The calls that the process has not answered yet, by number. */
  readonly inFlight = new Map<number, EventQueueItem>()
  /** Calls are held while the operator restarts, so that a forced restart does not fail the scenario's own writes. */
  private readonly held: EventQueueItem[] = []
  private readonly system: ActorSystem
  private readonly send: (id: number, request: WebhookHttpRequest) => void

  constructor(system: ActorSystem, isRunning: () => boolean, send: WebhookForwarder['send']) {
    this.system = system
    this.send = send
    system.operate({ op: 'bindExternal', address: WEBHOOK_GATEWAY_ADDRESS })
    system.bindExternal(WEBHOOK_GATEWAY_ADDRESS, (call) => {
      if (call.event.type !== 'webhook.request') return
      if (isRunning()) this.forward(call)
      else this.held.push(call)
    })
  }

  private forward(call: EventQueueItem): void {
    this.inFlight.set(call.number, call)
    this.send(call.number, call.event as WebhookHttpRequest)
  }

  /** Returns whether the call was still in flight. */
  answer(number: number, event: EventObject): boolean {
    const call = this.inFlight.get(number)
    if (call !== undefined) this.system.operate({ op: 'respond', to: call.from, number, event, from: call.to })
    return this.inFlight.delete(number)
  }

  holdUnanswered(): void {
    this.held.push(...this.inFlight.values())
    this.inFlight.clear()
  }

  forwardHeld(): void {
    for (const call of this.held.splice(0)) this.forward(call)
  }
}
