/** Forwards the API server's webhook calls to real HTTPS servers. Responses enter the actor system as recorded operations. */

import { Agent } from 'node:https'
import { WEBHOOK_GATEWAY_ADDRESS, type WebhookHttpRequest } from '#protocol/webhook'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import type { EventQueueItem } from '#runtime/actor-system/queue/queue-item'
import type { LiveClock } from './live-clock.ts'
import { callWebhook } from './webhook-client.ts'

/** In lockstep, a call that completes within this real time takes no simulated time, which keeps runs repeatable. */
const LOCKSTEP_GRACE_MS = 250
const POLL_INTERVAL_MS = 2

export class WebhookGateway {
  private readonly system: ActorSystem
  private readonly live: LiveClock
  private readonly allowedHosts: readonly string[]
  private readonly agent = new Agent({ keepAlive: true })
  /** The start times of the calls in flight. */
  private readonly calls = new Set<{ readonly simulatedMs: number; readonly realMs: number }>()
  private isClosed = false

  /** @param allowedHosts Host names and IP addresses that may be called, in addition to loopback addresses. */
  constructor(system: ActorSystem, live: LiveClock, allowedHosts: readonly string[] = []) {
    this.system = system
    this.live = live
    this.allowedHosts = allowedHosts
    system.operate({ op: 'bindExternal', address: WEBHOOK_GATEWAY_ADDRESS })
    system.bindExternal(WEBHOOK_GATEWAY_ADDRESS, (item) => void this.forwardCall(item))
  }

  /**
   * The number of calls for which the clock must wait. During a call, simulated time runs no faster than real time, so that
   * timeouts keep their meaning. It cannot simply stop, because a webhook may itself call the API server.
   */
  get blockingCount(): number {
    if (this.calls.size === 0 || this.live.speed === 'real') return 0
    const nowMs = performance.now() - (this.live.speed === 'lockstep' ? LOCKSTEP_GRACE_MS : 0)
    const dueMs = this.system.due ?? Number.POSITIVE_INFINITY
    return [...this.calls].filter(({ simulatedMs, realMs }) => dueMs - simulatedMs > nowMs - realMs).length
  }

  close(): void {
    this.isClosed = true
    this.agent.destroy()
  }

  private async forwardCall({ event, number, from, to }: EventQueueItem): Promise<void> {
    if (event.type !== 'webhook.request' || this.isClosed) return
    const call = { simulatedMs: this.system.now, realMs: performance.now() }
    this.calls.add(call)
    const poll = setInterval(() => this.isClosed || this.live.scheduleTick(), POLL_INTERVAL_MS)
    const response = await callWebhook(event as WebhookHttpRequest, this.agent, this.allowedHosts)
    clearInterval(poll)
    this.calls.delete(call)
    if (this.isClosed) return
    this.system.operate({ op: 'respond', to: from, number, event: response, from: to })
    this.live.notifyActivity()
  }
}
