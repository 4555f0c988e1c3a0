/**
 * Lets the HTTP handlers of `orrery serve` answer an operator under test, which is a real process. The operator's
 * sockets belong to another thread, the relay, so each call such as `writeHead` becomes a message to that thread.
 */

import { EventEmitter } from 'node:events'
import type { OutgoingHttpHeaders } from 'node:http'
import type { HttpRequest } from '#machines/control-plane/kube-apiserver/http'
import type { PodExecOptions } from '#machines/control-plane/kube-apiserver/pod-subresources/exec-location'
import type { PodExecResult } from '#protocol/api'
import type { Relay } from './relay.ts'

/** The part of `Http2ServerResponse` that the API handlers use, for a response that the relay thread holds. */
export class RelayedResponse extends EventEmitter {
  readonly req: HttpRequest
  readonly writableLength = 0
  statusCode = 0
  headersSent = false
  writableEnded = false
  destroyed = false
  private readonly relay: Relay
  private readonly id: number

  constructor(relay: Relay, id: number, request: HttpRequest) {
    super()
    this.relay = relay
    this.id = id
    this.req = request
  }

  getHeaderNames(): readonly string[] {
    return []
  }

  writeHead(code: number, headers: OutgoingHttpHeaders): void {
    this.statusCode = code
    this.headersSent = true
    this.relay.send({ type: 'head', id: this.id, code, headers })
  }

  flushHeaders(): void {
    this.write('')
  }

  write(chunk: string | Uint8Array): void {
    this.relay.send({ type: 'write', id: this.id, chunk })
  }

  end(chunk?: string | Uint8Array): void {
    this.writableEnded = true
    this.relay.send({ type: 'end', id: this.id, chunk })
    this.emit('finish')
  }

  endExec(options: PodExecOptions, result: PodExecResult): void {
    this.writableEnded = true
    this.relay.send({ type: 'exec', id: this.id, options, result })
    this.emit('finish')
  }

  destroy(): void {
    this.destroyed = true
    this.relay.send({ type: 'abort', id: this.id })
    this.emit('finish')
  }

  /** Cancels the rest of the request. This changes the simulation, so it must not be called during a step. */
  close(): void {
    this.destroyed = true
    this.emit('close')
  }
}
