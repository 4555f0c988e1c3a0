/**
 * The proxy's table of targets, for the backends whose controller follows the EndpointSlices with a delay. Each target
 * is an actor of `route-target.ts`. `syncTargets` tells those actors what the EndpointSlices say, and
 * `storeTargetState` copies their states into the table, from which `listTargets` answers for each request.
 */
import { SortedMap } from '#actor-model/base/sorted-map'
import { type ActionResult, type Address, defineActor, type Effect, send, spawn, stop } from '#actor-model/contract'
import { formatObjectId } from '#api/assumptions/assumption'
import { matchesLabelSelector } from '#api/selectors/selector'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import type { InformerCaches } from '#protocol/cache'
import type { Endpoint } from '#protocol/network'
import type { ApiObject } from '#protocol/objects'
import type { RouteFailure } from '#protocol/packet'
import { type Backend, findBackendService } from './backends.ts'
import { hasDelay } from './controllers.ts'
import { listHttpRouteBackends } from './http-routing.ts'
import { leavesToLoadBalancer } from './load-balancer.ts'
import type { RouteTargetProtocol, TargetChanged } from './route-target.ts'
import { listIngressRoutes } from './routing.ts'

const routeTargetActor = defineActor<RouteTargetProtocol, [host: string, process: string, name: string]>('route-target')

export interface Target {
  readonly endpoint: Endpoint
  readonly state: RouteFailure['targetState']
}
interface TrackedTarget extends Target {
  readonly actor: ReturnType<typeof routeTargetActor.at>
  /** What the actor was last told of the EndpointSlices. */
  readonly isReady: boolean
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
}
export interface TargetTable {
  readonly self: Address
  readonly caches: InformerCaches
  /** By `getGroupKey`. */
  readonly targetGroups: SortedMap<TargetGroup>
  readonly lastTargetId: number
}

/** An HTTPRoute may have the Gateways of two controllers, and Services of the same name in two namespaces. */
const getGroupKey = ({ description, service, controller }: Backend): string =>
  `${description} (${service}, ${controller.id})`

/** A new pod may get the address of a pod that is still being removed. */
const isSameEndpoint = (a: Endpoint, b: Endpoint): boolean =>
  a.ip === b.ip && a.port === b.port && a.target === b.target

const listEndpoints = ({ upstream }: Backend): readonly Endpoint[] =>
  upstream.kind === 'endpoints' ? upstream.endpoints : []

export const listBackends = memoizeByIdentity((caches: InformerCaches): readonly Backend[] => [
  ...listIngressRoutes(caches),
  ...listHttpRouteBackends(caches),
])

export function listTargets({ targetGroups }: TargetTable, backend: Backend): readonly Target[] {
  const { controller, upstream } = backend
  // Only changes of endpoints are delayed. Another error, such as a revoked ReferenceGrant, applies at once.
  if (upstream.kind === 'error' && !upstream.lacksEndpoints) return []
  const tracked = hasDelay(controller) ? targetGroups.get(getGroupKey(backend))?.targets : undefined
  return tracked ?? listEndpoints(backend).map((endpoint) => ({ endpoint, state: 'in-use' }))
}

/** Whether the proxy follows the backend's endpoints with actors. */
const hasTargetActors = (proxy: { readonly self: Address }, { controller }: Backend): boolean =>
  hasDelay(controller) && !leavesToLoadBalancer(proxy, controller)

/** Whether the proxy must tell the initial pods of a backend from later ones, and so needs the list of pods. */
export const delaysNewPods = (proxy: { readonly self: Address }, backend: Backend): boolean =>
  backend.controller.addAfterMs > 0 && hasTargetActors(proxy, backend)

/** Lists the pods of the backend's Service as `Pod/namespace/name`. Returns undefined until pods are cached. */
function listSelectedPods(caches: InformerCaches, backend: Backend): string[] | undefined {
  const service = findBackendService(caches, backend)
  const matchLabels = service?.spec.selector
  const isSelected = ({ metadata }: ApiObject): boolean =>
    matchLabels !== undefined &&
    metadata.namespace === service?.metadata.namespace &&
    matchesLabelSelector({ matchLabels }, metadata.labels)
  return caches.pods?.objects
    .values()
    .filter(isSelected)
    .map(({ metadata }) => formatObjectId('Pod', metadata))
}

