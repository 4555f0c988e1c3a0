/** Captures the caller and arrival time of a request, for a later response. */
import { type EventDeliveryMetadata, getMonotonicTime } from '#actor-model/contract'
import type { PendingEtcdRequest } from './context.ts'

export const toPendingEtcdRequest = (delivery: EventDeliveryMetadata): PendingEtcdRequest => ({
  from: delivery.from,
  call: delivery.call,
  since: getMonotonicTime(delivery),
})
