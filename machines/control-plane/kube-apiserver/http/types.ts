/** Plain-data types for HTTP requests, responses and routing results. */
import type { ResourceInfo } from '#api/schema/schema'
import type { ApiRequest } from '#protocol/api'

export interface HttpRequest {
  readonly method: string
  /** The path including the query, as on the request line: `/api/v1/pods?watch=1`. */
  readonly path: string
  /** The request headers, with lowercase names. */
  readonly headers: Readonly<Record<string, string>>
  readonly body?: Uint8Array
}
export interface HttpResponse {
  readonly code: number
  readonly headers: Readonly<Record<string, string>>
  readonly body: string
  /** A binary response body, sent instead of `body`. */
  readonly bytes?: Uint8Array
}

/** The response format, negotiated from the Accept header and the query. */
export interface ResponseFormat {
  readonly media: ResponseMediaType
  readonly as: 'object' | 'table' | 'metadata' | 'metadataList'
  /** The requested meta.k8s.io version of a Table or PartialObjectMetadata. */
  readonly metaVersion: 'v1' | 'v1beta1'
  /** How much of the object each Table row includes besides its cells. */
  readonly includeObject: 'Metadata' | 'Object' | 'None'
  readonly pretty: boolean
}
export type ResponseMediaType = 'application/json' | 'application/yaml' | 'application/vnd.kubernetes.protobuf'

/**
 * The result of routing an HTTP request: an immediate response, a health check, or an API request to send to the
 * cluster.
 */
export type HttpRoutingResult =
  | { readonly actionType: 'respond'; readonly response: HttpResponse; readonly unmodelledPath?: string }
  | { readonly actionType: 'health'; readonly path: '/readyz' | '/livez'; readonly healthyResponse: HttpResponse }
  | {
      readonly actionType: 'call' | 'watch' | 'log' | 'exec' | 'attach' | 'forward'
      readonly request: ApiRequest
      readonly resourceInfo: ResourceInfo
      readonly format: ResponseFormat
      /** Field validation warnings to send with the response. */
      readonly warnings: readonly string[]
    }
export type RoutedApiRequest = Extract<
  HttpRoutingResult,
  { actionType: 'call' | 'watch' | 'log' | 'exec' | 'attach' | 'forward' }
>
