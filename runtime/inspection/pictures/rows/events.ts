/**
 * Lists everything that the sequence diagram of a run can show, in order: its changes, such as API writes, commands and
 * faults, and its activities, such as a signal that a kubelet sends. The writes of one request become one event. For
 * example, an eviction is one deletion, although it also updates a PodDisruptionBudget.
 *
 * Start with `listSequenceEvents`. selection.ts then chooses the events that are drawn.
 */
import { findOrigin, formatObjectKey, listChanges } from '../../changes/changes.ts'
import type { Change } from '../../changes/types.ts'
import { memoizeByTrace } from '../../trace/memoize.ts'
import type { ClusterTrace, TracedActivity } from '../../trace/trace.ts'
import { markFailure } from './failures.ts'
import { USER_LANES } from './lanes.ts'
import { WORD } from './names.ts'
import { getName } from './subjects.ts'
import type { SequenceEvent } from './types.ts'

function toRequest(trace: ClusterTrace, change: Change): SequenceEvent {
  const { label, verb = label, decisionStep: step } = change
  const atMs = trace.getTimeMs(step)
  return { ...change, topic: 'request', step, atMs, label: verb, reason: '', detail: '', isFailure: false }
}

/**
 * The API server can make several writes for one deletion or eviction, which become one event. A request that is
 * rejected, and an eviction, are drawn apart from their outcome.
 */
function listRequests(trace: ClusterTrace, changes: readonly Change[]): SequenceEvent[] {
  const writes = changes.filter(({ kind }) => kind === 'write')
  const identify = ({ decisionStep, key }: Change): string => `${decisionStep} ${key}`
  const collect = (topic: Change['topic']) => new Set(writes.filter((write) => write.topic === topic).map(identify))
  const deletions = collect('delete')
  const removals = collect('removal')
  const evictions = new Set(writes.flatMap(({ isEviction, decisionStep }) => (isEviction ? decisionStep : [])))
  const budgetWrites = Map.groupBy(
    writes.filter(({ key, decisionStep }) => evictions.has(decisionStep) && key.startsWith('poddisruptionbudgets.')),
    ({ decisionStep }) => decisionStep,
  )
  return changes.flatMap((change): SequenceEvent[] => {
    const { kind, topic, decisionStep, revision } = change
    // The removal of the host already stands for the deletion of its instance.
    if (change.isScaleDown && change.outage === undefined) return []
    if (topic === 'rejection') return [toRequest(trace, change), change]
    if (kind !== 'write') return [{ ...change, key: change.cloudCall?.objectKey ?? change.key }]
    if (topic !== 'delete') {
      const isPartOfDeletion = deletions.has(identify(change)) || budgetWrites.get(decisionStep)?.includes(change)
      if (isPartOfDeletion) return []
      const isForced = topic === 'removal' && !change.removesFinalizers && USER_LANES.includes(change.component)
      return [isForced ? { ...change, topic: 'delete', label: 'delete', detail: 'removed at once' } : change]
    }
    let state = revision?.json === undefined ? '' : 'now Terminating'
    if (removals.has(identify(change))) state = 'removed at once'
    if (!change.isEviction) return [{ ...change, detail: state }]
    const budgets = (budgetWrites.get(decisionStep) ?? []).map(({ objectName, label }) => `${objectName}: ${label}`)
    const detail = [state, ...budgets].filter(Boolean).join('; ')
    return [toRequest(trace, change), { ...change, label: 'delete', detail, isSideEffect: true }]
  })
}

function resolveKey(trace: ClusterTrace, { key, reconciled }: Pick<TracedActivity, 'key' | 'reconciled'>): string {
  if (reconciled === undefined) return key
  const { group, kind, namespace, name } = reconciled
  const resource = [...trace.resources.values()].find((each) => each.group === group && each.kind === kind)
  return `${resource?.name ?? kind}/${namespace}/${name}`
}

