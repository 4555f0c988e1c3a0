/** Selects decisions, failures and outcomes. Bookkeeping is drawn only if another component decides on it. */
import type { Autoscaler } from '#api/printers/autoscaler-row'
import type { ApiObject } from '#protocol/objects'
import { getBoxAddress } from '../../summaries/processes.ts'
import type { ClusterTrace } from '../../trace/trace.ts'
import { API_SERVER } from './lanes.ts'
import {
  getResource,
  isAboutPod,
  isAboutWorkload,
  isIntervention,
  listConditions,
  readPreviousSubject,
  readSubject,
} from './subjects.ts'
import type { SequenceEvent } from './types.ts'

/** A pull or a stop that takes longer than this explains a wait. */
const MAX_PROMPT_MS = 1_500
/** These repeat what an EndpointSlice, a Service or a pod template says. */
const COPIES = new Set(['endpoints', 'controllerrevisions.apps', 'ipaddresses.networking.k8s.io'])
const USER_COMPONENTS = new Set(['kubectl', 'helm', 'container'])

/** Whether a write comes from a command or from the user's own code. */
function isUserWrite(trace: ClusterTrace, { kind, component, host, decisionStep }: SequenceEvent): boolean {
  if (kind !== 'write') return false
  const actor = trace.actors[trace.steps[decisionStep]?.actor ?? -1]
  if (actor === undefined || host === '' || USER_COMPONENTS.has(component)) return true
  const isUserController = getBoxAddress(actor) !== actor.process
  return isUserController || actor.isSpawned === true
}

/** Collects the pulls that end promptly, and the exits that promptly follow a signal. */
function collectPromptEvents(events: readonly SequenceEvent[]): Set<SequenceEvent> {
  const prompt = new Set<SequenceEvent>()
  const starts = new Map<string, SequenceEvent>()
  for (const event of events) {
    const { topic, call, key, container, atMs } = event
    const subject = `${key} ${container}`
    if (call === 'PullImage' || topic === 'signal') starts.set(subject, event)
    const start = starts.get(subject)
    if (start === undefined || atMs - start.atMs > MAX_PROMPT_MS) continue
    if (topic === 'pull') prompt.add(start)
    if (topic === 'exit') prompt.add(event)
  }
  return prompt
}

function isRoutineAction({ topic, call }: SequenceEvent): boolean {
  return call === 'RunPodSandbox' || ['scheduling', 'kill', 'back-off', 'pull', 'probe'].includes(topic)
}

/** An autoscaler reports every new measurement, but decides only on its replicas and on what limits them. */
function summarizeAutoscaler(object: ApiObject | undefined): string {
  const reasons = listConditions(object).map(({ reason }) => reason)
  return [(object as Autoscaler | undefined)?.status?.desiredReplicas, ...reasons].join()
}

function isBookkeeping(trace: ClusterTrace, event: SequenceEvent): boolean {
  const { topic, condition } = event
  const resource = getResource(event)
  if (COPIES.has(resource) || topic === 'metadata') return true
  // An API server's Lease only announces its identity.
  if (resource === 'leases.coordination.k8s.io') return event.component === API_SERVER
  if (topic !== 'status' && topic !== 'readiness') return false
  if (isAboutWorkload(event)) return true
  if (isAboutPod(event)) return topic === 'status' ? !event.reason : condition?.status === 'False'
  if (resource === 'horizontalpodautoscalers.autoscaling')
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

/** @param isRequested Whether the filter or a note names an event, which is then drawn even if it is routine. */
export function selectEvents(
  trace: ClusterTrace,
  events: readonly SequenceEvent[],
  isRequested: (event: SequenceEvent) => boolean,
): Set<SequenceEvent> {
  const prompt = collectPromptEvents(events)
  const outcomes = collectOutcomes(events)
  /** By change, the components whose drawn decisions it caused. */
  const deciders = new Map<number, Set<string>>()
  const isDrawn = (event: SequenceEvent): boolean => {
    if (isRequested(event)) return true
    if (event.isBackground || event.isBelowThreshold) return false
    if (event.isFailure || outcomes.has(event) || isUserWrite(trace, event)) return true
    if (event.kind !== 'write') return !isRoutineAction(event) && !prompt.has(event)
    const isCause = [...(deciders.get(event.id) ?? [])].some((component) => component !== event.component)
    return isCause || !isBookkeeping(trace, event)
  }
  const selected = new Set<SequenceEvent>()
  for (const event of events.toReversed()) {
    if (!isDrawn(event)) continue
    selected.add(event)
    const isDecision = event.topic !== 'rules' && (event.readyCount === undefined || isRequested(event))
    if (isDecision) deciders.set(event.cause, (deciders.get(event.cause) ?? new Set<string>()).add(event.component))
  }
  return selected
}
