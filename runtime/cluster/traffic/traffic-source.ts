/** Finds where the requests of `cluster.traffic` enter the network. */

import { getAddressHost } from '#actor-model/contract'
import { UsageError } from '#actor-model/options/usage-error'
import { formatObjectId } from '#api/assumptions/assumption'
import { findResourceByName } from '#api/schema/schema'
import { parseIpv4 } from '#base/net/ipv4'
import type { ParsedUrl } from '#base/net/url'
import {
  GATEWAYS,
  type Gateway,
  getListenerHostname,
  HTTP_ROUTES,
  type HttpRoute,
  type Listener,
  listItems,
  listRouteHostnames,
  matchesHostname,
  resolveParents,
} from '#machines/addons/ingress/gateways/gateway-api'
import { INGRESSES, type Ingress } from '#machines/addons/ingress/ingresses/routing'
import { isForLoadBalancer } from '#machines/addons/ingress/load-balancer'
import { INGRESS_CONTROLLER_NAME, INGRESS_NAMESPACE } from '#machines/addons/ingress/manifests'
import { toRoutedRequest } from '#machines/addons/ingress/request'
import { buildRoutingCaches } from '#machines/addons/ingress/routing-caches'
import { readResolverConfig } from '#machines/container/network/resolver'
import { isSenderPod, toSenderPod } from '#machines/container/network/sender-finder'
import type { TrafficInput } from '#machines/container/network/traffic'
import type { SenderPod } from '#machines/container/network/types'
import { CLOUD_API_ADDRESS } from '#protocol/cloud'
import { nodeNetworkActor } from '#protocol/cni'
import { createClusterResolverConfig } from '#protocol/dns'
import { isListedHost, isPublicName } from '#protocol/external-hosts'
import type { ResolverConfig } from '#protocol/network'
import { type ApiObject, type Node, objectKey, type Pod, type Service } from '#protocol/objects'
import { OUTSIDE_CLIENT_HOST } from '#protocol/packet'
import { APPLICATION_LOAD_BALANCER_IP, ROUTER_ADDRESS } from '#protocol/router'
import { containerActor } from '#protocol/workload'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import { isEvaluatingCondition, withoutReportingReads } from '#runtime/actor-system/handles/reads'
import { parseObjectOrNodeName } from '#runtime/cluster-state/names/node-name'
import { formatObjectName, type NamespaceOptions, type ObjectReference } from '#runtime/cluster-state/names/object-name'
import type { ListOptions } from '#runtime/cluster-state/names/selection'
import { UnsentRequestError } from '#runtime/cluster-state/precondition'
import { readContext } from '#runtime/cluster-state/queries/actor-context'
import { describeNearestRecord } from '#runtime/cluster-state/queries/nearest-record'
import { createLister, type ObjectReader, type ReadableCluster } from '#runtime/cluster-state/queries/object-reader'
import { isReady } from '#runtime/cluster-state/queries/views'
import { listHostsWithNetwork, listTrafficSources } from '#runtime/cluster-state/topology/node-membership'
import { getControlPlaneEndpoint } from '#runtime/cluster-state/topology/topology'
import { OUTSIDE_SOURCE } from '#runtime/cluster-state/topology/traffic-nodes'
import { noteAwaitedAddresses } from '../waits/awaited-addresses.ts'
import type { ObservedControlPlane } from '../waits/status-freshness.ts'
import type { TrackedQueries } from '../waits/tracked-queries.ts'

/** The part of a `Cluster` that traffic needs. */
export interface TrafficCluster extends ReadableCluster {
  readonly queries: Pick<TrackedQueries<ObservedControlPlane>, 'find' | 'reportRequestedHost'>
  get(resource: string, options: ListOptions): readonly ApiObject[]
}
type Destination = Pick<ParsedUrl, 'host' | 'port'>
interface TrafficSource
  extends Pick<TrafficInput, 'sources' | 'nodeRole' | 'followsPublicName' | 'sender' | 'workload'> {
  /** The host of the traffic actor. It is not a node, so that the counts survive a node failure. */
  readonly clientHost: string
  readonly resolver: ResolverConfig
  readonly destination?: Destination
  /** See `NetworkRequest.service`. */
  readonly service?: string
  /** See `NetworkRequest.wrongHostHint`. */
  readonly wrongHostHint?: string | undefined
}

const CLUSTER_DOMAIN = /\.(?:svc|cluster\.local)\.?$/

