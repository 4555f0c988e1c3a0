/** The decisions that the iptables and nftables proxiers share: which chains a Service port needs, and their names. */
import { sha256 } from '@noble/hashes/sha2.js'
import { utf8ToBytes } from '@noble/hashes/utils.js'
import { base32 } from '@scure/base'
import { isIpInNetwork } from '#base/net/ranges'
import type { Endpoint } from '#protocol/network'
import { formatEndpoint } from '#protocol/proxy-endpoints'
import type { NetfilterConfig } from '../config.ts'
import { hasLocalPolicy, listFrontends, type ServiceFrontend, type ServicePortInfo } from '../rules.ts'

interface ServiceChainPlan {
  /** The chains that select an endpoint. `isInternal` marks the one that serves the cluster IP. */
  readonly policies: readonly {
    readonly isLocal: boolean
    readonly isInternal: boolean
    readonly endpoints: readonly Endpoint[]
  }[]
  readonly endpoints: readonly Endpoint[]
  readonly usesExternalChain: boolean
  /** The CIDRs and IPs that may use the load balancer IPs, or an empty list if there is no firewall. */
  readonly allowedSources: readonly string[]
}

export function planServiceChains(service: ServicePortInfo, { nodeIP }: NetfilterConfig): ServiceChainPlan {
  const { internalPolicyLocal, externalPolicyLocal, sourceRanges, loadBalancerIPs } = service
  const isExternal = listFrontends(service).length > 1
  const policies = [
    { isLocal: false, isInternal: !internalPolicyLocal, endpoints: service.cluster },
    { isLocal: true, isInternal: internalPolicyLocal, endpoints: service.local },
  ].filter(
    ({ isLocal, isInternal, endpoints }) =>
      endpoints.length > 0 && (isInternal || (isExternal && (!isLocal || externalPolicyLocal))),
  )
  const endpoints = policies.flatMap((policy) => policy.endpoints)
  // A node that connects to a load balancer IP may use that IP as its source.
  const ownSources = sourceRanges.some((range) => isIpInNetwork(range, nodeIP)) ? loadBalancerIPs : []
  return {
    policies,
    endpoints: [...new Map(endpoints.map((endpoint) => [formatEndpoint(endpoint), endpoint])).values()],
    usesExternalChain: isExternal && service.hasAnyEndpoints,
    allowedSources: loadBalancerIPs.length === 0 ? [] : [...sourceRanges, ...ownSources],
  }
}

/** Whether the frontend's traffic policy leaves any endpoint. If not, a filter rule rejects or drops its traffic. */
export const hasPolicyEndpoints = (frontend: ServiceFrontend): boolean =>
  frontend.service[hasLocalPolicy(frontend) ? 'local' : 'cluster'].length > 0

/** External frontends are translated even without a local endpoint, because in-cluster clients may use any. */
export const isTranslated = (frontend: ServiceFrontend): boolean =>
  frontend.kind === 'cluster IP' ? hasPolicyEndpoints(frontend) : frontend.service.hasAnyEndpoints

export const getMasqueradeMarkHex = ({ masqueradeBit = 14 }: NetfilterConfig): string =>
  ((1 << masqueradeBit) >>> 0).toString(16)

type ServicePortName = Pick<ServicePortInfo, 'name' | 'protocol'>
const hashName = (text: string): string => base32.encode(sha256(utf8ToBytes(text)))

/** @param kind `SVC`, `SVL`, `EXT`, `FW`, or `SEP` with an endpoint. */
export const getIptablesChainName = (kind: string, { name, protocol }: ServicePortName, endpoint?: Endpoint): string =>
  `KUBE-${kind}-${hashName(name + protocol.toLowerCase() + (endpoint ? formatEndpoint(endpoint) : '')).slice(0, 16)}`

/** @param kind `service`, `local`, `external`, `firewall`, or `endpoint` or `affinity` with an endpoint. */
export function getNftablesChainName(kind: string, { name, protocol }: ServicePortName, endpoint?: Endpoint): string {
  const [service, portName = ''] = name.split(':')
  const suffix = endpoint === undefined ? '' : `__${endpoint.ip.replaceAll(':', '.')}/${endpoint.port}`
  const base = `${service}/${protocol.toLowerCase()}/${portName}${suffix}`
  return `${kind}-${hashName(base).slice(0, 8)}-${base}`
}
