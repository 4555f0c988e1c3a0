/** The address, input and events of CoreDNS. */

import { defineActor } from '#actor-model/contract'
import type { ApiServerAddress } from './api.ts'
import type { InformerCacheChanged } from './cache.ts'
import type { ResolverConfig } from './network.ts'
import { CLUSTER_DNS_IP, type Packet } from './packet.ts'

/** The input of the `coredns` machine. */
export interface CorednsInput {
  /** Names that resolve like public ones. Default: none. */
  readonly externalHosts?: readonly string[]
  readonly host: string
  readonly apiserver: ApiServerAddress
  /** The cluster domain, for example `cluster.local`. */
  readonly domain: string
}

export interface CorednsProtocol {
  readonly machine: 'coredns'
  readonly input: CorednsInput
  readonly events: InformerCacheChanged | Packet
}
export const corednsActor = defineActor<CorednsProtocol>('coredns')

/** The configuration of a pod with `dnsPolicy: ClusterFirst`. */
export const createClusterResolverConfig = (namespace: string): ResolverConfig => ({
  servers: [CLUSTER_DNS_IP],
  searches: [`${namespace}.svc.cluster.local`, 'svc.cluster.local', 'cluster.local'],
  ndots: 5,
  hosts: [['127.0.0.1', 'localhost']],
})

/** Returns the names to query, in order. */
export function listDnsSearchNames(host: string, { searches, ndots }: ResolverConfig): readonly string[] {
  if (host.endsWith('.')) return [host]
  const searched = searches.map((domain) => `${host}.${domain}`)
  return host.split('.').length > ndots ? [host, ...searched] : [...searched, host]
}
