/**
 * The look-ahead: after the test script ends, time advances to each pending timer, such as a CronJob's next run, to
 * expose delayed failures. See docs/reference/verdicts.md.
 */

import { formatObjectId } from '#api/assumptions/assumption'
import { deepEqual } from '#base/collections/equality'
import type { Cluster } from '#cluster/cluster'
import { CLOCK_READERS_TOPIC } from '#cluster/controller-runtime/run-reconcile'
import { BUILT_IN_MACHINES } from '#cluster/create'
import { computeDefaultWindowMs } from '#cluster/readiness'
import { MIN_WINDOW_MS } from '#cluster/waiting'
import { describeTimer, isRequeue, isScriptTimer, MAX_OPERATION_MS } from '#cluster-core/queries/pending-timers'
import { usesExternalEtcd } from '#cluster-core/topology/topology'
import type { ContainerContext } from '#node/workload/container-context'
import type { Pod } from '#protocol/objects'
import type { EventQueueItem, PendingTimer } from '#runtime/actor-system'
import { formatVirtualTime } from '#runtime/options/duration'
import type { ActorStepSnapshots, TraceRecord, TraceSink } from '#runtime/trace'
import type { DiagnosticInput, UnreachedTimer } from './verdict.ts'

export const DEFAULT_LOOK_AHEAD = '24h'
/** The step limit. A busy cluster reaches it in about two virtual hours, or 15 minutes with three control planes. */
export const MAX_LOOK_AHEAD_STEPS = 100_000
/** How long to keep running the periodic timers of the user's controllers, machines and container scripts. */
const USER_TIMER_LOOK_AHEAD_MS = 600_000
const TIMER_POLL_INTERVAL_MS = 1_000
/** A timer counts as periodic if its delay repeats within this fraction. An exponential back-off does not. */
const PERIODIC_DELAY_TOLERANCE = 0.05
/**
 * A back-off has reached its cap once it has retried this often, and its next delay is at most `MAX_JITTER_FACTOR`
 * times its longest delay so far.
 */
const MIN_RETRIES_TO_DETECT_CAP = 3
const MAX_JITTER_FACTOR = 1.5
const MAX_REPORTED_TIMERS = 5

/** The timers that were still pending when the look-ahead ended, and warnings about them. */
export interface LookAheadResult {
  readonly pending: readonly UnreachedTimer[]
  readonly warnings: readonly DiagnosticInput[]
}

/** Why a look-ahead has ended. Completes the sentence "The look-ahead …". */
type EndReason = string

/** Whether time can be fast-forwarded. An external operator or etcd runs in real time, and cannot be forked. */
export const canLookAhead = ({ clock, options }: Cluster): boolean =>
  clock.peer === undefined && !usesExternalEtcd(options)

/** Advances time to the pending timers after a test. It must observe the whole run to know which timers fired. */
export class LookAhead {
  /** The virtual time at which the look-ahead began, or undefined before then. */
  startMs: number | undefined
  readonly cluster: Cluster
  /** The timers that have fired during the run, by address and key. */
  private readonly fired = new Set<string>()
  /** The delays of the timers that have fired during the look-ahead, keyed by the control loop that set them. */
  private readonly firedDelays = new Map<string, number[]>()
  /** When a non-periodic timer last fired. The run continues for one stability window to observe its effects. */
  private lastNewTimerMs = 0
  /** The state of each container's shell script at its first `sleep` in the look-ahead, keyed by actor address. */
  private readonly scriptStates = new Map<string, unknown>()
  private readonly scriptsWithChangingState = new Set<string>()
  private endedEarly = false
  private placeholderExitWarning: DiagnosticInput | undefined

  constructor(cluster: Cluster) {
    this.cluster = cluster
  }

  readonly sink: TraceSink = (record, snapshots) => {
    const { ordinaryTimer: timer } = snapshots
    if (timer === undefined) return
    this.fired.add(toTimerKey(timer))
    if (this.startMs === undefined) return
    this.placeholderExitWarning ??= findPlaceholderExit(this.cluster, record, snapshots)
    if (isScriptTimer(timer)) this.recordScript(timer.to, snapshots)
    if (this.hasRecurred(timer)) return
    this.lastNewTimerMs = record.at
    const { loop } = describeTimer(this.cluster, timer)
    this.firedDelays.set(loop, [...(this.firedDelays.get(loop) ?? []), timer.upTo])
  }

