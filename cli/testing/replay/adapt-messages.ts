/**
 * Fits the recorded messages of external clients and servers to a new run. They quote UIDs and resource versions, which
 * depend on the simulator's steps. With the recorded ones, an update would conflict, the garbage collector would delete
 * an operator's objects, and the API server would reject the responses of webhooks.
 */

import type { EventObject } from 'xstate'
import { tryCall } from '#actor-model/base/try-call'
import type { ApiRequest } from '#protocol/api'
import type { ApiObject } from '#protocol/objects'
import type { WebhookHttpRequest, WebhookHttpResponse } from '#protocol/webhook'
import type { ObjectReader } from '#runtime/cluster-state/queries/object-reader'

type Metadata = ApiObject['metadata']

export function adaptRequest(event: EventObject, reader: ObjectReader): EventObject {
  if (event.type !== 'api.request') return event
  const request = event as ApiRequest
  const { resource, name, namespace, body } = request
  const { preconditions, ...options } = request.options ?? {}
  const unconditional = preconditions === undefined ? request : { ...request, options }
  const recorded = (body as Partial<ApiObject> | undefined)?.metadata
  if (!recorded) return unconditional
  // A kind is unknown until its CRD exists.
  const find = (kind: string, name = '') => tryCall(() => reader.find(kind, name, namespace))?.metadata
  const current = find(resource, name)
  const ownerReferences = recorded.ownerReferences?.map((owner) => {
    const [group] = owner.apiVersion?.split('/').slice(0, -1) ?? []
    const kind = group === undefined ? owner.kind : `${owner.kind}.${group}`
    return { ...owner, uid: find(kind?.toLowerCase(), owner.name)?.uid ?? owner.uid }
  })
  const metadata = {
    ...recorded,
    ...(current && recorded.uid && { uid: current.uid }),
    ...(current && recorded.resourceVersion && { resourceVersion: current.resourceVersion }),
    ...(ownerReferences && { ownerReferences }),
  }
  return { ...unconditional, body: { ...(body as object), metadata } } as ApiRequest
}

interface Review {
  readonly request?: { readonly uid: string; readonly objects?: readonly { readonly metadata?: Metadata }[] }
  readonly response?: { readonly convertedObjects?: readonly { readonly metadata?: Metadata }[] }
}

export function adaptResponse(event: EventObject, call: EventObject): EventObject {
  if (event.type !== 'webhook.response') return event
  const review = (event as WebhookHttpResponse).body as Review | undefined
  const { request } = (call as WebhookHttpRequest).body as Review
  if (!review?.response || request === undefined) return event
  const convertedObjects = review.response.convertedObjects?.map((object, i) => ({
    ...object,
    metadata: { ...object.metadata, uid: request.objects?.[i]?.metadata?.uid },
  }))
  const response = { ...review.response, uid: request.uid, ...(convertedObjects && { convertedObjects }) }
  return { ...event, body: { ...review, response } } as WebhookHttpResponse
}
