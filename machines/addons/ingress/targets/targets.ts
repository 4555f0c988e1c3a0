/**
 * The proxy's table of targets, for the backends whose controller follows the EndpointSlices with a delay, or checks
 * their health. Each target is an actor of `route-target.ts`. `syncTargets` tells those actors what the EndpointSlices
 * say, and `storeTargetState` copies their states into the table, from which `listTargets` answers for each request.
 */
import { SortedMap } from '#actor-model/base/sorted-map'
import { type ActionResult, type Address, defineActor, type Effect, send, spawn, stop } from '#actor-model/contract'
import { recordSimulatorAssumption } from '#api/assumptions/assumption'
import type { ReadinessGateRule } from '#api/meta/readiness-gates'
import { deepEqual } from '#base/collections/equality'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import type { InformerCaches } from '#protocol/cache'
import type { Endpoint } from '#protocol/network'
import {
  type Backend,
  findBackendService,
  listSelectedPods,
  listServiceSlices,
  listUnreadyEndpoints,
} from '../backends.ts'
import { hasDelay, type RouteController } from '../controllers/route-controller.ts'
import { listHttpRouteBackends } from '../gateways/http-routing.ts'
import { type BackendChecks, getTargetCheck, planChecks } from '../health-checks/index.ts'
import { isHealthy } from '../health-checks/selection.ts'
import type { HealthCheck } from '../health-checks/settings.ts'
import { listIngressRoutes } from '../ingresses/routing.ts'
import { LOAD_BALANCER_NETWORK, leavesToLoadBalancer } from '../load-balancer.ts'
import { findGateRule, findTargetPod, getTargetId, hasReadyContainers, listClosedGates } from './readiness-gates.ts'
import type { RouteTargetProtocol, Target, TargetChanged } from './route-target.ts'

const routeTargetActor = defineActor<RouteTargetProtocol, [host: string, process: string, name: string]>('route-target')

interface TrackedTarget extends Target {
  readonly actor: ReturnType<typeof routeTargetActor.at>
  /** What the actor was last told of the EndpointSlices. */
  readonly isReady: boolean
  /** Whether the endpoint is not ready only because of its pod's readiness gate. */
  readonly isGated?: boolean
  /** What the actor was last told of its health check. */
  readonly check?: HealthCheck
}
interface TargetStart {
  readonly addAfterMs: number
  readonly isInitial: boolean
  readonly check: HealthCheck | undefined
}
/** The targets of one backend. */
interface TargetGroup {
  readonly targets: readonly TrackedTarget[]
  /**
   * A test begins with an application that has been running. So the pods that exist when the backend gets its first
   * endpoint are in use as soon as they are ready. This lists those that have not been ready yet, and is undefined
   * before that first endpoint.
   */
  readonly initialPods?: readonly string[] | undefined
  readonly checks?: BackendChecks
  readonly reportedGaps?: BackendChecks['gaps']
  /** Set if the Service's new pods get a readiness gate. */
  readonly gate?: ReadinessGateRule | undefined
}
export interface TargetTable {
  readonly self: Address
  readonly caches: InformerCaches
  /** By `getGroupKey`. */
  readonly targetGroups: SortedMap<TargetGroup>
  readonly lastTargetId: number
}

/** An HTTPRoute may have the Gateways of two controllers, and Services of the same name in two namespaces. */
const getGroupKey = memoizeByIdentity(
  ({ description, service, controller, hasNodeTargets }: Backend): string =>
    `${description} (${service}, ${controller.id}${hasNodeTargets ? ', nodes' : ''})`,
)

/** A new pod may get the address of a pod that is still being removed. */
const isSameEndpoint = (a: Endpoint, b: Endpoint): boolean =>
  a.ip === b.ip && a.port === b.port && a.target === b.target

const includesEndpoint = (endpoints: readonly Endpoint[], endpoint: Endpoint): boolean =>
  endpoints.some((each) => isSameEndpoint(each, endpoint))

const listEndpoints = ({ upstream }: Backend): readonly Endpoint[] =>
  upstream.kind === 'endpoints' ? upstream.endpoints : []

export const listBackends = memoizeByIdentity((caches: InformerCaches): readonly Backend[] => [
  ...listIngressRoutes(caches),
  ...listHttpRouteBackends(caches),
])

/** Rules with the same backend share a group, which follows the first of them. */
const indexBackends = memoizeByIdentity((caches: InformerCaches): ReadonlyMap<string, Backend> => {
  const backends = new Map<string, Backend>()
  for (const backend of listBackends(caches)) backends.getOrInsert(getGroupKey(backend), backend)
  return backends
})

const followsTargets = (controller: RouteController): boolean => hasDelay(controller) || controller.isCloudLoadBalancer

