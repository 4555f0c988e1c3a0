/** The health of a load balancer's targets, and the choice of a target for a connection. */

import { deriveRandom, type Effects, getAddressHost } from '#actor-model/contract'
import { isIpInCidr } from '#base/net/ranges'
import type { LoadBalancerConfiguration, LoadBalancerHealthCheck } from '#protocol/cloud'
import { nodeNetworkActor } from '#protocol/cni'
import type { core } from '#protocol/objects'
import { addPacketHop, forwardPacket, OUTSIDE_CLIENT_HOST, type Packet, replyToPacket } from '#protocol/packet'

export interface LoadBalancerSpec {
  readonly service: core.Service
  readonly configuration: LoadBalancerConfiguration
  /** The source address of health checks and proxied connections. */
  readonly privateIP: string
  readonly nodes: readonly { readonly name: string; readonly ip: string }[]
}
export interface LoadBalancerTarget {
  readonly name: string
  readonly ip: string
  /** A new target is `initial` until it passes its first check. */
  readonly health: 'initial' | 'healthy' | 'unhealthy'
  /** The number of consecutive checks whose result contradicts `health`. */
  readonly streak: number
  /** The packet ID of the unanswered health check. */
  readonly probe?: number
}

export function recordHealthCheck(
  { name, ip, health, streak }: LoadBalancerTarget,
  passed: boolean,
  check: LoadBalancerHealthCheck,
): LoadBalancerTarget {
  if (passed === (health === 'healthy')) return { name, ip, health, streak: 0 }
  const threshold = { initial: 1, healthy: check.unhealthyThreshold, unhealthy: check.healthyThreshold }[health]
  if (streak + 1 < threshold) return { name, ip, health, streak: streak + 1 }
  return { name, ip, health: passed ? 'healthy' : 'unhealthy', streak: 0 }
}

/** Rendezvous hashing keeps a connection on its target while other targets come and go. */
function chooseTarget(targets: readonly LoadBalancerTarget[], flow: string, seed: number) {
  const weights = targets.map(({ name }) => deriveRandom(seed, flow, name))
  return targets[weights.indexOf(Math.max(...weights))]
}

export function balancePacket(
  { service: { metadata = {}, spec }, configuration, privateIP }: LoadBalancerSpec,
  targets: readonly LoadBalancerTarget[],
  packet: Packet,
  seed: number,
): Effects {
  const drop = (reason: string) =>
    replyToPacket(packet, {
      kind: 'dropped',
      hop: 'load-balancer',
      reason,
      object: `Service/${metadata.namespace}/${metadata.name}`,
    })
  if (configuration.internal && getAddressHost(packet.client) === OUTSIDE_CLIENT_HOST)
    return drop('an internal load balancer is not reachable from outside the cluster network')
  const ranges = spec?.loadBalancerSourceRanges ?? []
  if (ranges.length > 0 && !ranges.some((range) => isIpInCidr(range, packet.sourceIp)))
    return drop(`${packet.sourceIp} is not in loadBalancerSourceRanges`)
  const listener = spec?.ports?.find(({ port, protocol }) => port === packet.port && protocol === packet.protocol)
  if (listener === undefined) return drop(`the load balancer has no listener for ${packet.port}/${packet.protocol}`)
  if (!listener.nodePort && configuration.ingress.every(({ ip }) => ip === undefined))
    return drop(`port ${packet.port} has no node port to forward to; set allocateLoadBalancerNodePorts to true`)
  const healthy = targets.filter(({ health }) => health === 'healthy')
  const flow = spec?.sessionAffinity === 'ClientIP' ? packet.sourceIp : `${packet.client} ${packet.connection}`
  const target = chooseTarget(healthy.length === 0 && configuration.failsOpen ? targets : healthy, flow, seed)
  if (target === undefined)
    return drop(`0/${targets.length} nodes pass the health check on port ${configuration.healthCheck.port}`)
  const forwarded: Packet = {
    ...addPacketHop(packet, 'load-balancer', `${packet.destinationIp}:${packet.port} → ${target.name}`),
    sourceIp: configuration.preservesClientIP ? packet.sourceIp : privateIP,
    // Without a node port, kube-proxy matches the address of the load balancer itself.
    ...(listener.nodePort && { destinationIp: target.ip, port: listener.nodePort }),
  }
  return forwardPacket(
    forwarded,
    nodeNetworkActor.at(target.name),
    'load-balancer',
    `${target.name} is unreachable, but the load balancer still sends traffic to it`,
  )
}
