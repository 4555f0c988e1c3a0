/**
 * Warns of a test whose last check ends before its last command or fault has taken effect. For example,
 * `powerOff('node-1')` followed at once by an assertion that web is available always passes. So does a `runUntil` in its
 * place, or an `always` that is stopped there. A fork, which is a copy of the cluster, runs on to see whether the value
 * would have changed, and whether such a condition would have turned false.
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
import { runReadOnly } from '#runtime/actor-system/engines/reentry'
import { withReadListener } from '#runtime/actor-system/handles/reads'
import type { Cluster } from '#runtime/cluster/cluster'
import { StatusFreshness } from '#runtime/cluster/waits/status-freshness'
import { resolveWait } from '#runtime/cluster/waits/waiting'
import { isBlockFailure } from '#runtime/cluster-state/condition'
import { readContext } from '#runtime/cluster-state/queries/actor-context'
import { formatField, formatTarget, toShownValue } from '#runtime/cluster-state/queries/read-log'
import type { ObjectRead, ObjectReadListener, TrafficCounter } from '#runtime/cluster-state/queries/reads'
import type { CheckMark } from '../coverage/check-log.ts'
import type { EndedCondition } from '../coverage/names.ts'
import { withoutConsoleOutput } from '../diagnostics/silence.ts'
import { canLookAhead } from '../look-ahead/look-ahead.ts'
import { readAgain } from '../script/read-again.ts'
import type { ScriptRead, ScriptRunContext, StateBeforeAction } from '../script/script-reads.ts'
import { awaitDecision } from '../waiting/pending-conditions.ts'
import { StabilityWindow } from '../waiting/stability-window.ts'

const PROPERTY = 'early assertion'
const WAIT_FIX = 'use eventually(…) to wait for the new value, or always(…) to require that the old value stays.'
/** A command that takes longer has waited for some effect, as `kubectl delete pod` does. */
const MAX_COMMAND_MS = 50

/** For a cluster under test, the fork on which one of its conditions is being called. */
const examinedForks = new WeakMap<Cluster, Cluster>()

/** A scalar or the length of a list that has not changed since the last action. */
interface UnchangedValue {
  readonly label: string
  readonly value: unknown
  read(): unknown
}

/** A read of an assertion or of a condition. */
type CheckRead = ScriptRead | { readonly type: 'value'; readonly read: ObjectRead }

/** A check that has seen only one instant after the last action. */
interface InstantCheck {
  /** Begins the message, as in "The last assertion". */
  readonly subject: string
  readonly fix: string
  readonly action: StateBeforeAction
  readonly reads: readonly CheckRead[]
  /** A fork from the moment of the check. */
  readonly fork: Cluster
  /** Whether the check has seen no time pass. */
  readonly mayBeVoid: boolean
  /** Whether the check would fail in the fork. An assertion cannot be repeated, so any change of a value counts. */
  readonly wouldFail: () => boolean
}

/**
 * Forks the cluster now. If the run then passes, this warns of a value in `reads` that had not changed since `action`,
 * and changes in the fork within one stability window.
 */
export function warnOfEarlyAssertion(
  run: ScriptRunContext,
  action: StateBeforeAction | undefined,
  reads: readonly ScriptRead[],
): void {
  const candidates = reads.filter(({ lastAction }) => lastAction === action)
  if (action === undefined || candidates.length === 0 || !mayExamine(run)) return
  warnIfEarly(run, {
    subject: 'The last assertion',
    fix: WAIT_FIX,
    action,
    reads: candidates,
    fork: run.cluster.history.forkUnobserved(),
    mayBeVoid: run.conditions.checks.isAtLastAction,
    wouldFail: () => true,
  })
}

/**
 * Forks the cluster when a condition ends with no time having passed since the last action, because the script may go
 * on with `run('1m')`.
 *
 * @returns A function for the end of the script, which examines that condition unless a check or an action has followed.
 */
export function watchForEarlyCondition(run: ScriptRunContext): () => void {
  const { cluster } = run
  const { checks } = run.conditions
  let last: { readonly check: InstantCheck; readonly mark: CheckMark } | undefined
  const onEnded = ({ reads: log, predicate, sinceMs }: EndedCondition): void => {
    const isWait = log.kind === 'wait'
    const action = run.scriptReads?.lastAction
    const reads = log.listObjectReads()
    const isFromScript = log.cluster === cluster && !cluster.clock.isStepping
    if (action === undefined || reads === undefined || !isFromScript || !mayExamine(run)) return
    if (checks.hasWaitedSinceAction({ ignoredWaits: Number(isWait) })) return
    const fork = cluster.history.forkUnobserved()
    // An `always` that began earlier could have failed before the action.
    const mayBeVoid = sinceMs >= (checks.lastAction?.atMs ?? Infinity)
    // An `always` that was active for no time has checked no more than an assertion, so any change of a value counts.
    const isLikeAssertion = !isWait && mayBeVoid && cluster.clock.now - sinceMs < MAX_COMMAND_MS
    const check: InstantCheck = {
      subject: isWait ? `${log.title} was true at once, so it` : `${log.title} was stopped at once, so its end`,
      fix: isWait ? WAIT_FIX : 'wait for the effect before you call stop(), for example with eventually(…) or run(…).',
      action,
      reads: reads.map((read) => ({ type: 'value', read })),
      fork,
      mayBeVoid,
      wouldFail: () => isLikeAssertion || isFalse(predicate, cluster, fork),
    }
    last = { check, mark: checks.createMark() }
  }
  run.onFinish(run.names.endedConditions.subscribe(onEnded))
  return () => {
    if (last === undefined || last.check.action !== run.scriptReads?.lastAction) return
    if (!checks.hasCheckSince(last.mark, {})) warnIfEarly(run, last.check)
  }
}

