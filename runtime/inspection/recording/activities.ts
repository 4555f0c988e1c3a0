/**
 * Recognizes the work that lies between two changes: scheduling, CRI calls, hooks, signals, failed probes and
 * reconciles, back-off, proxy rules, the delays of routes, the health checks of load balancers, skipped runs and
 * warnings. Sequence diagrams show it. Chains of causes do not, because it is a means and never a cause.
 */

import { deepEqual } from '#base/collections/equality'
import { formatDuration } from '#base/time/duration'
import { ROUTE_CONTROLLERS } from '#machines/addons/ingress/controllers/index'
import { describeAddDelay, describeRemoveDelay } from '#machines/addons/ingress/controllers/messages'
import type { RouteTargetInput, routeTargetMachine, TargetHealth } from '#machines/addons/ingress/targets/route-target'
import type { CloudLoadBalancerContext } from '#machines/cloud/provider/load-balancer'
import type { containerMachine } from '#machines/container/container'
import type { NodeFitExplanation } from '#machines/control-plane/kube-scheduler/explain'
import type { SchedulerContext } from '#machines/control-plane/kube-scheduler/scheduling-cycle'
import type { NodeNetwork } from '#machines/node/kube-proxy/forward'
import type { ServicePortInfo } from '#machines/node/kube-proxy/rules'
import type { containerKillerMachine } from '#machines/node/kubelet/container-killer'
import { getContainerByName } from '#machines/node/kubelet/pod/runtime-state'
import {
  findRestartBackoff,
  getPostStartHook,
  getStartingContainerName,
} from '#machines/node/kubelet/pod/start-container'
import type { PodWorkerContext } from '#machines/node/kubelet/pod/worker'
import type { podWorkerMachine } from '#machines/node/kubelet/pod-worker'
import { getProbeSpec, type ProbeState } from '#machines/node/kubelet/probe/probe-state'
import type { ApiRequest, ApiResponse } from '#protocol/api'
import type { RecordEventMessage } from '#protocol/cache'
import type { CriRequest } from '#protocol/cri'
import type { ContainerKillerInput, ImagePullRequest, ProbeResultUpdate, ProbeWorkerInput } from '#protocol/kubelet'
import type { ApiObject, core } from '#protocol/objects'
import { hasEntered } from '#protocol/states'
import type { ContainerExited, ContainerInput } from '#protocol/workload'
import type { ActorStepSnapshots, TraceRecord } from '#runtime/actor-system/observation/trace'
import { explainAttempt, findSchedulingDecision } from '#runtime/cluster-state/queries/explain-scheduling'
import type { TracedActivity } from '../trace/trace.ts'
import { findSentEvent, getPodKey, ROUTINE_ERROR_CODES } from './actions.ts'
import { listSkippedRuns } from './skipped-runs.ts'

type Activity = Omit<TracedActivity, 'step'>

/** The result for each node has to be computed again, and has to fit in a row. */
const MAX_EXPLAINED_NODES = 5

/** These Events tell why a pod or a claim waits, which its status does not. */
const WAIT_WARNINGS = new Set(['FailedAttachVolume', 'FailedMount', 'FailedCreatePodSandBox', 'ProvisioningFailed'])

/** @param findPodKey Returns the object key of the pod with a UID. */
export function listActivities(
  record: TraceRecord,
  snapshots: ActorStepSnapshots,
  findPodKey: (uid: string) => string | undefined,
  epochMs: number,
): Activity[] {
  return [...listMachineActivities(record, snapshots, findPodKey, epochMs), ...listWaitWarnings(record)]
}

function listWaitWarnings(record: TraceRecord): Activity[] {
  return listEvents(record).flatMap(({ reason, message, involvedObject: { kind, namespace, name } }): Activity[] => {
    if (!WAIT_WARNINGS.has(reason)) return []
    const key = `${kind === 'Pod' ? 'pods' : 'persistentvolumeclaims'}/${namespace}/${name}`
    return [{ type: 'warning', key, label: reason, detail: message, isFailure: true }]
  })
}

