/**
 * Connects external clients such as kubectl to a running cluster. Their requests enter the actor system as recorded
 * operations.
 */

import type { EventObject } from 'xstate'
import type { Address } from '#actor-model/contract'
import type { ApiServerAddress } from '#protocol/api'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import { isRequestWithheld } from '#runtime/faults/schedule'
import { ServiceAccountTokenSigner } from './token-signer.ts'

/** The actor address shared by all external clients, on the simulated workstation host. */
const CLIENT_ADDRESS: Address = 'client/workstation'

type EventHandler = (event: EventObject) => void

export class ExternalClientGateway {
  readonly tokens = new ServiceAccountTokenSigner()
  /** Makes the cluster's state durable. It is called before a client receives anything. */
  commit: () => void = () => undefined
  /** Called when a client gets a response while other calls or streams, such as watches, are open. */
  onWatchableResponse: () => void = () => undefined
  private readonly system: ActorSystem
  private readonly apiserver: ApiServerAddress
  private readonly address: Address
  private readonly handlers = new Map<number, EventHandler>()
  /** Called whenever an external client sends or receives a message. */
  private readonly onActivity: () => void
  /** The simulated send time of each call without a response and of each stream that is not yet established. */
  private readonly pendingSince = new Map<number, { sentAt: number; readonly request: EventObject }>()

  /** @param apiserver The address of the cluster's API endpoint. */
  constructor(system: ActorSystem, apiserver: Address, onActivity: () => void, address = CLIENT_ADDRESS) {
    this.address = address
    this.system = system
    this.apiserver = apiserver
    this.onActivity = onActivity
    system.bindExternal(address, ({ number, kind, event }) => {
      this.commit()
      const onEvent = this.handlers.get(number)
      this.pendingSince.delete(number)
      if (kind === 'respond') this.handlers.delete(number)
      if (kind === 'respond' && this.handlers.size > 0) this.onWatchableResponse()
      this.onActivity()
      onEvent?.(event)
    })
  }

  /** Counts the pending requests that were sent at or after the simulated time `sinceMs`. */
  countPending(sinceMs: number): number {
    let count = 0
    for (const [number, pending] of this.pendingSince) {
      // A request that a fault delays does not advance the clock, and counts as new when it is released.
      if (this.isWithheld(number)) pending.sentAt = this.system.now
      else if (pending.sentAt >= sinceMs) count++
    }
    return count
  }

  /** Returns whether a fault is holding back a pending request or its response. */
  isWithheld(number: number): boolean {
    const pending = this.pendingSince.get(number)
    return pending !== undefined && isRequestWithheld(this.system, pending.request)
  }

  /** Sends a request into the simulation and returns its call number. */
  call(event: EventObject, onResponse: EventHandler, to = this.apiserver): number {
    return this.openChannel('call', event, onResponse, to)
  }

  /** Opens a stream to the API server and returns its stream number. */
  stream(event: EventObject, onEvent: EventHandler): number {
    return this.openChannel('stream', event, onEvent, this.apiserver)
  }

  /** Cancels a call or stream, for example after the client has disconnected. */
  closeChannel(number: number): void {
    if (!this.handlers.delete(number)) return
    this.pendingSince.delete(number)
    this.onActivity()
    this.system.operate({ op: 'closeChannel', number, from: this.address })
  }

  /** Breaks every open call and stream. */
  disconnectAll(): void {
    for (const [number, onEvent] of Array.from(this.handlers)) {
      this.closeChannel(number)
      onEvent({ type: 'call.lost' })
    }
  }

  /** Cancels the open calls and streams in a copy of the simulation, to which no client is connected. */
  closeChannelsIn(fork: ActorSystem): void {
    for (const number of this.handlers.keys()) fork.operate({ op: 'closeChannel', number, from: this.address })
  }

  /** Marks a stream as established, so that it no longer counts as a pending request. */
  markEstablished(number: number): void {
    this.pendingSince.delete(number)
  }

  protected openChannel(op: 'call' | 'stream', event: EventObject, onEvent: EventHandler, to: Address): number {
    const request = this.tokens.translateRequest(event)
    const number = this.system.operate({ op, to, event: request, from: this.address })
    this.handlers.set(number, (response) => onEvent(this.tokens.translateResponse(event, response)))
    this.pendingSince.set(number, { sentAt: this.system.now, request })
    this.onActivity()
    return number
  }
}