const isWebPort = (port: number): boolean => port === 80 || port === 443
const getNodeIp = (node: Node | undefined): string | undefined =>
  node?.status?.addresses?.find(({ type }) => type === 'InternalIP')?.address
const findByName = <T extends ApiObject>(objects: readonly T[], name: string): T | undefined =>
  objects.find(({ metadata }) => metadata.name === name)
/** A condition that sends a request has not itself read the objects from which the request's route is found. */
const listObjects = (cluster: TrafficCluster, resource: string, namespace?: string) =>
  withoutReportingReads(() => cluster.get(resource, { namespace }))
const listNodes = (cluster: TrafficCluster) => listObjects(cluster, 'nodes') as readonly Node[]

/** @param namespace That of short Service names, and of a sender that names none. */
export function resolveTrafficSource(
  cluster: TrafficCluster,
  url: ParsedUrl,
  options: NamespaceOptions & { readonly from?: ObjectReference | undefined },
  namespace: string,
): TrafficSource {
  const { from } = options
  const resolver = createClusterResolverConfig(namespace)
  if (from === 'outside' || (from === undefined && isIngressHost(cluster, url)))
    return {
      clientHost: OUTSIDE_CLIENT_HOST,
      resolver: { ...resolver, servers: [] },
      sources: [OUTSIDE_SOURCE],
      ...resolveOutsideDestination(cluster, url, namespace),
    }
  const inside = { clientHost: getAddressHost(ROUTER_ADDRESS), resolver }
  if (from === undefined) {
    if (listHostsWithNetwork(cluster.system).length === 0)
      throw new UnsentRequestError('no node can send the request, because each one is powered off, booting or fake')
    const wrongHostHint =
      adviseOnRuleWithoutHost(cluster.reader, url) ?? describeNearestRecord(cluster.reader, url.host, namespace)
    return { ...inside, nodeRole: 'client', sources: listTrafficSources(cluster, 'client'), wrongHostHint }
  }
  const parsed = parseObjectOrNodeName(from, cluster, { call: 'the request option from', namespace: options.namespace })
  const { resource, name, namespace: senderNamespace = namespace } = parsed
  const senderName = typeof from === 'string' ? from : formatObjectName(parsed, cluster.reader.profile)
  if (isIngressHost(cluster, url) && isDeclaredHost(cluster.reader, url.host))
    throw new UsageError(
      `cannot send requests from ${senderName} to ${url.host}: the simulator cannot route a request from inside the cluster to the public host of an Ingress or HTTPRoute. Pass from: 'outside', use the Service's name, or list the host in externalHosts`,
    )
  const object = findByName(
    listObjects(cluster, resource.name, resource.namespaced ? senderNamespace : undefined),
    name,
  )
  const refuse = (reason: string, advice?: string): UnsentRequestError => {
    // A wait now depends on the sender. Its timeout thus says what blocks the sender, or suggests a similar name.
    if (isEvaluatingCondition()) cluster.queries.find(resource, name, senderNamespace)
    return new UnsentRequestError(`cannot send requests from ${senderName}: ${reason}`, advice)
  }
  if (object === undefined) throw refuse('not found; check the name and the namespace option')
  // Outside a condition, such a request fails at the hop `client`. In one, that failure would pass for a blocked request.
  const isNodeOff = object.kind === 'Node' && cluster.system.hosts.includes(name) && !cluster.system.isUp(name)
  if (isNodeOff && isEvaluatingCondition()) throw refuse('the node is powered off')
  if (object.kind === 'Node')
    return { ...inside, sources: [{ ip: getNodeIp(object as Node) ?? '', firstHop: nodeNetworkActor.at(name) }] }
  const workload = {
    kind: object.kind,
    namespace: senderNamespace,
    name,
    apiserver: getControlPlaneEndpoint(cluster.options),
  }
  for (const pod of listObjects(cluster, 'pods', senderNamespace) as readonly Pod[]) {
    const found = isSenderPod(workload, pod) ? findSenderPod(cluster.system, pod) : undefined
    if (found === undefined) continue
    const { source, resolver, ...sender } = found
    const wrongHostHint = describeNearestRecord(cluster.reader, url.host, senderNamespace)
    return { ...inside, resolver, sources: [source], sender, workload, wrongHostHint }
  }
  throw refuse('no container is running', 'call waitForReady first')
}

