/** Warnings for Services, Endpoints, EndpointSlices, NetworkPolicies and the addresses of Pods. */

import type { core, EndpointSlice, Endpoints, Service } from '#protocol/objects'
import type { NetworkPolicy } from '../validation/networking/network-policies.ts'
import type { Features } from '../versions/features.ts'
import { isEnabled } from '../versions/features.ts'
import { getCidrWarnings, getIpWarnings, getListWarnings } from './addresses.ts'

const TOPOLOGY_HINTS_ANNOTATION = 'service.kubernetes.io/topology-aware-hints'
const TOPOLOGY_MODE_ANNOTATION = 'service.kubernetes.io/topology-mode'

/** Ports `GetWarningsForService`. */
export function getServiceWarnings({ metadata, spec }: Service, features: Features): readonly string[] {
  const { type, externalName, externalIPs, loadBalancerIP, sessionAffinity } = spec
  const isHeadless = spec.clusterIP === 'None'
  const warnsAboutHeadless = isHeadless && isEnabled(features, 'HeadlessServiceWarnings')
  const when = (condition: unknown, warning: string): readonly string[] => (condition ? [warning] : [])
  return [
    ...when(
      metadata.annotations?.[TOPOLOGY_HINTS_ANNOTATION] !== undefined,
      `annotation ${TOPOLOGY_HINTS_ANNOTATION} is deprecated, please use ${TOPOLOGY_MODE_ANNOTATION} instead`,
    ),
    ...getListWarnings(getIpWarnings, 'spec.clusterIPs', isHeadless ? [] : spec.clusterIPs, features),
    ...when(warnsAboutHeadless && loadBalancerIP, 'spec.loadBalancerIP is ignored for headless services'),
    ...when(warnsAboutHeadless && externalIPs, 'spec.externalIPs is ignored for headless services'),
    ...when(
      warnsAboutHeadless && sessionAffinity === 'ClientIP',
      'spec.SessionAffinity is ignored for headless services',
    ),
    ...when(
      externalIPs?.length && !isHeadless && type !== 'ExternalName' && isEnabled(features, 'DeprecatedExternalIPs'),
      'spec.externalIPs is deprecated and may no longer be implemented in some clusters',
    ),
    ...getListWarnings(getIpWarnings, 'spec.externalIPs', externalIPs, features),
    ...(loadBalancerIP ? getIpWarnings('spec.loadBalancerIP', loadBalancerIP, features) : []),
    ...getListWarnings(getCidrWarnings, 'spec.loadBalancerSourceRanges', spec.loadBalancerSourceRanges, features),
    ...when(type === 'ExternalName' && externalIPs, 'spec.externalIPs is ignored when spec.type is "ExternalName"'),
    ...when(
      type !== 'ExternalName' && externalName,
      'spec.externalName is ignored when spec.type is not "ExternalName"',
    ),
    ...when(
      spec.trafficDistribution === 'PreferClose' && isEnabled(features, 'DeprecatedPreferClose'),
      'spec.trafficDistribution: "PreferClose" is deprecated; use "PreferSameZone"',
    ),
  ]
}

/** Only Services warned about addresses before all fields did. */
const getNewIpWarnings: typeof getIpWarnings = (field, ip, features) =>
  isEnabled(features, 'WarnAboutAmbiguousIPs') ? getIpWarnings(field, ip, features) : []

export const getEndpointsWarnings = ({ subsets = [] }: Endpoints, features: Features): readonly string[] =>
  subsets.flatMap((subset, i) =>
    (['addresses', 'notReadyAddresses'] as const).flatMap((list) =>
      (subset[list] ?? []).flatMap(({ ip }, j) => getNewIpWarnings(`subsets[${i}].${list}[${j}].ip`, ip, features)),
    ),
  )

export const getEndpointSliceWarnings = (
  { addressType, endpoints }: EndpointSlice,
  features: Features,
): readonly string[] =>
  addressType === 'FQDN'
    ? ['spec.addressType: FQDN endpoints are deprecated']
    : (endpoints ?? []).flatMap(({ addresses }, i) =>
        getListWarnings(getNewIpWarnings, `endpoints[${i}].addresses`, addresses, features),
      )

export function getNetworkPolicyWarnings({ spec = {} }: NetworkPolicy, features: Features): readonly string[] {
  const rules = [
    ...(spec.ingress ?? []).map(({ from }, i) => [`spec.ingress[${i}].from`, from] as const),
    ...(spec.egress ?? []).map(({ to }, i) => [`spec.egress[${i}].to`, to] as const),
  ]
  return rules.flatMap(([field, peers = []]) =>
    peers.flatMap(({ ipBlock }, i) => [
      ...getCidrWarnings(`${field}[${i}].ipBlock.cidr`, ipBlock?.cidr ?? '', features),
      ...getListWarnings(getCidrWarnings, `${field}[${i}].ipBlock.except`, ipBlock?.except, features),
    ]),
  )
}

export const getPodAddressWarnings = (
  field: string,
  spec: core.PodSpec | undefined,
  features: Features,
): readonly string[] => [
  ...getListWarnings(getNewIpWarnings, `${field}.dnsConfig.nameservers`, spec?.dnsConfig?.nameservers, features),
  ...(spec?.hostAliases ?? []).flatMap(({ ip = '' }, i) =>
    getNewIpWarnings(`${field}.hostAliases[${i}].ip`, ip, features),
  ),
]
