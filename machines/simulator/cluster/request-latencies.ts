/** Tells the time for which a condition's requests were merely slow from the time for which it repeated them. */
import type { RequestResult } from '#node/workload/network/types'

interface RepeatedResponse {
  readonly response: string
  readonly latencyMs: number
}

/**
 * Adds up the latencies of the requests in one call of a condition. If the response of a URL changes, the earlier
 * requests to it no longer count, because the condition may have repeated them until it got the response it wanted.
 */
export class RequestLatencies {
  private readonly byUrl = new Map<string, RepeatedResponse>()

  add(url: string, { status, body, failure, durationMs }: RequestResult): void {
    // A retry loop may number its attempts in the query.
    const [key = url] = url.split('?')
    const response = JSON.stringify([status, body, failure?.error])
    const earlier = this.byUrl.get(key)
    const earlierMs = earlier?.response === response ? earlier.latencyMs : 0
    this.byUrl.set(key, { response, latencyMs: earlierMs + durationMs })
  }

  get totalMs(): number {
    return [...this.byUrl.values()].reduce((sum, { latencyMs }) => sum + latencyMs, 0)
  }
}