export function listTargets({ targetGroups }: TargetTable, backend: Backend): readonly Target[] {
  const { controller, upstream } = backend
  // Only changes of endpoints are delayed. Another error, such as a revoked ReferenceGrant, applies at once.
  if (upstream.kind === 'error' && !upstream.lacksEndpoints) return []
  const tracked = followsTargets(controller) ? targetGroups.get(getGroupKey(backend))?.targets : undefined
  return tracked ?? listEndpoints(backend).map((endpoint) => ({ endpoint, state: 'in-use' }))
}

/** Whether the proxy follows the backend's endpoints with actors. */
const hasTargetActors = (proxy: { readonly self: Address }, { controller }: Backend): boolean =>
  followsTargets(controller) && !leavesToLoadBalancer(proxy, controller)

/** Whether the proxy must tell the initial pods of a backend from later ones, and so needs the list of pods. */
export const delaysNewPods = (proxy: { readonly self: Address }, backend: Backend): boolean =>
  backend.controller.addAfterMs > 0 && hasTargetActors(proxy, backend)

/**
 * A real gate stays closed for the time of registration, during which the old pods of a rollout stay in use. That wait
 * changes no result, so it is left out here. But if no other pod is ready and in use, the gate protects nothing, and
 * the whole delay applies.
 */
function getAddDelayMs({ controller }: Backend, others: readonly TrackedTarget[]): number {
  const isCoveredByGate =
    controller.hasReadinessGate && others.some((other) => other.isReady && other.state !== 'adding' && isHealthy(other))
  return isCoveredByGate ? 0 : controller.addAfterMs
}

/**
 * Lists the endpoints whose pods wait for nothing but the gate. After the gate has opened, an endpoint stays in the list
 * until its EndpointSlice has caught up.
 */
function listGatedEndpoints(caches: InformerCaches, backend: Backend, { gate, targets }: TargetGroup): Endpoint[] {
  if (gate === undefined) return []
  return listUnreadyEndpoints(caches, backend).filter((endpoint) => {
    const pod = findTargetPod(caches, endpoint.target)
    if (pod === undefined) return false
    if (listClosedGates(pod).includes(gate.conditionType)) return true
    return hasReadyContainers(pod) && targets.some((each) => each.isGated && isSameEndpoint(each.endpoint, endpoint))
  })
}

/** Nodes can pass a check only through a pod, so their checks begin with the Service's first ready pod. */
function isAwaitingFirstPod(caches: InformerCaches, backend: Backend): boolean {
  const service = backend.hasNodeTargets && findBackendService(caches, backend)
  if (!service) return false
  const endpoints = listServiceSlices(caches, service).flatMap((slice) => slice.endpoints ?? [])
  return endpoints.every(({ conditions }) => conditions?.ready === false)
}

/** What each group was last synced with. Syncing it with the same objects again would change nothing. */
const syncedInputs = new WeakMap<TargetGroup, { readonly backend: Backend; readonly pods: InformerCaches['pods'] }>()

function isSynced(caches: InformerCaches, backend: Backend, group: TargetGroup): boolean {
  const inputs = syncedInputs.get(group)
  const readsPods = backend.controller.isCloudLoadBalancer || group.initialPods === undefined
  return inputs?.backend === backend && (!readsPods || inputs.pods === caches.pods)
}

