/** Webhook configurations as they are stored, and the data of one call. */

import type { Address, CallId, Recipient } from '#actor-model/contract'
import type { RuleWithOperations } from '#api/validation/admissionregistration/match-rules'
import type { ApiRequest, ApiResponse, WatchEvents, WatchFailed } from '#protocol/api'
import type { ApiObject, admission, LabelSelector } from '#protocol/objects'
import type { Packet } from '#protocol/packet'
import type { AdmissionRequest } from '#protocol/webhook'
import type { ApiserverFlags } from '../flags.ts'
import type { LocalApiServerAddress } from '../messages.ts'
import type { ServedApi } from '../served-resources.ts'
import type { WatchCache } from '../watch-cache/watch-cache.ts'

export interface Webhook {
  /** The name of an admission webhook, or of the CRD for a conversion webhook. */
  readonly name: string
  /** Where the webhook is declared, for assumptions. */
  readonly source: { readonly object: string; readonly field: string }
  readonly clientConfig: admission.WebhookClientConfig
  readonly timeoutSeconds: number
}

export interface AdmissionWebhook extends Webhook {
  readonly rules?: RuleWithOperations[]
  readonly failurePolicy?: 'Fail' | 'Ignore'
  readonly matchPolicy?: 'Exact' | 'Equivalent'
  readonly reinvocationPolicy?: 'Never' | 'IfNeeded'
  readonly namespaceSelector?: LabelSelector
  readonly objectSelector?: LabelSelector
  readonly matchConditions?: readonly { readonly expression: string }[]
  readonly admissionReviewVersions: readonly string[]
}

export type WebhookReview = { readonly apiVersion: string } & (
  | { readonly kind: 'AdmissionReview'; readonly request: AdmissionRequest }
  | {
      readonly kind: 'ConversionReview'
      readonly request: {
        readonly uid: string
        readonly desiredAPIVersion: string
        readonly objects: readonly ApiObject[]
      }
    }
)

export interface WebhookCall {
  readonly webhook: Webhook
  /** Its `request.uid` is filled in when the call starts. */
  readonly review: WebhookReview
}

/** Where a call goes. */
export interface WebhookTarget {
  readonly url: string
  /** Why the webhook's Service cannot be reached. */
  readonly dialError?: string
  /** Undefined for a URL, and for a Service whose endpoint is not simulated. */
  readonly route?: WebhookRoute
}

/** How the packet of a call enters the data path. */
export interface WebhookRoute {
  readonly source: { readonly ip: string; readonly firstHop: Recipient<Packet> }
  /** The cluster IP and port or, if the API server has chosen the endpoint, its address. */
  readonly destination: { readonly host: string; readonly port: number }
  /** The chosen endpoint's pod, as `Pod/namespace/name`. */
  readonly pod?: string | undefined
  /** The cluster IP and port, which errors name. */
  readonly serviceAddress: string
  /** Set if the real platform may have no way to the chosen endpoint. */
  readonly isAssumed?: boolean
}

export interface WebhookResult {
  readonly type: 'webhook.result'
  /** The position of the call in its `WebhookExchange`. */
  readonly index: number
  /** The UID that was sent. */
  readonly uid: string
  /** The untrusted response body. */
  readonly body?: unknown
  readonly error?: string | undefined
  /** Set when `error` is an exception of the user's function rather than a failure to reach the webhook. */
  readonly isFunctionError?: true
}

/** The input of a handler that calls webhooks around a request that the API server serves as usual. */
export interface WebhookHandlerInput {
  readonly request: ApiRequest
  readonly client: Address
  readonly call: CallId<ApiResponse | WatchEvents | WatchFailed>
  readonly server: LocalApiServerAddress
  readonly cache: WatchCache
  readonly servedApi: ServedApi
  readonly flags: ApiserverFlags
}

/** A pure computation that yields groups of concurrent webhook calls and resumes with their results. */
export type WebhookExchange<T> = Generator<readonly WebhookCall[], T, readonly WebhookResult[]>