  private recordScript(address: string, { before, after }: ActorStepSnapshots): void {
    if (!this.scriptStates.has(address)) this.scriptStates.set(address, readScriptState(before))
    if (!deepEqual(this.scriptStates.get(address), readScriptState(after))) this.scriptsWithChangingState.add(address)
  }

  /** Returns a look-ahead on a new fork of the cluster, or `this` if the cluster cannot be forked. */
  fork(): LookAhead {
    if (!canLookAhead(this.cluster)) return this
    const copy = new LookAhead(this.cluster.fork())
    for (const key of this.fired) copy.fired.add(key)
    copy.cluster.system.observers.trace.subscribe(copy.sink)
    return copy
  }

  /**
   * Advances time by at most `limitMs`. The cluster's observers keep checking their conditions meanwhile.
   *
   * @param hasFailed Is called after each step, and ends the look-ahead by returning true.
   */
  run(limitMs: number, hasFailed: () => boolean = () => false): LookAheadResult {
    if (!canLookAhead(this.cluster)) return this.summarize('is not possible in real time')
    if (limitMs === 0) return this.summarize('is turned off')
    return this.summarize(this.advance(limitMs, hasFailed))
  }

  private advance(limitMs: number, hasFailed: () => boolean): EndReason {
    const { system, clock } = this.cluster
    const startMs = clock.now
    const maxSteps = system.counts.steps + MAX_LOOK_AHEAD_STEPS
    let nextCheckMs = startMs
    let wakeAtMs = startMs
    let mayEndSinceMs = Infinity
    this.startMs = this.lastNewTimerMs = startMs
    const isDone = (): boolean => {
      if (this.placeholderExitWarning !== undefined || hasFailed() || system.counts.steps >= maxSteps) return true
      // A control loop that is waiting for a response has not set its next timer yet.
      if (clock.now < nextCheckMs || system.idle.hasMessagesInFlight) return false
      nextCheckMs = clock.now + TIMER_POLL_INTERVAL_MS
      const timers = system.idle.listPendingTimers().filter(({ dueMs }) => dueMs <= startMs + limitMs)
      const followed = timers.find((each) => this.shouldWaitFor(each))
      const endMs = followed?.dueMs ?? this.findEndOfEffectsMs(timers[0])
      // Skip no time while the cluster is busy: it may become idle, and the look-ahead must not end right after a skip.
      wakeAtMs = followed !== undefined || system.idle.isIdle ? endMs : clock.now
      if (followed !== undefined || endMs > clock.now) mayEndSinceMs = Infinity
      else mayEndSinceMs = Math.min(mayEndSinceMs, clock.now)
      // An operation in progress, such as a container's request, may still set a timer to wait for.
      const isOperationUnderWay = timers.some(({ timer }) => timer.upTo < MAX_OPERATION_MS)
      return clock.now >= mayEndSinceMs + (isOperationUnderWay ? MAX_OPERATION_MS : 0)
    }
    clock.advance(isDone, { withinMs: limitMs, every: 'step', wakeAtMs: () => wakeAtMs })
    if (this.placeholderExitWarning !== undefined) return 'has ended early'
    this.endedEarly = system.counts.steps >= maxSteps
    if (!this.endedEarly) return `is limited to ${formatVirtualTime(limitMs)} (lookAhead, --look-ahead)`
    return `has ended after ${formatVirtualTime(clock.now - startMs)}, because the cluster stayed busy for ${MAX_LOOK_AHEAD_STEPS} steps`
  }

  /**
   * Returns when to stop watching the effects of the last non-periodic timer: after a stability window, or once idle.
   */
  private findEndOfEffectsMs(nextTimer: PendingTimer | undefined): number {
    const { cluster, lastNewTimerMs } = this
    const { now } = cluster.clock
    const { isIdle } = cluster.system.idle
    if (isIdle && nextTimer === undefined) return now
    const roundEndMs = lastNewTimerMs + Math.max(MIN_WINDOW_MS, cluster.system.idle.roundMs + TIMER_POLL_INTERVAL_MS)
    if (!isIdle && now < roundEndMs) return roundEndMs
    const windowEndMs = lastNewTimerMs + computeDefaultWindowMs(cluster)
    return isIdle && (nextTimer?.dueMs ?? Infinity) > windowEndMs ? now : windowEndMs
  }

