/**
 * The proxy's table of targets, for the backends whose controller follows the EndpointSlices with a delay. Each target
 * is an actor of `route-target.ts`. `syncTargets` tells those actors what the EndpointSlices say, and
 * `storeTargetState` copies their states into the table, from which `listTargets` answers for each request.
 */
import { SortedMap } from '#actor-model/base/sorted-map'
import { type ActionResult, type Address, defineActor, type Effect, send, spawn, stop } from '#actor-model/contract'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import type { InformerCaches } from '#protocol/cache'
import type { Endpoint } from '#protocol/network'
import type { RouteFailure } from '#protocol/packet'
import type { Backend } from './backends.ts'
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
export interface TargetTable {
  readonly self: Address
  readonly caches: InformerCaches
  /** The round-robin position of each backend that has sent a request on, and of each rule of an HTTPRoute. */
  readonly turns: SortedMap<number>
  /** By `getGroupKey`. */
  readonly targetGroups: SortedMap<readonly TrackedTarget[]>
  readonly lastTargetId: number
}

/** An HTTPRoute may be attached to the Gateways of two controllers. */
const getGroupKey = ({ description, controller }: Backend): string => `${description} (${controller.id})`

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
  const tracked = hasDelay(controller) ? targetGroups.get(getGroupKey(backend)) : undefined
  return tracked ?? listEndpoints(backend).map((endpoint) => ({ endpoint, state: 'in-use' }))
}

/** Starts an actor for each new endpoint, and tells the others whether their endpoints are still ready. */
export function syncTargets(table: TargetTable): ActionResult<TargetTable> {
  let targetGroups: TargetTable['targetGroups'] = SortedMap.of()
  let { lastTargetId } = table
  const effects: Effect[] = []

  function startTarget(backend: Backend, group: string, endpoint: Endpoint): TrackedTarget {
    const { id: controller, removeAfterMs } = backend.controller
    // A test begins with an application that has been running, so the pods before the first request wait for nothing.
    const addAfterMs = table.turns.get(backend.description) === undefined ? 0 : backend.controller.addAfterMs
    const name = endpoint.target?.split('/').at(-1) ?? endpoint.ip
    const actor = routeTargetActor.beside(table.self, `${name}-${++lastTargetId}`)
    const input = { proxy: table.self, group, controller, endpoint, addAfterMs, removeAfterMs }
    effects.push(spawn(actor, 'route-target', input))
    return { endpoint, actor, isReady: true, state: addAfterMs === 0 ? 'in-use' : 'adding' }
  }

  function updateTarget(target: TrackedTarget, endpoints: readonly Endpoint[]): TrackedTarget {
    const isReady = endpoints.some((endpoint) => isSameEndpoint(endpoint, target.endpoint))
    if (isReady === target.isReady) return target
    effects.push(send(target.actor, { type: isReady ? 'endpoint.ready' : 'endpoint.withdrawn' }))
    return { ...target, isReady }
  }

  for (const backend of listBackends(table.caches)) {
    if (!hasDelay(backend.controller) || leavesToLoadBalancer(table, backend.controller)) continue
    const group = getGroupKey(backend)
    if (targetGroups.get(group) !== undefined) continue
    const known = table.targetGroups.get(group) ?? []
    const endpoints = listEndpoints(backend)
    // New targets start first, so that equal delays leave no moment without a target.
    const added = endpoints
      .filter((endpoint) => !known.some((target) => isSameEndpoint(target.endpoint, endpoint)))
      .map((endpoint) => startTarget(backend, group, endpoint))
    targetGroups = targetGroups.set(group, [...known.map((target) => updateTarget(target, endpoints)), ...added])
  }
  for (const [group, targets] of table.targetGroups.entries())
    if (targetGroups.get(group) === undefined) effects.push(...targets.map(({ actor }) => stop(actor)))
  return [{ targetGroups, lastTargetId }, effects]
}

export function storeTargetState(
  { targetGroups }: TargetTable,
  { group, state }: TargetChanged,
  actor: Address,
): Partial<TargetTable> {
  const targets = targetGroups.get(group)?.flatMap((target) => {
    if (target.actor !== actor) return target
    return state === 'removed' ? [] : { ...target, state }
  })
  return targets === undefined ? {} : { targetGroups: targetGroups.set(group, targets) }
}
