/**
 * Warns of what a call of the script misses while it waits for the stability window of an `eventually`, which is the
 * time for which that condition must stay true. For example, a script waits until a Job runs and then kills its pod,
 * but the Job finishes during the window.
 */

import type { Address } from '#actor-model/contract'
import { formatRoundedDuration, formatSimulatedTime } from '#actor-model/options/duration'
import { formatObjectId } from '#api/assumptions/assumption'
import { findResourceByKind } from '#api/schema/schema'
import { getRequestedHost } from '#machines/container/network/request-names'
import type { TrafficContext } from '#machines/container/network/traffic'
import { type ApiObject, type DaemonSet, type Deployment, isTerminating, type Job, type Pod } from '#protocol/objects'
import { readTrafficContext } from '#runtime/cluster/traffic/traffic'
import { hasTrueCondition } from '#runtime/cluster-state/queries/views'
import type { LoadChange } from '#runtime/faults/observers'
import type { Reads } from '../coverage/reads.ts'
import { listTrafficGenerators } from '../coverage/traffic.ts'
import type { Baseline } from '../script/baselines.ts'
import type { ScriptRunContext } from '../script/script-reads.ts'
import type { WarningInput } from '../verdict.ts'
import type { EventuallyCondition } from '../waiting/eventually.ts'

/** An `action` is a command or a fault. */
export type DelayedCall = 'action' | LoadChange

const CALL_NAMES: Record<DelayedCall, string> = {
  action: 'The command or fault',
  start: 'The start of traffic',
  stop: 'The stop of traffic',
}

const INTENDED_DELAY_ADVICE = "state its length, such as { stableFor: '1m' }, in the eventually() call"
const OUTDATED_BASELINE_FIX =
  "let the wait pass before you read the value, as with run('1m'), or add { stableFor: 0 } to the eventually() call."
const EXHAUSTED_TRAFFIC_ADVICE = 'start the traffic after the eventually() call, or omit its `requests` option'

/** Numbers of pods, by an adjective such as `ready`. */
type PodCounts = Readonly<Record<string, number>>

/**
 * Returns the numbers that show how far a workload has come. Other kinds have none. Updated pods do not count, because
 * they only show that the test's own change has taken effect.
 */
export function countProgress(object: ApiObject): PodCounts {
  switch (object.kind) {
    case 'Deployment':
    case 'StatefulSet':
    case 'ReplicaSet':
    case 'ReplicationController':
      return { ready: (object as Deployment).status?.readyReplicas ?? 0 }
    case 'DaemonSet':
      return { ready: (object as DaemonSet).status?.numberReady ?? 0 }
    // A Job or a pod that has only become ready is still there to be interrupted.
    case 'Job': {
      const { status } = object as Job
      return { succeeded: status?.succeeded ?? 0, failed: status?.failed ?? 0 }
    }
    case 'Pod': {
      const phase = (object as Pod).status?.phase
      return { succeeded: Number(phase === 'Succeeded'), failed: Number(phase === 'Failed') }
    }
    default:
      return {}
  }
}

/** Returns a phrase such as `from 0 to 1 succeeded pods` for each number that has changed. */
export const describeProgress = (before: PodCounts, after: PodCounts): string[] =>
  Object.keys(before)
    .filter((key) => before[key] !== after[key])
    .map((key) => `from ${before[key]} to ${after[key]} ${key} pods`)

/** Lists the workloads that a condition has last read. Listed pods are left out, since it may ignore most of them. */
function listReadWorkloads(reads: Reads): ApiObject[] {
  const listed = reads.listObjects('items').filter(({ kind }) => kind !== 'Pod')
  return [...reads.listObjects('object'), ...listed].filter((object) => Object.keys(countProgress(object)).length > 0)
}

/**
 * Guesses which of the pods that the condition lists has made it true, and so may be the target of the delayed call:
 * the one that was written last. Returns undefined if that write came after the condition became true.
 */
function findAwaitedPod({ condition, trueSinceRevision = 0 }: EventuallyCondition): ApiObject | undefined {
  const pods = condition.listObjects('items').filter(({ kind }) => kind === 'Pod')
  const lastWritten = pods.toSorted((a, b) => getRevision(a) - getRevision(b)).at(-1)
  return lastWritten && getRevision(lastWritten) <= trueSinceRevision ? lastWritten : undefined
}

