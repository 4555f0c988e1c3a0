/** Executes the calls of cloud-controller-manager against the resources of the simulated cloud. */

import type { SortedMap } from '#actor-model/base/sorted-map'
import { type Effect, send, sendRetained, spawn, stop, withdrawRetained } from '#actor-model/contract'
import { formatIpv4, parseIpv4 } from '#base/net/ipv4'
import {
  type CloudError,
  type CloudInstance,
  type CloudProvider,
  type CloudRequest,
  type CloudRoute,
  IMPLEMENTED_ELSEWHERE,
} from '#protocol/cloud'
import type { core } from '#protocol/objects'
import { ROUTER_ADDRESS } from '#protocol/router'
import { getLoadBalancerAddress } from './messages.ts'
import type { LoadBalancerSpec } from './targets.ts'

export interface CloudResources {
  readonly instances: SortedMap<CloudInstance>
  /** By the `namespace/name` of the Service. `ordinal` determines the addresses, and is never reused. */
  readonly loadBalancers: SortedMap<LoadBalancerSpec & { readonly ordinal: number }>
  readonly createdLoadBalancers: number
  /** The target node of each route, by CIDR. */
  readonly routes: SortedMap<string>
}
interface CallSuccess {
  readonly result?: unknown
  readonly change?: Partial<CloudResources>
  readonly effects?: readonly Effect[]
  /** Delays the response. The change applies at once, so later calls are ordered after this one. */
  readonly durationMs?: number
}
type CallResult = CallSuccess | CloudError
interface LoadBalancerArgs {
  readonly service: core.Service
  readonly nodes: readonly string[]
}

const INSTANCE_NOT_FOUND: CloudError = { error: 'instance not found' }
const addToIp = (base: string, offset: number) => formatIpv4((parseIpv4(base) as number) + offset)
const toResult = (value: boolean | object): CallResult =>
  typeof value === 'object' && 'error' in value ? (value as CloudError) : { result: value }

function findLiveInstance({ instances }: CloudResources, name: string): CloudInstance | undefined {
  const instance = instances.get(name)
  return instance?.state === 'deleted' ? undefined : instance
}

export const listCloudRoutes = (cloud: CloudResources): CloudRoute[] =>
  cloud.routes.entries().map(([cidr, node]) => ({ cidr, node, blackhole: !findLiveInstance(cloud, node) }))

export function executeCloudCall(
  provider: CloudProvider,
  cloud: CloudResources,
  { call, target, args }: CloudRequest,
): CallResult {
  const instance = findLiveInstance(cloud, target)
  switch (call) {
    case 'InstanceMetadata':
      return instance === undefined ? INSTANCE_NOT_FOUND : toResult(provider.instanceMetadata(instance))
    case 'InstanceExists': {
      const known = cloud.instances.get(target)
      return toResult((known && provider.instanceExists?.(known)) ?? instance !== undefined)
    }
    case 'InstanceShutdown':
      if (instance === undefined) return INSTANCE_NOT_FOUND
      return toResult(provider.instanceShutdown?.(instance) ?? instance.state === 'stopped')
    case 'GetLoadBalancer':
      return { result: cloud.loadBalancers.has(target) }
    case 'EnsureLoadBalancer':
      return ensureLoadBalancer(provider, cloud, target, args as LoadBalancerArgs)
    case 'UpdateLoadBalancer':
      return updateLoadBalancer(cloud, target, args as LoadBalancerArgs)
    case 'EnsureLoadBalancerDeleted':
      return {
        change: { loadBalancers: cloud.loadBalancers.delete(target) },
        effects: [stop(getLoadBalancerAddress(target)), announceIngress(target, [])],
      }
    case 'ListRoutes':
      return { result: listCloudRoutes(cloud) }
    case 'CreateRoute': {
      const { node } = args as Pick<CloudRoute, 'node'>
      return findLiveInstance(cloud, node) ? { change: { routes: cloud.routes.set(target, node) } } : INSTANCE_NOT_FOUND
    }
    case 'DeleteRoute':
      return { change: { routes: cloud.routes.delete(target) } }
    // The cloud API has forwarded these calls if the pool exists.
    case 'IncreaseSize':
    case 'DeleteNodes':
      return { error: `node pool ${target} not found` }
    default:
      return { error: `unknown call ${call}` }
  }
}

