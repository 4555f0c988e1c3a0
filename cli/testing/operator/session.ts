/**
 * Connects a real operator's process to the simulated cluster of one run, for `orrery test --operator`.
 *
 * The operator runs in real time, and the cluster in simulated time. To keep the two in step, the cluster's clock calls
 * `synchronize` before it advances, and that call blocks while the operator has something to react to. For example:
 *
 * 1. The cluster delivers a watch event to the operator. `deliver` sets `reactsAtMs` to 20 simulated ms later.
 * 2. Before the clock passes that time, `synchronize` calls `awaitIdle`, which blocks in real time.
 * 3. The operator sends an update. `handle` passes it to the simulated API server, and moves `reactsAtMs` on by 20 ms,
 *    in which the response arrives.
 * 4. Once the operator has been quiet and has stopped computing, `reactsAtMs` is cleared, and the clock runs freely.
 *
 * The operator's requests, output and exit arrive as events from the *relay*, another thread, which keeps serving the
 * operator while this one blocks. `this.now()` is real time, and `cluster.now` is simulated time.
 */
import type { EventObject } from 'xstate'
import { findResourceByName } from '#api/schema/schema'
import type { HttpRequest } from '#machines/control-plane/kube-apiserver/http'
import { type ApiRequest, type ApiResponse, MUTATING_VERBS, type UserInfo } from '#protocol/api'
import type { Cluster } from '#runtime/cluster/cluster'
import type { RealTimePeer } from '#runtime/cluster/time/clock'
import { observeClientCrashes } from '#runtime/faults/kinds/clients'
import type { ScheduledFault } from '#runtime/faults/schedule'
import type { TestRun } from '#runtime/testing/engine/run'
import { FAILED_RETRIES } from '#runtime/testing/search/systematic/fault-points'
import { OperatorConnection } from './connection.ts'
import { IdleDetector } from './idleness.ts'
import type { OperatorSettings } from './options.ts'
import type { Pacing } from './pacing.ts'
import { OperatorProcess } from './process.ts'
import type { RelayEvent } from './protocol.ts'
import type { Relay } from './relay.ts'
import { Settler } from './settling.ts'
import { type RealClock, systemClock, TimestampTranslator } from './timestamps.ts'
import { ForcedRestarts, type StateReader } from './wake-up.ts'
import { WebhookForwarder } from './webhook-forwarder.ts'

export interface OperatorLaunchOptions extends OperatorSettings {
  readonly command: string
  readonly user: UserInfo
  readonly pacing: Pacing
  readonly states: StateReader
}

/** How far simulated time advances before the simulation waits for the operator. This covers one request's round trip. */
const REACTION_DELAY_MS = 20
/** The longest reaction delay. The delay grows while a fault keeps the operator busy, so that the fault ends sooner. */
const MAX_REACTION_DELAY_MS = 2_000
/** How often to check whether the process still uses the CPU, in real time. */
const PROBE_INTERVAL_MS = 10
/** How long to wait at most for a process that sends nothing but still uses the CPU, in real time. */
const MAX_CPU_WAIT_MS = 3_000

/** Simulated time stands still while the operator backs off, so the period for failed retries ends by its own clock. */
const endsInRealTime = ({ fault, owner }: Pick<ScheduledFault, 'fault' | 'owner'>): boolean =>
  fault.kind === 'fail-request' && owner === 'generated'

export class OperatorSession implements RealTimePeer {
  readonly process: OperatorProcess
  readonly settler: Settler
  readonly idleness: IdleDetector
  readonly wakeUpRestarts: ForcedRestarts
  /** The simulated time of the operator's last work. */
  lastActivityAtMs = 0
  private readonly run: TestRun
  private readonly cluster: Cluster
  private readonly relay: Relay
  private readonly launch: OperatorLaunchOptions
  private readonly connection: OperatorConnection
  private readonly now: RealClock
  private readonly webhooks: WebhookForwarder
  private readonly timestamps: TimestampTranslator
  /** The resources whose status the operator has written. */
  private readonly writtenStatuses = new Set<string>()
  /**
   * The simulated time at which the simulation pauses to let the operator react. Undefined while the operator is idle.
   */
  private reactsAtMs: number | undefined
  /** The permissions that RBAC has denied to the operator, so that each is reported once. */
  private readonly denials = new Set<string>()
  /** The real time at which each `fail-request` fault has first answered the operator, by the fault's ID. */
  private readonly failureStarts = new Map<number, number>()