/** Whether nothing is left of a workload that a call could interrupt. */
function hasEnded(object: ApiObject): boolean {
  if (isTerminating(object)) return true
  if (object.kind === 'Job') return hasTrueCondition(object, 'Complete') || hasTrueCondition(object, 'Failed')
  const phase = (object as Pod).status?.phase
  return phase === 'Succeeded' || phase === 'Failed'
}

const getRevision = ({ metadata }: ApiObject): number => Number(metadata.resourceVersion)

interface WatchedWorkload {
  readonly object: ApiObject
  readonly before: PodCounts
}

/** What the script has waited for since its last action. */
interface RecentWaits {
  readonly awaited: readonly EventuallyCondition[]
  /** Those of the conditions whose windows the call has to wait for. */
  readonly pending: readonly EventuallyCondition[]
  /** The conditions of `runUntil`. */
  readonly waits: readonly Reads[]
}

/** Remembers the state at the time of a call, to compare it with the state when the call is carried out. */
export class WindowDelay {
  private readonly run: ScriptRunContext
  private readonly call: DelayedCall
  private readonly startMs: number
  private readonly baselines: readonly Baseline[]
  /** The open conditions, each with the beginning of its window. */
  private readonly windowStarts: ReadonlyMap<EventuallyCondition, number | undefined>
  /** The key is `Kind/namespace/name`. */
  private readonly workloads = new Map<string, WatchedWorkload>()
  private readonly traffic = new Map<Address, Pick<TrafficContext, 'sent' | 'failed'>>()

  constructor(run: ScriptRunContext, call: DelayedCall, { awaited, pending, waits }: RecentWaits) {
    const { system } = run.cluster
    this.run = run
    this.call = call
    this.startMs = system.now
    this.baselines = run.scriptReads?.baselines.list() ?? []
    this.windowStarts = new Map(pending.map((eventually) => [eventually, eventually.trueSinceMs]))
    for (const reads of waits) this.watch(listReadWorkloads(reads))
    for (const eventually of awaited) {
      const pod = eventually.wasTrueAtFirst ? undefined : findAwaitedPod(eventually)
      this.watch([...listReadWorkloads(eventually.condition), ...(pod ? [pod] : [])])
    }
    for (const address of listTrafficGenerators(system)) {
      const { sent, failed } = readTrafficContext(system, address) as TrafficContext
      this.traffic.set(address, { sent, failed })
    }
  }

  /**
   * Reports the warnings, once the windows have ended.
   *
   * @param lastHeld The condition whose window has ended last, and so has set the length of the delay.
   */
  report(lastHeld: EventuallyCondition | undefined): void {
    const isUnexpected = this.isUnexpected(lastHeld)
    const changedWorkload = isUnexpected && lastHeld ? this.findChangedWorkload(lastHeld) : undefined
    if (changedWorkload !== undefined) this.run.warn(changedWorkload)
    for (const warning of this.listTrafficWarnings(isUnexpected)) this.run.warn(warning)
    if (lastHeld !== undefined) this.reportOutdatedBaselines(lastHeld)
  }

  /** Reports each number that the script had just read, and that has changed during the delay. */
  private reportOutdatedBaselines({ condition: { name } }: EventuallyCondition): void {
    for (const baseline of this.baselines) {
      const { label, value } = baseline
      const property = `${label} after ${name}`
      this.run.diagnostics.noteCheck(property)
      const present = baseline.read()
      if (present === value) continue
      const change = `${label}, which the test had just read, went from ${value} to ${present}. A later comparison with that value includes the wait`
      this.run.scriptReads?.baselines.reportOutdated(baseline, {
        id: `timing-gap:${name}`,
        property,
        ...this.describeDelay(change, INTENDED_DELAY_ADVICE),
        fix: OUTDATED_BASELINE_FIX,
      })
    }
  }

  /** Remembers how far each of the workloads has come now, unless it has ended. */
  private watch(objects: readonly ApiObject[]): void {
    for (const object of objects) {
      const present = this.findPresent(object)
      if (present === undefined || hasEnded(present)) continue
      this.workloads.set(formatObjectId(object.kind, object.metadata), { object, before: countProgress(present) })
    }
  }

