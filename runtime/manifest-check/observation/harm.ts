/**
 * Finds the harm in one experiment of the manifest check, which is what has gone wrong: stuck workloads, blocked
 * operations, restarts, downtime and failed requests. The rules in ../rules then find the causes. Start with
 * `listHarm`.
 *
 * Three kinds sound alike. `downtime` means that a workload had no serving pod at some time. `failed-requests` means
 * that too many requests to a Service have failed, and `outage` that they still fail at the end.
 */

import { groupBy } from '#actor-model/base/collections'
import type { Namespace } from '#protocol/objects'
import type { ManifestProperty } from '#runtime/cluster/config/check-settings'
import { findServiceByHost } from '#runtime/cluster-state/queries/dependencies'
import { getId, getTemplatePod, selectsPod } from '#runtime/cluster-state/queries/pod-templates'
import { formatRoundedSeconds, getDesiredReplicas } from '../queries/objects.ts'
import { type FactOf, isInformational, listFacts, STAGES, type TestRequest } from './facts.ts'
import {
  type Disturbance,
  ENDPOINT_REMOVAL_LAG_MS,
  type FailedRequests,
  formatChanges,
  isDependencyDown,
  isDown,
  measureDowntimeMs,
  type RequestSummary,
  type WorkloadHistory,
} from './monitor.ts'
import type { Observation } from './observation.ts'
import { listWarningEvents } from './symptoms.ts'
import type { HarmKind } from './types.ts'

interface HarmDetails extends Record<HarmKind, object> {
  stuck: { readonly stuck: FactOf<'stuck'> }
  'failed-hook': { readonly hook: FactOf<'failed-hook'> }
  rejection: Pick<FactOf<'rejection'>, 'fields'>
  'blocked-eviction': { readonly eviction: FactOf<'blocked-eviction'> }
  'undeleted-object': { readonly deletion: FactOf<'undeleted-object'> }
  disturbance: { readonly first: Disturbance }
  downtime: { readonly history: WorkloadHistory }
  outage: { readonly request: TestRequest }
  'failed-requests': { readonly request: TestRequest; readonly first: FailedRequests }
}

export interface HarmSummary {
  readonly property: ManifestProperty
  /** The highest severity that a finding for this harm can have. */
  readonly severity: 'error' | 'warning'
  /** As `Kind/namespace/name`. */
  readonly object: string
  /** The affected workload, where that is another object. */
  readonly workload?: string | undefined
  readonly message: string
  readonly evidence: readonly string[]
  /** Whether the harm occurred during the rollback of an upgrade, when pods and requests are no longer monitored. */
  readonly isRollback?: boolean
}

/** A bad effect that an experiment observed, such as downtime. It says nothing about the cause. */
export type Harm<Kind extends HarmKind = HarmKind> = {
  [Each in Kind]: { readonly kind: Each } & HarmSummary & HarmDetails[Each]
}[Kind]

const DISTURBANCE_NOUNS: Readonly<Record<string, string>> = {
  Restarted: 'restart',
  PreemptionByScheduler: 'preemption',
  TerminationByKubelet: 'eviction',
}

const listUnexpectedDisturbances = ({ disturbances }: WorkloadHistory): Disturbance[] =>
  disturbances.filter(({ reason }) => reason in DISTURBANCE_NOUNS)

/** Lists the workloads that did not become ready again. */
function listStuckWorkloads(observation: Observation): Harm[] {
  const { affected, before, histories } = observation
  const all = listFacts(observation, 'stuck')
  // A control run lets the same time pass without the disruption. A workload that restarts even there is reported only
  // for that run.
  const failsAnyway = (id: string) => all.some((each) => each.id === id && each.stage === 'control-run')
  // If a workload outside the experiment was restarted or evicted, that is reported instead of its being stuck.
  const isDisturbed = (id: string) =>
    !affected.includes(id) &&
    histories.some((each) => each.workload.id === id && listUnexpectedDisturbances(each).length > 0)
  // A new version that also fails in a fresh installation is reported as stuck, even if it has restarted.
  const isBroken = (id: string) =>
    listFacts(before.upgradesTo ?? { facts: [] }, 'stuck').some((each) => each.id === id && each.shortage === undefined)
  return all
    .filter(({ id, stage }) => stage === 'control-run' || !failsAnyway(id))
    .filter(({ id, stage }) => stage === 'control-run' || !isDisturbed(id) || isBroken(id))
    .map((stuck) => {
      const { id, stage, message, evidence } = stuck
      return {
        kind: 'stuck',
        ...STAGES[stage],
        object: id,
        workload: id,
        message,
        evidence,
        stuck,
        isRollback: stage === 'rollback',
      }
    })
}