  /** The operator is stopped when the run ends. */
  constructor(run: TestRun, relay: Relay, launch: OperatorLaunchOptions, now = systemClock) {
    const { cluster } = run
    const { system } = cluster
    this.run = run
    this.cluster = cluster
    this.relay = relay
    this.launch = launch
    this.now = now
    this.idleness = new IdleDetector(launch.quietTime, launch.pacing, now)
    this.wakeUpRestarts = new ForcedRestarts(cluster, launch.states)
    this.timestamps = new TimestampTranslator(cluster.options.epoch + cluster.now, now)
    this.connection = new OperatorConnection(cluster, relay, launch.user, (request, event) =>
      this.deliver(request, event),
    )
    this.process = new OperatorProcess({
      run,
      relay,
      launch,
      connection: this.connection,
      onStart: () => {
        this.idleness.noteStart()
        this.reactsAtMs = cluster.now
      },
      onRunning: () => this.webhooks.forwardHeld(),
      onStop: () => {
        this.reactsAtMs = undefined
        this.webhooks.holdUnanswered()
      },
    })
    const isRunning = (): boolean => this.process.isIn({ alive: 'running' })
    this.webhooks = new WebhookForwarder(system, isRunning, (id, request) => {
      relay.send({ type: 'webhook', id, request })
      this.idleness.noteActivity()
      this.expectReaction()
    })
    this.settler = new Settler(run, this, launch.pacing)
    run.onFinish(observeClientCrashes(system, (user) => user === launch.user.name && this.process.kill('killed')))
    run.onFinish(system.observers.operations.subscribe(({ op }) => op === 'spawn' && this.noteCommand()))
    run.onFinish(() => {
      cluster.clock.peer = undefined
      this.process.stop('finish')
      this.wakeUpRestarts.reset()
    })
    cluster.clock.peer = this
  }

  /** Starts the process, and advances simulated time until it is idle. */
  start(): void {
    this.process.lifecycle.send({ type: 'start' })
    this.cluster.clock.advance(() => this.process.isIn({ alive: 'running' }), { every: 'step' })
  }

  /**
   * Lets the operator react before simulated time moves on to `nextMs`.
   *
   * @returns Whether anything has happened, in which case the clock calls this method again.
   */
  synchronize(nextMs: number): boolean {
    const { connection, reactsAtMs } = this
    connection.flush()
    this.expireRequestFailures()
    this.timestamps.advance(this.cluster.options.epoch + this.cluster.now)
    if (this.process.isIn({ alive: 'terminating' })) return this.process.restart()
    // An idle operator may still act on a timer of its own.
    if (reactsAtMs === undefined && this.receive(0)) return true
    const { nextTimerMs } = connection
    const isReactionNext = reactsAtMs !== undefined && reactsAtMs < Math.min(nextMs, nextTimerMs)
    const isTimerNext = nextTimerMs <= nextMs && nextMs < Infinity
    if (isReactionNext) this.awaitIdle()
    else if (isTimerNext) connection.fireNextTimer()
    else return false
    return true
  }

  /** Blocks until the operator is idle, or has sent something that the cluster must process. */
  private awaitIdle(): void {
    const { idleness } = this
    const awaitsAnswer = (): boolean => this.process.isIn({ alive: 'connecting' }) || this.webhooks.inFlight.size > 0
    let probeAt = 0
    for (;;) {
      this.requireProgress()
      const waitMs = awaitsAnswer() ? PROBE_INTERVAL_MS : Math.max(idleness.idleAt, probeAt) - this.now()
      if (this.receive(waitMs)) return
      if (waitMs > 0) continue
      const { isRunning, hasChanged } = this.probe()
      if (hasChanged) return
      if (!isRunning || this.now() > idleness.idleAt + MAX_CPU_WAIT_MS) return this.becomeIdle()
      probeAt = this.now() + PROBE_INTERVAL_MS
    }
  }

  private becomeIdle(): void {
    this.reactsAtMs = undefined
    this.idleness.noteIdle()
    this.process.lifecycle.send({ type: 'idle' })
  }

  awaitLateWork(): boolean {
    return this.settler.awaitLateWork()
  }