/**
 * A real gate keeps a pod unready until the controller uses it, and so keeps the old pods of a rollout in use. Here the
 * pod is ready at once, so it is used at once instead. But a gate keeps no pod that is already being removed, and then
 * the whole delay shows. See docs/decisions/0099-a-route-behaves-as-its-controller.md.
 */
function getAddDelayMs({ controller }: Backend, others: readonly TrackedTarget[]): number {
  const isCoveredByGate =
    controller.hasReadinessGate && others.some(({ state, isReady }) => isReady && state !== 'adding')
  return isCoveredByGate ? 0 : controller.addAfterMs
}

/** Starts an actor for each new endpoint, and tells the others whether their endpoints are still ready. */
export function syncTargets(table: TargetTable): ActionResult<TargetTable> {
  let targetGroups: TargetTable['targetGroups'] = SortedMap.of()
  let { lastTargetId } = table
  const effects: Effect[] = []

  function startTarget(backend: Backend, endpoint: Endpoint, addAfterMs: number): TrackedTarget {
    const { routeId, service } = backend
    const { id: controller, removeAfterMs } = backend.controller
    const name = endpoint.target?.split('/').at(-1) ?? endpoint.ip
    const actor = routeTargetActor.beside(table.self, `${name}-${++lastTargetId}`)
    const group = getGroupKey(backend)
    const input = { proxy: table.self, group, routeId, service, controller, endpoint, addAfterMs, removeAfterMs }
    effects.push(spawn(actor, 'route-target', input))
    return { endpoint, actor, isReady: true, state: addAfterMs === 0 ? 'in-use' : 'adding' }
  }

  function updateTarget(target: TrackedTarget, endpoints: readonly Endpoint[]): TrackedTarget {
    const isReady = endpoints.some((endpoint) => isSameEndpoint(endpoint, target.endpoint))
    if (isReady === target.isReady) return target
    effects.push(send(target.actor, { type: isReady ? 'endpoint.ready' : 'endpoint.withdrawn' }))
    return { ...target, isReady }
  }

  function syncGroup(backend: Backend, { targets, initialPods }: TargetGroup): TargetGroup {
    const endpoints = listEndpoints(backend)
    const isInitial = ({ target = '' }: Endpoint) => initialPods === undefined || initialPods.includes(target)
    // New targets start first, so that equal delays leave no moment without a target.
    const added = endpoints
      .filter((endpoint) => !targets.some((target) => isSameEndpoint(target.endpoint, endpoint)))
      .map((endpoint) => startTarget(backend, endpoint, isInitial(endpoint) ? 0 : getAddDelayMs(backend, targets)))
    const pods = initialPods ?? (endpoints.length > 0 ? listSelectedPods(table.caches, backend) : undefined)
    return {
      targets: [...targets.map((target) => updateTarget(target, endpoints)), ...added],
      initialPods: pods?.filter((pod) => !endpoints.some(({ target }) => target === pod)),
    }
  }

  for (const backend of listBackends(table.caches)) {
    const key = getGroupKey(backend)
    if (!hasTargetActors(table, backend) || targetGroups.get(key) !== undefined) continue
    targetGroups = targetGroups.set(key, syncGroup(backend, table.targetGroups.get(key) ?? { targets: [] }))
  }
  for (const [key, { targets }] of table.targetGroups.entries())
    if (targetGroups.get(key) === undefined) effects.push(...targets.map(({ actor }) => stop(actor)))
  return [{ targetGroups, lastTargetId }, effects]
}

export function storeTargetState(
  { targetGroups }: TargetTable,
  { group: key, state }: TargetChanged,
  actor: Address,
): Partial<TargetTable> {
  const group = targetGroups.get(key)
  if (group === undefined) return {}
  const targets = group.targets.flatMap((target) => {
    if (target.actor !== actor) return target
    return state === 'removed' ? [] : { ...target, state }
  })
  return { targetGroups: targetGroups.set(key, { ...group, targets }) }
}
