/** Warns of what a call of the script misses while it waits for the stability window of an `eventually`. */
import { formatObjectId } from '#api/assumptions/assumption'
import { readTrafficContext } from '#cluster/traffic/traffic'
import { getRequestedHost } from '#node/workload/network/request-names'
import type { TrafficContext } from '#node/workload/network/traffic'
import type { ApiObject, DaemonSet, Deployment, Job, Pod } from '#protocol/objects'
import type { Address } from '#runtime/actor/contract'
import { formatVirtualTime } from '#runtime/base/options/duration'
import type { Goal } from '../goal.ts'
import type { RunContext } from '../run-context.ts'
import { listTrafficGenerators } from '../traffic.ts'
import type { WarningInput } from '../verdict.ts'

/** An `action` is a command or a fault, and `traffic` is a call that starts or stops traffic. */
export type DelayedCall = 'action' | 'traffic'

const CALL_NAMES: Record<DelayedCall, string> = {
  action: 'the command or fault',
  traffic: 'the start or stop of traffic',
}

const INTENDED_DELAY_ADVICE = 'If the delay is intended, give its length as stableFor.'
const EXHAUSTED_TRAFFIC_ADVICE = 'Or start the traffic after the eventually, or omit its option requests.'

/** Numbers of pods, by an adjective such as `ready`. */
type PodCounts = Readonly<Record<string, number>>

/** Returns the numbers that show how far a workload has come. Other kinds have none. */
export function countProgress(object: ApiObject): PodCounts {
  switch (object.kind) {
    case 'Deployment':
    case 'StatefulSet':
    case 'ReplicaSet':
    case 'ReplicationController': {
      const { status } = object as Deployment
      return { ready: status?.readyReplicas ?? 0, updated: status?.updatedReplicas ?? 0 }
    }
    case 'DaemonSet': {
      const { status } = object as DaemonSet
      return { ready: status?.numberReady ?? 0, updated: status?.updatedNumberScheduled ?? 0 }
    }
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

/** Returns phrases such as `from 0 to 1 succeeded pods`. */
export const describeProgress = (before: PodCounts, after: PodCounts): string[] =>
  Object.keys(before)
    .filter((key) => before[key] !== after[key])
    .map((key) => `from ${before[key]} to ${after[key]} ${key} pods`)

/** Returns the counts of the objects that the last evaluation has read, by `Kind/namespace/name`. */
function readProgress({ condition }: Goal): Map<string, PodCounts> {
  // A list of pods usually includes some that the condition ignores, such as those of a hook.
  const listed = condition.listObjects('items').filter(({ kind }) => kind !== 'Pod')
  const objects = [...condition.listObjects('object'), ...listed]
  return new Map(objects.map((object) => [formatObjectId(object.kind ?? '', object.metadata), countProgress(object)]))
}

/** A goal that was open at the time of the call. */
interface OpenWindow {
  readonly goal: Goal
  readonly sinceMs: number | undefined
  readonly progress: ReadonlyMap<string, PodCounts>
}

/** Remembers the state at the time of a call, to compare it with the state when the call is carried out. */
export class WindowDelay {
  private readonly run: RunContext
  private readonly call: DelayedCall
  private readonly startMs: number
  private readonly windows: readonly OpenWindow[]
  private readonly traffic = new Map<Address, Pick<TrafficContext, 'sent' | 'failed'>>()

  constructor(run: RunContext, goals: readonly Goal[], call: DelayedCall) {
    const { system, now } = run.cluster
    this.run = run
    this.call = call
    this.startMs = now
    this.windows = goals.map((goal) => ({ goal, sinceMs: goal.trueSinceMs, progress: readProgress(goal) }))
    for (const address of listTrafficGenerators(system)) {
      const { sent, failed } = readTrafficContext(system, address) as TrafficContext
      this.traffic.set(address, { sent, failed })
    }
  }

  /**
   * Lists the warnings, once the windows have ended.
   *
   * @param lastGoal The goal whose window has ended last, and so has set the length of the delay.
   */
  listWarnings(lastGoal: Goal | undefined): WarningInput[] {
    const isUnexpected = this.isUnexpected(lastGoal)
    const changedWorkloads = isUnexpected ? this.windows.flatMap((window) => this.findChangedWorkload(window)) : []
    return [...changedWorkloads, ...this.listTrafficWarnings(isUnexpected)]
  }

  /** The author expects a delay that `stableFor` sets, and changes in a run that a lapse or a random fault has disturbed. */
  private isUnexpected(lastGoal: Goal | undefined): boolean {
    if (lastGoal?.hasDefaultWindow !== true || this.run.generatedFaults.fired.length > 0) return false
    return this.windows.every(({ goal, sinceMs }) => goal.trueSinceMs === sinceMs)
  }

  /** Returns a warning about the first workload that has changed, or an empty list. */
  private findChangedWorkload({ goal, progress }: OpenWindow): WarningInput[] {
    const present = readProgress(goal)
    for (const [object, before] of progress) {
      const changes = describeProgress(before, present.get(object) ?? before)
      if (changes.length === 0) continue
      const { name } = goal.condition
      const message = `${this.describeDelay(`${object} went ${changes.join(', and ')}`)} ${INTENDED_DELAY_ADVICE}`
      return [{ id: `timing-gap:${name}`, property: name, object, message }]
    }
    return []
  }

  private listTrafficWarnings(isUnexpected: boolean): WarningInput[] {
    const warnings: WarningInput[] = []
    for (const [address, before] of this.traffic) {
      const after = readTrafficContext(this.run.cluster.system, address)
      if (after === undefined || after.sent === before.sent) continue
      const host = getRequestedHost(after.input.request)
      const property = `traffic to ${host}`
      const warn = (change: string, advice: string): void => {
        const message = `${this.describeDelay(`the ${property} ${change}`)} ${advice}`
        warnings.push({ id: `timing-gap:${host}`, property, message })
      }
      // The requests of the delay dilute the share of failures, and traffic that starts after it misses the outage.
      const mayHideFailures = isUnexpected && this.call === 'traffic' && before.failed > 0
      if (after.sent === after.input.limit)
        warn(`sent the last of its ${after.sent} requests`, EXHAUSTED_TRAFFIC_ADVICE)
      else if (mayHideFailures)
        warn(
          `went from ${before.sent} requests, of which ${before.failed} had failed, to ${after.sent}`,
          INTENDED_DELAY_ADVICE,
        )
    }
    return warnings
  }

  private describeDelay(change: string): string {
    const { now } = this.run.cluster
    const names = this.windows.map(({ goal }) => `"${goal.condition.name}"`).join(' and ')
    return (
      `${CALL_NAMES[this.call]} at ${formatVirtualTime(now)} was delayed by ${formatVirtualTime(now - this.startMs)}, ` +
      `for the stability window of ${names}. Meanwhile ${change}. To act at once, give the eventually { stableFor: 0 }.`
    )
  }
}