  private shouldWaitFor({ timer, dueMs }: PendingTimer): boolean {
    const isDeadlineOfLoop = dueMs !== timer.due
    if (isDeadlineOfLoop || !this.hasRecurred(timer)) return true
    return (
      dueMs <= (this.startMs ?? 0) + USER_TIMER_LOOK_AHEAD_MS &&
      (isScriptTimer(timer) || isUserTimer(this.cluster, timer))
    )
  }

  private hasRecurred(timer: EventQueueItem): boolean {
    if (this.firedDelays.size === 0) return false
    const { loop, object } = describeTimer(this.cluster, timer)
    const delays = this.firedDelays.get(loop) ?? []
    // A timer without an object that has fired several times is treated as a component's retry. Jitter makes such
    // delays differ, so a retry counts as recurring once its delay has stopped growing.
    const isRetry = object === null && delays.length >= MIN_RETRIES_TO_DETECT_CAP
    if (isRetry && timer.upTo <= MAX_JITTER_FACTOR * Math.max(...delays)) return true
    return delays.some((delayMs) => Math.abs(delayMs - timer.upTo) <= PERIODIC_DELAY_TOLERANCE * delayMs)
  }

  private summarize(ending: EndReason): LookAheadResult {
    const { cluster, placeholderExitWarning } = this
    const timers = cluster.system.idle.listPendingTimers().filter((each) => !isRequestTimeout(cluster, each.timer))
    const describe = ({ timer, dueMs }: PendingTimer): UnreachedTimer => {
      const { object, description } = describeTimer(cluster, timer)
      return { object, description, atMs: Math.round(dueMs) }
    }
    const isUnreached = ({ timer }: PendingTimer): boolean =>
      !this.hasRecurred(timer) && (this.endedEarly || !this.fired.has(toTimerKey(timer)))
    const clockReaders = cluster.system.notes.get(CLOCK_READERS_TOPIC)
    const warnOfPeriodicTimer = (isChanging: (address: string) => boolean | undefined, reason: string) => {
      const loop = timers.find((each) => isChanging(each.timer.to) && !isUnreached(each))
      return loop && createPeriodicTimerWarning(describe(loop), reason)
    }
    const warnings = [
      placeholderExitWarning,
      createPendingTimersWarning(timers.filter(isUnreached).map(describe), ending),
      warnOfPeriodicTimer(
        (address) => clockReaders?.has(address),
        'the reconcile function depends on the current time (nowMs)',
      ),
      warnOfPeriodicTimer(
        (address) => this.scriptsWithChangingState.has(address),
        "the container's shell script keeps changing a variable or the size of a file",
      ),
    ]
    return { pending: timers.map(describe), warnings: warnings.filter((each) => each !== undefined) }
  }
}

/** Advances time through the requeues due within ten minutes of `fromMs`. Returns false if there are none. */
export function awaitPendingRequeues(cluster: Cluster, fromMs: number): boolean {
  const { system, clock } = cluster
  if (clock.peer !== undefined) return false
  const last = system.idle
    .listPendingTimers()
    .findLast(({ timer, dueMs }) => isRequeue(timer) && dueMs <= fromMs + USER_TIMER_LOOK_AHEAD_MS)
  if (last !== undefined) clock.run(last.dueMs - clock.now)
  return last !== undefined
}

/** Whether a timer is only the timeout of an in-flight request, which is not worth reporting as pending. */
function isRequestTimeout({ system, clock }: Cluster, { to, due, upTo: delayMs }: EventQueueItem): boolean {
  const hasOpenCall = system.internals.actors.get(to)?.channels.all.some(({ kind }) => kind === 'call') === true
  return hasOpenCall && due - delayMs > clock.now - TIMER_POLL_INTERVAL_MS
}

