/**
 * Lists the targets of routes at a step of a trace: the pods as each route's controller sees them. The inspector shows
 * them for a selected route, Service, pod or proxy. A controller without delays has none.
 * The targets of a Service's cloud load balancer are nodes.
 */

import { ROUTE_CONTROLLERS } from '#machines/addons/ingress/controllers/index'
import type { RouteTargetInput } from '#machines/addons/ingress/targets/route-target'
import type { CloudLoadBalancerContext } from '#machines/cloud/provider/load-balancer'
import { getLoadBalancerAddress } from '#machines/cloud/provider/messages'
import { getActorState } from '../trace/actor-state.ts'
import { findKeyOfObjectId } from '../trace/object-reference.ts'
import { type ClusterTrace, findAtStep } from '../trace/trace.ts'

const STATE_LABELS = {
  adding: 'being added',
  checking: 'not checked yet',
  inUse: 'in use',
  unhealthy: 'unhealthy',
  removing: 'being removed',
} as const
const HEALTH_LABELS = { initial: 'not checked yet', healthy: 'healthy', unhealthy: 'unhealthy' } as const

export interface RouteTargetSummary {
  /** The address of the target's actor or, for a node, of the load balancer. */
  readonly address: string
  /** The route and its controller, such as `Ingress/shop/web, taken for Traefik`. */
  readonly route: string
  /** The name of the pod or node, or else the endpoint's address. */
  readonly name: string
  readonly state: (typeof STATE_LABELS)[keyof typeof STATE_LABELS] | (typeof HEALTH_LABELS)[keyof typeof HEALTH_LABELS]
  /** The simulated time at which the delay ends. Undefined for a target that is in use, and for a node. */
  readonly untilMs: number | undefined
  /** How many checks in a row a node that still counts as healthy has failed. The trace has it for the first 12 nodes. */
  readonly failedChecks?: number
}

/**
 * @param selected The key of a route, Service or pod, or the address of a load balancer, of a proxy or of an actor in
 *   the proxy's process.
 */
export function listRouteTargets(trace: ClusterTrace, selected: string, step: number): RouteTargetSummary[] {
  const selectedProcess = trace.actors[trace.findActor(selected, step)]?.process
  const summaries = new Map<string, RouteTargetSummary>()
  for (const [id, { machine, address, process, firstStep, stoppedAt }] of trace.actors.entries()) {
    if (machine !== 'route-target' || step < firstStep || step >= stoppedAt) continue
    const state = STATE_LABELS[trace.getStates(id, step)[0] as keyof typeof STATE_LABELS]
    const { context, timers } = getActorState(trace, id, step)
    if (state === undefined || context === undefined) continue
    const { routeId, service, controller, endpoint } = context as RouteTargetInput
    const isSelected = (object: string | undefined) => object && findKeyOfObjectId(trace, object) === selected
    if (process !== selectedProcess && ![routeId, service, endpoint.target].some(isSelected)) continue
    const route = `${routeId}, taken for ${ROUTE_CONTROLLERS[controller].name}`
    const name = endpoint.target?.split('/').at(-1) ?? `${endpoint.ip}:${endpoint.port}`
    // The replicas of a proxy have a row each only while they disagree.
    summaries.set(`${route} ${name} ${state}`, { address, route, name, state, untilMs: timers[0]?.dueMs })
  }
  return [...listNodeTargets(trace, selected, step), ...summaries.values()]
}

function listNodeTargets(trace: ClusterTrace, selected: string, step: number): RouteTargetSummary[] {
  const { loadBalancers = [] } = findAtStep(trace.topologies, step) ?? {}
  return loadBalancers.flatMap(({ service, nodes }) => {
    const address = getLoadBalancerAddress(service)
    if (selected !== address && selected !== `services/${service}`) return []
    const route = `the load balancer of Service/${service}`
    const { context = {} } = getActorState(trace, trace.findActor(address, step), step)
    const { targets = [] } = context as Partial<CloudLoadBalancerContext>
    const failing = targets.filter(({ health, streak }) => health === 'healthy' && streak > 0)
    const failures = new Map(failing.map(({ name, streak }) => [name, { failedChecks: streak }]))
    return Object.entries(nodes).map(([name, health]) => ({
      address,
      route,
      name,
      state: HEALTH_LABELS[health],
      untilMs: undefined,
      ...failures.get(name),
    }))
  })
}
