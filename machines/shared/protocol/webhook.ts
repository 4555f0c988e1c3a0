/** Admission and conversion webhooks: the functions that implement them, and the messages for real HTTPS servers. */
import type { Callee } from '#actor-model/contract'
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
 * Functions that answer in place of your webhook servers, for the cluster option `webhooks`. They must be synchronous
 * and depend only on their arguments, because copies and replays of the cluster call them again. If a function throws,
 * the call has failed, and the webhook's `failurePolicy` applies.
 */
export interface WebhookFunctions {
  /**
   * The admission webhooks, keyed by the `name` of the webhook in its MutatingWebhookConfiguration or
   * ValidatingWebhookConfiguration.
   */
  readonly admission?: Readonly<Record<string, WebhookSignatures['admit']>>
  /**
   * The conversion webhooks, keyed by the name of the CRD. A function returns the object in the desired version, and
   * need not set its `apiVersion`.
   */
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

/** The messages of `NewGenericServerResponse`. */
const STATUS_MESSAGES: Readonly<Record<number, string>> = {
  400: 'the server rejected our request for an unknown reason',
  401: 'the server has asked for the client to provide credentials',
  404: 'the server could not find the requested resource',
  405: 'the server does not allow this method on the requested resource',
  409: 'the server reported a conflict',
  422: 'the server rejected our request due to an error in our request',
  429: 'the server has received too many requests and has asked us to try again later',
  503: 'the server is currently unable to handle the request',
  504: 'the server was unable to return a response in the time allotted, but may still be processing the request',
}

/** Returns client-go's error for a response with an unsuccessful status. */
export function formatStatusError(code: number, body: string, contentType = 'text/plain'): string {
  const known = STATUS_MESSAGES[code]
  if (known !== undefined) return known
  const message = contentType.startsWith('text/') ? body.slice(0, 2_048).trim() : 'unknown'
  if (code === 403 || code === 415) return message
  return code >= 500
    ? `an error on the server (${JSON.stringify(message)}) has prevented the request from succeeding`
    : `the server responded with the status code ${code} but did not return more information`
}
