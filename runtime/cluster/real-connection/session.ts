/**
 * Drives the clock of a `Cluster` that is connected to a real Kubernetes cluster. Whenever a test waits, the clock
 * calls `synchronize`, which takes the next event from the connection, such as a write that a watch has seen or the
 * exit of kubectl, and moves the time to its arrival. So `clock.now` can lag behind `presentMs`, the real time.
 *
 * A heartbeat is the connection's own signal that all watches are connected. From an `interruption` until the next
 * heartbeat, the test's copies of the objects may be outdated.
 */

import { formatSimulatedTime } from '#actor-model/options/duration'
import type { ResourceInfo } from '#api/schema/schema'
import type { ApiResponse } from '#protocol/api'
import type { KubectlCommandLine } from '#protocol/kubectl'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import { assertMayAct } from '#runtime/actor-system/engines/reentry'
import { Emitter } from '#runtime/actor-system/observation/observers'
import type { AdminRequest } from '../commands/command-effects.ts'
import type { KubectlResult } from '../commands/kubectl-result.ts'
import type { ClusterClock, RealTimePeer } from '../time/clock.ts'
import { RealClusterError, type RealConnection, type RealEvent, type TimedRealEvent } from './connection.ts'
import { createRefusal } from './support.ts'

/** The interval between observations while nothing arrives. */
const TICK_MS = 200
/** The time of three heartbeats. */
const MAX_SILENCE_MS = 6_000

export type ObjectEvent = Extract<RealEvent, { readonly type: 'write' | 'relist' }>

/** The listeners are called while the clock advances, at the time of arrival and before the cluster's observers. */
export interface CommandListeners {
  /** Receives each line of the standard output as it is printed. */
  readonly onLine?: ((line: string) => void) | undefined
  readonly onExit?: (result: KubectlResult) => void
}

export class RealSession implements RealTimePeer {
  readonly objectEvents = new Emitter<[ObjectEvent]>()
  lastHeartbeatMs: number
  firstError: Error | undefined
  private readonly connection: RealConnection
  private readonly system: ActorSystem
  private readonly clock: ClusterClock
  private readonly commands = new Map<number, CommandListeners>()
  private readonly responses = new Map<number, ApiResponse>()
  /** The events that `confirmConnection` has received ahead of the clock. */
  private readonly backlog: TimedRealEvent[] = []
  private lastId = 0
  private isInterrupted = false

  constructor(connection: RealConnection, system: ActorSystem, clock: ClusterClock) {
    this.connection = connection
    this.system = system
    this.clock = clock
    this.lastHeartbeatMs = connection.elapsedMs
  }

  /** What the test calls its namespace. */
  get namespace(): string {
    return this.connection.namespace
  }

  get presentMs(): number {
    return this.connection.elapsedMs
  }

  get isConnected(): boolean {
    return !this.isInterrupted && this.clock.now - this.lastHeartbeatMs <= MAX_SILENCE_MS
  }

  /** Ends the running test as inconclusive, even if the script catches the error. */
  fail(error: RealClusterError): never {
    this.firstError ??= error
    this.clock.reportError(error)
    throw error
  }

  /** Fails because `feature` needs the simulator. */
  refuse(feature: string, advice?: string): never {
    return this.fail(createRefusal(feature, advice))
  }

  /** Calls the connection, and passes its errors to `fail`. */
  use<T>(call: (connection: RealConnection) => T): T {
    try {
      return call(this.connection)
    } catch (error) {
      if (error instanceof RealClusterError) this.fail(error)
      throw error
    }
  }

  /**
   * Starts the real kubectl. Unlike a command of `Cluster.kubectl`, this is not an action of the test.
   *
   * @returns A function that interrupts the command if it is still running.
   */
  start(command: KubectlCommandLine, listeners: CommandListeners, { isEncoded = false } = {}): () => void {
    const id = ++this.lastId
    this.commands.set(id, listeners)
    this.use((connection) => connection.start(id, command, { streams: listeners.onLine !== undefined, isEncoded }))
    return () => {
      if (this.commands.has(id)) this.use((connection) => connection.interrupt(id))
    }
  }

  /** Runs the real Helm, and advances the clock. Returns undefined if it does not exit in time. */
  runHelm(args: readonly string[], withinMs: number): KubectlResult | undefined {
    assertMayAct()
    const id = ++this.lastId
    let result: KubectlResult | undefined
    this.commands.set(id, { onExit: (exit) => (result = exit) })
    this.use((connection) => connection.startHelm(id, args))
    this.clock.advance(() => result !== undefined, { withinMs })
    return result
  }

  /** Sends an API request, and advances the clock. Returns undefined if no response arrives in time. */
  request(resource: ResourceInfo, request: AdminRequest, withinMs: number): ApiResponse | undefined {
    const id = ++this.lastId
    const { group, version, kind, plural, namespaced } = resource
    this.use((connection) => connection.send(id, { group, version, kind, plural, namespaced }, request))
    this.clock.advance(() => this.responses.has(id), { withinMs })
    const response = this.responses.get(id)
    this.responses.delete(id)
    return response
  }

  /** Handles one event at most, so that the observers see each write, at its time of arrival. */
  synchronize(nextMs: number): boolean {
    const { clock } = this
    const untilMs = Math.max(clock.now, Math.min(nextMs, clock.now + TICK_MS))
    const event = this.receive(untilMs)
    if (event !== undefined) {
      this.system.sleep(event.atMs)
      clock.scheduleObservation(clock.now)
      this.handle(event)
    } else if (untilMs > clock.now) {
      clock.scheduleObservation(untilMs)
    }
    return false
  }

  awaitLateWork(): boolean {
    return false
  }

  /** Advances the clock past an interruption that it has stopped in, so that the script reads no outdated objects. */
  skipInterruption(): void {
    if (this.isInterrupted) this.clock.catchUp()
  }

  /** See `ObjectMirror.confirmConnection`. */
  confirmConnection(): void {
    const { backlog, clock } = this
    const untilMs = this.lastHeartbeatMs + MAX_SILENCE_MS
    for (let index = 0; !this.isInterrupted; index++) {
      const event = backlog[index] ?? this.use((connection) => connection.receive(untilMs))
      if (event === undefined) break
      backlog[index] = event
      if (event.type === 'relist') break
      if (event.type === 'heartbeat') return
    }
    const { context } = this.connection.server
    const message = `the connection to the context "${context}" was interrupted at ${formatSimulatedTime(clock.now)}, so the test may have seen outdated objects. Check the connection, and run the test again`
    this.fail(new RealClusterError(message))
  }

  private receive(untilMs: number): TimedRealEvent | undefined {
    const [next] = this.backlog
    if (next === undefined) return this.use((connection) => connection.receive(untilMs))
    return next.atMs <= untilMs ? this.backlog.shift() : undefined
  }

  private handle(event: TimedRealEvent): void {
    switch (event.type) {
      case 'heartbeat':
        this.lastHeartbeatMs = event.atMs
        this.isInterrupted = false
        break
      case 'interruption':
        this.isInterrupted = true
        break
      case 'line':
        this.commands.get(event.id)?.onLine?.(event.line)
        break
      case 'exit':
        this.commands.get(event.id)?.onExit?.(event.result)
        this.commands.delete(event.id)
        break
      case 'response':
        this.responses.set(event.id, event.response)
        break
      default:
        this.objectEvents.emit(event)
    }
  }
}