function describeBlockedEviction(observation: Observation, eviction: FactOf<'blocked-eviction'>) {
  const { pod, workload, budgets, output } = eviction
  const elapsed = formatRoundedSeconds(observation.after.now - observation.before.cluster.now)
  return {
    object: workload?.id ?? getId(pod),
    workload: workload?.id,
    message: `the drain of ${pod.spec.nodeName} is blocked after ${elapsed}: Pod ${pod.metadata.name} cannot be evicted`,
    evidence: [
      ...budgets.map(
        ({ metadata, status }) =>
          `PodDisruptionBudget ${metadata.name} allows ${status?.disruptionsAllowed} disruptions: ${status?.currentHealthy} healthy pods, ${status?.desiredHealthy} required`,
      ),
      ...output,
      ...(budgets.length === 0 ? [`Finalizers: ${pod.metadata.finalizers ?? 'none'}`] : []),
    ],
  }
}

function describeUndeletedObject({ object, elapsedMs, error }: FactOf<'undeleted-object'>) {
  const conditions = object.kind === 'Namespace' ? ((object as Namespace).status?.conditions ?? []) : []
  const { finalizers } = object.metadata
  return {
    object: getId(object),
    message: `${getId(object)} still exists ${formatRoundedSeconds(elapsedMs)} after its deletion`,
    evidence: [
      ...conditions.filter(({ status }) => status === 'True').map(({ type, message }) => `${type}: ${message}`),
      ...(finalizers ? [`Finalizers: ${finalizers.join(', ')}`] : []),
      ...(error ? [error] : []),
    ],
  }
}

/** Lists the failed hooks, rejected objects, blocked evictions and unfinished deletions. */
function listBlockedOperations(observation: Observation): Harm[] {
  const common = { property: 'completes', severity: 'error' } as const
  return observation.facts.flatMap((fact): Harm | [] => {
    switch (fact.type) {
      case 'failed-hook': {
        const { object, message, symptoms, isRollback } = fact
        return {
          kind: fact.type,
          ...common,
          object,
          message,
          evidence: symptoms?.evidence ?? [],
          hook: fact,
          isRollback,
        }
      }
      case 'rejection': {
        const { object, isRollback } = fact
        const message = `the API rejected it during ${observation.description}`
        return {
          kind: fact.type,
          ...common,
          object,
          message,
          evidence: [fact.message, ...(fact.methodAdvice ? [fact.methodAdvice] : [])],
          fields: fact.fields,
          isRollback,
        }
      }
      case 'blocked-eviction':
        return { kind: fact.type, ...common, ...describeBlockedEviction(observation, fact), eviction: fact }
      case 'undeleted-object':
        return { kind: fact.type, ...common, ...describeUndeletedObject(fact), deletion: fact }
      default:
        return []
    }
  })
}

const listCheckedHistories = ({ histories, stopped }: Observation): WorkloadHistory[] =>
  histories.filter(({ workload }) => !stopped.has(workload.id))

/** Lists the workloads whose pods were restarted, evicted by the kubelet, or preempted. */
function listRestartsAndEvictions(observation: Observation): Harm[] {
  const { before, after, description } = observation
  return listCheckedHistories(observation).flatMap((history) => {
    const unexpected = listUnexpectedDisturbances(history)
    const [first] = unexpected
    if (first === undefined) return []
    const noun = `${DISTURBANCE_NOUNS[first.reason]}${unexpected.length === 1 ? '' : 's'}`
    return {
      kind: 'disturbance',
      property: 'unaffected-workloads',
      severity: 'error',
      object: history.workload.id,
      message: `its pods had ${unexpected.length} ${noun} during ${description}`,
      evidence: [
        `Pod ${first.pod.metadata.name}: ${first.message}`,
        ...listWarningEvents(after, history.workload, before.cluster.revision),
      ],
      first,
    }
  })
}

/** Lists the workloads that had no serving pod at some time. */
function listDowntimes(observation: Observation): Harm[] {
  const { after, description, disruption } = observation
  return listCheckedHistories(observation).flatMap((history) => {
    const { workload, log } = history
    const downtimeMs = measureDowntimeMs(history, after.now)
    if (downtimeMs === 0) return []
    const nodes = new Set(workload.pods.map(({ spec }) => spec.nodeName))
    const downtime = `0 of ${getDesiredReplicas(workload)} replicas were ready for ${formatRoundedSeconds(downtimeMs)}`
    return {
      kind: 'downtime',
      property: 'available',
      severity: disruption === 'voluntary' ? 'error' : 'warning',
      object: workload.id,
      message: `${downtime} during ${description}${isDown(history) ? ', and it has not recovered' : ''}`,
      evidence: [`Its pods ran on ${[...nodes].join(', ')}`, ...formatChanges(log)],
      history,
    }
  })
}

