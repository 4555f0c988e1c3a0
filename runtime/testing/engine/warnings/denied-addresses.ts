/**
 * Decides whether NetworkPolicies would deny a pod's connection to a Service or an external host. It sends no packet, and
 * records nothing.
 */
import { getPodDnsConfig } from '#api/meta/pod-dns'
import { evaluatePolicies } from '#api/selectors/network-policy'
import type { PolicyFlow } from '#api/selectors/network-policy-rules'
import { getSchemePort } from '#base/net/service-url'
import { CLUSTER_DNS_POD } from '#machines/node/kube-proxy/policy-filter'
import type { NetworkPolicyTable } from '#protocol/cni'
import { EXTERNAL_HOST_IP, isListedHost, isPublicName } from '#protocol/external-hosts'
import type { EndpointSlice, Pod, Service } from '#protocol/objects'
import { CLUSTER_DNS_IP } from '#protocol/packet'
import { POD_CIDR } from '#protocol/pod-network'
import { type ConfigurationText, listPortMentions } from '#runtime/cluster-state/queries/configuration'
import {
  type Dependency,
  findServiceByHost,
  type HostMention,
  listHostMentions,
  mayBeDestination,
  OPEN_DEFAULT,
} from '#runtime/cluster-state/queries/dependencies'
import type { ObjectReader } from '#runtime/cluster-state/queries/object-reader'
import { findPodHostname } from '#runtime/lint/references/hosts'

export type ServiceDependency = Dependency & { readonly service: Service }

/** An address in a container's settings. Only that of an external host has no `service`. */
export type NamedAddress = Pick<Dependency, 'scheme' | 'host' | 'address' | 'origin' | 'service'>

export interface PolicyClient {
  readonly reader: ObjectReader
  /** The rules that the pod's node enforces. */
  readonly table: NetworkPolicyTable
  readonly pod: Pod
  readonly ip: string
  readonly texts: readonly ConfigurationText[]
  /** Lists where a Service sends a connection to `port`, or to any port. Default: to its ready endpoints. */
  readonly listEndpoints?: (service: Service, port: number | undefined) => Target[]
}

/** Where a connection goes after Service translation. */
export interface Target {
  readonly ip: string
  readonly port: number
  readonly pod?: Pod | undefined
}

/** A setting that tells a server under which address others reach it, or where to listen. */
const OWN_ADDRESS = /(?<![a-z])(?:advertised?|public|listen|bind)(?![a-z])/i

/**
 * Lists the external hosts that variables and arguments name with a port. A web address is left out, because it is too
 * often the application's own URL, an issuer or a link. So are mounted files, which are full of examples.
 */
export function listExternalAddresses(
  texts: readonly ConfigurationText[],
  services: readonly Service[],
  externalHosts: readonly string[],
): NamedAddress[] {
  const mentions = texts.filter(({ kind }) => kind !== 'file').flatMap(listHostMentions)
  return mentions.flatMap((mention) => {
    const { scheme, host, origin, name, prefix } = mention
    const isExternal = isPublicName(host) || isListedHost(externalHosts, host)
    if (!isExternal || findServiceByHost(host, undefined, services) !== undefined) return []
    // The node pulls an image, so the pod does not connect to its registry.
    if (!mayBeDestination(mention) || OPEN_DEFAULT.test(prefix) || /image/i.test(name)) return []
    // A URL such as `postgres://…` is meant for a client, even in `DATABASE_PUBLIC_URL`.
    if (OWN_ADDRESS.test(name) && getSchemePort(scheme ?? '') === undefined) return []
    const port = findExternalPort(mention, texts)
    const isWeb = /^(?:http|ws)s?$/i.test(scheme ?? '') || port === 80 || port === 443
    if (port === undefined || port > 65_535 || isWeb) return []
    return { scheme, host, address: `${host}:${port}`, origin, service: undefined }
  })
}

/** Takes the port from the address, from `DB_PORT` beside `DB_HOST`, or from the scheme. */
function findExternalPort({ port, name, scheme = '' }: HostMention, texts: readonly ConfigurationText[]) {
  if (port !== undefined) return Number(port)
  const portName = name.replace(/HOST$/, 'PORT').replace(/host$/, 'port')
  const setting = portName === name ? undefined : texts.find((each) => each.name === portName)
  const digits = /(?:^|=)([1-9]\d*)$/.exec(setting?.text ?? '')?.[1]
  return digits === undefined ? getSchemePort(scheme) : Number(digits)
}

/** Says why a NetworkPolicy keeps the pod from an address: its DNS lookup is denied, or every ready endpoint is. */
export function findPolicyDenial(client: PolicyClient, dependency: NamedAddress): string | undefined {
  const { host, service } = dependency
  const { hostAliases = [] } = client.pod.spec
  if (hostAliases.some(({ hostnames }) => hostnames?.includes(host))) return undefined
  const lookupDenial = findLookupDenial(client)
  if (lookupDenial !== undefined) return lookupDenial
  if (service === undefined) return findExternalDenial(client, dependency)
  const targets = listTargets(client, host, service, findStatedPort(client, dependency))
  const denials = targets.map((target) => findConnectionDenial(client, target))
  return denials.includes(undefined) ? undefined : denials[0]
}

