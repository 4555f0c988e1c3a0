/**
 * Implements `cluster.runUntil` and `cluster.waitForReady`, which advance time until something is true. They throw a
 * `WaitTimeoutError` at their limit, so each counts as a check that the test has made, in `clock.checkedWaits`.
 * `runFor`, which is `cluster.run`, only lets time pass.
 */

import * as v from 'valibot'
import { type Duration, formatSimulatedTime, toMilliseconds } from '#actor-model/options/duration'
import { parseOptions } from '#actor-model/options/parse'
import { booleanSchema, closedObject } from '#actor-model/options/schema'
import { UsageError } from '#actor-model/options/usage-error'
import { formatObjectId, type SimulatorAssumption } from '#api/assumptions/assumption'
import { rejectWaitInCondition } from '#runtime/actor-system/handles/reads'
import {
  type Attempt,
  describeLastAttempt,
  evaluateClusterPredicate,
  isBlockFailure,
  NoDataError,
} from '#runtime/cluster-state/condition'
import { PreconditionError, UnsentRequestError } from '#runtime/cluster-state/precondition'
import { isUnmodelledBehaviour, UnmodelledFeatureError } from '#runtime/cluster-state/queries/assumptions'
import type { ReadableCluster } from '#runtime/cluster-state/queries/object-reader'
import { type ConditionReads, ReadLog } from '#runtime/cluster-state/queries/read-log'
import { listUnrunWorkloads } from '#runtime/cluster-state/queries/unrun-workloads'
import { getRedactor } from '#runtime/inspection/redaction/cluster-redactor'
import { describeFacts } from '#runtime/inspection/summaries/facts'
import { Deadline } from './default-limits.ts'
import { PollTimer } from './poll-timer.ts'
import { awaitReadiness, describeUnmetCondition, type ObservedCluster } from './readiness.ts'
import type { TrackedQueries } from './tracked-queries.ts'
import { resolveWait, type WaitOptions } from './waiting.ts'

/** The part of `Cluster` that these waits need. */
export interface WaitTarget extends ObservedCluster {
  readonly assumptions: readonly SimulatorAssumption[]
  readonly revision: number
}

interface TimeoutDetails extends Partial<Pick<WaitTimeoutError, 'details' | 'object' | 'isInconclusive'>> {
  /** @internal */
  readonly reads?: ConditionReads | undefined
}

/**
 * Thrown when a wait, such as `runUntil` or `waitForReady`, times out. The message gives the seed, the simulated time,
 * and what was holding things up.
 */
export class WaitTimeoutError extends Error {
  override name = 'WaitTimeoutError'
  /** What was waited for. */
  readonly summary: string
  /** What a condition read, and what holds up the objects that were waited for, one per line. */
  readonly details: readonly string[]
  /** The object that was waited for, as `Kind/namespace/name`, if known. */
  readonly object: string | undefined
  /**
   * Whether the simulator cannot tell if the wait should have succeeded. That is so if the control plane could not
   * update the objects' status, or if a workload needs an operator that does not run. A test is then inconclusive, and
   * not failed.
   */
  readonly isInconclusive: boolean
  /** @internal */
  readonly reads: ConditionReads | undefined

  constructor(
    summary: string,
    cluster: { readonly now: number; readonly system: { readonly seed: number } },
    options: TimeoutDetails = {},
  ) {
    const { details = [], object, isInconclusive = false, reads } = options
    const heading = `${summary} (seed ${cluster.system.seed}, at ${formatSimulatedTime(cluster.now)})`
    const redactor = getRedactor(isCluster(cluster) ? cluster : undefined)
    // A test lists the facts itself, so they are only in the message.
    const facts = isCluster(cluster) ? describeFacts(cluster, details.join('\n')) : []
    super(redactor.redactText([heading, ...details, ...facts].join('\n  ')))
    // Some reporters print the fields of an error too.
    this.summary = redactor.redactText(summary)
    this.details = details.map(redactor.redactText)
    this.object = object
    this.isInconclusive = isInconclusive
    this.reads = reads
  }
}

const isCluster = (source: object): source is ReadableCluster => 'reader' in source && 'options' in source

/** Throws if the option `unmodelled` is `'error'` and the run has used a feature that is not modelled. */
export function rejectUnmodelled(cluster: WaitTarget): void {
  if (cluster.options.unmodelled !== 'error') return
  const unmodelled = cluster.assumptions.filter(isUnmodelledBehaviour)
  if (unmodelled.length > 0) throw new UnmodelledFeatureError(unmodelled)
}

/**
 * @param unrun The workloads of kinds that nothing runs. Default: all those of the cluster.
 * @throws {WaitTimeoutError} An inconclusive one, when there is such a workload.
 */