/**
 * Inside the cluster, a public name is taken for an external host, which always responds. Beside an Ingress or an
 * HTTPRoute, that would hide a rule that is missing or misspelt.
 */
function isIngressHost({ reader, options }: TrafficCluster, { scheme, host, port }: ParsedUrl): boolean {
  // A private name, such as `shop.local`, counts only if a route declares it.
  const isClusterName = !host.includes('.') || CLUSTER_DOMAIN.test(host)
  if (isClusterName || !(isPublicName(host) || isDeclaredHost(reader, host))) return false
  if ((reader.list('services') as Service[]).some((service) => isNameOfService(service, host))) return false
  // An Ingress routes only HTTP, so a plain connection to another port, or to a host that it does not name, is meant
  // for another server.
  if (scheme === 'tcp' && !(isWebPort(port) && isDeclaredHost(reader, host))) return false
  const hasIngress = Boolean(options.ingress) || reader.list(INGRESSES).length > 0 || listHttpRoutes(reader).length > 0
  return hasIngress && !isListedHost(options.externalHosts, host)
}

/** Whether an Ingress, an HTTPRoute or a Gateway names the host. A pod may rightly call any other public host. */
function isDeclaredHost(reader: ObjectReader, host: string): boolean {
  const rules = (reader.list(INGRESSES) as Ingress[]).flatMap(({ spec }) => spec?.rules ?? [])
  const patterns = [
    ...rules.map((rule) => rule.host),
    ...listHttpRoutes(reader).flatMap(({ spec }) => spec?.hostnames),
    ...listHttpListeners(reader).map(({ hostname }) => hostname),
  ]
  return patterns.some((pattern) => typeof pattern === 'string' && pattern !== '' && matchesHostname(pattern, host))
}

/**
 * A rule without a host takes a request for any name, such as `shop.local`, but only a public name is sent to the ingress
 * controller by default. Returns advice for the case that the name leads to no server inside the cluster either.
 */
function adviseOnRuleWithoutHost(reader: ObjectReader, url: ParsedUrl): string | undefined {
  const { scheme, host } = url
  if (scheme === 'tcp' || CLUSTER_DOMAIN.test(host) || !isWebPort(getProxyPort(reader, url))) return undefined
  const route =
    (reader.list(INGRESSES) as Ingress[]).find(takesEveryHost) ??
    listHttpRoutes(reader).find((each) => listRouteHostnames(each).includes('') && hasParentFor(reader, each, host))
  if (route === undefined) return undefined
  const isService = (service: Service) => service.metadata.name === host || isNameOfService(service, host)
  if ((reader.list('services') as Service[]).some(isService)) return undefined
  return `${route.kind} ${objectKey(route)} has a rule without a host; to send the request there, pass from: 'outside'`
}

const takesEveryHost = ({ spec }: Ingress): boolean =>
  spec?.defaultBackend !== undefined || (spec?.rules ?? []).some(({ host, http }) => !host && http !== undefined)

/** An HTTPRoute without hostnames takes only the hosts of its listeners. A missing Gateway may have any listener. */
function hasParentFor(reader: ObjectReader, route: HttpRoute, host: string): boolean {
  return resolveParents(createLister(reader), route).some((parent) => {
    if (parent.status !== 'accepted') return parent.status === 'missing'
    return parent.listeners.some((listener) => matchesHostname(getListenerHostname(listener), host))
  })
}

const listHttpRoutes = (reader: ObjectReader): readonly HttpRoute[] =>
  findResourceByName(reader.profile, HTTP_ROUTES) ? reader.list(HTTP_ROUTES) : []

function listHttpListeners(reader: ObjectReader): Listener[] {
  const gateways: readonly Gateway[] = findResourceByName(reader.profile, GATEWAYS) ? reader.list(GATEWAYS) : []
  return gateways
    .flatMap(({ spec }) => listItems(spec?.listeners))
    .filter(({ protocol }) => protocol === 'HTTP' || protocol === 'HTTPS')
}

/** The proxy has one port for each protocol, and reads the port of a Gateway's listener from the `Host` header. */
function getProxyPort(reader: ObjectReader, { scheme, port }: ParsedUrl): number {
  if (!listHttpListeners(reader).some((listener) => listener.port === port)) return port
  return scheme === 'https' ? 443 : 80
}

