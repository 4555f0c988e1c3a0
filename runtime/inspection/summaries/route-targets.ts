/**
 * Lists the targets of routes at a step of a trace: the pods as each route's controller sees them. The inspector shows
 * them for a selected route, Service, pod or proxy. A controller without delays, such as ingress-nginx, has none.
 */

import { ROUTE_CONTROLLERS } from '#machines/addons/ingress/controllers'
import type { RouteTargetInput } from '#machines/addons/ingress/route-target'
import { getActorState } from '../trace/actor-state.ts'
import { findKeyOfObjectId } from '../trace/object-reference.ts'
import type { ClusterTrace } from '../trace/trace.ts'

const STATE_LABELS = { adding: 'being added', inUse: 'in use', removing: 'being removed' } as const

export interface RouteTargetSummary {
  /** The address of the target's actor. */
  readonly address: string
  /** The route and its controller, such as `Ingress/shop/web, taken for Traefik`. */
  readonly route: string
  /** The name of the pod, or else the endpoint's address. */
  readonly name: string
  readonly state: (typeof STATE_LABELS)[keyof typeof STATE_LABELS]
  /** The simulated time at which the delay ends. Undefined for a target that is in use. */
  readonly untilMs: number | undefined
}

/** @param selected The key of a route, Service or pod, or the address of a proxy or of an actor in its process. */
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
  return [...summaries.values()]
}