/** Starts an actor for each new endpoint, and tells the others whether their endpoints are still ready. */
function syncGroup(table: TargetTable, backend: Backend, previous: TargetGroup) {
  const { caches } = table
  let { lastTargetId } = table
  const effects: Effect[] = []

  function startTarget(endpoint: Endpoint, start: TargetStart): TrackedTarget {
    const { routeId, service } = backend
    const { id: controller, name: controllerName, removeAfterMs } = backend.controller
    const { addAfterMs, isInitial, check } = start
    const name = endpoint.target?.split('/').at(-1) ?? endpoint.ip
    const actor = routeTargetActor.beside(table.self, `${name}-${++lastTargetId}`)
    const group = getGroupKey(backend)
    const sourceIp = backend.controller.sourceIp ?? LOAD_BALANCER_NETWORK.ip
    const health = check && { check, controllerName, sourceIp, isInitial }
    const input = { proxy: table.self, group, routeId, service, controller, endpoint, addAfterMs, removeAfterMs }
    effects.push(spawn(actor, 'route-target', { ...input, ...(health && { health }) }))
    const state = addAfterMs === 0 ? 'in-use' : 'adding'
    return { endpoint, actor, isReady: true, state, ...(check && { check, isUnchecked: true }) }
  }

  function updateTarget(target: TrackedTarget, isReady: boolean, check: HealthCheck | undefined): TrackedTarget {
    if (isReady !== target.isReady)
      effects.push(send(target.actor, { type: isReady ? 'endpoint.ready' : 'endpoint.withdrawn' }))
    if (check === undefined || deepEqual(check, target.check)) return { ...target, isReady }
    effects.push(send(target.actor, { type: 'check.changed', check }))
    return { ...target, isReady, check }
  }

  const { initialPods } = previous
  const checks = planChecks(caches, backend, previous.checks)
  const gate = findGateRule(caches, backend)
  const gated = listGatedEndpoints(caches, backend, { ...previous, gate })
  const endpoints = [...listEndpoints(backend), ...gated]
  // Before the first pod, a probe that may complete the settings is unknown.
  const reportedGaps = endpoints.length > 0 ? checks.gaps : []
  if (!deepEqual(reportedGaps, previous.reportedGaps)) effects.push(...reportedGaps.map(recordSimulatorAssumption))
  // A target has a check for all its life or never, so the targets start afresh if the check comes or goes.
  const isReplaced =
    previous.checks !== undefined && (previous.checks.check === undefined) !== (checks.check === undefined)
  if (isReplaced) effects.push(...stopTargets(previous))
  const targets = isReplaced ? [] : previous.targets
  const start = (endpoint: Endpoint): TrackedTarget => {
    const isInitial =
      initialPods === undefined ||
      initialPods.includes(endpoint.target ?? '') ||
      backend.hasNodeTargets === true ||
      isReplaced
    const addAfterMs = isInitial ? 0 : getAddDelayMs(backend, targets)
    return startTarget(endpoint, {
      addAfterMs,
      isInitial,
      check: getTargetCheck(caches, backend, checks, endpoint),
    })
  }
  // New targets start first, so that equal delays leave no moment without a target.
  const added = endpoints
    .filter((endpoint) => !targets.some((target) => isSameEndpoint(target.endpoint, endpoint)))
    .map(start)
  const updated = targets.map((target) => {
    const isReady = includesEndpoint(endpoints, target.endpoint)
    return updateTarget(target, isReady, isReady ? getTargetCheck(caches, backend, checks, target.endpoint) : undefined)
  })
  const pods =
    initialPods ??
    (endpoints.length > 0 && caches.pods ? listSelectedPods(caches, backend).map(getTargetId) : undefined)
  const group: TargetGroup = {
    targets: [...updated, ...added].map((target) => ({
      ...target,
      isGated: includesEndpoint(gated, target.endpoint),
    })),
    initialPods: pods?.filter((pod) => !endpoints.some(({ target }) => target === pod)),
    checks,
    reportedGaps,
    gate,
  }
  syncedInputs.set(group, { backend, pods: caches.pods })
  return { group, lastTargetId, effects }
}

const stopTargets = ({ targets }: TargetGroup): Effect[] => targets.map(({ actor }) => stop(actor))

/** @param changedKey Names the only group that can be out of date, if the caches are those of the last sync. */
export function syncTargets(table: TargetTable, changedKey?: string): ActionResult<TargetTable> {
  const { self, caches } = table
  let { targetGroups, lastTargetId } = table
  const effects: Effect[] = []
  const backends = indexBackends(caches)
  function findBackend(key: string): Backend | undefined {
    const backend = backends.get(key)
    return backend && hasTargetActors(table, backend) ? backend : undefined
  }
  for (const key of changedKey === undefined ? backends.keys() : [changedKey]) {
    const backend = findBackend(key)
    if (backend === undefined) continue
    const previous = targetGroups.get(key)
    if (previous === undefined ? isAwaitingFirstPod(caches, backend) : isSynced(caches, backend, previous)) continue
    const synced = syncGroup({ self, caches, targetGroups, lastTargetId }, backend, previous ?? { targets: [] })
    targetGroups = targetGroups.set(key, synced.group)
    lastTargetId = synced.lastTargetId
    effects.push(...synced.effects)
  }
  if (changedKey === undefined)
    table.targetGroups.forEach((group, key) => {
      if (findBackend(key) !== undefined) return
      effects.push(...stopTargets(group))
      targetGroups = targetGroups.delete(key)
    })
  return [{ targetGroups, lastTargetId }, effects]
}

export function storeTargetState(
  { targetGroups }: TargetTable,
  { group: key, state, isUnchecked, failure }: TargetChanged,
  actor: Address,
): Partial<TargetTable> {
  const group = targetGroups.get(key)
  if (group === undefined) return {}
  const targets = group.targets.flatMap((target) => {
    if (target.actor !== actor) return target
    return state === 'removed' ? [] : { ...target, state, isUnchecked, failure }
  })
  return { targetGroups: targetGroups.set(key, { ...group, targets }) }
}