/** Returns why the client's egress rules deny a connection to a host outside the cluster, if they do. */
function findExternalDenial(client: PolicyClient, { scheme = '', address }: NamedAddress): string | undefined {
  const flow = createFlow(client, { ip: EXTERNAL_HOST_IP, port: Number(address.split(':')[1]) })
  if (flow.source === undefined) return undefined
  // No Service gives the protocol, and an address without a known scheme may be that of StatsD or syslog.
  const mayUseUdp = getSchemePort(scheme) === undefined
  if (mayUseUdp && !evaluatePolicies(client.table, { ...flow, protocol: 'UDP' }, 'egress').denial) return undefined
  return evaluatePolicies(client.table, flow, 'egress').denial?.reason
}

/** Returns why a NetworkPolicy denies the pod's queries to the cluster's DNS, if it does. */
function findLookupDenial(client: PolicyClient): string | undefined {
  const { pod, table } = client
  if (pod.spec.hostNetwork || !getPodDnsConfig(pod).servers.includes(CLUSTER_DNS_IP)) return undefined
  const query = createFlow(client, { ip: CLUSTER_DNS_IP, port: 53 })
  return evaluatePolicies(table, { ...query, protocol: 'UDP', destination: CLUSTER_DNS_POD }, 'egress').denial?.reason
}

/** Returns the address's port if a setting or the scheme states it. Otherwise the program may use any port. */
function findStatedPort({ texts }: PolicyClient, { scheme = '', address }: NamedAddress): number | undefined {
  const port = Number(address.split(':')[1])
  const mentions = texts.flatMap(({ text }) => listPortMentions(text))
  const isMentioned = mentions.some((each) => each.port === port && each.owner !== 'pod')
  return isMentioned || getSchemePort(scheme) === port ? port : undefined
}

/** Lists where a connection to a Service may go: its ready endpoints, or what an ExternalName stands for. */
function listTargets(client: PolicyClient, host: string, service: Service, port: number | undefined): Target[] {
  const { reader } = client
  const listFor = (name: string, each: Service): Target[] =>
    client.listEndpoints?.(each, port) ?? listEndpoints(reader, name, each, port)
  const { type, externalName = '' } = service.spec
  if (type !== 'ExternalName') return listFor(host, service)
  const aliased = findServiceByHost(externalName, undefined, reader.list('services') as Service[])
  if (aliased !== undefined) return listFor(externalName, aliased)
  return isPublicName(externalName) && port !== undefined ? [{ ip: EXTERNAL_HOST_IP, port }] : []
}

/** Lists the pods' ports to which a Service forwards `port`, or all its TCP ports if `port` is undefined. */
function listTargetPorts({ spec }: Service, slice: EndpointSlice, port: number | undefined): number[] {
  // Without a cluster IP, a client connects directly to the ports of the server.
  if (spec.clusterIP === 'None' && port !== undefined) return [port]
  const names = (spec.ports ?? [])
    .filter((each) => each.protocol === 'TCP' && (port === undefined || each.port === port))
    .map(({ name = '' }) => name)
  return (slice.ports ?? []).filter(({ name = '' }) => names.includes(name)).flatMap((each) => each.port ?? [])
}

/** Lists the ready endpoints of a Service. A host such as `db-0.db` selects the endpoint of that one pod. */
function listEndpoints(reader: ObjectReader, host: string, service: Service, port: number | undefined): Target[] {
  const { name, namespace } = service.metadata
  const hostname = findPodHostname(host, service)
  return (reader.list('endpointslices') as EndpointSlice[])
    .filter(({ metadata }) => metadata.namespace === namespace)
    .filter(({ metadata }) => metadata.labels?.['kubernetes.io/service-name'] === name)
    .flatMap((slice) =>
      (slice.endpoints ?? [])
        .filter((each) => each.conditions?.ready !== false && (hostname === undefined || each.hostname === hostname))
        .flatMap(({ addresses: [ip = ''], targetRef }) => {
          const pod = reader.find('pods', targetRef?.name ?? '', namespace) as Pod | undefined
          return listTargetPorts(service, slice, port).map((targetPort) => ({ ip, port: targetPort, pod }))
        }),
    )
}

/** Returns why the client's egress rules or the target's ingress rules deny a connection, if they do. */
function findConnectionDenial(client: PolicyClient, target: Target): string | undefined {
  const { table, pod } = client
  const flow = createFlow(client, target)
  // A node can always reach its own pods.
  if (pod.spec.hostNetwork && pod.spec.nodeName === target.pod?.spec.nodeName) return undefined
  const egress = flow.source && evaluatePolicies(table, flow, 'egress').denial
  const denial = egress ?? (flow.destination && evaluatePolicies(table, flow, 'ingress').denial)
  return denial?.reason
}

/** Returns the pod as policies see it: they neither select nor recognize a pod on the host network. */
const toPolicyPeer = (pod: Pod | undefined): Pod | undefined => (pod?.spec.hostNetwork ? undefined : pod)

const createFlow = (client: PolicyClient, target: Target): PolicyFlow => ({
  protocol: 'TCP',
  sourceIp: client.ip,
  destinationIp: target.ip,
  port: target.port,
  source: toPolicyPeer(client.pod),
  destination: toPolicyPeer(target.pod),
  standIn: undefined,
  clusterCIDR: POD_CIDR,
})
