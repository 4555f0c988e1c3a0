/** Finds where the requests of `cluster.traffic` enter the network. */

import { HTTP_ROUTES, type HttpRoute, matchesHostname } from '#addons/ingress/gateway-api'
import { INGRESS_CONTROLLER_NAME, INGRESS_NAMESPACE } from '#addons/ingress/manifests'
import { INGRESSES, type Ingress } from '#addons/ingress/routing'
import { findResourceByName } from '#api/schema/schema'
import { parseIpv4 } from '#base/net/ipv4'
import type { ParsedUrl } from '#base/net/url'
import type { ClusterOptions } from '#cluster-core/options/options'
import { PreconditionError } from '#cluster-core/precondition'
import { readContext } from '#cluster-core/queries/actor-context'
import type { ObjectReader } from '#cluster-core/queries/object-reader'
import { isReady } from '#cluster-core/queries/views'
import { listWorkers } from '#cluster-core/topology/node-membership'
import { getControlPlaneEndpoint } from '#cluster-core/topology/topology'
import { createClusterResolverConfig, readResolverConfig } from '#node/workload/network/resolver'
import { isSenderPod, toSenderPod } from '#node/workload/network/sender-finder'
import type { TrafficInput } from '#node/workload/network/traffic'
import type { SenderPod } from '#node/workload/network/types'
import { CLOUD_API_ADDRESS } from '#protocol/cloud'
import { nodeNetworkActor } from '#protocol/cni'
import { isPublicName } from '#protocol/external-hosts'
import type { ResolverConfig } from '#protocol/network'
import { type ApiObject, type Node, objectKey, type Pod, type Service } from '#protocol/objects'
import { OUTSIDE_CLIENT_HOST, ROUTER_ADDRESS } from '#protocol/packet'
import { containerActor } from '#protocol/workload'
import type { ActorSystem } from '#runtime/actor-system'
import { getAddressHost } from '#runtime/contract'
import { UsageError } from '#runtime/options/usage-error'

/** The part of a `Cluster` that traffic needs. */
export interface TrafficCluster {
  readonly system: ActorSystem
  readonly options: ClusterOptions
  readonly reader: ObjectReader
  get(resource: string, namespace?: string): readonly ApiObject[]
}
type Destination = Pick<ParsedUrl, 'host' | 'port'>
interface TrafficSource extends Pick<TrafficInput, 'sources' | 'sender' | 'workload'> {
  /** The host of the traffic actor. It is not a node, so that the counts survive a node failure. */
  readonly clientHost: string
  readonly resolver: ResolverConfig
  readonly destination?: Destination
}

/** The last address of the pod network, and one reserved for documentation (RFC 5737). */
const DEFAULT_CLIENT_IP = '10.244.255.254'
const OUTSIDE_CLIENT_IP = '198.51.100.1'

const getNodeIp = (node: Node | undefined): string | undefined =>
  node?.status?.addresses?.find(({ type }) => type === 'InternalIP')?.address
const findByName = <T extends ApiObject>(objects: readonly T[], name: string): T | undefined =>
  objects.find(({ metadata }) => metadata.name === name)
const listNodes = (cluster: TrafficCluster) => cluster.get('nodes') as readonly Node[]

export function resolveTrafficSource(
  cluster: TrafficCluster,
  url: ParsedUrl,
  from: string | undefined,
  namespace: string,
): TrafficSource {
  const resolver = createClusterResolverConfig(namespace)
  if (from === 'outside' || (from === undefined && isIngressHost(cluster, url.host)))
    return {
      clientHost: OUTSIDE_CLIENT_HOST,
      resolver: { ...resolver, servers: [] },
      sources: [{ ip: OUTSIDE_CLIENT_IP, firstHop: ROUTER_ADDRESS }],
      destination: resolveOutsideDestination(cluster, url, namespace),
    }
  const inside = { clientHost: getAddressHost(ROUTER_ADDRESS), resolver }
  if (from === undefined) {
    return { ...inside, sources: listFirstHops(cluster).map((firstHop) => ({ ip: DEFAULT_CLIENT_IP, firstHop })) }
  }
  const [, resource, name] = /^([^/]+)\/([^/]+)$/.exec(typeof from === 'string' ? from : '') ?? []
  if (resource === undefined || name === undefined)
    throw new UsageError(`invalid source ${JSON.stringify(from)}; use pod/NAME, deployment/NAME, node/NAME or outside`)
  const object = findByName(resource === 'node' ? listNodes(cluster) : cluster.get(resource, namespace), name)
  if (object === undefined)
    throw new PreconditionError(`cannot send requests from ${from}: not found; check the name and the namespace option`)
  if (object.kind === 'Node')
    return { ...inside, sources: [{ ip: getNodeIp(object as Node) ?? '', firstHop: nodeNetworkActor.at(name) }] }
  const workload = { kind: object.kind, namespace, name, apiserver: getControlPlaneEndpoint(cluster.options) }
  for (const pod of cluster.get('pods', namespace) as readonly Pod[]) {
    const found = isSenderPod(workload, pod) ? findSenderPod(cluster.system, pod) : undefined
    if (found === undefined) continue
    const { source, resolver, ...sender } = found
    return { ...inside, resolver, sources: [source], sender, workload }
  }
  throw new PreconditionError(`cannot send requests from ${from}: no container is running; call waitForReady first`)
}

