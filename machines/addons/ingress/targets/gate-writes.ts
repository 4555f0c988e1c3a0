/**
 * Writes what the load balancer knows about readiness gates to the API: which new pods get one, and the condition of
 * each pod that waits for its gate. Like the real controllers, it never closes a gate that it has opened.
 */
import { type ActionResult, call, cancelTimer, type Effect, setTimer } from '#actor-model/contract'
import { findStatusCondition } from '#api/meta/conditions'
import { matchesGateRule, READINESS_GATES_ANNOTATION, READINESS_GATES_NAMESPACE } from '#api/meta/readiness-gates'
import { formatRfc3339, parseOptionalTime } from '#base/time/time'
import { buildPatchRequest, toObjectRequestTarget } from '#client/requests'
import type { ApiRequest, ApiServerAddress } from '#protocol/api'
import type { Pod } from '#protocol/objects'
import { isHealthy } from '../health-checks/selection.ts'
import { INSTALLER_USER } from '../manifests.ts'
import { GKE_GATE, getTargetId, isLoadBalancerGate, listClosedGates } from './readiness-gates.ts'
import type { Target } from './route-target.ts'
import type { TargetTable } from './targets.ts'

export interface GateWriter extends TargetTable {
  readonly apiserver: ApiServerAddress
  /** The keys of the writes that were sent, but do not show in the caches yet. */
  readonly gateWrites?: readonly string[]
  /** When `gates.due` will arrive, in ms since the epoch. */
  readonly gatesDueAt?: number | undefined
}

interface GateCondition {
  readonly status: 'True' | 'False'
  readonly reason: string
  readonly message: string
}
interface Write {
  readonly key: string
  readonly request: ApiRequest
}

const RETRY_MS = 1_000
/** GKE opens the gate of a pod that is this old, healthy or not (`unreadyTimeout` in `pkg/neg/readiness`). */
const GKE_TIMEOUT_MS = 600_000

const getGkeDeadline = ({ metadata }: Pod): number => parseOptionalTime(metadata.creationTimestamp) + GKE_TIMEOUT_MS
const open = (reason: string, message: string): GateCondition => ({ status: 'True', reason, message })
const isInUse = (target: Target | undefined): boolean => target?.state === 'in-use' && isHealthy(target)

/** Returns undefined while the pod is being registered, or its first check is on the way. */
function decideGate({ targetGroups }: TargetTable, pod: Pod, type: string, at: number): GateCondition | undefined {
  const targets = targetGroups
    .values()
    .filter(({ gate }) => gate?.conditionType === type && matchesGateRule(gate, pod))
    .map((group) => group.targets.find(({ endpoint }) => endpoint.target === getTargetId(pod)))
  if (targets.length === 0) return open('NoTargetGroup', 'No load balancer has the pod as a target')
  // An ALB has a gate for each target group, whereas GKE has one for all.
  const isGke = type === GKE_GATE
  if (isGke ? targets.some(isInUse) : targets.every(isInUse))
    return open('TargetHealthy', "The pod has passed the load balancer's health check")
  if (isGke && at >= getGkeDeadline(pod))
    return open('LoadBalancerNegTimeout', "The pod has not passed the load balancer's health check in 10 minutes")
  const failure = targets.find((target) => target?.failure)?.failure
  return failure && { status: 'False', reason: 'TargetUnhealthy', message: failure.reason }
}

function listConditionWrites(table: TargetTable, pod: Pod, type: string, at: number): Write[] {
  const wanted = decideGate(table, pod, type, at)
  const present = findStatusCondition(pod.status, type)
  if (wanted === undefined || (wanted.status === present?.status && wanted.message === present.message)) return []
  const lastTransitionTime = wanted.status === present?.status ? present.lastTransitionTime : formatRfc3339(at)
  const { uid } = pod.metadata
  const patch = { metadata: { uid }, status: { conditions: [{ type, ...wanted, lastTransitionTime }] } }
  const request = buildPatchRequest(INSTALLER_USER, toObjectRequestTarget('pods', pod, 'status'), 'strategic', patch)
  return [{ key: `${uid} ${type} ${wanted.message}`, request }]
}

/** A route counts as set up when its Service has had an endpoint, so the application's first pods have no gate. */
function listRuleWrites({ caches, targetGroups }: TargetTable): Write[] {
  const namespace = caches.namespaces?.objects.get(READINESS_GATES_NAMESPACE)
  const rules = targetGroups.values().flatMap(({ gate, initialPods }) => (initialPods && gate) ?? [])
  const json = rules.length === 0 ? null : JSON.stringify(rules)
  if (namespace === undefined || json === (namespace.metadata.annotations?.[READINESS_GATES_ANNOTATION] ?? null))
    return []
  const patch = { metadata: { annotations: { [READINESS_GATES_ANNOTATION]: json } } }
  const request = buildPatchRequest(INSTALLER_USER, toObjectRequestTarget('namespaces', namespace), 'merge', patch)
  return [{ key: `rules ${json}`, request }]
}

/** Sends the writes that are missing. The event `gates.due` comes when one must be repeated, or a gate times out. */
export function syncReadinessGates(writer: GateWriter, at: number): ActionResult<GateWriter> {
  const { apiserver, caches, gateWrites = [] } = writer
  const closed = (caches.pods?.objects.values() ?? []).flatMap((pod) =>
    listClosedGates(pod)
      .filter(isLoadBalancerGate)
      .map((type) => ({ pod, type })),
  )
  const writes = [
    ...listRuleWrites(writer),
    ...closed.flatMap(({ pod, type }) => listConditionWrites(writer, pod, type, at)),
  ]
  const effects: Effect[] = writes
    .filter(({ key }) => !gateWrites.includes(key))
    .map(({ key, request }) => call(apiserver, request, `gate ${key}`))
  const deadlines = closed.filter(({ type }) => type === GKE_GATE).map(({ pod }) => getGkeDeadline(pod))
  const retryAt = Math.min(at + RETRY_MS, writer.gatesDueAt ?? Infinity)
  const dueAt = writes.length > 0 ? retryAt : Math.min(...deadlines)
  const gatesDueAt = dueAt === Infinity ? undefined : dueAt
  if (gatesDueAt !== writer.gatesDueAt)
    effects.push(gatesDueAt === undefined ? cancelTimer('gates') : setTimer('gates', dueAt - at, { type: 'gates.due' }))
  return [{ gateWrites: writes.map(({ key }) => key), gatesDueAt }, effects]
}
