/**
 * Sends the requests of `cluster.traffic` and `cluster.request` on a real cluster. `TrafficGenerator` starts the shell
 * script of script.ts in a client pod, with `kubectl exec`. It reads the lines that the script prints for each request,
 * and keeps the same counters as the `traffic` actor of a simulated cluster.
 *
 * If the client pod itself is too slow or falls silent, the test is inconclusive.
 */

import { formatElapsedTime } from '#actor-model/options/duration'
import { decodeBase64 } from '#base/encoding/base64'
import { createTrafficContext, measureResult, type TrafficContext } from '#machines/container/network/traffic'
import { createClusterResolverConfig } from '#protocol/dns'
import type { PacketPayload } from '#protocol/packet'
import { createCommandLine } from '../../commands/kubectl-line.ts'
import type { KubectlResult } from '../../commands/kubectl-result.ts'
import { RealClusterError } from '../../real-connection/connection.ts'
import type { CommandListeners, RealSession } from '../../real-connection/session.ts'
import type { ClusterClock } from '../../time/clock.ts'
import { CLIENT_CONTAINER } from './pod.ts'
import { toRequestResult } from './result.ts'
import { type ClientPlan, createClientScript, createStopScript, parseClientLine } from './script.ts'

/** A client that is later than this could miss a whole outage. */
const MAX_LAG_MS = 1_000
/** A client that has waited this long for a CPU cannot tell whether a timeout is its own fault. */
const MAX_STALL_MS = 100
/** How long kubectl may take to reach the pod, or a line to come back. */
const MAX_DELAY_MS = 30_000

interface GeneratorPlan extends ClientPlan {
  readonly pod: string
  readonly payload: PacketPayload
}

export class TrafficGenerator {
  context: TrafficContext
  private readonly session: RealSession
  private readonly clock: ClusterClock
  private readonly plan: GeneratorPlan
  /** By index, oldest first. */
  private readonly inFlight = new Map<number, { readonly sentAtMs: number; base64: string }>()
  private readonly stopObserving: () => void
  private nextDueMs: number
  private isSending = true
  private isStopping = false
  /** The index of the last request that was sent over `MAX_STALL_MS` late. */
  private lastLateIndex = -1

  /** Starts the script, and advances time until it has sent its first request. */
  constructor(session: RealSession, clock: ClusterClock, plan: GeneratorPlan) {
    this.session = session
    this.clock = clock
    this.plan = plan
    this.context = this.createContext()
    this.nextDueMs = session.presentMs
    this.stopObserving = clock.addObserver(() => this.checkProgress())
    const listeners: CommandListeners = {
      onLine: (line) => session.use(() => this.handleLine(line)),
      onExit: (result) => {
        if (!this.hasFinished) this.failWithExit(result)
        this.stopObserving()
      },
    }
    session.start(this.toCommand(createClientScript(plan)), listeners, { isEncoded: true })
    this.waitUntil(() => this.context.sent > 0, 0)
  }

  get hasFinished(): boolean {
    return !this.isSending && this.inFlight.size === 0
  }

  /** Advances time until no more requests are sent, so that none meets the test's next action. */
  stop(): void {
    if (!this.isSending) return
    // An observer must not advance time, so it may ask many times before the script has stopped.
    if (!this.isStopping) this.requestStop()
    if (!this.clock.isStepping) this.waitUntil(() => !this.isSending, 0)
  }

  private requestStop(): void {
    this.isStopping = true
    this.session.start(this.toCommand(createStopScript(this.plan)), {
      onExit: (result) => {
        if (result.exitCode !== 0 && this.isSending) this.failWithExit(result)
      },
    })
  }

  finish(): void {
    this.stop()
    this.waitUntil(() => this.hasFinished, this.plan.timeoutMs)
  }

  private waitUntil(condition: () => boolean, expectedMs: number): void {
    if (!this.clock.advance(condition, { withinMs: expectedMs + MAX_DELAY_MS })) this.failWithSilence()
  }

  private toCommand(script: string) {
    return createCommandLine(['exec', '-i', this.plan.pod, '-c', CLIENT_CONTAINER, '--', 'sh'], script)
  }

  private createContext(): TrafficContext {
    const { host, port, payload, timeoutMs, intervalMs, limit } = this.plan
    const { now } = this.clock
    const request = { host, port, payload, timeoutMs, resolver: createClusterResolverConfig(this.plan.namespace) }
    return createTrafficContext({ request, sources: [], intervalMs, limit, startMs: now, firstId: 0 }, now)
  }

  private handleLine(text: string): void {
    const line = parseClientLine(text)
    if (line?.type === 'sent') return this.countSent(line.index, line.elapsedMs)
    if (line?.type === 'stopped') {
      this.isSending = false
      return
    }
    const request = line && this.inFlight.get(line.index)
    // The line is not quoted, because it may hold a part of a response.
    if (line === undefined || request === undefined) this.fail('printed an unexpected line. Check its image')
    if (line.type === 'data') {
      request.base64 += line.base64
      return
    }
    const received = toRequestResult(this.plan.payload, line, decodeBase64(request.base64).bytes)
    // The result may contain the real name of the namespace, which the test knows by an alias.
    const result: typeof received = JSON.parse(
      this.session.use((connection) => connection.restoreNamespace(JSON.stringify(received))),
    )
    const hasStalled = this.lastLateIndex >= line.index || line.durationMs > this.plan.timeoutMs + MAX_STALL_MS
    if (hasStalled && result.failure?.error === 'timeout')
      this.fail('was short of CPU while a request timed out. Lower perSecond, or use a less busy cluster')
    this.inFlight.delete(line.index)
    this.context = { ...this.context, ...measureResult(this.context, { result }, request.sentAtMs, this.clock.now) }
  }

  private countSent(index: number, elapsedMs: number): void {
    const { intervalMs } = this.plan
    const lagMs = elapsedMs - index * intervalMs
    if (lagMs > MAX_LAG_MS)
      this.fail(`fell ${formatElapsedTime(lagMs)} behind its rate. Lower perSecond, or use a less busy cluster`)
    if (lagMs > MAX_STALL_MS) this.lastLateIndex = index
    // The traffic starts with its first request, and not with the command.
    const context = index === 0 ? this.createContext() : this.context
    this.context = { ...context, sent: context.sent + 1 }
    this.inFlight.set(index, { sentAtMs: context.input.startMs + elapsedMs, base64: '' })
    this.nextDueMs = this.clock.now + intervalMs
  }

  /** The stream of a pod whose node has failed may stay open, which would look like traffic without failures. */
  private checkProgress(): void {
    const overdueMs = this.clock.now - MAX_DELAY_MS
    const [oldest] = this.inFlight.values()
    if (this.isSending && this.nextDueMs < overdueMs) this.failWithSilence()
    if (oldest !== undefined && oldest.sentAtMs + this.plan.timeoutMs < overdueMs) this.failWithSilence()
  }

  private failWithSilence(): never {
    this.fail('does not respond. Check its node, and run the test again')
  }

  private failWithExit({ exitCode, stderr }: KubectlResult): never {
    const cause = stderr.trim().replaceAll('\n', '; ') || `exit code ${exitCode}`
    this.fail(
      `has failed (${cause}). The test must not delete it, and ORRERY_CLIENT_IMAGE must name an image of BusyBox 1.35 or later`,
    )
  }

  private fail(problem: string): never {
    const { pod, host, port } = this.plan
    this.stopObserving()
    return this.session.fail(
      new RealClusterError(`the pod ${pod}, which sends the requests to ${host}:${port}, ${problem}`),
    )
  }
}
