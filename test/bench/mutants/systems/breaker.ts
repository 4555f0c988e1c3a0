/** A circuit breaker. Three failures in a row open it for 30 seconds, and two successes then close it. */
export class Breaker {
  now = 0
  private mode: 'closed' | 'open' | 'halfOpen' = 'closed'
  private failures = 0
  private successes = 0
  private openedAt = 0

  state(): string {
    if (this.mode === 'open' && this.now - this.openedAt >= 30_000) {
      this.mode = 'halfOpen'
      this.successes = 0
    }
    return this.mode
  }

  call(works: boolean): void {
    const state = this.state()
    if (state === 'open') return
    if (state === 'halfOpen') {
      if (!works) this.trip()
      else {
        this.successes += 1
        if (this.successes >= 2) this.close()
      }
    } else if (works) this.failures = 0
    else {
      this.failures += 1
      if (this.failures >= 3) this.trip()
    }
  }

  reset(): void {
    if (this.state() !== 'closed') this.close()
  }

  private trip(): void {
    this.mode = 'open'
    this.openedAt = this.now
  }

  private close(): void {
    this.mode = 'closed'
    this.failures = 0
  }
}
