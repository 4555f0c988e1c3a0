/** Table rows for Ingresses, IngressClasses, NetworkPolicies, IPAddresses and ServiceCIDRs. */
import type { networking } from '#protocol/objects'
import { formatLabelSelector } from '../selectors/selector.ts'
import { formatAge } from './age.ts'
import type { TableCell } from './table.ts'

export const printIngress = ({ metadata, spec, status }: networking.Ingress, now: number): readonly TableCell[] => [
  metadata?.name ?? '',
  spec?.ingressClassName ?? '<none>',
  formatHosts(spec?.rules ?? []),
  [...new Set((status?.loadBalancer?.ingress ?? []).map(({ ip, hostname }) => ip || hostname || ''))].sort().join(','),
  (spec?.tls?.length ?? 0) > 0 ? '80, 443' : '80',
  formatAge(metadata?.creationTimestamp, now),
]

const HOSTS_SHOWN = 3
function formatHosts(rules: readonly networking.IngressRule[]): string {
  const hostnames = rules.flatMap(({ host }) => (host ? [host] : []))
  if (hostnames.length === 0) return '*'
  const shown = hostnames.slice(0, HOSTS_SHOWN).join(',')
  const isTruncated =
    rules.findIndex((_, i) => rules.slice(0, i).filter(({ host }) => host).length === HOSTS_SHOWN) >= 0
  return isTruncated ? `${shown} + ${rules.length - HOSTS_SHOWN} more...` : shown
}

export function printIngressClass({ metadata, spec }: networking.IngressClass, now: number): readonly TableCell[] {
  const { kind, apiGroup, name } = spec?.parameters ?? {}
  const parameters = name === undefined ? '<none>' : `${kind}${apiGroup === undefined ? '' : `.${apiGroup}`}/${name}`
  return [metadata?.name ?? '', spec?.controller ?? '', parameters, formatAge(metadata?.creationTimestamp, now)]
}

export const printNetworkPolicy = ({ metadata, spec }: networking.NetworkPolicy, now: number): readonly TableCell[] => [
  metadata?.name ?? '',
  formatLabelSelector(spec?.podSelector) || '<none>',
  formatAge(metadata?.creationTimestamp, now),
]

export function printIpAddress({ metadata, spec }: networking.IPAddress): readonly TableCell[] {
  const { group, resource, namespace, name } = spec?.parentRef ?? {}
  const parent = [group ? `${resource}.${group}` : resource, namespace, name].filter(Boolean).join('/')
  return [metadata?.name ?? '', parent || '<none>']
}

export const printServiceCidr = ({ metadata, spec }: networking.ServiceCIDR, now: number): readonly TableCell[] => [
  metadata?.name ?? '',
  spec?.cidrs?.join(',') ?? '',
  formatAge(metadata?.creationTimestamp, now),
]