function announceIngress(key: string, ingress: readonly core.LoadBalancerIngress[]): Effect {
  const via = getLoadBalancerAddress(key)
  const destinations = ingress.flatMap(({ ip, hostname }) => [
    ...(ip ? [`${ip}/32`] : []),
    ...(hostname ? [hostname] : []),
  ])
  const announce = destinations.length === 0 ? withdrawRetained : sendRetained
  return announce(ROUTER_ADDRESS, via, {
    type: 'routes.written',
    owner: via,
    routes: destinations.map((cidr) => ({ cidr, via })),
  })
}

const resolveNodes = (cloud: CloudResources, names: readonly string[]): LoadBalancerSpec['nodes'] =>
  names.flatMap((name) => findLiveInstance(cloud, name) ?? []).map(({ name, privateIP }) => ({ name, ip: privateIP }))

export const startLoadBalancer = (key: string, spec: LoadBalancerSpec): Effect[] => [
  spawn(getLoadBalancerAddress(key), 'cloud-load-balancer', spec),
  announceIngress(key, spec.configuration.ingress),
]
const configureLoadBalancer = (key: string, spec: LoadBalancerSpec): Effect =>
  send(getLoadBalancerAddress(key), { type: 'loadBalancer.configured', spec })

function ensureLoadBalancer(
  provider: CloudProvider,
  cloud: CloudResources,
  key: string,
  { service, nodes }: LoadBalancerArgs,
): CallResult {
  const existing = cloud.loadBalancers.get(key)
  const ordinal = existing?.ordinal ?? cloud.createdLoadBalancers
  const privateIP = addToIp('172.31.0.10', ordinal)
  // This is upstream's `DefaultLoadBalancerName`.
  const name = `a${service.metadata?.uid?.replaceAll('-', '')}`.slice(0, 32)
  const configuration = provider.ensureLoadBalancer?.(service, {
    name,
    privateIP,
    publicIP: addToIp('198.18.0.10', ordinal),
  })
  if (configuration === undefined) return { error: IMPLEMENTED_ELSEWHERE }
  if ('error' in configuration) return configuration
  const { ingress, healthCheck, creationMs = 0 } = configuration
  if (!(healthCheck?.intervalMs > 0 && healthCheck.timeoutMs > 0))
    return { error: `provider ${provider.name} must return a healthCheck with a positive intervalMs and timeoutMs` }
  const otherIngress = cloud.loadBalancers
    .delete(key)
    .values()
    .flatMap((other) => other.configuration.ingress)
  const taken = ingress.find(({ ip }) => ip !== undefined && otherIngress.some((other) => other.ip === ip))
  if (taken !== undefined)
    return { error: `${taken.ip} is in use; the simulated cloud does not share an address between Services` }
  const spec = { service, configuration, privateIP, ordinal, nodes: resolveNodes(cloud, nodes) }
  return {
    result: { ingress },
    change: {
      loadBalancers: cloud.loadBalancers.set(key, spec),
      createdLoadBalancers: cloud.createdLoadBalancers + (existing ? 0 : 1),
    },
    effects: existing
      ? [configureLoadBalancer(key, spec), announceIngress(key, ingress)]
      : startLoadBalancer(key, spec),
    durationMs: existing ? 0 : creationMs,
  }
}

function updateLoadBalancer(cloud: CloudResources, key: string, { nodes }: LoadBalancerArgs): CallResult {
  const existing = cloud.loadBalancers.get(key)
  if (existing === undefined) return { error: 'load balancer not found' }
  const spec = { ...existing, nodes: resolveNodes(cloud, nodes) }
  return { change: { loadBalancers: cloud.loadBalancers.set(key, spec) }, effects: [configureLoadBalancer(key, spec)] }
}
