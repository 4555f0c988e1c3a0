/**
 * Warns of a test that ends with an assertion before its last command or fault has taken effect. For example,
 * `powerOff('node-1')` followed at once by an assertion that web is available always passes. A fork, which is a copy of
 * the cluster, runs on to see whether the value would have changed.
 *
 * - The script is the user's test function, and an action is one of its commands or faults.
 * - A read is a value that the script has looked at: an object, a list, a counter of `cluster.traffic`, or a field of a
 *   view, which is a summary such as `cluster.deployment('web')`.
 * - A stability window is the time for which an `eventually` must stay true: the option `stableFor`, or else one to ten
 *   minutes. The fork runs for that long.
 */

import type { Address } from '#actor-model/contract'
import { formatSimulatedTime } from '#actor-model/options/duration'
import { getRequestedHost } from '#machines/container/network/request-names'
import type { TrafficContext } from '#machines/container/network/traffic'
import type { ApiObject } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { resolveWait, StatusFreshness } from '#runtime/cluster/waits/waiting'
import { readContext } from '#runtime/cluster-state/queries/actor-context'
import { formatField, formatTarget, toShownValue } from '#runtime/cluster-state/queries/read-log'
import type { ObjectRead, TrafficCounter } from '#runtime/cluster-state/queries/reads'
import { withoutConsoleOutput } from '../diagnostics/silence.ts'
import { canLookAhead } from '../look-ahead/look-ahead.ts'
import type { RunContext } from '../run-context.ts'
import { readAgain } from '../script/read-again.ts'
import type { ScriptRead, StateBeforeAction } from '../script/script-reads.ts'
import { awaitDecision } from '../waiting/pending-conditions.ts'
import { StabilityWindow } from '../waiting/stability-window.ts'

const PROPERTY = 'early assertion'

/** A scalar or the length of a list that has not changed since the last action. */
interface UnchangedValue {
  readonly label: string
  readonly value: unknown
  read(): unknown
}

/**
 * Forks the cluster now. If the run then passes, this warns of a value in `reads` that had not changed since `action`,
 * and changes in the fork within one stability window.
 */
export function warnOfEarlyAssertion(
  run: RunContext,
  action: StateBeforeAction | undefined,
  reads: readonly ScriptRead[],
): void {
  if (!run.isWarningOn('early-assertion')) return
  const { cluster, options } = run
  // A wait without a name or options of its own has the run's defaults.
  const { stableForMs } = resolveWait('', {}, options)
  const candidates = reads.filter(({ lastAction }) => lastAction === action)
  if (action === undefined || candidates.length === 0 || !canLookAhead(cluster)) return
  const atMs = cluster.system.now
  const { isAtLastAction } = run.conditions.checks
  // A search examines only one of its runs, and the others must not count as sound.
  run.diagnostics.noteCheck(PROPERTY)
  const fork = cluster.history.forkUnobserved()
  // The fork runs last, because it shares the variables of the user's controllers with the run.
  run.onFinish(() => {
    // `hasEnded` means that an exception has ended the run early. It is false for a run that has completed.
    if (run.hasEnded) return
    const unchanged = new Map(candidates.map((read) => [read, findUnchangedValue(fork, action, read)]))
    const values = [...unchanged.values()].filter((value) => value !== undefined)
    if (values.length === 0) return
    const changed = awaitChange(fork, values, stableForMs)
    if (changed === undefined) return
    // An assertion could have failed if it has also read something that the action has changed.
    const readsOnlyOldValues = listAssertedReads(candidates).every((read) => unchanged.get(read) !== undefined)
    run.warn({
      id: 'early-assertion',
      property: PROPERTY,
      atMs,
      message: `The last assertion may have come too early: ${changed.label} was still ${changed.value}, and became ${changed.read()} after another ${formatSimulatedTime(fork.now - atMs)}.`,
      why: 'An assertion checks one instant. It saw the value from before your last command or fault, which had not taken effect yet.',
      fix: 'use eventually(…) to wait for the new value, or always(…) to require that the old value stays.',
      isVoid: isAtLastAction && readsOnlyOldValues,
    })
  })
}

