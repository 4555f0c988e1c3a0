/**
 * Records etcd requests and responses during a run. An operation spans from its receipt by a member to that member's
 * response. This lies within the interval the client observes, so a history that is linearizable here is also
 * linearizable for clients.
 */

import type { Address, Effect, PushToStreamEffect, RespondEffect } from '#actor-model/contract'
import { EMPTY_MVCC_STORE, type MvccStore } from '#machines/control-plane/etcd/mvcc/store'
import type { EtcdErrorResponse, EtcdRequest, EtcdResponse, EtcdWatchRequest, EtcdWatchResponse } from '#protocol/etcd'

export interface RecordedEtcdOperation {
  readonly request: EtcdRequest
  readonly from: Address
  readonly member: Address
  /** The sequence number of the delivery that carried the request. */
  readonly began: number
  /** The sequence number of the delivery that produced the response, if any. */
  ended: number | undefined
  response: EtcdResponse | EtcdErrorResponse | undefined
}
export interface RecordedEtcdWatch {
  readonly request: EtcdWatchRequest
  readonly from: Address
  readonly member: Address
  readonly began: number
  /** The watch responses in order, each with the sequence number of the delivery that produced it. */
  readonly responses: { readonly at: number; readonly response: EtcdWatchResponse }[]
}
/** The fields of a trace record that the recorder needs. */
interface TraceDelivery {
  readonly n: number
  readonly to: Address
  readonly from: Address
  readonly machine: string
  readonly event: { readonly type: string }
  readonly effects: readonly Effect[]
}

/** Records etcd operations from an actor system's trace: `system.observers.trace.subscribe(history.sink)`. */
export class EtcdHistoryRecorder {
  readonly operations = new Map<number, RecordedEtcdOperation>()
  readonly watches = new Map<number, RecordedEtcdWatch>()
  /** The store when the recording began. */
  readonly initialStore: MvccStore

  /** @param pendingWrites Requests from before the recording that may still take effect. */
  constructor(initialStore = EMPTY_MVCC_STORE, pendingWrites: readonly EtcdRequest[] = []) {
    this.initialStore = initialStore
    const unanswered = { from: '', member: '', began: 0, ended: undefined, response: undefined }
    for (const request of pendingWrites)
      if (KEY_REQUESTS.has(request.type)) this.operations.set(-1 - this.operations.size, { ...unanswered, request })
  }

  readonly sink = (record: TraceDelivery, { call: callId = 0 }: { readonly call?: number }): void => {
    if (record.machine !== 'etcd') return
    const { n, to: member, from, event } = record
    if (event.type === 'etcd.Watch')
      this.watches.set(callId, { request: event as EtcdWatchRequest, from, member, began: n, responses: [] })
    else if (callId > 0 && KEY_REQUESTS.has(event.type))
      this.operations.set(callId, {
        request: event as EtcdRequest,
        from,
        member,
        began: n,
        ended: undefined,
        response: undefined,
      })
    for (const effect of record.effects) {
      if (effect.do === 'respond') this.recordResponse(n, effect)
      else if (effect.do === 'push') this.recordPush(n, effect)
    }
  }

  private recordResponse(n: number, { call, event }: RespondEffect): void {
    const operation = this.operations.get(call)
    if (operation === undefined) return
    operation.ended = n
    operation.response = event as EtcdResponse | EtcdErrorResponse
  }
  private recordPush(at: number, { stream, event }: PushToStreamEffect): void {
    this.watches.get(stream)?.responses.push({ at, response: event as EtcdWatchResponse })
  }
}

/** The request types that read or write keys. */
const KEY_REQUESTS: ReadonlySet<string> = new Set(['etcd.Put', 'etcd.Range', 'etcd.DeleteRange', 'etcd.Txn'])
