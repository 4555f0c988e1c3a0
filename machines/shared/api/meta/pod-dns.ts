/** A pod's resolver configuration (`GetPodDNS` in pkg/kubelet/network/dns). */

import type { Pod } from '#protocol/objects'
import { CLUSTER_DNS_IP } from '#protocol/packet'

export const CLUSTER_DOMAIN = 'cluster.local'
/** The name server in a node's own `resolv.conf`. It knows no cluster names. */
const NODE_DNS_IP = '192.168.0.1'
const MAX_NAMESERVERS = 3

export interface PodDnsConfig {
  readonly servers: readonly string[]
  readonly searches: readonly string[]
  /** Resolver options such as `ndots:5` or `edns0`. */
  readonly options: readonly string[]
}

/** Merges the pod's `dnsConfig` into the configuration of its `dnsPolicy`. */
export function getPodDnsConfig(pod: Pod): PodDnsConfig {
  const base = getPolicyDnsConfig(pod)
  if (pod.spec.dnsConfig === undefined) return base
  const { nameservers = [], searches = [], options = [] } = pod.spec.dnsConfig
  const allOptions = [...base.options, ...options.map(({ name = '', value }) => (value ? `${name}:${value}` : name))]
  return {
    servers: [...new Set([...base.servers, ...nameservers])].slice(0, MAX_NAMESERVERS),
    searches: [...new Set([...base.searches, ...searches])],
    options: [...new Map(allOptions.map((option) => [option.split(':')[0], option])).values()],
  }
}

function getPolicyDnsConfig({ metadata, spec: { dnsPolicy = 'ClusterFirst', hostNetwork } }: Pod): PodDnsConfig {
  if (dnsPolicy === 'None') return { servers: [], searches: [], options: [] }
  if (dnsPolicy === 'Default' || (dnsPolicy === 'ClusterFirst' && hostNetwork === true))
    return { servers: [NODE_DNS_IP], searches: [], options: [] }
  return {
    servers: [CLUSTER_DNS_IP],
    searches: [`${metadata.namespace}.svc.${CLUSTER_DOMAIN}`, `svc.${CLUSTER_DOMAIN}`, CLUSTER_DOMAIN],
    options: ['ndots:5'],
  }
}