/** The cluster's DNS answers first, as for `api.internal` if the namespace `internal` has the Service `api`. */
const isNameOfService = (service: Service, host: string): boolean =>
  `.${host}`.endsWith(`.${service.metadata.name}.${service.metadata.namespace}`) || isLoadBalancerName(service, host)

const isLoadBalancerName = ({ status }: Service, host: string): boolean =>
  status?.loadBalancer?.ingress?.some(({ hostname }) => hostname === host) === true

function findSenderPod(system: ActorSystem, pod: Pod): SenderPod | undefined {
  const node = pod.spec.nodeName ?? ''
  const container = system.addresses
    .filter((address) => address.startsWith(containerActor.at(node, '')))
    .flatMap((address) => readContext<'container'>(system, address) ?? [])
    .find(({ network }) => network?.pod === objectKey(pod))
  return container?.network && toSenderPod(container.network, readResolverConfig(container.shell.files))
}

function leadsToLoadBalancer({ reader, options }: TrafficCluster, url: ParsedUrl, proxyPort: number): boolean {
  if (!options.ingress || !isWebPort(proxyPort)) return false
  const { host, port, path, query } = url
  const caches = withoutReportingReads(() => buildRoutingCaches(createLister(reader)))
  return isForLoadBalancer(caches, toRoutedRequest({ host: `${host}:${port}`, path, query }, proxyPort))
}

/**
 * Stands in for public DNS: the name of a node or Service means its address, and any other the ingress controller or
 * the cloud's load balancer for routes. So does the host of a route that is also the name of a Service.
 */
function resolveOutsideDestination(cluster: TrafficCluster, url: ParsedUrl, namespace: string): Partial<TrafficSource> {
  const { host } = url
  const services = cluster.reader.list('services') as Service[]
  const isLoadBalancer = services.some((service) => isLoadBalancerName(service, host))
  if (isLoadBalancer || parseIpv4(host) !== undefined) return { destination: { host, port: url.port } }
  const nodeIp = getNodeIp(findByName(listNodes(cluster), host))
  if (nodeIp !== undefined) return { destination: { host: nodeIp, port: url.port } }
  const findService = (name: string) =>
    services.find(({ metadata }) => `${metadata.name}.${metadata.namespace}` === name)
  const isRouted = cluster.options.ingress && isDeclaredHost(cluster.reader, host)
  const named = isRouted ? undefined : (findService(`${host}.${namespace}`) ?? findService(host))
  const port = named ? url.port : getProxyPort(cluster.reader, url)
  if (named === undefined && leadsToLoadBalancer(cluster, url, port))
    return { destination: { host: APPLICATION_LOAD_BALANCER_IP, port } }
  const service = named ?? findService(`${INGRESS_CONTROLLER_NAME}.${INGRESS_NAMESPACE}`)
  if (service === undefined)
    throw new UsageError(
      `"${host}" is not a node, a Service or a load balancer; for the host of an Ingress, set the cluster option ingress, and for a host outside the cluster, externalHosts`,
    )
  const common = {
    service: formatObjectId('Service', service.metadata),
    ...(named === undefined && { followsPublicName: true as const }),
  }
  const [address] = service.status?.loadBalancer?.ingress ?? []
  if (address !== undefined) return { ...common, destination: { host: address.ip ?? address.hostname ?? '', port } }
  if (service.spec.type === 'LoadBalancer' && cluster.system.hosts.includes(getAddressHost(CLOUD_API_ADDRESS)))
    throw new UnsentRequestError(
      `the load balancer of Service ${service.metadata.name} is pending`,
      "advance time until it has an address, or check the Service's Events",
    )
  noteAwaitedAddresses(cluster.system, [service])
  const nodePort = service.spec.ports?.find((entry) => entry.port === port)?.nodePort
  if (nodePort === undefined)
    throw new UsageError(
      `Service ${service.metadata.name} does not expose port ${port} outside the cluster; use a port of a NodePort or LoadBalancer Service`,
    )
  const nodes = listNodes(cluster)
  const firstIp = getNodeIp(nodes.find(isReady) ?? nodes[0]) ?? host
  const others = listTrafficSources(cluster, 'node-port').filter((source) => source.nodeIp !== firstIp)
  return {
    ...common,
    destination: { host: firstIp, port: nodePort },
    nodeRole: 'node-port',
    sources: [{ ...OUTSIDE_SOURCE, nodeIp: firstIp }, ...others],
  }
}
