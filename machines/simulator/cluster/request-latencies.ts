/** Tells the time for which a condition's requests were merely slow from the time for which it retried them. */
import type { RequestResult } from '#node/workload/network/types'

interface LatestResponse {
  /** The status, the server, the headers and the body. Undefined if the request failed. */
  readonly content: string | undefined
  /** Includes the equal responses before it. */
  readonly latencyMs: number
}

/**
 * Adds up the latencies of the requests in one call of a condition. A request no longer counts once it has been retried,
 * that is, once its URL is requested again after a failure, or gives another response.
 */
export class RequestLatencies {
  private readonly byUrl = new Map<string, LatestResponse>()

  add(url: string, { status, server, headers, body, failure, durationMs }: RequestResult): void {
    // A retry loop may number its attempts in the query.
    const [key = url] = url.split('?')
    const content = failure === undefined ? JSON.stringify([status, server, headers, body]) : undefined
    const earlier = this.byUrl.get(key)
    const isSameSuccess = content !== undefined && content === earlier?.content
    this.byUrl.set(key, { content, latencyMs: durationMs + (isSameSuccess ? earlier.latencyMs : 0) })
  }

  get totalMs(): number {
    return [...this.byUrl.values()].reduce((sum, { latencyMs }) => sum + latencyMs, 0)
  }
}
