/**
 * Chooses the events of a run that its sequence diagram draws: decisions, failures and outcomes. Bookkeeping, such as
 * the update of a ReplicaSet's status, is usually drawn only if it has caused a drawn decision of another component.
 * That is why `selectEvents` goes through the events backwards.
 */
import { groupBy } from '#actor-model/base/collections'
import type { Autoscaler } from '#api/printers/autoscaler-row'
import type { ApiObject, Pod } from '#protocol/objects'
import { findWorkloadKey } from '../../application/workloads.ts'
import { isReleaseKey, listChanges } from '../../changes/changes.ts'
import { getBoxAddress } from '../../summaries/processes.ts'
import type { ClusterTrace } from '../../trace/trace.ts'
import { API_SERVER } from './lanes.ts'
import { collectNodeRoutine } from './node-routine.ts'
import {
  getResource,
  isAboutAutoscaler,
  isAboutBudget,
  isAboutLease,
  isAboutPod,
  isAboutWorkload,
  isInDeletedNamespace,
  isIntervention,
  listConditions,
  readPreviousSubject,
  readSubject,
  usesRecreate,
} from './subjects.ts'
import type { SequenceEvent } from './types.ts'

/** A pull or a stop that takes longer than this explains a wait. */
const MAX_PROMPT_MS = 1_500
/** If a readiness probe goes on failing for longer than this, its error is drawn. */
const MAX_START_UP_MS = 30_000
/** These repeat what an EndpointSlice, a Service or a pod template says. */
const COPIES = new Set(['endpoints', 'controllerrevisions.apps', 'ipaddresses.networking.k8s.io'])
/** The API servers keep their own addresses in this Service. */
const API_SERVICE_KEYS = new Set(['services/default/kubernetes', 'endpointslices.discovery.k8s.io/default/kubernetes'])
const AUTOSCALER_STATUS_KEY = 'configmaps/kube-system/cluster-autoscaler-status'
const USER_COMPONENTS = new Set(['kubectl', 'helm', 'container'])

/** Whether a write comes from a command or from the user's own code. */
function isUserWrite(trace: ClusterTrace, { kind, component, host, decisionStep }: SequenceEvent): boolean {
  if (kind !== 'write') return false
  const actor = trace.actors[trace.steps[decisionStep]?.actor ?? -1]
  if (actor === undefined || host === '' || USER_COMPONENTS.has(component)) return true
  const isUserController = getBoxAddress(actor) !== actor.process
  return isUserController || actor.isSpawned === true
}

/** Collects the pulls that end promptly, apart from a pod's first that fails, and the exits that promptly follow a signal. */
function collectPromptEvents(events: readonly SequenceEvent[]): Set<SequenceEvent> {
  const prompt = new Set<SequenceEvent>()
  const starts = new Map<string, SequenceEvent>()
  const failing = new Set<string>()
  for (const event of events) {
    const { topic, call, key, container, atMs } = event
    const subject = `${key} ${container}`
    if (call === 'PullImage' || topic === 'signal') starts.set(subject, event)
    const start = starts.get(subject)
    if (start === undefined || atMs - start.atMs > MAX_PROMPT_MS) continue
    if (topic === 'pull' && event.isFailure && !failing.has(key)) failing.add(key)
    else if (topic === 'pull') prompt.add(start)
    if (topic === 'exit') prompt.add(event)
  }
  return prompt
}

/** Collects the readiness probes that fail while a program starts up. The wait for the probe that passes tells of them. */
function collectEarlyProbes(events: readonly SequenceEvent[]): Set<SequenceEvent> {
  const early = new Set<SequenceEvent>()
  const passedAtMs = new Map<string, number>()
  for (const event of events.toReversed()) {
    const { topic, key, container, atMs, probe, isFailure } = event
    const subject = `${key} ${container}`
    if (topic === 'start') passedAtMs.delete(subject)
    if (topic === 'probe' && probe === 'readiness' && !isFailure) passedAtMs.set(subject, atMs)
    if (event.isStillUnready && (passedAtMs.get(subject) ?? Infinity) - atMs <= MAX_START_UP_MS) early.add(event)
  }
  return early
}

function isRoutineAction({ topic, call }: SequenceEvent): boolean {
  return call === 'RunPodSandbox' || ['scheduling', 'kill', 'back-off', 'pull', 'probe'].includes(topic)
}

