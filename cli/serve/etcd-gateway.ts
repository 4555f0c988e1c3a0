/**
 * Connects the simulated API servers to a real etcd instead of simulated members. Responses enter the actor system as
 * recorded operations, so a replay needs no etcd. Virtual time is paused during each request, so real latency does not
 * affect the simulation.
 */
import type { EventObject } from 'xstate'
import { deepFreeze } from '#base/collections/deep-freeze'
import type { EtcdRequest, EtcdWatchRequest, EtcdWatchResponse } from '#protocol/etcd'
import type { Address } from '#runtime/actor/contract'
import type { ActorSystem, EventQueueItem } from '#runtime/actor-system/actor-system'
import type { EtcdHttpClient } from './etcd-http-client.ts'

/** If etcd does not respond within this much real time, virtual time resumes so that the callers can time out. */
const MAX_PAUSE_MS = 3_000

interface WatchState {
  readonly end: () => void
  /** Whether the watch covers all keys. Only then does a revision gap show that events are outstanding. */
  readonly watchesAllKeys: boolean
  /** The latest revision that the watch has delivered or does not need to deliver. */
  deliveredRevision: number
  /** Whether the watch failed to deliver a known revision within `MAX_PAUSE_MS`. */
  hasTimedOut: boolean
}

export class ExternalEtcdGateway {
  /** Called when etcd responds or a pause of virtual time expires. */
  onActivity: () => void = () => undefined
  private readonly system: ActorSystem
  private readonly members: ReadonlyMap<Address, EtcdHttpClient>
  private readonly pendingCalls = new Set<number>()
  private readonly watches = new Map<number, WatchState>()
  /** The highest revision seen in a response from etcd. */
  private latestRevision = 0
  private isClosed = false
  private waiters: (() => void)[] = []

  constructor(system: ActorSystem, members: ReadonlyMap<Address, EtcdHttpClient>) {
    this.system = system
    this.members = members
    for (const [role, store] of members) system.bindExternal(role, (item) => this.handleMessage(item, store))
  }

  /** The number of etcd requests in flight, plus the watches that lag behind the latest revision. */
  get pendingCount(): number {
    let laggingWatches = 0
    for (const watchState of this.watches.values()) if (this.isLagging(watchState)) laggingWatches++
    return this.pendingCalls.size + laggingWatches
  }

  /**
   * Runs the simulation as fast as possible until `condition` returns true.
   *
   * @returns Whether the condition was met within `withinMs` of virtual time.
   */
  async runUntil(condition: () => boolean, withinMs: number): Promise<boolean> {
    const deadline = this.system.now + withinMs
    while (!condition()) {
      if (this.pendingCount > 0) await this.waitForActivity()
      else if (this.system.now > deadline || !this.system.step()) return false
    }
    return true
  }

  /** Closes all watches and etcd connections. Later responses are dropped. */
  close(): void {
    this.isClosed = true
    for (const { end } of this.watches.values()) end()
    this.watches.clear()
    for (const store of this.members.values()) store.close()
  }

  private waitForActivity(): Promise<void> {
    return new Promise((resolve) => {
      this.waiters.push(resolve)
    })
  }

  private notifyActivity(): void {
    if (this.isClosed) return
    const { waiters } = this
    this.waiters = []
    for (const resolve of waiters) resolve()
    this.onActivity()
  }

  private handleMessage(item: EventQueueItem, store: EtcdHttpClient): void {
    const { event, number } = item
    if (event.type === 'stream.closed') this.cancelWatch((event as EventObject & { readonly stream: number }).stream)
    else if (event.type === 'etcd.Watch') this.watch(item, store)
    else if (number > 0) void this.forwardCall(item, store)
  }

  private async forwardCall({ event, number, from, to }: EventQueueItem, store: EtcdHttpClient): Promise<void> {
    const release = this.pauseTimeFor(number)
    const response = await store.requestOrThrow(event as EtcdRequest).then(withParsedValues, toCallLostEvent)
    release()
    if ('revision' in response) this.observeRevision(response.revision)
    this.deliver('respond', from, number, response, to)
  }

