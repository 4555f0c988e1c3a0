/** Admission and conversion webhooks: the functions that implement them, and the messages for real HTTPS servers. */
import type { Callee } from '#runtime/actor/contract'
import type { Status } from './api.ts'
import type { ApiObject } from './objects.ts'

type GroupVersion = { readonly group: string; readonly version: string }

/** The `request` of an AdmissionReview (admission.k8s.io/v1). A function gets its own copy and may modify it. */
export interface AdmissionRequest<T = ApiObject> {
  readonly uid: string
  readonly operation: 'CREATE' | 'UPDATE' | 'DELETE' | 'CONNECT'
  readonly kind: GroupVersion & { readonly kind: string }
  readonly resource: GroupVersion & { readonly resource: string }
  readonly subResource?: string
  /** What the client sent. It differs from `kind` if the webhook matched an equivalent version. */
  readonly requestKind: GroupVersion & { readonly kind: string }
  readonly requestResource: GroupVersion & { readonly resource: string }
  readonly name?: string
  readonly namespace?: string
  readonly userInfo: { readonly username?: string; readonly groups?: readonly string[] }
  /** Null on DELETE. */
  readonly object: T | null
  /** Null on CREATE and CONNECT. */
  readonly oldObject: T | null
  readonly dryRun: boolean
  readonly options: object | null
}

/** The `response` of an AdmissionReview, without its `uid` and with the patch as plain data. */
export interface AdmissionResponse {
  readonly allowed: boolean
  /** Why the request is denied. The default code is 400. */
  readonly status?: Partial<Pick<Status, 'code' | 'message' | 'reason' | 'details'>>
  /** A JSON Patch (RFC 6902). Only for mutating webhooks. */
  readonly patch?: readonly {
    readonly op: string
    readonly path: string
    readonly from?: string
    readonly value?: unknown
  }[]
  readonly warnings?: readonly string[]
}

/** These are declared as methods so that an implementation can narrow the type of the object. */
interface WebhookSignatures {
  admit(request: AdmissionRequest): AdmissionResponse
  convert(object: ApiObject, desiredApiVersion: string): ApiObject
}

/**
 * Functions that stand in for webhook servers. They must be synchronous and depend only on their arguments, because forks
 * and replays call them again. An exception is a failed call, to which `failurePolicy` applies.
 */
export interface WebhookFunctions {
  /** By the `name` of a webhook in a Mutating- or ValidatingWebhookConfiguration. */
  readonly admission?: Readonly<Record<string, WebhookSignatures['admit']>>
  /** By the name of a CRD. Returns the object in the desired version; its `apiVersion` is set afterwards. */
  readonly conversion?: Readonly<Record<string, WebhookSignatures['convert']>>
}

/** Forwards calls to real HTTPS servers. The address is bound only while a cluster is served. */
export const WEBHOOK_GATEWAY_ADDRESS: Callee<WebhookHttpRequest> = 'webhook-gateway/workstation'

/** An HTTPS POST of a JSON body. */
export interface WebhookHttpRequest {
  readonly type: 'webhook.request'
  readonly url: string
  /** Base64-encoded PEM certificates. By default the system's roots are trusted. */
  readonly caBundle: string | undefined
  readonly timeoutMs: number
  readonly body: unknown
}

export const INVALID_CA_BUNDLE_ERROR = 'unable to load root certificates: unable to parse bytes as PEM block'

/** The decoded body of a successful response, or the error as client-go words it. */
export interface WebhookHttpResponse {
  readonly type: 'webhook.response'
  readonly body?: unknown
  readonly error?: string
}