  /** Returns the present version of an object, or undefined if it is gone. */
  private findPresent({ apiVersion, kind, metadata }: ApiObject): ApiObject | undefined {
    const { reader } = this.run.cluster
    const resource = findResourceByKind(reader.profile, apiVersion, kind)
    if (resource === undefined) return undefined
    return reader.find(resource, metadata.name ?? '', metadata.namespace)
  }

  /** Returns a phrase such as `went from 0 to 1 succeeded pods`, or undefined if the workload is as before. */
  private describeChange({ object, before }: WatchedWorkload): string | undefined {
    const present = this.findPresent(object)
    if (present === undefined) return 'was removed'
    const changes = describeProgress(before, countProgress(present))
    return changes.length > 0 ? `went ${changes.join(', and ')}` : undefined
  }

  /**
   * Whether the delay may surprise the test's author. It does not if `stableFor` has set its length, if a random fault has
   * fired, or if a condition has turned false meanwhile.
   */
  private isUnexpected(lastHeld: EventuallyCondition | undefined): boolean {
    if (lastHeld?.hasDefaultWindow !== true || this.run.generatedFaults.fired.length > 0) return false
    return [...this.windowStarts].every(([eventually, startMs]) => eventually.trueSinceMs === startMs)
  }

  /** Returns a warning for the first watched workload that has progressed or was removed during the delay. */
  private findChangedWorkload({ condition: { name } }: EventuallyCondition): WarningInput | undefined {
    for (const [object, workload] of this.workloads) {
      const change = this.describeChange(workload)
      if (change === undefined) continue
      const texts = this.describeDelay(`${object} ${change}`, INTENDED_DELAY_ADVICE)
      return { id: `timing-gap:${name}`, property: name, object, ...texts }
    }
    return undefined
  }

  /** Warns of traffic that has sent its last request during the delay, or whose failures the delay may hide. */
  private listTrafficWarnings(isUnexpected: boolean): WarningInput[] {
    const warnings: WarningInput[] = []
    for (const [address, before] of this.traffic) {
      const after = readTrafficContext(this.run.cluster.system, address)
      if (after === undefined || after.sent === before.sent) continue
      const host = getRequestedHost(after.input.request)
      const property = `traffic to ${host}`
      const warn = (change: string, advice: string): void => {
        warnings.push({
          id: `timing-gap:${host}`,
          property,
          ...this.describeDelay(`the ${property} ${change}`, advice),
        })
      }
      // The requests of the delay dilute the share of failures, and traffic that starts after it misses the outage.
      const mayHideFailures = isUnexpected && this.call !== 'action' && before.failed > 0
      // Traffic that has run out cannot observe what follows, which does not matter for a stop.
      if (after.sent === after.input.limit && this.call !== 'stop')
        warn(`sent the last of its ${after.sent} requests`, EXHAUSTED_TRAFFIC_ADVICE)
      else if (mayHideFailures)
        warn(
          `went from ${before.sent} requests, of which ${before.failed} had failed, to ${after.sent}`,
          INTENDED_DELAY_ADVICE,
        )
    }
    return warnings
  }

  /**
   * Returns a warning's texts: which call was delayed by which windows, the `change` that it missed, and what to do.
   */
  private describeDelay(change: string, advice: string): Pick<WarningInput, 'message' | 'why' | 'fix'> {
    const { now } = this.run.cluster.system
    const calls = [...this.windowStarts.keys()].map(({ condition }) => `eventually("${condition.name}")`)
    const target = calls.length === 1 ? 'that call' : 'each of those calls'
    return {
      message: `${CALL_NAMES[this.call]} after ${calls.join(' and ')} ran ${formatRoundedDuration(now - this.startMs)} later than you may expect, at ${formatSimulatedTime(now)}.`,
      why: `eventually() first checks that its condition stays true, and your next change waits for that check. During the wait, ${change}.`,
      fix: `if the wait is fine, ${advice}. To act without waiting, add { stableFor: 0 } to ${target}, and make sure that the condition is true only at the moment you want.`,
    }
  }
}