  /** Waits until the real time `deadline` for the operator to act. Returns whether it did. */
  awaitTimers(deadline: number): boolean {
    while (this.now() < deadline) if (this.isAwake || this.receive(deadline - this.now())) return true
    return !this.isAwake && this.awaitComputation()
  }

  get isAwake(): boolean {
    return this.reactsAtMs !== undefined || !this.process.isIn({ alive: 'running' })
  }

  /** Waits while the process is running or waiting for a CPU. Returns whether it became active in that time. */
  private awaitComputation(): boolean {
    const deadline = this.now() + MAX_CPU_WAIT_MS
    while (this.probe().isRunning && !this.isAwake && this.now() < deadline) this.receive(PROBE_INTERVAL_MS)
    return this.isAwake
  }

  /** Returns whether the process is computing, and whether an event that arrived meanwhile has had an effect. */
  private probe(): { readonly isRunning: boolean; readonly hasChanged: boolean } {
    this.relay.send({ type: 'probe' })
    const earlier: RelayEvent[] = []
    const { isRunning } = this.relay.awaitEvent('probed', (event) => earlier.push(event))
    return { isRunning, hasChanged: earlier.map((event) => this.handle(event)).includes(true) }
  }

  /** Handles pending relay events, waiting up to `timeoutMs` for the first. Returns whether any affected the run. */
  private receive(timeoutMs: number): boolean {
    let hasChanged = false
    for (let event = this.relay.receive(timeoutMs); event !== undefined; event = this.relay.receive())
      hasChanged = this.handle(event) || hasChanged
    return hasChanged
  }

  /** Handles one event from the relay. Returns whether it has affected the run. */
  private handle(event: RelayEvent): boolean {
    if (event.type === 'log') this.process.addLog(event.lines)
    if (event.type === 'log' || !this.process.isIn('alive')) return false
    if (event.type === 'closed') this.connection.close(event.id)
    if (event.type === 'exited') this.process.handleExit(event)
    if (event.type === 'webhook' && this.webhooks.answer(event.id, event.response))
      this.reactsAtMs = this.cluster.now + REACTION_DELAY_MS
    if (event.type === 'request') this.handleRequest(event)
    return true
  }

  private handleRequest(event: Extract<RelayEvent, { type: 'request' }>): void {
    if (this.process.isIn({ alive: 'connecting' })) this.process.log.noteFirstRequest()
    this.process.lifecycle.send({ type: 'request' })
    this.expireRequestFailures()
    const { request, isForbidden, isSupported } = this.connection.serve(event)
    if (isForbidden) this.reportDenial(event.request)
    if (!isSupported) this.reportUnsupported(event.request)
    const { method, path } = event.request
    const isWork = !this.process.locks.isHeartbeat(request) && this.idleness.noteRequest(`${method} ${path}`, request)
    if (isWork) this.lastActivityAtMs = this.cluster.now
    // A request that is no work, such as the renewal of a Lease, does not wake an idle operator.
    else if (this.reactsAtMs === undefined) return
    this.reactsAtMs = this.cluster.now + this.computeReactionMs()
  }

  /**
   * Ends each of the search's `fail-request` faults once it has used up the real time that retries are given.
   */
  private expireRequestFailures(): void {
    for (const { id, fault, owner, status, stop } of this.cluster.faults.list()) {
      if (!endsInRealTime({ fault, owner }) || status !== 'active') continue
      const startedAt = this.failureStarts.getOrInsertComputed(id, () => this.now())
      if (this.now() - startedAt > FAILED_RETRIES.withinMs) stop()
    }
  }

  /**
   * Returns how far simulated time may advance before the operator reacts. If a fault has kept the operator busy for
   * more than one real second, the delay grows, and reaches its maximum after two.
   */
  private computeReactionMs(): number {
    const isFaultActive = this.process
      .listEffectiveFaults()
      .some((each) => each.status === 'active' && !endsInRealTime(each))
    if (!isFaultActive || !this.process.isIn({ alive: 'running' })) return REACTION_DELAY_MS
    const busySeconds = this.busyMs / 1_000
    return Math.min(MAX_REACTION_DELAY_MS, Math.max(REACTION_DELAY_MS, (busySeconds - 1) * MAX_REACTION_DELAY_MS))
  }

