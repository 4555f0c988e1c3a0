/** Evaluates networking.k8s.io/v1 NetworkPolicies for one end of a connection. */
import { isIpInCidr } from '#base/net/ranges'
import type { NetworkPolicyTable } from '#protocol/cni'
import type { Connection } from '#protocol/network'
import type { networking, Pod } from '#protocol/objects'
import { CLUSTER_DNS_IP, type PacketFailure } from '#protocol/packet'
import { matchesLabelSelector } from './selector.ts'

/** Stands for CoreDNS in a cluster without system pods, where the DNS address is not translated to a pod IP. */
const CLUSTER_DNS_POD: Pod = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { namespace: 'kube-system', name: 'coredns', labels: { 'k8s-app': 'kube-dns' } },
  spec: {
    containers: [
      {
        name: 'coredns',
        ports: [
          { name: 'dns', containerPort: 53, protocol: 'UDP' },
          { name: 'dns-tcp', containerPort: 53, protocol: 'TCP' },
        ],
      },
    ],
  },
}

const findPod = ({ podsByIp }: NetworkPolicyTable, ip: string): Pod | undefined =>
  ip === CLUSTER_DNS_IP ? CLUSTER_DNS_POD : podsByIp.get(ip)
const formatName = ({ metadata }: Pick<Pod, 'metadata'>): string => `${metadata.namespace}/${metadata.name}`

/**
 * A pod that no policy selects accepts everything. Otherwise, one rule of one of those policies must match.
 *
 * @param connection The addresses after Service translation.
 * @returns Why the source's `egress` or the destination's `ingress` policies deny it, or undefined if they allow it.
 */
export function findPolicyDenial(
  table: NetworkPolicyTable,
  connection: Connection,
  direction: 'egress' | 'ingress',
): Pick<PacketFailure, 'reason' | 'policies' | 'object'> | undefined {
  const { sourceIp, destinationIp, port, protocol } = connection
  const isEgress = direction === 'egress'
  const [ownIp, peerIp] = isEgress ? [sourceIp, destinationIp] : [destinationIp, sourceIp]
  const pod = findPod(table, ownIp)
  if (pod === undefined) return { reason: `the node has no policy rules for the pod with the IP ${ownIp}` }
  const { namespace = '', labels } = pod.metadata
  const policies = table.policies
    .between(`${namespace}/`, `${namespace}0`)
    .values()
    .filter(
      ({ spec }) =>
        spec?.policyTypes?.includes(isEgress ? 'Egress' : 'Ingress') &&
        matchesLabelSelector(spec.podSelector ?? {}, labels),
    )
  const allows = ({ ports, to, from }: networking.NetworkPolicyEgressRule & networking.NetworkPolicyIngressRule) =>
    matchesAny(ports, (entry) => matchesPort(entry, connection, findPod(table, destinationIp))) &&
    matchesAny(isEgress ? to : from, (peer) => matchesPeer(table, peer, namespace, peerIp))
  if (policies.length === 0 || policies.some(({ spec }) => spec?.[direction]?.some(allows))) return undefined
  const [source, destination] = [sourceIp, destinationIp].map((ip) => {
    const found = findPod(table, ip)
    return found === undefined ? ip : `pod ${formatName(found)}`
  })
  const names = policies.map(formatName)
  const reason = `no ${direction} rule of NetworkPolicy ${names.join(', ')} allows ${port}/${protocol} from ${source} to ${destination}`
  return { reason, policies: names, object: `Pod/${formatName(pod)}` }
}

/** An absent or empty list of peers or ports matches everything. */
const matchesAny = <T>(list: readonly T[] | undefined, matches: (item: T) => boolean): boolean =>
  !list?.length || list.some(matches)

function matchesPort(
  { protocol = 'TCP', port, endPort }: networking.NetworkPolicyPort,
  connection: Connection,
  destination: Pod | undefined,
): boolean {
  if (protocol !== connection.protocol) return false
  if (port === undefined) return true
  if (typeof port === 'number') return connection.port >= port && connection.port <= (endPort ?? port)
  return [...(destination?.spec.containers ?? []), ...(destination?.spec.initContainers ?? [])]
    .flatMap(({ ports }) => ports ?? [])
    .some(
      (named) =>
        named.name === port && named.containerPort === connection.port && (named.protocol ?? 'TCP') === protocol,
    )
}

function matchesPeer(
  table: NetworkPolicyTable,
  { ipBlock, podSelector = {}, namespaceSelector }: networking.NetworkPolicyPeer,
  policyNamespace: string,
  ip: string,
): boolean {
  if (ipBlock !== undefined)
    return isIpInCidr(ipBlock.cidr, ip) && !ipBlock.except?.some((cidr) => isIpInCidr(cidr, ip))
  const metadata = findPod(table, ip)?.metadata
  if (metadata === undefined || !matchesLabelSelector(podSelector, metadata.labels)) return false
  return namespaceSelector === undefined
    ? metadata.namespace === policyNamespace
    : matchesLabelSelector(namespaceSelector, table.namespaces.get(metadata.namespace ?? '')?.metadata.labels)
}
