/** All watches of a connection, and whether what they have reported is current. */
import { setTimeout as sleep } from 'node:timers/promises'
import { type ApiObject, isTerminating } from '#protocol/objects'
import type { ResourceReference } from '#runtime/cluster/real-connection/connection'
import { NAMESPACES_PATH } from '../paths.ts'
import { readClock } from '../protocol.ts'
import type { ApiClient } from './api-client.ts'
import type { EventQueue } from './event-queue.ts'
import { ResourceWatch } from './resource-watch.ts'
import { poll } from './waiting.ts'

const HEARTBEAT_INTERVAL_MS = 2_000
/** After an answer this slow, the watches may be late too. */
const SLOW_ANSWER_MS = 1_000

export class Mirror {
  /** When a watch last broke, or a long silence of the server ended, by `readClock`. */
  outageEndMs = 0
  private readonly api: ApiClient
  private readonly queue: EventQueue
  private readonly watches: ResourceWatch[] = []
  private interruptionCount = 0
  /** Set from an interruption until every watch has caught up. */
  private recovery: Promise<void> | undefined

  constructor(api: ApiClient, queue: EventQueue) {
    this.api = api
    this.queue = queue
  }

  watch(resource: ResourceReference): Promise<ApiObject[]> {
    const watch = new ResourceWatch(this.api, resource, {
      onEvent: (event) => this.queue.add(event),
      onDisconnect: (isBroken) => {
        if (isBroken) this.outageEndMs = readClock()
        this.interrupt()
      },
    })
    this.watches.push(watch)
    return watch.start()
  }

  /** Waits for the writes in the namespace so far. A condition after a command must see that command's writes. */
  async catchUp(): Promise<void> {
    await Promise.all(this.watches.filter(({ resource }) => resource.namespaced).map((watch) => watch.catchUp()))
  }

  /** Waits until the server answers and all watches are connected. Returns whether events may have been delayed. */
  async confirm(): Promise<boolean> {
    const wasRecovering = this.recovery !== undefined
    const countBefore = this.interruptionCount
    const startMs = readClock()
    await this.api.retry(() => this.requireNamespace())
    if (readClock() - startMs > SLOW_ANSWER_MS) this.interrupt()
    await this.recovery
    if (readClock() - startMs > this.api.options.outageMs) this.outageEndMs = readClock()
    return wasRecovering || this.interruptionCount > countBefore
  }

  async sendHeartbeats(): Promise<never> {
    let startMs = readClock()
    for (;;) {
      await sleep(Math.max(0, startMs + HEARTBEAT_INTERVAL_MS - readClock()))
      startMs = readClock()
      // One watch can stall while the server still answers, as when a firewall drops an idle connection.
      await Promise.all([this.confirm(), this.catchUp()])
      this.queue.add({ type: 'heartbeat' })
    }
  }

  private async requireNamespace(): Promise<void> {
    const { namespace } = this.api.options
    const path = `${NAMESPACES_PATH}/${namespace}`
    const response = await this.api.send({ method: 'GET', path })
    if (response.code === 404 || isTerminating(JSON.parse(this.api.requireSuccess(response, path))))
      throw new Error(`something else has deleted the test's namespace ${namespace}. Run the test again.`)
  }

  private interrupt(): void {
    this.interruptionCount++
    this.recovery ??= this.recover()
  }

  private async recover(): Promise<void> {
    this.queue.pause()
    const catchUpUninterrupted = async (): Promise<boolean> => {
      const countBefore = this.interruptionCount
      await Promise.all(this.watches.map((watch) => watch.catchUp()))
      return this.interruptionCount === countBefore
    }
    if (!(await poll(catchUpUninterrupted, this.api.options.timeoutMs)))
      throw this.api.createUnreachableError('its watches keep breaking')
    this.recovery = undefined
    this.queue.resume()
  }
}