/** An autoscaler reports every measurement. What matters is its replicas, their limits, and the side of the target. */
function summarizeAutoscaler(object: ApiObject | undefined): string {
  const { spec, status } = (object ?? {}) as Partial<Autoscaler>
  const reasons = listConditions(object).map(({ reason }) => reason)
  const isAboveTarget = spec?.metrics?.some(({ resource }, i) => {
    const utilization = status?.currentMetrics?.[i]?.resource?.current.averageUtilization ?? 0
    return utilization > (resource?.target.averageUtilization ?? Infinity)
  })
  return [status?.desiredReplicas, isAboveTarget, ...reasons].join()
}

/** Collects the rules that a routine write has changed without changing where they lead. */
function collectRepeatedRules(trace: ClusterTrace, events: readonly SequenceEvent[]): Set<SequenceEvent> {
  const routes = new Map<string, string>()
  const repeated = new Set<SequenceEvent>()
  for (const event of events.filter(({ topic }) => topic === 'rules')) {
    const subject = `${event.host} ${event.key}`
    const route = `${event.endpointIps} ${event.reason}`
    if (routes.get(subject) === route && listChanges(trace)[event.cause]?.isBackground) repeated.add(event)
    routes.set(subject, route)
  }
  return repeated
}

/** The namespace controller deletes an Endpoints object before its Service, and another controller tries to restore it. */
const isFutileCopy = (trace: ClusterTrace, event: SequenceEvent): boolean =>
  COPIES.has(getResource(event)) && event.verb === 'create' && isInDeletedNamespace(trace, event)

function isBookkeeping(trace: ClusterTrace, event: SequenceEvent): boolean {
  const { topic, condition } = event
  const resource = getResource(event)
  if (COPIES.has(resource) || topic === 'metadata' || event.key === AUTOSCALER_STATUS_KEY) return true
  // An API server's Lease only announces its identity.
  if (isAboutLease(event)) return event.component === API_SERVER
  if (topic !== 'status' && topic !== 'readiness') return false
  if (isAboutWorkload(event)) return true
  if (isAboutPod(event)) return topic === 'status' ? !event.reason : condition?.status === 'False'
  if (isAboutAutoscaler(event))
    return summarizeAutoscaler(readSubject(trace, event)) === summarizeAutoscaler(readPreviousSubject(trace, event))
  return resource === 'resourcequotas' || resource === 'persistentvolumes'
}

/**
 * Collects the last report before each command or fault: of a Job, and of a workload that has been edited or has
 * reported a failure.
 */
function collectOutcomes(events: readonly SequenceEvent[]): Set<SequenceEvent> {
  const followed = new Set<string>()
  const outcomes = new Map<string, SequenceEvent>()
  let section = 0
  for (const event of events) {
    if (isIntervention(event)) section++
    if (!isAboutWorkload(event)) continue
    const { key, isUserEdit, isFailure, readyCount, condition } = event
    if (isUserEdit || isFailure || getResource(event) === 'jobs.batch') followed.add(key)
    if (followed.has(key) && (readyCount ?? condition) !== undefined) outcomes.set(`${section} ${key}`, event)
  }
  return new Set(outcomes.values())
}

/**
 * Lists the last count of ready pods of each workload that has a count among the selected events, so that a sequence
 * never ends on a count that is out of date. The same holds for the rows between two commands or faults.
 */
function listLastCounts(events: readonly SequenceEvent[], selected: ReadonlySet<SequenceEvent>): SequenceEvent[] {
  const counted = new Set<string>()
  const lastCounts = new Map<string, SequenceEvent>()
  let section = 0
  for (const event of events) {
    if (isIntervention(event)) section++
    // The row of the condition Progressing has the count too.
    const hasCount = event.readyCount !== undefined || event.condition?.type === 'Progressing'
    if (!hasCount || !isAboutWorkload(event)) continue
    for (const scope of [event.key, `${section} ${event.key}`]) {
      if (selected.has(event)) counted.add(scope)
      if (counted.has(scope) && event.readyCount !== undefined) lastCounts.set(scope, event)
    }
  }
  return [...lastCounts.values()]
}