const mayExamine = (run: ScriptRunContext): boolean => run.isWarningOn('early-assertion') && canLookAhead(run.cluster)

/**
 * Returns the cluster that a scenario's helpers query. A condition such as `() => deployment('web').available` ignores
 * its argument, so the helpers must follow the fork while the condition is called on it.
 */
export const resolveQueriedCluster = (cluster: Cluster): Cluster => examinedForks.get(cluster) ?? cluster

/** Calls the user's code, so the test function must have returned. */
function isFalse(predicate: EndedCondition['predicate'], cluster: Cluster, fork: Cluster): boolean {
  // A condition may also get a view from `cluster` itself, which no helper can redirect.
  const listener: ObjectReadListener = {
    replaceFieldRead: ({ target, field, value }) =>
      typeof value === 'object' ? value : readAgain(fork, { ...target, field }),
  }
  examinedForks.set(cluster, fork)
  try {
    return withReadListener(listener, () => runReadOnly(() => predicate(fork))) !== true
  } catch (error) {
    return isBlockFailure(error)
  } finally {
    examinedForks.delete(cluster)
  }
}

function warnIfEarly(run: ScriptRunContext, check: InstantCheck): void {
  const { subject, fix, action, reads, fork } = check
  // A wait without a name or options of its own has the run's defaults.
  const { stableForMs } = resolveWait('', {}, run.options)
  const atMs = fork.system.now
  // A search examines only one of its runs, and the others must not count as sound.
  run.diagnostics.noteCheck(PROPERTY)
  // The fork runs last, because it shares the variables of the user's controllers with the run.
  run.onFinish(() => {
    // `hasEnded` means that an exception has ended the run early. It is false for a run that has completed.
    if (run.hasEnded) return
    const unchanged = new Map(reads.map((read) => [read, findUnchangedValue(fork, action, read)]))
    const values = [...unchanged.values()].filter((value) => value !== undefined)
    if (values.length === 0) return
    const changed = awaitChange(check, values, stableForMs)
    if (changed === undefined) return
    // A check could have failed if it has also read something that the action has changed.
    const readsOnlyOldValues = listAssertedReads(reads).every((read) => unchanged.get(read) !== undefined)
    const isVoid = check.mayBeVoid && readsOnlyOldValues
    run.warn({
      id: 'early-assertion',
      property: PROPERTY,
      atMs,
      message: `${subject} ${isVoid ? 'came' : 'may have come'} too early: ${changed.label} was still ${changed.value}, and became ${changed.read()} after another ${formatSimulatedTime(fork.now - atMs)}.`,
      why: isVoid
        ? 'No time had passed since your last command or fault, so the check saw only values from before it.'
        : 'The check saw the value from before your last command or fault, which had not taken effect yet.',
      fix,
      isVoid,
    })
  })
}

/** Leaves out the objects that were looked up only for a field of their view, and the sources of a command's output. */
function listAssertedReads(reads: readonly CheckRead[]): CheckRead[] {
  const getTarget = ({ namespace, name }: ObjectRead): string => `${namespace}/${name}`
  const values = reads.flatMap((entry) => (entry.type === 'value' ? [entry.read] : []))
  const viewed = new Set(values.filter(({ field }) => field !== 'object').map(getTarget))
  return reads.filter((entry) => {
    if (entry.type !== 'value') return entry.type === 'counter'
    return entry.read.field !== 'object' || !viewed.has(getTarget(entry.read))
  })
}

/** Returns what the script has read, if it is a counter or a field that is still as it was before the action. */
function findUnchangedValue(fork: Cluster, action: StateBeforeAction, entry: CheckRead): UnchangedValue | undefined {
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
    label: formatLabel(fork, read),
    value: toShownValue(read),
    read: () => toShownValue({ ...read, value: readAgain(fork, read) }),
  }
}

function formatLabel({ reader }: Cluster, read: ObjectRead): string {
  const { resource, namespace, name, selector } = read
  if (name !== undefined) return `"${formatField(read)}" of ${formatTarget(reader, read)}`
  const scope = namespace === undefined ? '' : ` in ${namespace}`
  return `the number of ${resource}${scope}${selector === undefined ? '' : ` that match ${selector.text}`}`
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

/** Advances the fork until a value has changed and the check would fail. Returns that value, or gives up after a window. */
function awaitChange(
  { fork, wouldFail }: InstantCheck,
  values: readonly UnchangedValue[],
  stableForMs: number | undefined,
): UnchangedValue | undefined {
  const window = new StabilityWindow(fork, stableForMs)
  // This notices a silent node, for which the window stays open until the loss can show in the status of workloads.
  const freshness = new StatusFreshness(fork)
  const findChanged = (): UnchangedValue | undefined => {
    const changed = values.find(({ value, read }) => read() !== value)
    return changed !== undefined && wouldFail() ? changed : undefined
  }
  const isDecided = (): boolean => {
    freshness.update(fork.now)
    return findChanged() !== undefined || window.hasEnded(freshness)
  }
  try {
    // A generated fault is one that a fault search has injected. What it changes is no late effect of the script's
    // action.
    for (const fault of fork.faults.list()) if (fault.owner === 'generated') fault.stop()
    return withoutConsoleOutput(() => {
      awaitDecision(fork, isDecided)
      return findChanged()
    })
  } catch {
    // The user's code may throw in time that the test does not cover, which must not change the verdict.
    return undefined
  }
}