function listMachineActivities(
  record: TraceRecord,
  snapshots: ActorStepSnapshots,
  findPodKey: (uid: string) => string | undefined,
  epochMs: number,
): Activity[] {
  const { before, after } = snapshots
  if (after === undefined) return []
  const { context } = after
  switch (record.machine) {
    case 'scheduler':
      return listScheduling(record, before?.context as SchedulerContext, epochMs)
    case 'container':
      return listSignals(record, context as ContainerInput, findPodKey((context as ContainerInput).podUid))
    case 'container-killer':
      return listPreStopHook(record, context as ContainerKillerInput)
    case 'pod-worker':
      return [
        ...listStartActivities(record, context as PodWorkerContext),
        ...listCriCalls(record, context as PodWorkerContext),
      ]
    case 'probe-worker':
      return listFailedProbe(record, context as ProbeWorkerInput & ProbeState)
    case 'cronjob': {
      const isForbidden = listEvents(record).some(({ reason }) => reason === 'JobAlreadyActive')
      return listSkippedRuns(record, snapshots, isForbidden)
    }
    case 'route-target':
      return listTargetDelays(record, context as RouteTargetInput, before?.value === 'checking')
    case 'cloud-load-balancer':
      return before === undefined
        ? []
        : listHealthCheckResults(before.context as CloudLoadBalancerContext, context as CloudLoadBalancerContext)
    case 'netfilter':
      return before === undefined ? [] : listRuleChanges(before.context as NodeNetwork, context as NodeNetwork)
    default:
      return listReconcileErrors(record, before?.context)
  }
}

function describeNodeFit({ node, filter, total }: NodeFitExplanation): string {
  const rejection = Object.values(filter).find((status) => status !== 'passed')
  if (rejection !== undefined) return `${node}: ${rejection.reasons.join(', ')}`
  return total === undefined ? `${node} fits` : `${node} scores ${total}`
}

function listScheduling(record: TraceRecord, state: SchedulerContext, epochMs: number): Activity[] {
  const decision = findSchedulingDecision(record, () => state)
  if (decision === undefined) return []
  const key = getPodKey(decision.pod)
  const label = decision.node === undefined ? 'find no node' : 'filter and score nodes'
  if (state.cache.nodes.size > MAX_EXPLAINED_NODES) return [{ type: 'scheduling', key, label }]
  const { nodes, best } = explainAttempt(decision, epochMs)
  // An extender can overrule the plugins.
  const isDecisive = decision.node === undefined ? !nodes.some(({ fits }) => fits) : best.includes(decision.node)
  const isExplained =
    isDecisive && nodes.every(({ fits, filter }) => fits || Object.values(filter).some((status) => status !== 'passed'))
  // The chosen node comes first, because a long row loses its end.
  const ordered = nodes.toSorted((a, b) => Number(b.node === decision.node) - Number(a.node === decision.node))
  return [{ type: 'scheduling', key, label, detail: isExplained ? ordered.map(describeNodeFit).join('; ') : undefined }]
}

function listSignals(record: TraceRecord, { config }: ContainerInput, key: string | undefined): Activity[] {
  if (key === undefined) return []
  const container = config.metadata.name
  const { type, graceMs } = record.event as { readonly type: string; readonly graceMs?: number }
  const hasExited = findSentEvent<ContainerExited>(record, 'container.exited') !== undefined
  const isStop = type === 'container.stop'
  const isGraceOver = isStop ? graceMs === 0 : type.startsWith('xstate.after.grace period')
  if (hasExited && isGraceOver)
    return [{ type: 'signal', key, container, label: 'SIGKILL', detail: 'the grace period is over', isFailure: true }]
  return hasEntered<typeof containerMachine>(record, 'stopping') || (isStop && hasExited)
    ? [{ type: 'signal', key, container, label: 'SIGTERM' }]
    : []
}

/** A command may hold a credential, so only its kind is named. */
function describeHook({ sleep, httpGet }: core.LifecycleHandler = {}): string {
  if (sleep !== undefined) return `sleep ${sleep.seconds}s`
  return httpGet === undefined ? 'exec' : `GET ${httpGet.path ?? '/'}`
}

const findEvent = (record: TraceRecord) => findSentEvent<RecordEventMessage>(record, 'event.record')

const listEvents = ({ effects }: TraceRecord): RecordEventMessage[] =>
  effects.flatMap((effect) =>
    'event' in effect && effect.event.type === 'event.record' ? (effect.event as RecordEventMessage) : [],
  )

/** For example `update certificates/status shop`. */
function formatRequest({ verb, resource, subresource, name, body }: ApiRequest): string {
  const path = [resource.split('.')[0], subresource].filter(Boolean).join('/')
  return [verb, path, name || (body as Partial<ApiObject> | undefined)?.metadata?.name].filter(Boolean).join(' ')
}