function readScriptState(snapshot: ActorStepSnapshots['after']): unknown {
  const { shell, usage } = (snapshot?.context as ContainerContext | undefined) ?? {}
  return [shell?.processes[0]?.variables, shell?.storedSize, usage]
}

const toTimerKey = ({ to, key }: EventQueueItem): string => `${to} ${key}`

function isUserTimer({ system, options }: Cluster, { to }: EventQueueItem): boolean {
  const logic = system.incarnation(to)?.logic
  if (logic === undefined || BUILT_IN_MACHINES.has(logic.machine)) return false
  const ownMachines = [...options.machines, ...options.controllers.flatMap(({ machines }) => machines)]
  return logic.supportsChildren === true || ownMachines.some(({ id }) => id === logic.id)
}

const formatUnreachedTimer = ({ object, description, atMs }: UnreachedTimer): string =>
  `${object === null ? '' : `${object}: `}${description}, at ${formatVirtualTime(atMs)}`

function createPeriodicTimerWarning(timer: UnreachedTimer, reason: string): DiagnosticInput {
  const message =
    `a periodic timer was simulated for only ten minutes (${formatUnreachedTimer(timer)}), but ${reason}, so a later iteration may ` +
    'act differently. Let more time pass in the test script to test that.'
  return { kind: 'coverage', property: 'recurring timer', object: timer.object, message }
}

function createPendingTimersWarning(timers: readonly UnreachedTimer[], ending: EndReason): DiagnosticInput | undefined {
  // Timers that belong to a Kubernetes object come first, because they mean more to the user than internal timers.
  const [first, ...others] = timers.toSorted((a, b) => Number(a.object === null) - Number(b.object === null))
  if (first === undefined) return undefined
  const details = others.slice(0, MAX_REPORTED_TIMERS - 1).map((each) => `Also pending: ${formatUnreachedTimer(each)}`)
  if (timers.length > MAX_REPORTED_TIMERS)
    details.push(`${timers.length - MAX_REPORTED_TIMERS} more timers are pending`)
  const message = `a timer was still pending when the run ended (${formatUnreachedTimer(first)}). The look-ahead ${ending}.`
  return { kind: 'coverage', property: 'pending timers', object: first.object, message, details }
}

function isAlwaysRestarted({ spec }: Pod, container: string | undefined): boolean {
  const initContainer = spec.initContainers?.find(({ name }) => name === container)
  return (initContainer ?? spec).restartPolicy === 'Always'
}

/**
 * Detects the exit of a placeholder command such as `sleep 3600`. The real server would not exit and restart.
 *
 * @returns A warning, if this step was such an exit.
 */
function findPlaceholderExit({ reader }: Cluster, { machine }: TraceRecord, { after }: ActorStepSnapshots) {
  if (machine !== 'container') return undefined
  const { exit, program, startedAt, network, config } = (after?.context ?? {}) as Partial<ContainerContext>
  if (exit?.exitCode !== 0 || program?.runs !== 'script' || exit.finishedAt - (startedAt ?? 0) < MIN_WINDOW_MS)
    return undefined
  const [namespace, name = ''] = network?.pod.split('/') ?? []
  const pod = reader.find('pods', name, namespace) as Pod | undefined
  if (pod === undefined || pod.metadata.deletionTimestamp !== undefined) return undefined
  if (!isAlwaysRestarted(pod, config?.metadata.name)) return undefined
  const object = formatObjectId('Pod', pod.metadata)
  const message =
    `the look-ahead ended when container ${config?.metadata.name} of ${object} exited with 0, because its script seems to ` +
    'be a placeholder for a server. Use "sleep infinity" to keep the container running.'
  return { kind: 'coverage', property: 'look-ahead', object, message } satisfies DiagnosticInput
}

/** Returns a note that a failure happened during the look-ahead, after the test script had ended. */
export function describeLateFailure(elapsedMs: number, kind: DiagnosticInput['kind']): string {
  const advice =
    kind === 'always'
      ? ' If the condition need not hold that long, call end() on the result of always(), or set "lookAhead" in the fourth argument of scenario().'
      : ''
  return `The failure happened after the script had ended, ${formatVirtualTime(elapsedMs)} into the look-ahead.${advice}`
}