export function rejectUnrunWorkloads(cluster: ObservedCluster, unrun = listUnrunWorkloads(cluster)): void {
  const ids = unrun.map(({ kind, metadata }) => formatObjectId(kind, metadata))
  if (ids.length === 0) return
  throw new WaitTimeoutError(`readiness is unknown: no controller runs ${ids.join(', ')}`, cluster, {
    details: [
      'Supply a controller with the option `controllers` or with --operator, or use a built-in kind such as Deployment.',
      'To test the other workloads alone, wait for them by name, with eventually or --until.',
    ],
    object: ids[0],
    isInconclusive: true,
  })
}

const runOptionsSchema = closedObject({ skipIdle: v.optional(booleanSchema, true) })

export function runFor(cluster: WaitTarget, duration: Duration, options: unknown = {}): void {
  rejectWaitInCondition('run')
  cluster.clock.run(toMilliseconds(duration, 'run'), parseOptions(runOptionsSchema, options, 'run'))
  rejectUnmodelled(cluster)
}

export function runUntil<C extends WaitTarget & { readonly queries: TrackedQueries<C> }>(
  cluster: C,
  condition: (cluster: C) => boolean | undefined,
  options?: Pick<WaitOptions, 'within'>,
): void {
  rejectWaitInCondition('runUntil')
  const wait = resolveWait('runUntil', options)
  const { within, stableForMs } = wait
  if (stableForMs)
    throw new UsageError(
      'runUntil returns as soon as its condition is true. To require that the condition stays true, use eventually or waitForReady',
    )
  cluster.clock.checkedWaits++
  const name = String(condition).slice(0, 200)
  let lastAttempt: Attempt = { value: false }
  const evaluate = (): boolean | undefined => {
    lastAttempt = attemptCondition(cluster, condition)
    return lastAttempt.value
  }
  const ownLog = new ReadLog(cluster.reader)
  // A running test tracks what the condition reads. Outside a test, a log of our own does, for the error's message.
  const [tracked, log] = cluster.queries.listener?.onWait(cluster, name, evaluate) ?? [
    () => ownLog.record(evaluate),
    ownLog,
  ]
  const startMs = cluster.clock.now
  const calledAtMs = startMs + cluster.clock.lagMs
  const timer = new PollTimer(cluster.clock)
  const isMet = (deadlineMs: number): boolean => {
    if (timer.isLate(deadlineMs)) return false
    timer.start()
    const isTrue = tracked() === true
    timer.stop()
    return isTrue && !timer.isLate(deadlineMs)
  }
  const met = new Deadline(cluster, { ...wait, isForCondition: true }).advance(isMet, {
    isDue: () => log.actorReads.hasChanged,
  })
  rejectUnmodelled(cluster)
  if (met && cluster.clock.now === startMs) cluster.queries.listener?.onInstantWait(condition)
  if (met) return
  cluster.reader.mirror?.requireEveryWrite('runUntil', startMs, log.mirroredResources)
  // The reasons come first, because describing the reads calls the condition again, which overwrites the last attempt.
  const reasons = lastAttempt.value === true ? [timer.describeLateResult(calledAtMs)] : describeLastAttempt(lastAttempt)
  const unmet = describeUnmetCondition(cluster, log)
  const details = [...reasons, ...unmet.details]
  throw new WaitTimeoutError(`not within ${within}: ${name}`, cluster, { ...unmet, details })
}

function attemptCondition<C extends WaitTarget>(cluster: C, condition: (cluster: C) => unknown): Attempt {
  try {
    return { value: evaluateClusterPredicate(condition, cluster, 'runUntil') }
  } catch (error) {
    const isNotTrueYet = isBlockFailure(error) || error instanceof NoDataError || error instanceof UnsentRequestError
    // An actor or an observer can throw while the block waits for a response.
    if (!isNotTrueYet || error === cluster.clock.lastError) throw error
    return { value: false, error }
  }
}

export function waitForReady(cluster: WaitTarget, options: WaitOptions | undefined, defaults: WaitOptions): void {
  rejectWaitInCondition('waitForReady')
  const { within, stableForMs } = resolveWait('waitForReady', options, defaults)
  cluster.clock.checkedWaits++
  const {
    workloads,
    problems,
    relapsed = [],
    isStale = false,
  } = awaitReadiness(cluster, { within: options?.within ?? defaults.within, stableFor: stableForMs })
  rejectUnmodelled(cluster)
  const unready = workloads.find(({ ready }) => !ready)?.object
  if (problems.length > 0)
    throw new WaitTimeoutError(`workloads not ready within ${within}`, cluster, {
      details: [...problems, ...(stableForMs === 0 ? [] : describeRelapse(relapsed))],
      object: unready,
      isInconclusive: isStale,
    })
  rejectUnrunWorkloads(cluster)
  if (workloads.length === 0 && cluster.get('cronjobs').length === 0)
    throw new PreconditionError('waitForReady: the cluster has no workloads. Apply manifests first.')
}

function describeRelapse(names: readonly string[]): string[] {
  if (names.length === 0) return []
  return [
    `${names.join(', ')} became ready, but did not stay ready for long enough (the stableFor option, by default at least a minute). To wait only until it is first ready, write waitForReady({ stableFor: 0 }).`,
  ]
}