/** The error of a user's controller need not come from a request, so no change may show it. */
function listReconcileErrors(record: TraceRecord, before: unknown): Activity[] {
  const error = listEvents(record).find(({ reason }) => reason === 'ReconcileError')
  if (error === undefined) return []
  const { apiVersion = '', kind = '', namespace = '', name = '' } = error.involvedObject
  const reconciled = { group: apiVersion.split('/').at(-2) ?? '', kind, namespace, name }
  const code = record.event.type === 'api.response' ? (record.event as ApiResponse).code : 0
  const { progress } = (before ?? {}) as { readonly progress?: { readonly request?: ApiRequest } }
  // Such a request has no row, so the error would seem to belong to the write in the row above.
  const request = ROUTINE_ERROR_CODES.has(code) ? progress?.request : undefined
  const prefix = request === undefined ? '' : `its request "${formatRequest(request)}" got the response ${code}; `
  const label = 'reconcile failed and is queued again'
  return [{ type: 'reconcile', key: '', reconciled, label, detail: prefix + error.message, isFailure: true }]
}

function listPreStopHook(record: TraceRecord, { pod, name }: ContainerKillerInput): Activity[] {
  const hook = { type: 'hook', key: getPodKey(pod), container: name } as const
  if (findEvent(record)?.reason === 'FailedPreStopHook')
    return [{ ...hook, label: 'preStop hook failed', isFailure: true }]
  if (!hasEntered<typeof containerKillerMachine>(record, 'runningHook')) return []
  return [{ ...hook, label: `preStop hook: ${describeHook(getContainerByName(pod, name).lifecycle?.preStop)}` }]
}

function listStartActivities(record: TraceRecord, context: PodWorkerContext): Activity[] {
  const key = getPodKey(context.pod)
  const hasStartedHook = hasEntered<typeof podWorkerMachine>(record, 'syncing.startingContainer.runningHook')
  const setbacks = listEvents(record).flatMap(({ kind, reason, involvedObject }): Activity[] => {
    const container = /\{(.*)\}/.exec(involvedObject.fieldPath ?? '')?.[1] ?? ''
    if (reason === 'FailedPostStartHook')
      return [{ type: 'hook', key, container, label: 'postStart hook failed', isFailure: true }]
    if (reason !== 'BackOff') return []
    // Only the back-off of a restart is a warning.
    if (kind === 'Normal') return [{ type: 'back-off', key, label: 'back off before the next pull' }]
    const wait = formatDuration(findRestartBackoff(context, container)?.ms ?? 0)
    return [{ type: 'back-off', key, container, label: `back off ${wait} before the restart` }]
  })
  if (!hasStartedHook) return setbacks
  const label = `postStart hook: ${describeHook(getPostStartHook(context))}`
  return [...setbacks, { type: 'hook', key, container: getStartingContainerName(context), label }]
}

function listCriCalls(record: TraceRecord, { pod }: PodWorkerContext): Activity[] {
  const activity = { type: 'cri', key: getPodKey(pod) } as const
  // The kubelet's image puller makes this call, but only the worker knows the pod.
  const pull = findSentEvent<ImagePullRequest>(record, 'image.pullRequest')
  if (pull !== undefined) return [{ ...activity, call: 'PullImage', label: `pull ${pull.image}` }]
  const call = findSentEvent<CriRequest>(record, 'cri.request')?.call
  return call === 'RunPodSandbox' ? [{ ...activity, call, label: 'create pod sandbox' }] : []
}

/** The failures after the threshold change nothing, and are left out. */
function listFailedProbe(record: TraceRecord, context: ProbeWorkerInput & ProbeState): Activity[] {
  const [, detail] = /^\w+ probe failed: (.*)/.exec(findEvent(record)?.message ?? '') ?? []
  if (detail === undefined) return []
  const { failureThreshold = 3 } = getProbeSpec(context)
  const isReported = findSentEvent<ProbeResultUpdate>(record, 'probe.result') !== undefined
  const count = isReported ? failureThreshold : context.consecutiveResults
  if (count > failureThreshold) return []
  // Each sync of a pod probes a container that is not ready, so these failures do not keep to the period.
  const isStillUnready = context.kind === 'readiness' && !isReported && context.reportedResult === 'failure'
  const label = `${context.kind} probe failed (${isStillUnready ? 'still not ready' : `${count} of ${failureThreshold}`})`
  const probe = { type: 'probe', key: getPodKey(context.pod), container: context.container.name } as const
  return [{ ...probe, label, detail, isFailure: true, isBelowThreshold: count < failureThreshold, isStillUnready }]
}

