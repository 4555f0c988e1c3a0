/**
 * The cloud's load balancer for routes, such as an AWS ALB. It is one more instance of the ingress controller's machine,
 * which runs beside the router, and so depends on no node. A request takes this path:
 *
 *     client → router → load balancer → the node of the target → the pod
 *
 * The router starts the instance only when a route needs it, so that other clusters take no step for it.
 */
import { type Address, type Effect, type Recipient, send } from '#actor-model/contract'
import type { InformerCaches } from '#protocol/cache'
import { nodeNetworkActor } from '#protocol/cni'
import type { Endpoint } from '#protocol/network'
import { addPacketHop, forwardPacket, type Packet } from '#protocol/packet'
import { APPLICATION_LOAD_BALANCER_ADDRESS, APPLICATION_LOAD_BALANCER_IP, ROUTER_ADDRESS } from '#protocol/router'
import type { RouteController } from './controllers/route-controller.ts'
import { matchesHostname } from './gateways/gateway-api.ts'
import { findHttpRouteEntry, listRuleMatches } from './gateways/http-routing.ts'
import { findIngressRoute, listIngressRoutes, takesPrecedence } from './ingresses/routing.ts'
import type { RoutedRequest } from './request.ts'

/** The load balancer's private address, and the name that it has as the server of a response. */
export const LOAD_BALANCER_NETWORK = { ip: '172.31.0.2', pod: 'application-load-balancer' } as const

export const isLoadBalancer = ({ self }: { readonly self: Address }): boolean =>
  self === APPLICATION_LOAD_BALANCER_ADDRESS

/** Whether the proxy is a pod, and the route belongs to the load balancer. */
export const leavesToLoadBalancer = (proxy: { readonly self: Address }, controller: RouteController): boolean =>
  controller.isCloudLoadBalancer && !isLoadBalancer(proxy)

/** A pod gets such a request if the traffic is older than the route, or if it names the pods' Service. */
export function passToLoadBalancer(packet: Packet): Effect {
  const movedTo = { host: APPLICATION_LOAD_BALANCER_IP, port: packet.port }
  const hop = { hop: 'load-balancer', detail: "the route belongs to the cloud's load balancer", movedTo } as const
  return send(ROUTER_ADDRESS, {
    ...packet,
    destinationIp: movedTo.host,
    target: undefined,
    hops: [...packet.hops, hop],
  })
}

/** Lists the hosts of the routes whose controller is a cloud's load balancer. An empty one stands for any host. */
export const listLoadBalancerHosts = (caches: InformerCaches): string[] =>
  [...listIngressRoutes(caches), ...listRuleMatches(caches)]
    .filter(({ controller }) => controller.isCloudLoadBalancer)
    .map(({ host }) => host)

/** Whether public DNS would lead a request to the load balancer. If no rule takes the request, its host decides. */
export function isForLoadBalancer(caches: InformerCaches, request: RoutedRequest): boolean {
  const ingressRoute = findIngressRoute(caches, request.host, request.path)
  const entry = findHttpRouteEntry(caches, request)
  const route = ingressRoute && takesPrecedence(ingressRoute, entry) ? ingressRoute : entry
  if (route !== undefined) return route.controller.isCloudLoadBalancer
  return listLoadBalancerHosts(caches).some((host) => matchesHostname(host, request.host))
}

/** The cloud's network knows on which node a pod runs, whatever the network plugin, so no other node is on the way. */
export const getFirstHop = (node: Endpoint['node']): Recipient<Packet> =>
  node === undefined ? ROUTER_ADDRESS : nodeNetworkActor.at(node)

export function sendFromLoadBalancer(packet: Packet, node?: Endpoint['node']): Effect[] {
  if (node === undefined) return [send(getFirstHop(node), packet)]
  const routed = addPacketHop(packet, 'route', `load balancer → ${node}`)
  return forwardPacket(routed, getFirstHop(node), 'route', `${node} is unreachable from the load balancer`)
}
