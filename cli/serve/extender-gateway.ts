/**
 * Forwards the scheduler's extender calls to real HTTP servers. Responses enter the actor system as recorded
 * operations. Simulated time is paused during each call, so real latency does not affect the simulation.
 */

import type { SchedulerExtender } from '#machines/control-plane/kube-scheduler/extenders/extender'
import { type ExtenderRequest, type ExtenderResponse, toExtenderAddress } from '#protocol/extender'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import type { EventQueueItem } from '#runtime/actor-system/queue/queue-item'
import type { Cluster } from '#runtime/cluster/cluster'
import { resolveSchedulerConfiguration } from '#runtime/cluster-state/options/scheduler-options'
import { findRefusalReason } from './allowed-hosts.ts'

export class SchedulerExtenderGateway {
  private readonly system: ActorSystem
  private readonly onResponse: () => void
  private readonly allowedHosts: readonly string[]
  private inFlight = 0

  /**
   * @param onResponse Called after an extender call completes or fails.
   * @param allowedHosts Host names and IP addresses that may be called, in addition to loopback addresses.
   */
  constructor({ system, options }: Cluster, onResponse: () => void, allowedHosts: readonly string[] = []) {
    this.allowedHosts = allowedHosts
    this.system = system
    this.onResponse = onResponse
    for (const extender of resolveSchedulerConfiguration(options).extenders)
      system.bindExternal(toExtenderAddress(extender.urlPrefix), (item) => void this.forwardCall(item, extender))
  }

  /** The number of extender calls in flight. */
  get pendingCount(): number {
    return this.inFlight
  }

  private async forwardCall(
    { event, number, from, to }: EventQueueItem,
    { httpTimeoutMs }: SchedulerExtender,
  ): Promise<void> {
    // Only extender requests are forwarded; other messages to this address are ignored.
    if (event.type !== 'extender.request') return
    this.inFlight++
    const response = await postToExtender(event as ExtenderRequest, httpTimeoutMs, this.allowedHosts)
    this.inFlight--
    this.system.operate({ op: 'respond', to: from, number, event: response, from: to })
    this.onResponse()
  }
}

async function postToExtender(
  { url, body }: ExtenderRequest,
  timeoutMs: number,
  allowedHosts: readonly string[],
): Promise<ExtenderResponse> {
  const reason = findRefusalReason(url, allowedHosts)
  if (reason !== undefined) return { type: 'extender.response', code: 0, body: null, error: reason }
  try {
    const headers = { 'content-type': 'application/json' }
    const signal = AbortSignal.timeout(timeoutMs)
    // A redirect could lead to a host that is not allowed.
    const response = await fetch(url, {
      method: 'POST',
      headers,
      body: JSON.stringify(body),
      signal,
      redirect: 'manual',
    })
    const text = await response.text()
    return { type: 'extender.response', code: response.status, body: text === '' ? null : JSON.parse(text) }
  } catch (error) {
    return { type: 'extender.response', code: 0, body: null, error: formatGoError(error as Error) }
  }
}

/** Formats timeouts and refused connections like Go's HTTP client. */
function formatGoError({ name, cause, message }: Error): string {
  if (name === 'TimeoutError') return 'context deadline exceeded (Client.Timeout exceeded while awaiting headers)'
  const { code, address, port } = (cause ?? {}) as { code?: string; address?: string; port?: number }
  return code === 'ECONNREFUSED' ? `dial tcp ${address}:${port}: connect: connection refused` : message
}
