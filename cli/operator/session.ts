/** An operator's process during one run. Virtual time moves on only while the operator is idle. */
import { type Actor, createActor, type EventObject, type StateValueFrom } from 'xstate'
import { findResourceByName } from '#api/schema/schema'
import type { RealTimePeer } from '#cluster/clock'
import type { Cluster } from '#cluster/cluster'
import { awaitQuiet } from '#cluster/quiet'
import { listWorkloads } from '#cluster/readiness'
import { getControlPlaneEndpoint } from '#cluster-core/topology/topology'
import type { HttpRequest } from '#control-plane/kube-apiserver/http'
import type { Fault } from '#faults/kinds'
import { observeClientCrashes } from '#faults/kinds/clients'
import { listScheduledFaults } from '#faults/schedule'
import type { ApiRequest, UserInfo } from '#protocol/api'
import { WEBHOOK_GATEWAY_ADDRESS, type WebhookHttpRequest } from '#protocol/webhook'
import type { EventQueueItem } from '#runtime/actor-system'
import { RunEndedError } from '#testing/engine/errors'
import type { TestRun } from '#testing/engine/run'
import { MUTATING_VERBS } from '#testing/search/systematic/writes'
import { InvalidInputError } from '../errors.ts'
import { OperatorConnection } from './connection.ts'
import { IdleDetector } from './idleness.ts'
import { LeaderLocks } from './leader-locks.ts'
import { operatorProcessMachine } from './lifecycle.ts'
import { OperatorLog } from './log.ts'
import type { OperatorSettings } from './options.ts'
import { type Pacing, TIMER_WAIT_FACTOR } from './pacing.ts'
import type { RelayEvent } from './protocol.ts'
import type { Relay } from './relay.ts'
import { type RealClock, systemClock, TimestampTranslator } from './timestamps.ts'
import { type DiffClusters, ForcedRestarts } from './wake-up.ts'

export interface OperatorLaunchOptions extends OperatorSettings {
  readonly command: string
  readonly user: UserInfo
  readonly pacing: Pacing
  readonly diffClusters: DiffClusters
}

/** How far virtual time advances before the simulation waits for the operator. This covers one request's round trip. */
const REACTION_DELAY_MS = 20
/** The longest reaction delay. The delay grows while a fault keeps the operator busy, so that the fault ends sooner. */
const MAX_REACTION_DELAY_MS = 2_000
const QUIET_PERIOD_MS = 10_000
const SETTLE_TIMEOUT_MS = 300_000
/** How often to check whether the process still uses the CPU, and how long to wait for it at most, in real time. */
const [PROBE_INTERVAL_MS, MAX_CPU_WAIT_MS] = [10, 3_000]
/** The real time to wait for the timers of a restarted operator, unless it is known to pause for longer. */
const WAIT_AFTER_RESTART_MS = 500
const MAX_OPERATOR_EXITS = 5
const MAX_AWAITED_REQUEUES = 30

const isStaleRestart = ({ fault }: { readonly fault: Fault }): boolean => fault.kind === 'stale-client-restart'