  private get busyMs(): number {
    const now = this.now()
    return now - (this.idleness.busySince ?? now)
  }

  /** Records a response or watch event, and returns it with its timestamps translated to real time. */
  private deliver(request: ApiRequest, event: EventObject): EventObject {
    const { verb, resource, subresource } = request
    const { options, now } = this.cluster
    const { profile } = this.cluster.reader
    const info = findResourceByName(profile, resource)
    const isHeartbeat = this.process.locks.noteDelivery(request, event)
    const hadFailedRequest = this.idleness.hasFailedRequest
    if (!isHeartbeat && this.idleness.noteDelivery(request, event)) this.expectReaction()
    const hasRetried = hadFailedRequest && !this.idleness.hasFailedRequest
    if (hasRetried && !this.wakeUpRestarts.isPending) this.wakeUpRestarts.reset()
    if (!isHeartbeat && info !== undefined && MUTATING_VERBS.has(verb)) {
      this.wakeUpRestarts.noteWrite(
        info,
        verb === 'update' || verb === 'patch' ? (event as ApiResponse).object : undefined,
      )
      if (subresource === 'status') this.writtenStatuses.add(resource)
    }
    this.timestamps.advance(options.epoch + now)
    // A status that the operator may have written already has real timestamps.
    const isStatusSimulated = !info?.custom && !this.writtenStatuses.has(resource)
    return this.timestamps.translate(event, isStatusSimulated)
  }

  /**
   * Reports a request that RBAC denied. An operator without permissions may do nothing, and so pass under every fault.
   */
  private reportDenial({ method, path }: HttpRequest): void {
    const [resourcePath = ''] = path.split('?')
    const property = `the operator may ${method} ${resourcePath}`
    if (this.denials.has(property)) return
    this.denials.add(property)
    const problem = `RBAC forbids ${method} ${resourcePath}`
    this.process.log.note(this.cluster.now, problem)
    const message = `${problem} to ${this.launch.user.name}. Add the permission to its roles.`
    const isEvent = resourcePath.split('/').slice(-2).includes('events')
    const harms = [{ property, object: null, message }]
    const denial = { kind: 'name', property, message, harms } as const
    const warning = {
      ...denial,
      id: 'operator-events-denied',
      message: `${problem} to ${this.launch.user.name}.`,
      why: 'The operator cannot record Events, so they will be missing from `kubectl describe`.',
      fix: 'allow the verbs create and patch on events in its Role or ClusterRole.',
    } as const
    this.run.diagnostics.require(property, isEvent ? warning : denial)
  }

  private reportUnsupported({ path }: HttpRequest): void {
    const property = 'the operator needs no attach, port-forward or exec with input'
    const message = `the operator requested ${path.split('?')[0]}, but attach, port-forward and exec with input are not available to it`
    this.run.diagnostics.require(property, { kind: 'name', property, message }, 'inconclusive')
  }

  private noteCommand(): void {
    this.idleness.noteChange()
    this.wakeUpRestarts.reset()
  }

  /** Notes that the operator has received something, so that the simulation will wait for its reaction. */
  private expectReaction(): void {
    this.lastActivityAtMs = this.cluster.now
    this.reactsAtMs ??= this.cluster.now + this.computeReactionMs()
  }

  /** Throws if the operator has been busy, or has not connected, for longer than `--operator-timeout`. */
  private requireProgress(): void {
    const { operatorTimeout } = this.launch
    if (this.busyMs <= operatorTimeout) return
    const limit = `within ${operatorTimeout / 1_000}s of real time`
    if (this.process.isIn({ alive: 'connecting' }))
      throw this.process.createError('the operator connects', `sent no request ${limit}`, NO_CONNECTION_ADVICE)
    const [denial] = this.denials
    const advice =
      denial === undefined
        ? NEVER_IDLE_ADVICE
        : `The operator may be retrying a request that RBAC forbids. Check that ${denial}.`
    throw this.process.createError('the operator becomes idle', `did not become idle ${limit}`, advice)
  }
}

const NO_CONNECTION_ADVICE =
  'The operator must use the file that KUBECONFIG names. If it starts slowly, raise --operator-timeout.'
const NEVER_IDLE_ADVICE =
  'Look for a reconciler that triggers itself. If the operator has much to do, raise --operator-timeout.'
