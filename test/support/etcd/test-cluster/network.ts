/** The queue of in-flight messages and timers, ordered by time and FIFO per connection. */
import type { EventObject } from 'xstate'
import { hashString, mixHashes } from '#actor-model/contract'

export interface ScheduledMessage {
  readonly at: number
  readonly order: number
  readonly to: string
  readonly event: EventObject
  readonly from: string
  readonly call: number
  readonly channel: string
  readonly incarnation: number
  readonly timer?: string
}

export class TestNetwork {
  networkMs = 1
  /** The maximum delay added to `networkMs`. Messages on one connection stay in order. */
  jitterMs = 0
  private readonly connections = new Map<string, number>()
  private queue: ScheduledMessage[] = []
  private order = 0
  private readonly seed: number

  constructor(seed: number) {
    this.seed = seed
  }

  /** The sequence number of the next message. */
  get nextOrder(): number {
    return this.order + 1
  }
  /** Removes and returns the first message due by `end`. */
  take(end: number): ScheduledMessage | undefined {
    const [message] = this.queue
    return message === undefined || message.at > end ? undefined : this.queue.shift()
  }
  send(message: Omit<ScheduledMessage, 'order'>): void {
    this.insert({ ...message, order: ++this.order })
  }
  insert(message: ScheduledMessage): void {
    let at = this.queue.length
    while (at > 0 && (this.queue[at - 1] as ScheduledMessage).at > message.at) at--
    this.queue.splice(at, 0, message)
  }
  lose(isLost: (message: ScheduledMessage) => boolean): void {
    this.queue = this.queue.filter((message) => !isLost(message))
  }

  /** Appends use a separate connection, as in rafthttp, so other messages may overtake them. */
  travelMs(now: number, from: string, to: string, { type }: EventObject): number {
    if (this.jitterMs === 0) return this.networkMs
    const connection = toConnectionKey(from, to, type)
    const jitter = (mixHashes(mixHashes(this.seed, hashString(connection)), this.order) >>> 8) % (this.jitterMs + 1)
    const at = Math.max(now + this.networkMs + jitter, this.connections.get(connection) ?? 0)
    this.connections.set(connection, at)
    return at - now
  }
  /** A process that is resumed reads its connections in any order. */
  latenessMs({ from, to, event, timer }: ScheduledMessage, resumedAt: number): number {
    if (this.jitterMs === 0 || timer !== undefined) return 0
    return mixHashes(mixHashes(this.seed, resumedAt), hashString(toConnectionKey(from, to, event.type))) % 4
  }
}

const toConnectionKey = (from: string, to: string, type: string): string =>
  `${from} ${to} ${type === 'MsgApp' || type === 'MsgSnap' ? 'appends' : 'messages'}`
