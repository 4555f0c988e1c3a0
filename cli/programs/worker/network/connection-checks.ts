/**
 * An HTTP server checks its connections for timeouts every 30 s, and that timer would keep a cluster from ever being
 * idle. So the checks run at the same times, but only while the server has a connection.
 */
import { clearTimeout, setTimeout } from 'node:timers'
import { getUptimeMs, queueIo } from '../kernel.ts'

interface Interval {
  readonly _onTimeout: (() => void) | null
  readonly _repeat: number
}

/** Node drops the empty list of a timer only if that was referenced. Otherwise the loop would still wake for it. */
const cancel = (timer: NodeJS.Timeout | undefined): void => clearTimeout(timer?.ref())

export class ConnectionChecks {
  readonly #startMs = Math.floor(getUptimeMs())
  #check: (() => void) | null = null
  #periodMs = 0
  #connectionCount = 0
  #timer: NodeJS.Timeout | undefined

  constructor(server: object) {
    // The server starts its interval on the event `listening`, and keeps it under a private symbol.
    queueIo(() => {
      const keys = Object.getOwnPropertySymbols(server)
      const key = keys.find(({ description }) => description === 'http.server.connectionsCheckingInterval')
      const interval: (Interval & NodeJS.Timeout) | undefined = key && Reflect.get(server, key)
      if (!interval) return
      this.#check = interval._onTimeout
      this.#periodMs = interval._repeat
      cancel(interval)
    })
  }

  addConnection(): void {
    if (++this.#connectionCount === 1) this.#schedule()
  }

  removeConnection(): void {
    if (--this.#connectionCount === 0) this.stop()
  }

  stop(): void {
    cancel(this.#timer)
  }

  #schedule(): void {
    const check = this.#check
    if (check === null) return
    const elapsedMs = Math.floor(getUptimeMs()) - this.#startMs
    const tick = (): void => {
      this.#schedule()
      check()
    }
    this.#timer = setTimeout(tick, this.#periodMs - (elapsedMs % this.#periodMs)).unref()
  }
}