  private watch({ event, number, from, to }: EventQueueItem, store: EtcdHttpClient): void {
    const request = event as EtcdWatchRequest
    const release = this.pauseTimeFor(number)
    const onResponse = (response: EtcdWatchResponse): void => {
      release()
      this.deliver(
        'push',
        from,
        number,
        trackDeliveredRevision(withParsedValues(response), this.watches.get(number)),
        to,
      )
    }
    const onEnd = (): void => {
      release()
      this.watches.delete(number)
      this.deliver('respond', from, number, STREAM_RESET_EVENT, to)
    }
    const watchesAllKeys = request.key === '\0' && request.rangeEnd === '\0'
    const deliveredRevision = (request.startRevision ?? Number.POSITIVE_INFINITY) - 1
    this.watches.set(number, {
      end: store.watch(request, onResponse, onEnd),
      watchesAllKeys,
      deliveredRevision,
      hasTimedOut: false,
    })
  }

  private cancelWatch(number: number): void {
    this.watches.get(number)?.end()
    this.watches.delete(number)
  }

  private deliver(op: 'respond' | 'push', to: Address, number: number, event: EventObject, from: Address): void {
    if (this.isClosed) return
    this.system.operate({ op, to, number, event, from })
    this.notifyActivity()
  }

  /** Pauses virtual time for a call, for at most `MAX_PAUSE_MS`. Returns a function that ends the pause. */
  private pauseTimeFor(number: number): () => void {
    this.pendingCalls.add(number)
    const release = (): void => {
      clearTimeout(timer)
      this.pendingCalls.delete(number)
    }
    const timer = setTimeout(() => {
      release()
      this.notifyActivity()
    }, MAX_PAUSE_MS).unref()
    return release
  }

  /** Records a new etcd revision and gives lagging watches `MAX_PAUSE_MS` to deliver it. */
  private observeRevision(revision: number): void {
    if (revision <= this.latestRevision) return
    this.latestRevision = revision
    for (const watchState of this.watches.values()) {
      if (!this.isLagging(watchState)) continue
      setTimeout(() => {
        watchState.hasTimedOut = watchState.deliveredRevision < revision
        this.notifyActivity()
      }, MAX_PAUSE_MS).unref()
    }
  }

  private isLagging({ watchesAllKeys, deliveredRevision, hasTimedOut }: WatchState): boolean {
    return watchesAllKeys && !hasTimedOut && deliveredRevision < this.latestRevision
  }
}

const STREAM_RESET_EVENT = { type: 'stream.ended', channel: '', reason: 'reset' }

/**
 * Records a watch's progress and sets the response's revision to that of its last event, as simulated members do. A
 * real etcd may report a later revision while it is still sending events in batches.
 */
function trackDeliveredRevision(response: EtcdWatchResponse, watchState: WatchState | undefined): EtcdWatchResponse {
  const last = response.events.at(-1)?.kv.modRevision
  if (watchState !== undefined && (last !== undefined || response.created !== true)) {
    watchState.deliveredRevision = Math.max(watchState.deliveredRevision, last ?? response.revision)
    watchState.hasTimedOut = false
  }
  return last === undefined ? response : { ...response, revision: last }
}

/** Parses the JSON value of every key-value pair in an etcd response. */
function withParsedValues<T>(message: T): T {
  if (Array.isArray(message)) return message.map((child) => withParsedValues(child as unknown)) as T
  if (typeof message !== 'object' || message === null) return message
  if ('modRevision' in message && 'value' in message) return { ...message, value: parseStoredValue(message.value) }
  return Object.fromEntries(
    Object.entries(message).map(([name, child]) => [name, withParsedValues(child as unknown)]),
  ) as T
}

function parseStoredValue(value: unknown): unknown {
  if (typeof value !== 'string' || !value.startsWith('{')) return value
  try {
    return deepFreeze(JSON.parse(value) as unknown)
  } catch {
    return value
  }
}

/** Converts a socket error to the `call.lost` event that a simulated connection failure produces. */
const toCallLostEvent = (error: NodeJS.ErrnoException) => ({
  type: 'call.lost',
  channel: '',
  reason: error.code === 'ECONNREFUSED' ? 'refused' : 'reset',
})