function toEvent(trace: ClusterTrace, { type, detail, ...activity }: TracedActivity, id: number): SequenceEvent {
  const { step, label } = activity
  const key = resolveKey(trace, activity)
  const { atMs = 0, actor = -1, sender = -1, cause = -1 } = trace.steps[step] ?? {}
  const { component = '', host = '' } = trace.actors[type === 'rules' ? sender : actor] ?? {}
  return {
    ...activity,
    id,
    key,
    kind: 'action',
    topic: type,
    atMs,
    decisionStep: step,
    // A container receives a signal, but the kubelet has decided to send it.
    component: type === 'signal' ? 'kubelet' : component,
    host,
    objectName: formatObjectKey(trace, key),
    sentence: label,
    ...(detail && { reason: detail }),
    // The other activities continue what a kubelet has begun.
    cause: (type === 'rules' || type === 'scheduling' ? findOrigin(trace, cause)?.id : undefined) ?? -1,
    isBackground: false,
  }
}

/** Each rejected creation gets a new generated name. Its error gets the name of the request, such as `web-5f7-*`. */
function createNameMasker({ actions }: ClusterTrace): (event: SequenceEvent) => SequenceEvent {
  const patterns = new Map(actions.map((action) => [action.generatedName, getName(action)]))
  const mask = (word: string): string => patterns.get(word) ?? word
  return (event) => (event.reason ? { ...event, reason: event.reason.replaceAll(WORD, mask) } : event)
}

/** Lists the changes and the activities of a run, in order. */
export const listSequenceEvents = memoizeByTrace((trace): readonly SequenceEvent[] => {
  const changes = listChanges(trace)
  const activities = trace.activities.map((activity, i) => toEvent(trace, activity, changes.length + i))
  const probeSteps = new Set(activities.flatMap(({ topic, step }) => (topic === 'probe' ? step : [])))
  const others = changes.filter(({ topic, step }) => topic !== 'probe' || !probeSteps.has(step))
  const explainedExits = new Set(changes.flatMap(({ topic, reason, step }) => (topic === 'exit' && reason ? step : [])))
  const omitRepeatedReason = (event: SequenceEvent): SequenceEvent =>
    event.topic === 'signal' && explainedExits.has(event.step) ? { ...event, reason: '' } : event
  const backingOff = new Set<string>()
  // A kubelet finds at each sync that a back-off goes on.
  const isNew = ({ topic, key, container }: SequenceEvent): boolean => {
    const subject = `${key} ${container}`
    if (topic === 'start' || topic === 'pull') backingOff.delete(subject)
    if (topic !== 'back-off') return true
    if (backingOff.has(subject)) return false
    backingOff.add(subject)
    return true
  }
  const skippedRuns = new Set<string>()
  // The CronJob controller finds at each sync that it skips, or puts off, the same run.
  const isNewSkip = ({ key, label, scheduledAtMs }: SequenceEvent): boolean => {
    if (scheduledAtMs === undefined) return true
    const run = `${key} ${label} ${scheduledAtMs}`
    if (skippedRuns.has(run)) return false
    skippedRuns.add(run)
    return true
  }
  const targetLabels = new Map<string, string>()
  // Each replica of the ingress controller follows a pod, and does so for each route to that pod.
  const isNewTargetState = ({ topic, key, label }: SequenceEvent): boolean => {
    if (topic !== 'target') return true
    const isNewLabel = targetLabels.get(key) !== label
    targetLabels.set(key, label)
    return isNewLabel
  }
  // A signal precedes the exit that it causes in the same step.
  const rank = ({ topic }: SequenceEvent): number => (topic === 'signal' ? 0 : 1)
  return [...listRequests(trace, others), ...activities.map(omitRepeatedReason)]
    .sort((a, b) => a.step - b.step || rank(a) - rank(b))
    .filter(isNew)
    .filter(isNewSkip)
    .filter(isNewTargetState)
    .map((event) => markFailure(trace, event))
    .map(createNameMasker(trace))
})
