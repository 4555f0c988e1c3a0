/** The HTTP request that carries a review to a pod. The pod decides only whether and when the call succeeds. */

import { type Address, type Effect, send, spawn } from '#actor-model/contract'
import { stringifyExactJson } from '#base/encoding/int64'
import { type HttpRequestFinished, httpClientActor } from '#protocol/http-client'
import { formatStatusError } from '#protocol/webhook'
import { formatRefusal } from './target.ts'
import type { WebhookCall, WebhookReview, WebhookRoute, WebhookTarget } from './types.ts'

export const TIMEOUT_ERROR = 'context deadline exceeded'

const HEADERS = {
  'content-type': 'application/json',
  accept: 'application/json, */*',
  'user-agent': 'kube-apiserver-admission',
}
const NO_RESOLVER = { servers: [], searches: [], ndots: 1, hosts: [] }

export function startPodRequest({ webhook, review }: WebhookCall, target: WebhookTarget, self: Address): Effect {
  const { source, destination, pod } = target.route as WebhookRoute
  const [, host = '', path, query] = /^https:\/\/([^:]*):\d+([^?]*)(.*)/.exec(target.url) ?? []
  const body = stringifyExactJson(withoutSecretData(review))
  const message = { method: 'POST', host, path: path || '/', query, headers: HEADERS, body }
  return spawn(httpClientActor.beside(self), 'network-client', {
    type: 'request.start',
    id: 1,
    source,
    request: {
      ...destination,
      service: pod,
      payload: { kind: 'http', isWebhookCall: true, ...message },
      resolver: NO_RESOLVER,
      timeoutMs: webhook.timeoutSeconds * 1_000,
    },
  })
}

export const closePodRequest = (self: Address): Effect => send(httpClientActor.beside(self), { type: 'client.close' })

/** A trace removes the values from a Secret only where that is an object, and not inside the text of a packet. */
function withoutSecretData(review: WebhookReview): WebhookReview {
  if (review.kind !== 'AdmissionReview' || review.request.kind.kind !== 'Secret') return review
  const [object = null, oldObject = null] = [review.request.object, review.request.oldObject].map(
    (secret) =>
      secret && { apiVersion: secret.apiVersion, kind: secret.kind, metadata: { ...secret.metadata, annotations: {} } },
  )
  return { ...review, request: { ...review.request, object, oldObject } }
}

export const formatPostError = ({ url }: WebhookTarget, reason: string | undefined): string =>
  `Post "${url}": ${reason}`

/**
 * Returns client-go's error if the request has failed. A simulated server knows neither TLS nor the paths of the real
 * one, so a status below 500 is no failure, and neither is an answer that is not HTTP.
 */
export function findPodRequestError(target: WebhookTarget, { result }: HttpRequestFinished): string | undefined {
  const { status, failure, body = 'unknown', headers } = result
  if (status !== undefined)
    return status < 500 ? undefined : formatStatusError(status, body, headers?.['content-type']?.toString())
  if (failure === undefined || result.server !== undefined) return undefined
  const { serviceAddress } = target.route as WebhookRoute
  switch (failure.error) {
    case 'refused':
      return formatPostError(target, formatRefusal(serviceAddress))
    case 'unreachable':
      return formatPostError(target, `dial tcp ${serviceAddress}: connect: no route to host`)
    case 'reset':
      return formatPostError(target, 'EOF')
    default:
      return formatPostError(target, TIMEOUT_ERROR)
  }
}