/** Lists the start and the end of a delay with which the controller of a route follows a pod. */
function listTargetDelays(
  record: TraceRecord,
  { controller: id, endpoint, addAfterMs, removeAfterMs, failure }: RouteTargetInput & TargetHealth,
  wasUnchecked: boolean,
): Activity[] {
  if (!endpoint.target?.startsWith('Pod/')) return []
  const controller = { ...ROUTE_CONTROLLERS[id], addAfterMs, removeAfterMs }
  const activity = { type: 'target', key: endpoint.target.replace('Pod/', 'pods/') } as const
  if (addAfterMs > 0 && hasEntered<typeof routeTargetMachine>(record, 'adding'))
    return [
      { ...activity, label: 'gets no requests yet', detail: `${controller.name} ${describeAddDelay(controller)}` },
    ]
  if (removeAfterMs > 0 && hasEntered<typeof routeTargetMachine>(record, 'removing'))
    return [
      { ...activity, label: 'still gets requests', detail: `${controller.name} ${describeRemoveDelay(controller)}` },
    ]
  if (hasEntered<typeof routeTargetMachine>(record, 'unhealthy'))
    return [{ ...activity, label: 'fails the health check', detail: failure?.reason }]
  const { type } = record.event
  const hasWaited =
    type === 'check.result' ? addAfterMs > 0 || !wasUnchecked : type.startsWith('xstate.after.add delay')
  if (hasWaited && hasEntered<typeof routeTargetMachine>(record, 'inUse'))
    return [{ ...activity, label: 'now gets requests' }]
  const hasEndedDelay = removeAfterMs > 0 && type.startsWith('xstate.after.remove delay')
  return hasEndedDelay ? [{ ...activity, label: 'gets no more requests' }] : []
}

/** Lists the nodes that a cloud load balancer's health checks take out of its rotation, or into it. */
function listHealthCheckResults(before: CloudLoadBalancerContext, after: CloudLoadBalancerContext): Activity[] {
  if (before.targets === after.targets) return []
  const { service, configuration } = after.spec
  const { port, intervalMs, unhealthyThreshold, healthyThreshold } = configuration.healthCheck
  const key = `services/${service.metadata?.namespace}/${service.metadata?.name}`
  const describeChecks = (count: number, result: string): string =>
    count === 1
      ? `a health check of port ${port} ${result}`
      : `${count} health checks of port ${port} ${result}, ${formatDuration(intervalMs)} apart`
  const previousHealth = new Map(before.targets.map(({ name, health }) => [name, health]))
  const isFirstRound = before.probeCount <= before.targets.length
  const endsOutage = !isFirstRound && !hasHealthyTarget(before)
  const note = configuration.failsOpen && !hasHealthyTarget(after) ? '; no node is healthy, so all get traffic' : ''
  return after.targets.flatMap(({ name, health }): Activity[] => {
    const previous = previousHealth.get(name) ?? 'initial'
    const isRoutine = previous === 'initial' && health === 'healthy' && !endsOutage
    if (health === previous || isRoutine) return []
    const activity = { type: 'health-check', key, node: name, label: health } as const
    // With the policy `Local`, it is normal that a new node without a pod fails its first check.
    if (previous === 'initial')
      return [{ ...activity, detail: describeChecks(1, health === 'healthy' ? 'passed' : 'failed') }]
    if (health === 'healthy') return [{ ...activity, detail: describeChecks(healthyThreshold, 'passed') }]
    return [{ ...activity, detail: describeChecks(unhealthyThreshold, 'failed') + note, isFailure: true }]
  })
}

const hasHealthyTarget = ({ targets }: CloudLoadBalancerContext): boolean =>
  targets.some(({ health }) => health === 'healthy')

const usesTerminatingEndpoints = ({ cluster, local, localReadyIps }: ServicePortInfo): boolean =>
  localReadyIps.length === 0 && local.some(({ ip }) => cluster.some((endpoint) => endpoint.ip === ip))

function describeRules(ports: readonly ServicePortInfo[] | undefined): Omit<Activity, 'type' | 'key'> {
  if (ports === undefined) return { label: 'remove rules' }
  const endpointIps = [...new Set(ports.flatMap(({ cluster }) => cluster.map(({ ip }) => ip)))]
  const addresses = [...new Set(ports.flatMap(({ loadBalancerIPs }) => loadBalancerIPs))]
  const isLocal = ports.some(({ externalPolicyLocal }) => externalPolicyLocal)
  const restriction = isLocal ? ', but from outside only to pods on the same node (externalTrafficPolicy: Local)' : ''
  const notes = [
    ports.some(usesTerminatingEndpoints) && 'terminating, as none is ready',
    addresses.length > 0 && `also at ${addresses.join(', ')}${restriction}`,
  ]
  const detail = notes.filter(Boolean).join('; ') || undefined
  return { label: 'write rules', endpointIps, detail }
}

function listRuleChanges(before: NodeNetwork, after: NodeNetwork): Activity[] {
  const activities: Activity[] = []
  after.rules.byService.differences(before.rules.byService, (service, ports, previous) => {
    if (deepEqual(ports, previous)) return
    activities.push({ type: 'rules', key: `services/${service}`, ...describeRules(ports) })
  })
  return activities
}
