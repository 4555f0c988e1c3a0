/**
 * A NetworkPolicy names the proxy, DNS, API server and external hosts of its real platform. The simulator has invented
 * other names and addresses for them, which must deny nothing (decision 59).
 */
import { cidrContains, getIndexedIp, parseCidr } from '#base/net/ipv4'
import { isIpInCidr } from '#base/net/ranges'
import type { NetworkPolicyObject, NetworkPolicyTable } from '#protocol/cni'
import { EXTERNAL_HOST_IP } from '#protocol/external-hosts'
import { API_SERVER_PORT } from '#protocol/in-cluster-request'
import type { networking, Pod } from '#protocol/objects'
import type { PodIdentity } from '#protocol/packet'
import {
  listPolicyRules,
  matchesIpBlock,
  matchesPeers,
  matchesPorts,
  type PolicyDirection,
  type PolicyFlow,
  type PolicyRule,
  selectsPeerNamespace,
  selectsPeerPod,
} from './network-policy-rules.ts'

type PlatformPeer = 'ingress proxy' | 'cluster DNS' | 'API server' | 'external host'

/** Contains the addresses that `getHostIp` gives to control plane hosts. */
const CONTROL_PLANE_CIDR = '192.168.0.0/24'
/** The port on which the API servers of EKS, GKE and AKS listen. */
const MANAGED_API_SERVER_PORT = 443
const PROXY_IMAGE =
  /(?:^|\/)(?:traefik|kong|contour|ingress-nginx\/controller|nginx-ingress(?:-controller)?|nginx-gateway-fabric|haproxy-ingress|kubernetes-ingress|envoyproxy\/gateway)(?:[:@]|$)/

const isDnsPod = ({ metadata }: PodIdentity): boolean =>
  metadata.namespace === 'kube-system' && metadata.labels?.['k8s-app'] === 'kube-dns'

/** The built-in proxy does the work of an ingress controller that the user has installed. */
const isProxyPod = ({ spec }: Pod): boolean => spec.containers.some(({ image = '' }) => PROXY_IMAGE.test(image))

/** Returns what the other end of a connection stands for, if its name or address is invented. */
export function findPlatformPeer(flow: PolicyFlow, direction: PolicyDirection): PlatformPeer | undefined {
  const { destination, destinationIp, port } = flow
  if (direction === 'ingress') return flow.standIn === 'proxy' ? 'ingress proxy' : undefined
  if (destination !== undefined) return isDnsPod(destination) ? 'cluster DNS' : undefined
  if (destinationIp === EXTERNAL_HOST_IP) return 'external host'
  return port === API_SERVER_PORT && isIpInCidr(CONTROL_PLANE_CIDR, destinationIp) ? 'API server' : undefined
}

/** Whether the rule may allow the connection on the platform for which it was written. */
export function mayAllowOnPlatform(
  table: NetworkPolicyTable,
  rule: PolicyRule,
  flow: PolicyFlow,
  target: PlatformPeer,
): boolean {
  const ports = target === 'API server' ? [API_SERVER_PORT, MANAGED_API_SERVER_PORT] : [flow.port]
  if (!ports.some((port) => matchesPorts(rule, { ...flow, port }))) return false
  if (matchesPeers(table, rule, flow)) return true
  return rule.peers.some((peer) => {
    if (peer.ipBlock !== undefined) return mayContain(peer.ipBlock, rule, flow, target)
    if (target === 'ingress proxy' && selectsSomePod(table, rule.policy, peer, isProxyPod)) return true
    const runsInPods = target === 'ingress proxy' || target === 'cluster DNS'
    return runsInPods && isUnmatchedSelector(table, rule.policy, peer)
  })
}

function mayContain(block: networking.IPBlock, rule: PolicyRule, flow: PolicyFlow, target: PlatformPeer): boolean {
  const range = parseCidr(block.cidr)
  const podRange = parseCidr(flow.clusterCIDR)
  // IPv6 blocks contain no simulated address, and 0.0.0.0/0 means the same on every platform.
  if (range === undefined || podRange === undefined || range.bits === 0) return false
  if (range.size <= podRange.size) return !cidrContains(podRange, range.base)
  // Without ports, a block such as 10.0.0.0/8 is the usual way to keep pods from the internet.
  const isInternalOnly = rule.ports.length === 0 && matchesIpBlock(block, getIndexedIp(podRange, 0))
  return target !== 'external host' || !isInternalOnly
}

/** CoreDNS does not count, so that a selector for `kube-system` means the same with and without system pods. */
const isUnmatchedSelector = (
  table: NetworkPolicyTable,
  policy: NetworkPolicyObject,
  peer: networking.NetworkPolicyPeer,
): boolean =>
  peer.namespaceSelector !== undefined &&
  !selectsSomePod(table, policy, peer, (pod) => !pod.spec.hostNetwork && !isDnsPod(pod))

function selectsSomePod(
  table: NetworkPolicyTable,
  policy: NetworkPolicyObject,
  peer: networking.NetworkPolicyPeer,
  counts: (pod: Pod) => boolean,
): boolean {
  return table.namespaces.keys().some((namespace) => {
    if (!selectsPeerNamespace(table, policy, peer, namespace)) return false
    let isFound = false
    table.pods.range(`${namespace}/`, `${namespace}0`, (pod) => {
      isFound = selectsPeerPod(table, policy, peer, pod) && counts(pod)
      return !isFound
    })
    return isFound
  })
}

/** Whether a pod that has come or gone between two tables may change a result of {@link mayAllowOnPlatform}. */
export function changesPlatformPeers(before: NetworkPolicyTable, after: NetworkPolicyTable, pod: Pod): boolean {
  if (isProxyPod(pod)) return true
  return after.policies.values().some((policy) =>
    [...listPolicyRules(policy, 'ingress'), ...listPolicyRules(policy, 'egress')]
      .flatMap(({ peers }) => peers)
      .filter((peer) => selectsPeerPod(after, policy, peer, pod))
      .some((peer) => isUnmatchedSelector(before, policy, peer) !== isUnmatchedSelector(after, policy, peer)),
  )
}