/** Leaves out the objects that were looked up only for a field of their view, and the sources of a command's output. */
function listAssertedReads(reads: readonly ScriptRead[]): ScriptRead[] {
  const getTarget = ({ namespace, name }: ObjectRead): string => `${namespace}/${name}`
  const values = reads.flatMap((entry) => (entry.type === 'value' ? [entry.read] : []))
  const viewed = new Set(values.filter(({ field }) => field !== 'object').map(getTarget))
  return reads.filter((entry) => {
    if (entry.type !== 'value') return entry.type === 'counter'
    return entry.read.field !== 'object' || !viewed.has(getTarget(entry.read))
  })
}

/** Returns what the script has read, if it is a counter or a field that is still as it was before the action. */
function findUnchangedValue(fork: Cluster, action: StateBeforeAction, entry: ScriptRead): UnchangedValue | undefined {
  if (entry.type === 'counter') return findUnchangedCounter(fork, action, entry.address, entry.counter)
  if (entry.type === 'value') return findUnchangedField(fork, action, entry.read)
  return undefined
}

/** Returns a traffic's counter if it is the same as before the action, with a way to read it again in the fork. */
function findUnchangedCounter(
  { system }: Cluster,
  action: StateBeforeAction,
  address: Address,
  field: TrafficCounter,
): UnchangedValue | undefined {
  const readTraffic = () => readContext<'traffic'>(system, address)
  const count = (context: TrafficContext | undefined): unknown => toShownValue({ field, value: context?.[field] ?? 0 })
  const traffic = readTraffic()
  // Counters that are read before any request has finished get a warning of their own.
  if (traffic?.last === undefined || count(traffic) !== count(action.traffic.get(address))) return undefined
  const label = `"${formatField({ field, value: traffic[field] })}" of the traffic to ${getRequestedHost(traffic.input.request)}`
  return { label, value: count(traffic), read: () => count(readTraffic()) }
}

/** Returns a value of an object if no write since the action has changed it, with a way to read it again in the fork. */
function findUnchangedField(fork: Cluster, action: StateBeforeAction, read: ObjectRead): UnchangedValue | undefined {
  // A test picks a few Events from a list that grows whenever anything happens.
  if (read.resource === 'events') return undefined
  const version = toVersion(read.value)
  let hasChanged = false
  // During each call, the reader shows the objects of one etcd revision. The first is `action.revision` itself, the
  // state just before the action. A value that has changed and changed back thus counts as changed.
  fork.reader.readEachRevisionAfter(action.revision - 1, () => {
    hasChanged ||= toVersion(readAgain(fork, read)) !== version
  })
  if (hasChanged) return undefined
  return {
    label: `"${formatField(read)}" of ${formatTarget(fork.reader, read)}`,
    value: toShownValue(read),
    read: () => toShownValue({ ...read, value: readAgain(fork, read) }),
  }
}

/**
 * Returns a scalar as it is, and the resourceVersions of objects. The assertion may be about any field of a plain
 * object, so each write to one counts as a change.
 */
function toVersion(value: unknown): unknown {
  if (typeof value !== 'object') return value
  // A view also has lists of other things, such as `endpoints`.
  return [value as Partial<ApiObject> | Partial<ApiObject>[]]
    .flat()
    .map((item) => item.metadata?.resourceVersion ?? JSON.stringify(item))
    .join()
}

/** Advances the fork until one of the values changes, and returns that one. Gives up after a stability window. */
function awaitChange(
  fork: Cluster,
  values: readonly UnchangedValue[],
  stableForMs: number | undefined,
): UnchangedValue | undefined {
  const window = new StabilityWindow(fork, stableForMs)
  // This notices a silent node, for which the window stays open until the loss can show in the status of workloads.
  const freshness = new StatusFreshness(fork)
  const findChanged = () => values.find(({ value, read }) => read() !== value)
  const isDecided = (): boolean => {
    freshness.update(fork.now)
    return findChanged() !== undefined || window.hasEnded(freshness)
  }
  try {
    // A generated fault is one that a fault search has injected. What it changes is no late effect of the script's
    // action.
    for (const fault of fork.faults.list()) if (fault.owner === 'generated') fault.stop()
    withoutConsoleOutput(() => awaitDecision(fork, isDecided))
    return findChanged()
  } catch {
    // The user's code may throw in time that the test does not cover, which must not change the verdict.
    return undefined
  }
}
