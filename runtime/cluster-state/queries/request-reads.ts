/**
 * Selects the failed HTTP requests that the report of a failed check explains, from what that check has read. For
 * example, a condition that ends by reading `traffic.failed` was about the failures behind that counter. If it reads a
 * Deployment after the counter, it has accepted those failures, and none is reported.
 */
import type { RequestFailure } from '#machines/container/network/types'

/** A failed request that a report explains. Times are in milliseconds, on the scale of `cluster.now`. */
export interface FailedRequest {
  /** `host:port` */
  readonly destination: string
  /** Whether it is the first request of an outage, the latest of one that goes on, or stands for itself. */
  readonly role: 'first' | 'latest' | 'single'
  readonly failure: RequestFailure
  /** When it was sent. */
  readonly startMs: number
  /** The time by which it had failed. */
  readonly endMs: number
}

/**
 * Lists the failed requests behind a result or a counter, oldest first.
 *
 * @param toleratedUntilMs The test is known to have accepted the outages that began before this time.
 */
export type ListFailedRequests = (toleratedUntilMs: number) => readonly FailedRequest[]

export class RequestReads {
  private readonly reads = new Map<string, () => readonly FailedRequest[]>()
  private isReadLast = false

  add(id: string, list: () => readonly FailedRequest[]): void {
    this.reads.set(id, list)
    this.isReadLast = true
  }

  /** A check decides on what it reads last, so it has accepted the requests if it goes on to something else. */
  noteOtherRead(): void {
    this.isReadLast = false
  }

  clear(): void {
    if (this.reads.size > 0) this.reads.clear()
  }

  /** Of several results, which may be parts of a sum, selects the one with the latest failure. */
  summarize(): { readonly requests?: readonly FailedRequest[] } {
    if (!this.isReadLast) return {}
    const getEndMs = (requests: readonly FailedRequest[]): number => Math.max(...requests.map(({ endMs }) => endMs))
    const requests = [...this.reads.values()]
      .map((list) => list())
      .filter(({ length }) => length > 0)
      .sort((a, b) => getEndMs(a) - getEndMs(b))
      .at(-1)
    return requests === undefined ? {} : { requests }
  }
}