/** Inside the cluster, a public name that an Ingress or HTTPRoute declares would be taken for an external host. */
function isIngressHost({ reader }: TrafficCluster, host: string): boolean {
  if (!isPublicName(host) || !reader.isReadable) return false
  // The cluster's DNS answers first, as for `api.internal` if the namespace `internal` has the Service `api`.
  if (reader.list('services').some(({ metadata }) => `${metadata.name}.${metadata.namespace}` === host)) return false
  const ingresses = reader.list(INGRESSES) as Ingress[]
  const routes: HttpRoute[] = findResourceByName(reader.profile, HTTP_ROUTES) ? reader.list(HTTP_ROUTES) : []
  const patterns = [
    ...ingresses.flatMap(({ spec }) => spec?.rules ?? []).map((rule) => rule.host),
    ...routes.flatMap(({ spec }) => spec?.hostnames),
  ]
  return patterns.some((pattern) => typeof pattern === 'string' && pattern !== '' && matchesHostname(pattern, host))
}

/** Lists the nodes' networks, running ones first. A node that is down now may be the only one that is up later. */
function listFirstHops(cluster: TrafficCluster) {
  const { system } = cluster
  const running = system.hosts.filter((host) => system.snapshot(nodeNetworkActor.at(host)) !== undefined)
  if (running.length === 0)
    throw new PreconditionError('no node is running to send requests from; fake nodes have no network')
  const workers = listWorkers(cluster).map(({ name }) => name)
  return [...new Set([...running, ...workers])].map((host) => nodeNetworkActor.at(host))
}

function findSenderPod(system: ActorSystem, pod: Pod): SenderPod | undefined {
  const node = pod.spec.nodeName ?? ''
  const container = system.addresses
    .filter((address) => address.startsWith(containerActor.at(node, '')))
    .flatMap((address) => readContext<'container'>(system, address) ?? [])
    .find(({ network }) => network?.pod === objectKey(pod))
  return container?.network && toSenderPod(container.network, readResolverConfig(container.shell.files))
}

/** Stands in for public DNS: the name of a node or Service means its address, and any other the ingress controller. */
function resolveOutsideDestination(cluster: TrafficCluster, { host, port }: ParsedUrl, namespace: string): Destination {
  const services = cluster.get('services') as readonly Service[]
  const isLoadBalancer = services.some(({ status }) =>
    status?.loadBalancer?.ingress?.some(({ hostname }) => hostname === host),
  )
  if (isLoadBalancer || parseIpv4(host) !== undefined) return { host, port }
  const nodeIp = getNodeIp(findByName(listNodes(cluster), host))
  if (nodeIp !== undefined) return { host: nodeIp, port }
  const findService = (name: string) =>
    services.find(({ metadata }) => `${metadata.name}.${metadata.namespace}` === name)
  const service =
    findService(`${host}.${namespace}`) ??
    findService(host) ??
    findService(`${INGRESS_CONTROLLER_NAME}.${INGRESS_NAMESPACE}`)
  if (service === undefined)
    throw new UsageError(
      `"${host}" is not a node, a Service or a load balancer; for the host of an Ingress, set the cluster option ingress`,
    )
  const [address] = service.status?.loadBalancer?.ingress ?? []
  if (address !== undefined) return { host: address.ip ?? address.hostname ?? '', port }
  if (service.spec.type === 'LoadBalancer' && cluster.system.hosts.includes(getAddressHost(CLOUD_API_ADDRESS)))
    throw new PreconditionError(
      `the load balancer of Service ${service.metadata.name} is pending; advance time until it has an address, or check the Service's Events`,
    )
  const nodePort = service.spec.ports?.find((entry) => entry.port === port)?.nodePort
  if (nodePort === undefined)
    throw new UsageError(
      `Service ${service.metadata.name} does not expose port ${port} outside the cluster; use a port of a NodePort or LoadBalancer Service`,
    )
  const nodes = listNodes(cluster)
  return { host: getNodeIp(nodes.find(isReady) ?? nodes[0]) ?? host, port: nodePort }
}
