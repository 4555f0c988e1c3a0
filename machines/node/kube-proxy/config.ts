/** kube-proxy's configuration. Modelled on KubeProxyConfiguration (kubeproxy.config.k8s.io/v1alpha1). */

import * as v from 'valibot'
import { parseCidr } from '#base/net/ipv4'
import { booleanSchema, closedObject, listOf, stringOf, wholeNumber } from '#base/schema'

export const KUBE_PROXY_MODES = ['iptables', 'ipvs', 'nftables'] as const
export type KubeProxyMode = (typeof KUBE_PROXY_MODES)[number]

/** Round robin, least connection and source hashing. */
export const IPVS_SCHEDULERS = ['rr', 'lc', 'sh'] as const
export type IpvsScheduler = (typeof IPVS_SCHEDULERS)[number]

export const kubeProxySettingsSchema = closedObject({
  /** Replaces the source IP of all traffic to cluster IPs, including that of pods. Default false. */
  masqueradeAll: v.exactOptional(booleanSchema),
  /** The bit of the packet mark that requests masquerading, from 0 to 31. Default 14. */
  masqueradeBit: v.exactOptional(wholeNumber(0, 31)),
  /** Whether node ports are served on 127.0.0.1 in iptables mode. Default true. */
  localhostNodePorts: v.exactOptional(booleanSchema),
  /** CIDRs of the node addresses that serve node ports. Default: all, or only the node's IP in nftables mode. */
  nodePortAddresses: v.exactOptional(
    listOf(stringOf('an IPv4 CIDR such as 10.0.0.0/24', (cidr) => parseCidr(cidr) !== undefined)),
  ),
})

export interface KubeProxySettings extends Readonly<v.InferOutput<typeof kubeProxySettingsSchema>> {
  /** Recognizes pod traffic by this interface instead of the cluster CIDR (`detectLocalMode: BridgeInterface`). */
  readonly bridgeInterface?: string
}

/** The proxy mode and the node's network configuration, for the IP family of `nodeIP`. */
export interface NetfilterConfig extends KubeProxySettings {
  readonly mode: KubeProxyMode
  /** Default `'rr'`. */
  readonly ipvsScheduler?: IpvsScheduler
  readonly nodeIP: string
  /** Other addresses of the node, such as that of the pod bridge. */
  readonly localIPs?: readonly string[]
  readonly clusterCIDR: string
  readonly serviceCIDR: string
}
