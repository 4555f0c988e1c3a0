/**
 * Repeats a command or call of a test that fails only because of a random fault, which is one that a fault search has
 * injected and the test cannot foresee. For example, `kubectl apply` is retried every five seconds while such a fault
 * keeps the API server down. The script is the test function. If a fault that the script has injected explains the
 * failure, the error is thrown at once, except inside `throughEveryOutage`. See docs/reference/faults.md.
 */

import { isUnavailable } from '#client/errors'
import { ADMIN_USER } from '#protocol/kubectl'
import { pauseScriptReads } from '#runtime/actor-system/handles/reads'
import { PreconditionError } from '#runtime/cluster-state/precondition'
import type { ReadableCluster } from '#runtime/cluster-state/queries/object-reader'
import { listCurrentControlPlanes } from '#runtime/cluster-state/topology/control-planes'
import { describeFault, type Fault } from '#runtime/faults/kinds'
import { getClusterObservers } from '#runtime/faults/observers'
import { type FaultState, listScheduledFaults } from '#runtime/faults/schedule'
import { PodsNotRunningError } from '#runtime/faults/targets'
import { getRedactor } from '#runtime/inspection/redaction/cluster-redactor'
import { describeFacts } from '#runtime/inspection/summaries/facts'
import { Deadline, isObserving, listFiredGeneratedFaults, RECOVERY_MS } from '../waits/default-limits.ts'
import { IN_FLIGHT_MS, type ObservedControlPlane } from '../waits/status-freshness.ts'
import { DEFAULT_WITHIN_MS, type ResolvedLimit } from '../waits/waiting.ts'
import { KubectlError } from './kubectl-result.ts'

export const RETRY_INTERVAL_MS = 5_000

/** Runs a command once. It fails by throwing a `KubectlError`. */
type Attempt<T> = (withinMs: number, isRepeat: boolean) => T

export class CommandRetrier {
  private readonly cluster: ObservedControlPlane
  private retriesEveryOutage = false

  constructor(cluster: ObservedControlPlane) {
    this.cluster = cluster
  }

  /** Calls `action`, whose commands are retried whatever has made the API unavailable. */
  throughEveryOutage<T>(action: () => T): T {
    const previous = this.retriesEveryOutage
    this.retriesEveryOutage = true
    try {
      return action()
    } finally {
      this.retriesEveryOutage = previous
    }
  }

  /**
   * @param onStart Called just before the first attempt sends anything.
   * @throws {KubectlError} The error of the last attempt.
   */
  run<T>(attempt: Attempt<T>, limit: ResolvedLimit, onStart?: () => void): T {
    const { system, clock } = this.cluster
    const isInObserver = clock.isStepping
    let startMs: number | undefined
    // A test completes its open stability windows before a command is sent. That time is not the command's.
    const unsubscribe = system.observers.beforeOperation.subscribe(({ op }) => {
      const isSending = clock.isStepping === isInObserver && (op === 'spawn' || op === 'call')
      if (!isSending || startMs !== undefined) return
      startMs = system.now
      onStart?.()
    })
    const observers = getClusterObservers(system)
    const { isRepeatingCommand } = observers
    try {
      return this.repeat(attempt, limit, () => (startMs ?? system.now) + limit.withinMs - system.now)
    } finally {
      observers.isRepeatingCommand = isRepeatingCommand
      unsubscribe()
    }
  }

  private repeat<T>(attempt: Attempt<T>, limit: ResolvedLimit, getRemainingMs: () => number): T {
    const { cluster } = this
    const { within, withinMs } = limit
    const deadline = new Deadline(cluster, limit)
    for (let isRepeat = false; ; isRepeat = true) {
      const isOwnFailure = watchScriptFaults(cluster)
      try {
        return attempt(isRepeat ? Math.max(getRemainingMs(), RETRY_INTERVAL_MS) : withinMs, isRepeat)
      } catch (error) {
        if (!(error instanceof KubectlError)) throw error
        if (!isOutage(error)) throw addFacts(cluster, error)
        const isRandom = hasRecentRandomFault(cluster) && !isOwnFailure()
        if (!isRandom && !this.retriesEveryOutage) throw addFacts(cluster, error)
        if (getRemainingMs() <= 0 && !deadline.isPostponed && !cluster.clock.awaitLateWork()) {
          error.message += `\n  The command was retried for ${within}. Set the option "within" to wait longer.`
          throw addFacts(cluster, error)
        }
      }
      getClusterObservers(cluster.system).isRepeatingCommand = true
      cluster.clock.run(RETRY_INTERVAL_MS)
    }
  }
}

/**
 * Adds the facts about the cluster to the error of a command that got no answer, or has waited in vain. A refusal, such
 * as NotFound, says all by itself.
 */
export function addFacts<E extends KubectlError>(cluster: ReadableCluster, error: E): E {
  const hasWaited = error.blocker !== undefined || error.reason === 'WaitTimeout'
  if (!hasWaited && !isOutage(error)) return error
  const facts = describeFacts(cluster, error.message)
  if (facts.length === 0) return error
  const message = [error.message, ...facts.map(getRedactor(cluster).redactText)].join('\n  ')
  // Node.js prints the stack, which has a copy of the message.
  const stack = error.stack?.replace(error.message, () => message)
  return Object.assign(error, { message, stack })
}

