/** Captures the caller and arrival time of a request, for a later response. */
import type { EventDeliveryMetadata } from '#runtime/actor/contract'
import type { PendingEtcdRequest } from './context.ts'

export const toPendingEtcdRequest = ({ from, call, at }: EventDeliveryMetadata): PendingEtcdRequest => ({
  from,
  call,
  since: at,
})