/** Lists the count of ready pods before each selected drop that the last selected count does not lead up to. */
function listRecoveries(events: readonly SequenceEvent[], selected: ReadonlySet<SequenceEvent>): SequenceEvent[] {
  const counts = events.filter((event) => event.readyCount !== undefined && isAboutWorkload(event))
  return groupBy(counts, ({ key }) => key).flatMap((series) =>
    series.filter((event, i) => {
      const next = series[i + 1]
      if (next === undefined || !selected.has(next)) return false
      const getCount = ({ readyCount }: SequenceEvent): number => readyCount?.after ?? 0
      const lastDrawn = series.slice(0, i).findLast((earlier) => selected.has(earlier))
      return lastDrawn !== undefined && getCount(event) > Math.max(getCount(next), getCount(lastDrawn))
    }),
  )
}

/** Helm saves its record after each hook, without changing the status of the release. */
function isReleaseProgress(trace: ClusterTrace, event: SequenceEvent): boolean {
  if (event.component !== 'helm' || event.topic !== 'spec' || !isReleaseKey(event.key)) return false
  const getStatus = (secret: ApiObject | undefined) => secret?.metadata.labels?.['status']
  return getStatus(readSubject(trace, event)) === getStatus(readPreviousSubject(trace, event))
}

/**
 * Collects the routine events that a decision depends on, although they are not its recorded cause: the attempt that
 * leads to a preemption, and the ends of the pods for which the strategy Recreate waits.
 */
function collectPreconditions(trace: ClusterTrace, events: readonly SequenceEvent[]): Set<SequenceEvent> {
  const attempts = new Map<string, SequenceEvent>()
  const preconditions = new Set<SequenceEvent>()
  for (const event of events.filter(isAboutPod)) {
    const { topic, key, step, condition, phase } = event
    if (topic === 'scheduling') attempts.set(key, event)
    if (condition?.type === 'PodScheduled' && (readSubject(trace, event) as Pod).status?.nominatedNodeName)
      preconditions.add(attempts.get(key) ?? event)
    const hasEnded = phase === 'Succeeded' || phase === 'Failed'
    if (hasEnded && usesRecreate(trace, { key: findWorkloadKey(trace, key, step), step })) preconditions.add(event)
  }
  return preconditions
}

/** @param isRequested Whether the filter or a note names an event, which is then drawn even if it is routine. */
export function selectEvents(
  trace: ClusterTrace,
  events: readonly SequenceEvent[],
  isRequested: (event: SequenceEvent) => boolean,
): Set<SequenceEvent> {
  const prompt = collectPromptEvents(events)
  const earlyProbes = collectEarlyProbes(events)
  const repeatedRules = collectRepeatedRules(trace, events)
  const outcomes = collectOutcomes(events)
  const preconditions = collectPreconditions(trace, events)
  const nodeRoutine = collectNodeRoutine(trace, events)
  const identify = ({ component, key }: SequenceEvent): string => `${component} ${key}`
  const explainedDeletions = new Set(events.filter(({ topic, reason }) => topic === 'delete' && reason).map(identify))
  /** By change, the components whose drawn decisions it caused. */
  const deciders = new Map<number, Set<string>>()
  const isDrawn = (event: SequenceEvent): boolean => {
    // Kubernetes has no request that sets a load, so the banner of the command stands alone.
    if (event.isUserEdit && listChanges(trace)[event.cause]?.isLoad) return false
    if (isRequested(event) || preconditions.has(event)) return true
    if (nodeRoutine.has(event) || earlyProbes.has(event) || isFutileCopy(trace, event)) return false
    if (event.isBackground || event.isBelowThreshold || isReleaseProgress(trace, event)) return false
    if (event.condition?.type === 'DisruptionTarget' && explainedDeletions.has(identify(event))) return false
    if (event.isFailure || outcomes.has(event) || isUserWrite(trace, event)) return true
    if (API_SERVICE_KEYS.has(event.key) || repeatedRules.has(event)) return false
    if (event.kind !== 'write') return !isRoutineAction(event) && !prompt.has(event)
    const isCause = [...(deciders.get(event.id) ?? [])].some((component) => component !== event.component)
    return isCause || !isBookkeeping(trace, event)
  }
  const selected = new Set<SequenceEvent>()
  for (const event of events.toReversed()) {
    if (!isDrawn(event)) continue
    selected.add(event)
    const isCount = event.readyCount !== undefined || (isAboutBudget(event) && event.topic === 'status')
    const isDecision = event.topic !== 'rules' && (!isCount || isRequested(event))
    if (isDecision) deciders.set(event.cause, (deciders.get(event.cause) ?? new Set<string>()).add(event.component))
  }
  return new Set([...selected, ...listLastCounts(events, selected), ...listRecoveries(events, selected)])
}