/** Describes the failed requests to a Service. For an ongoing outage, the duration is a lower bound. */
export function describeOutage({ sent, failed, spanMs, isOngoing }: RequestSummary, description: string): string {
  const [requests, span] = [`${failed} of ${sent} requests failed`, formatRoundedSeconds(spanMs)]
  return isOngoing
    ? `${requests} after ${description}; not recovered after ${span}`
    : `${requests} over ${span} after ${description}`
}

/** Lists the Services whose requests still fail at the end of the experiment. */
const listOutages = ({ requests, description }: Observation): Harm[] =>
  requests
    .filter(({ request, isOngoing }) => isOngoing && !isInformational(request))
    .map((summary) => ({
      kind: 'outage',
      property: 'recovers',
      severity: 'error',
      object: summary.request.service,
      workload: summary.outages.at(-1)?.workload?.id ?? summary.request.backends[0],
      message: describeOutage(summary, description),
      evidence: summary.outages.slice(-1).map(({ reason }) => reason),
      request: summary.request,
    }))

/** Whether a Service that the failed requests depended on had an outage or downtime of its own at that time. */
function isExplainedByDependency(
  { after, histories, requests }: Observation,
  request: TestRequest,
  outage: FailedRequests,
): boolean {
  if (!isDependencyDown(outage)) return false
  const calls = outage.dependency?.calls ?? []
  // A request fails some time after it is sent, and nodes learn late of a change to the endpoints.
  const marginMs = Number(request.options.timeout) + ENDPOINT_REMOVAL_LAG_MS
  const overlaps = (startMs: number, endMs: number) =>
    startMs <= outage.endMs + marginMs && endMs >= outage.startMs - marginMs
  const wasDown = ({ ready }: WorkloadHistory) =>
    ready.some(([atMs, count], i) => count === 0 && overlaps(atMs, ready[i + 1]?.[0] ?? after.now))
  // Only a shorter chain of calls is nearer to the cause, so the members of a cycle do not excuse each other.
  const isCause = ({ dependency, startMs, endMs }: FailedRequests) =>
    (dependency?.calls.length ?? 0) < calls.length && overlaps(startMs, endMs)
  return calls.some(({ workload: caller, destination }) => {
    const service = findServiceByHost(destination.replace(/:.*/, ''), caller.split('/')[1], after.get('services'))
    const providers = histories.filter(
      ({ workload }) => service && selectsPod(service, getTemplatePod(workload.object)),
    )
    // An address without a running workload was down from the start, which other rules report.
    if (service === undefined || providers.every(wasDown)) return true
    return requests.some((each) => each.request.service === getId(service) && each.outages.some(isCause))
  })
}

/** Lists the failed requests, grouped by workload and by whether the receiving pod was starting or stopping. */
function listFailedRequests(observation: Observation): Harm[] {
  const { requests, description, before } = observation
  const { maxFailedRequests = 0 } = before.settings
  return requests.flatMap(({ request, sent, failed, outages }) => {
    if (isInformational(request) || failed <= maxFailedRequests) return []
    const judged = outages
      .filter((outage) => !isExplainedByDependency(observation, request, outage))
      .filter(({ workload }) => !request.backendsWithoutPort.includes(workload?.id ?? ''))
    return groupBy(judged, ({ workload, change }) => `${workload?.id} ${change?.isStart}`).map((group): Harm => {
      const [first] = group
      const count = group.reduce((sum, each) => sum + each.failed, 0)
      const failure = { atMs: first.startMs, text: `${first.failed} failed: ${first.reason}` }
      return {
        kind: 'failed-requests',
        property: 'no-failed-requests',
        severity: 'error',
        object: first.workload?.id ?? request.service,
        message: `${count} of ${sent} requests to ${request.service} failed during ${description}`,
        evidence: formatChanges([...(first.change ? [first.change] : []), failure]),
        request,
        first,
      }
    })
  })
}

/** Each kind of harm can lead to those after it: a stuck workload has downtime, and downtime fails requests. */
const HARM_DETECTORS = [
  listStuckWorkloads,
  listBlockedOperations,
  listRestartsAndEvictions,
  listDowntimes,
  listOutages,
  listFailedRequests,
]

/** Lists what went wrong, with each harm before those that it can lead to. */
export const listHarm = (observation: Observation): Harm[] =>
  HARM_DETECTORS.flatMap((list) => list(observation)).filter(
    ({ kind }) => !observation.tolerated.some((each) => each === kind),
  )
