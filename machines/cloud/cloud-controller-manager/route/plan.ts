/** Compares the routes of the cloud with the pod CIDRs of the Nodes. */

import { SortedMap } from '#actor-model/base/sorted-map'
import { findStatusCondition } from '#api/meta/conditions'
import { cidrContains, parseCidr } from '#base/net/ipv4'
import { formatRfc3339 } from '#base/time/time'
import type { CloudRoute } from '#protocol/cloud'
import type { core, Node } from '#protocol/objects'
import { POD_CIDRS } from '#protocol/pod-network'

const CLUSTER_CIDRS = POD_CIDRS.flatMap((cidr) => parseCidr(cidr) ?? [])

export interface RouteOperation {
  readonly call: 'CreateRoute' | 'DeleteRoute'
  readonly cidr: string
  readonly args: { readonly node: string; readonly nameHint?: string }
}
export interface RoutePlan {
  /** The cloud calls to make, by channel. */
  readonly operations: SortedMap<RouteOperation>
  /** Whether each Node has its routes, provided that the operations succeed. */
  readonly routed: SortedMap<boolean>
}

const getPodCidrs = (node: Node | undefined): readonly string[] => node?.spec?.podCIDRs ?? []

function isResponsibleForRoute({ cidr }: CloudRoute): boolean {
  const range = parseCidr(cidr)
  if (range === undefined) return false
  return CLUSTER_CIDRS.some((own) => cidrContains(own, range.base) || cidrContains(own, range.base + range.size - 1))
}

/** A blackhole still counts as its Node's route, so it is deleted in one pass and replaced in the next. */
export function planRoutes(nodes: SortedMap<Node>, routes: readonly CloudRoute[]): RoutePlan {
  const existing = new Set(routes.map(({ node, cidr }) => `${node} ${cidr}`))
  const targets = new Set(routes.map(({ node }) => node))
  const deletions = routes
    .filter(({ node, cidr, blackhole }) => blackhole || !getPodCidrs(nodes.get(node)).includes(cidr))
    .filter(isResponsibleForRoute)
    .map(({ node, cidr }): RouteOperation => ({ call: 'DeleteRoute', cidr, args: { node } }))
  const creations = nodes.entries().flatMap(([name, node]) =>
    getPodCidrs(node)
      .filter((cidr) => !existing.has(`${name} ${cidr}`))
      .map(
        (cidr): RouteOperation => ({
          call: 'CreateRoute',
          cidr,
          args: { node: name, nameHint: node.metadata.uid ?? '' },
        }),
      ),
  )
  const hasCidrs = nodes.entries().map(([name, node]) => [name, getPodCidrs(node).length > 0] as const)
  return {
    // Deletions sort first, because a new Node may have taken over the CIDR.
    operations: SortedMap.of(
      [...deletions, ...creations].map((operation, i) => [String(i).padStart(6, '0'), operation]),
    ),
    routed: SortedMap.of(hasCidrs.filter(([name, hasCidr]) => hasCidr || targets.has(name))),
  }
}

export const isNetworkConditionStale = (node: Node | undefined, isRouted: boolean): boolean =>
  node !== undefined && findStatusCondition(node.status, 'NetworkUnavailable')?.status !== (isRouted ? 'False' : 'True')

export const buildNetworkCondition = (isRouted: boolean, at: number): core.NodeCondition => ({
  type: 'NetworkUnavailable',
  lastHeartbeatTime: formatRfc3339(at),
  lastTransitionTime: formatRfc3339(at),
  ...(isRouted
    ? { status: 'False', reason: 'RouteCreated', message: 'RouteController created a route' }
    : { status: 'True', reason: 'NoRouteCreated', message: 'RouteController failed to create a route' }),
})