/** A call's precondition did not hold, and random faults had fired. A test is then inconclusive. */
export class DisruptedCallError extends Error {
  override name = 'DisruptedCallError'
}

/**
 * Returns the result of `call`. If its precondition does not hold during or soon after a random fault, which the script
 * cannot foresee, time advances and the call is repeated.
 *
 * @param withinMs Default: ten minutes, but 0 in a condition or an observer, which must not advance time.
 * @throws {DisruptedCallError} When the precondition still does not hold, and any random fault has fired.
 */
export function awaitPrecondition<T>(cluster: ObservedControlPlane, call: () => T, withinMs?: number): T {
  const { clock } = cluster
  const defaultMs = isObserving(cluster) ? 0 : DEFAULT_WITHIN_MS
  const deadline = new Deadline(cluster, { withinMs: withinMs ?? defaultMs, isDefault: withinMs === undefined })
  for (;;) {
    const resumeReads = pauseScriptReads()
    try {
      return call()
    } catch (error) {
      const last = listFiredGeneratedFaults(cluster.system).at(-1)
      if (!isUnmetPrecondition(error) || last === undefined) throw error
      const message = `${error.message}. The fault search had injected faults before this, of which the last was: ${describeFault(last.fault)}`
      const mayRecover = clock.now < deadline.atMs && hasRecentRandomFault(cluster)
      if (!mayRecover) throw new DisruptedCallError(message, { cause: error })
    } finally {
      resumeReads()
    }
    clock.run(RETRY_INTERVAL_MS)
  }
}

const isUnmetPrecondition = (error: unknown): error is Error =>
  error instanceof PreconditionError ||
  error instanceof PodsNotRunningError ||
  (error instanceof KubectlError && (error.status?.isContainerDown === true || error.cause?.isPodMissing === true))

/** An eviction that a PodDisruptionBudget refuses has the code 429 too, but that is an answer. */
const isOutage = (error: KubectlError): boolean =>
  isUnavailable(error) && !error.status?.details?.causes?.some(({ reason }) => reason === 'DisruptionBudget')

/** Whether the cluster may still suffer from a random fault. */
const hasRecentRandomFault = ({ system }: ObservedControlPlane): boolean =>
  listFiredGeneratedFaults(system).some(({ endsAtMs = Infinity }) => system.now < endsAtMs + RECOVERY_MS)

/** Returns a function that tells whether one of the script's own faults explains the failure of a command begun now. */
function watchScriptFaults({ system, clock, options }: ObservedControlPlane): () => boolean {
  const before = listScheduledFaults(system)
  // Without a fault, the clock is left alone: asking it for the last write takes a sample.
  const lastWriteMs = before.length === 0 ? -Infinity : clock.findLastWriteMs()
  const explainsFailure = ({ id, fault, status, injected, startedAtMs }: FaultState): boolean => {
    if (startedAtMs === undefined) return false
    // The IDs of faults count from 1, in the order of this list.
    const earlier = before[id - 1]
    if (canFailAdminRequest(fault)) return injected > (earlier?.injected ?? 0)
    const hosts = listCurrentControlPlanes(system, options)
    const wasActive = status === 'active' || earlier?.status !== 'ended'
    // A write after the fault's start shows that the API has survived the fault, or has recovered from it.
    const hasWrittenSince = lastWriteMs > startedAtMs + IN_FLIGHT_MS
    return (wasActive && isolatesWorkstation(fault, hosts)) || (!hasWrittenSince && strikesApi(fault, hosts))
  }
  return () => listScheduledFaults(system).some((each) => each.owner === 'script' && explainsFailure(each))
}

function canFailAdminRequest(fault: Fault): boolean {
  switch (fault.kind) {
    case 'fail-request':
    case 'lose-response':
    case 'delay-request':
    case 'delay-response':
    case 'hold-request': {
      const { clients, user = ADMIN_USER.name, userAgent, system } = fault
      return user === ADMIN_USER.name && (clients ?? userAgent ?? system) === undefined
    }
    default:
      return false
  }
}

function isolatesWorkstation(fault: Fault, controlPlanes: readonly string[]): boolean {
  if (fault.kind !== 'partition' || !('from' in fault)) return false
  const ends = [fault.from, fault.to ?? '*']
  const isServer = (host: string): boolean => host === '*' || controlPlanes.includes(host)
  if (ends.includes('workstation')) return ends.some(isServer)
  return controlPlanes.length === 1 && ends.every(isServer)
}

/** Whether a fault acts on an API server, an etcd member, or the hosts and connections that they need. */
function strikesApi(fault: Fault, controlPlanes: readonly string[]): boolean {
  const isOnPath = (host = '*'): boolean => ['*', 'workstation', ...controlPlanes].includes(host)
  if ('process' in fault) return /^(etcd|kube-apiserver)(\/|$)/.test(fault.process ?? '')
  if ('host' in fault) return isOnPath(fault.host)
  return 'from' in fault && isOnPath(fault.from) && isOnPath(fault.to)
}