export class OperatorSession implements RealTimePeer {
  readonly log = new OperatorLog()
  readonly idleness: IdleDetector
  readonly wakeUpRestarts: ForcedRestarts
  /** Whether the process has been restarted, and so has reconciled everything anew. */
  hasRestarted = false
  private readonly run: TestRun
  private readonly cluster: Cluster
  private readonly relay: Relay
  private readonly launch: OperatorLaunchOptions
  private readonly connection: OperatorConnection
  private readonly now: RealClock
  private readonly lifecycle: Actor<typeof operatorProcessMachine>
  private readonly timestamps: TimestampTranslator
  /** The resources whose status the operator has written. */
  private readonly writtenStatuses = new Set<string>()
  /** What the log says when the process is killed. */
  private killReason = ''
  /**
   * The virtual time at which the simulation pauses to let the operator react. Undefined while the operator is idle.
   */
  private reactsAtMs: number | undefined
  private lastActivityAtMs = 0
  /** The webhook calls in flight, by number, and those that wait for the operator to start. */
  private readonly webhookCalls = new Map<number, EventQueueItem>()
  private readonly waitingWebhookCalls: EventQueueItem[] = []
  private readonly locks = new LeaderLocks()
  private readonly denials = new Set<string>()
  private exits = 0
  /** The real time of each change that was followed by timer-driven work, such as a requeue. */
  private readonly wakeups = new Set<number>()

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
    this.wakeUpRestarts = new ForcedRestarts(cluster, launch.diffClusters)
    this.timestamps = new TimestampTranslator(cluster.options.epochMs + cluster.now, now)
    this.lifecycle = this.createLifecycle()
    this.connection = new OperatorConnection(cluster, relay, launch.user, (request, event) =>
      this.deliver(request, event),
    )
    system.operate({ op: 'bindExternal', address: WEBHOOK_GATEWAY_ADDRESS })
    system.bindExternal(WEBHOOK_GATEWAY_ADDRESS, (call) => this.callWebhook(call))
    run.onFinish(observeClientCrashes(system, (user) => user === launch.user.name && this.kill('killed')))
    run.onFinish(system.observers.operations.subscribe(({ op }) => op === 'spawn' && this.noteCommand()))
    run.onFinish(() => {
      cluster.clock.peer = undefined
      this.stop('finish')
      this.wakeUpRestarts.reset()
    })
    cluster.clock.peer = this
  }

  private createLifecycle(): Actor<typeof operatorProcessMachine> {
    const actions = {
      'spawn process': () => this.spawn(),
      'release leader locks': () => this.releaseLocks(),
      'send waiting webhook calls': () => {
        for (const call of this.waitingWebhookCalls.splice(0)) this.sendWebhookCall(call)
      },
    }
    const clock = {
      setTimeout: (callback: () => void, delayMs: number) => this.connection.setTimer(delayMs, callback),
      clearTimeout: (cancel: () => void) => cancel(),
    }
    return createActor(operatorProcessMachine.provide({ actions }), { clock }).start()
  }

  private isIn(state: StateValueFrom<typeof operatorProcessMachine>): boolean {
    return this.lifecycle.getSnapshot().matches(state)
  }

  /** Starts the process, and advances virtual time until it is idle. */
  start(): void {
    this.lifecycle.send({ type: 'start' })
    this.cluster.clock.advance(() => this.isIn({ alive: 'running' }), { every: 'step' })
  }

  /** Advances virtual time until the workloads have started, and the operator has had nothing to do for a while. */
  settle(): void {
    const { sleepMs, restarts } = this.launch.pacing
    let deadlineMs: number | undefined
    do {
      // The deadline for unready workloads is renewed only if the operator is awake (restarting or about to react).
      // Otherwise, each poll or lease renewal would repeat the whole wait for a workload that never becomes ready.
      if (deadlineMs === undefined || this.isAwake) deadlineMs = this.cluster.now + SETTLE_TIMEOUT_MS
      this.awaitQuietCluster(deadlineMs)
    } while (this.wakeUp(sleepMs, restarts === 'always'))
  }

  /** @param deadlineMs The virtual time after which unready workloads are no longer waited for. */
  private awaitQuietCluster(deadlineMs: number): void {
    const { cluster } = this
    const isStarting = (): boolean => listWorkloads(cluster).some(({ problem }) => problem !== undefined)
    do {
      this.lastActivityAtMs = cluster.now
      awaitQuiet(cluster.clock, {
        quietMs: QUIET_PERIOD_MS,
        withinMs: SETTLE_TIMEOUT_MS,
        findLastActivityMs: () => this.lastActivityAtMs,
        isBusy: () => this.isAwake,
      })
    } while (cluster.now < deadlineMs && isStarting())
  }

  private noteCommand(): void {
    this.idleness.noteChange()
    this.wakeUpRestarts.reset()
  }

  synchronize(nextMs: number): boolean {
    const { connection, reactsAtMs } = this
    connection.flush()
    this.timestamps.advance(this.cluster.options.epochMs + this.cluster.now)
    if (this.isIn({ alive: 'terminating' })) return this.restart(this.killReason)
    if (reactsAtMs === undefined && this.receive(0)) return true
    const { nextTimerMs } = connection
    if (reactsAtMs !== undefined && reactsAtMs < Math.min(nextMs, nextTimerMs)) this.awaitIdle()
    else if (nextTimerMs <= nextMs && nextMs < Infinity) connection.fireNextTimer()
    else return false
    return true
  }

  awaitLateWork(): boolean {
    const { beforeFailureMs, restarts } = this.launch.pacing
    const mayRestart = restarts === 'after-failed-write' ? this.idleness.hasFailedWrite : restarts === 'always'
    return this.wakeUp(beforeFailureMs, mayRestart)
  }

  /**
   * Waits for the operator's timers, and may then restart it to force a reconcile. Returns whether it has more work.
   */
  private wakeUp(sleepMs: number, mayRestart: boolean): boolean {
    const { idleness, wakeUpRestarts } = this
    if (this.wakeups.size >= MAX_AWAITED_REQUEUES) {
      const message = `the operator's timers kept triggering work, so the test stopped waiting for them after ${MAX_AWAITED_REQUEUES} changes`
      this.run.diagnostics.require(
        message,
        { kind: 'coverage', property: 'the operator comes to rest', message },
        'warning',
      )
      return false
    }
    const afterRestartMs = Math.max(WAIT_AFTER_RESTART_MS, idleness.longestSleepMs * TIMER_WAIT_FACTOR)
    const waitMs = wakeUpRestarts.isPending ? Math.min(sleepMs, afterRestartMs) : sleepMs
    const { lastChangeAt } = idleness
    if (this.awaitTimers(lastChangeAt + Math.max(waitMs, idleness.expectsRetry ? this.launch.pacing.retryMs : 0))) {
      if (this.isAwake) this.wakeups.add(lastChangeAt)
      return true
    }
    if (!mayRestart || !wakeUpRestarts.beginRestart()) return false
    this.kill('restarted in place of waiting for its timers')
    return true
  }

  /** Waits until the real time `deadline` for the operator to act. Returns whether it did. */
  private awaitTimers(deadline: number): boolean {
    while (this.now() < deadline) if (this.isAwake || this.receive(deadline - this.now())) return true
    return !this.isAwake && this.awaitComputation()
  }

  private get isAwake(): boolean {
    return this.reactsAtMs !== undefined || !this.isIn({ alive: 'running' })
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

  /** Blocks until the operator is idle, or has sent something that the cluster must process. */
  private awaitIdle(): void {
    const { idleness } = this
    const awaitsAnswer = (): boolean => this.isIn({ alive: 'connecting' }) || this.webhookCalls.size > 0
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
    this.lifecycle.send({ type: 'idle' })
  }

  /** Handles pending relay events, waiting up to `timeoutMs` for the first. Returns whether any affected the run. */
  private receive(timeoutMs: number): boolean {
    let hasChanged = false
    for (let event = this.relay.receive(timeoutMs); event !== undefined; event = this.relay.receive())
      hasChanged = this.handle(event) || hasChanged
    return hasChanged
  }

  private handle(event: RelayEvent): boolean {
    if (event.type === 'log') this.addLog(event.lines)
    if (event.type === 'log' || !this.isIn('alive')) return false
    if (event.type === 'closed') this.connection.close(event.id)
    if (event.type === 'exited') this.handleExit(event)
    if (event.type === 'webhook') this.answerWebhook(event.id, event.response)
    if (event.type !== 'request') return true
    this.lifecycle.send({ type: 'request' })
    const { request, isForbidden, isSupported } = this.connection.serve(event)
    if (isForbidden) this.reportDenial(event.request)
    if (!isSupported) this.reportUnsupported(event.request)
    const { method, path } = event.request
    const isWork = !this.locks.isHeartbeat(request) && this.idleness.noteRequest(`${method} ${path}`, request)
    if (isWork) this.lastActivityAtMs = this.cluster.now
    else if (this.reactsAtMs === undefined) return true
    this.reactsAtMs = this.cluster.now + this.computeReactionMs()
    return true
  }

  private computeReactionMs(): number {
    const isFaultActive = this.listEffectiveFaults().some(({ status }) => status === 'active')
    if (!isFaultActive || !this.isIn({ alive: 'running' })) return REACTION_DELAY_MS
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
    const { profile, options, now } = this.cluster
    const info = findResourceByName(profile, resource)
    const isHeartbeat = this.locks.noteDelivery(request, event)
    if (!isHeartbeat && this.idleness.noteDelivery(request, event)) this.expectReaction()
    if (!isHeartbeat && info !== undefined && MUTATING_VERBS.has(verb)) {
      this.wakeUpRestarts.noteWrite(info.kind)
      if (subresource === 'status') this.writtenStatuses.add(resource)
    }
    this.timestamps.advance(options.epochMs + now)
    return this.timestamps.translate(event, !info?.custom && !this.writtenStatuses.has(resource))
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
    this.log.note(this.cluster.now, problem)
    const message = `${problem} to ${this.launch.user.name}. Add the permission to its roles.`
    const isEvent = resourcePath.split('/').slice(-2).includes('events')
    this.run.diagnostics.require(property, { kind: 'name', property, message }, isEvent ? 'warning' : 'inconclusive')
  }

  private reportUnsupported({ path }: HttpRequest): void {
    const property = 'the operator needs no attach, port-forward or exec with input'
    const message = `the operator requested ${path.split('?')[0]}, but attach, port-forward and exec with input are not available to it`
    this.run.diagnostics.require(property, { kind: 'name', property, message }, 'inconclusive')
  }

  private expectReaction(): void {
    this.lastActivityAtMs = this.cluster.now
    this.reactsAtMs ??= this.cluster.now + this.computeReactionMs()
  }

  private callWebhook(call: EventQueueItem): void {
    if (call.event.type !== 'webhook.request') return
    // Calls are held while the operator restarts, so that a forced restart does not fail the scenario's own writes.
    if (this.isIn({ alive: 'running' })) this.sendWebhookCall(call)
    else this.waitingWebhookCalls.push(call)
  }

  private sendWebhookCall(call: EventQueueItem): void {
    this.webhookCalls.set(call.number, call)
    this.relay.send({ type: 'webhook', id: call.number, request: call.event as WebhookHttpRequest })
    this.idleness.noteActivity()
    this.expectReaction()
  }

  private answerWebhook(number: number, event: EventObject): void {
    const call = this.webhookCalls.get(number)
    if (call === undefined) return
    this.webhookCalls.delete(number)
    this.cluster.system.operate({ op: 'respond', to: call.from, number, event, from: call.to })
    this.reactsAtMs = this.cluster.now + REACTION_DELAY_MS
  }

  private spawn(): void {
    const { command, webhookPort } = this.launch
    this.relay.send({ type: 'start', command, webhookPort })
    this.idleness.noteStart()
    this.reactsAtMs = this.cluster.now
  }

  private kill(reason: string): void {
    this.killReason = reason
    this.lifecycle.send({ type: 'kill' })
  }

  private stop(type: 'ended' | 'finish'): void {
    this.lifecycle.send({ type })
    this.reactsAtMs = undefined
    if (!this.relay.isOpen) return
    this.relay.send({ type: 'stop' })
    this.relay.awaitEvent('stopped', (event) => this.handle(event))
  }

  private restart(reason: string): true {
    const { cluster, connection } = this
    this.stop('ended')
    this.addLog([])
    this.log.note(cluster.now, reason)
    connection.closeAll()
    this.waitingWebhookCalls.push(...this.webhookCalls.values())
    this.webhookCalls.clear()
    this.hasRestarted = true
    return true
  }

  private releaseLocks(): void {
    const { system, options } = this.cluster
    for (const request of this.locks.listReleases())
      system.call(getControlPlaneEndpoint(options), request, 'client/workstation')
  }

  private addLog(lines: readonly string[]): void {
    const { now } = this.cluster
    const fired = this.listEffectiveFaults().find(({ owner }) => owner === 'generated')
    if (fired !== undefined) this.log.markFault(isStaleRestart(fired) ? now : (fired.startedAtMs ?? now))
    this.log.add(now, lines)
  }

  /** Lists the faults that have affected the operator. A `stale-client-restart` fault does so only when it ends. */
  private listEffectiveFaults() {
    return listScheduledFaults(this.cluster.system).filter(
      (each) => each.startedAtMs !== undefined && !(isStaleRestart(each) && each.status === 'active'),
    )
  }

  /** Returns the part of the operator's log to include in a failure report. */
  formatLog(writeAtMs?: number): string[] {
    this.addLog([])
    return this.log.formatAroundFault(writeAtMs)
  }

  private get hasFaults(): boolean {
    return listScheduledFaults(this.cluster.system).some(({ startedAtMs }) => startedAtMs !== undefined)
  }

  /**
   * Restarts an operator that exited after a fault, as a kubelet would. Throws if it exits without one, or too often.
   */
  private handleExit({ code, signal }: Extract<RelayEvent, { type: 'exited' }>): void {
    const ending = code === null ? `was ended by ${signal}` : `exited with code ${code}`
    const property = 'the operator keeps running'
    if (!this.hasFaults || ++this.exits > MAX_OPERATOR_EXITS) {
      const when = this.isIn({ alive: 'connecting' }) ? ' before it sent a request' : ''
      throw this.createError(
        property,
        `${ending}${this.exits > 0 ? `, ${this.exits} times` : when}`,
        EXIT_ADVICE[code ?? -1] ?? DEFAULT_EXIT_ADVICE,
      )
    }
    const message = `the operator ${ending} after a fault, and was restarted`
    this.run.diagnostics.report('warning', { kind: 'coverage', property, message, details: this.log.formatTail() })
    this.restart(ending)
  }

  private requireProgress(): void {
    const { operatorTimeout } = this.launch
    if (this.busyMs <= operatorTimeout) return
    const limit = `within ${operatorTimeout / 1_000}s of real time`
    if (this.isIn({ alive: 'connecting' }))
      throw this.createError('the operator connects', `sent no request ${limit}`, NO_CONNECTION_ADVICE)
    const [denial] = this.denials
    const advice =
      denial === undefined
        ? NEVER_IDLE_ADVICE
        : `The operator may be retrying a request that RBAC forbids. Check that ${denial}.`
    throw this.createError('the operator becomes idle', `did not become idle ${limit}`, advice)
  }

  /** Creates a test failure if a fault has been injected. Otherwise the setup is wrong, which is an input error. */
  private createError(property: string, problem: string, advice: string): Error {
    if (this.hasFaults)
      return new RunEndedError('failed', {
        kind: 'invariant',
        property,
        message: `the operator ${problem}`,
        details: [],
      })
    const lines = [`the operator ${problem}: ${this.launch.command}`, advice, ...this.log.formatTail()]
    return new InvalidInputError(lines.join('\n  '))
  }
}

/** Advice for the user, by the exit code of the shell. */
const EXIT_ADVICE: Readonly<Record<number, string>> = {
  0: 'The operator must keep running in the foreground.',
  126: 'The command is not executable. Build the operator first.',
  127: 'The command was not found. Build the operator first, and give its path, such as ./bin/manager.',
}
const DEFAULT_EXIT_ADVICE = 'If the log shows that a port is in use, turn that port off or pass --workers 1.'
const NO_CONNECTION_ADVICE =
  'The operator must use the file that KUBECONFIG names. If it starts slowly, raise --operator-timeout.'
const NEVER_IDLE_ADVICE =
  'Look for a reconciler that triggers itself. If the operator has much to do, raise --operator-timeout.'
