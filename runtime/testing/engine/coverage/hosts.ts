/**
 * Detects a request to a misspelled host. It fails in DNS, so "the request is blocked" is true without any policy.
 *
 * A record is the name of a Service or of a pod of a headless Service, with its namespace but without the cluster's
 * domain, such as `web.shop` or `db-0.db.shop`.
 */

import { findSimilarName } from '#actor-model/base/nearest'
import type { ContainerContext } from '#machines/container/container-context'
import { getClientAddress } from '#machines/container/network/container-requests'
import { resolveLocally } from '#machines/container/network/resolver'
import type { NetworkRequest, RequestFinished } from '#machines/container/network/types'
import { listDnsSearchNames } from '#protocol/dns'
import { isListedHost, isPublicName } from '#protocol/external-hosts'
import type { ResolverConfig } from '#protocol/network'
import type { ApiObject, EndpointSlice, Pod, Service } from '#protocol/objects'
import type { TraceRecord } from '#runtime/actor-system/observation/trace'
import type { Cluster } from '#runtime/cluster/cluster'
import { findPodByKey } from '#runtime/cluster-state/queries/unenforced-policies'
import { resemblesName } from './lookalikes.ts'

/** The host of a request, in lower case. */
export interface RequestedHost {
  readonly host: string
  /** The names that the sender's resolver tries for it. */
  readonly searchNames: readonly string[]
}

/** The records and namespaces that have existed at some time. */
export interface DnsHistory {
  readonly records: readonly string[]
  readonly namespaces: readonly string[]
}

const SERVICE_DOMAIN = /\.svc(\.cluster\.local)?$/
const CLUSTER_DOMAIN = /\.svc(\.|$)|\.cluster\.local$/
/** DNS answers for a name such as `10-244-1-7.shop.pod.cluster.local` whether or not a pod has that address. */
const POD_DOMAIN = /\.pod(\.cluster\.local)?$/

const normalizeHost = (host: string): string => host.toLowerCase().replace(/\.$/, '')
const withoutLastLabel = (name: string): string => name.replace(/\.[^.]*$/, '')

/** Returns undefined for a host that needs no record: an address, an external host, or an entry of `/etc/hosts`. */
export function toRequestedHost(
  name: string,
  resolver: ResolverConfig,
  externalHosts: readonly string[],
): RequestedHost | undefined {
  const host = normalizeHost(name)
  const searchNames = listDnsSearchNames(host, resolver)
  const isAddress = resolveLocally(host, resolver) !== undefined || host.includes(':') || POD_DOMAIN.test(host)
  const isExternal = isPublicName(host) || searchNames.some((each) => isListedHost(externalHosts, each))
  return isAddress || isExternal ? undefined : { host, searchNames }
}

/**
 * Returns the request of a step if it has failed in DNS, and the test has sent it with `kubectl exec` or `kubectl run -i`.
 * A bare lookup does not count, because its purpose may be to show that a name is unknown.
 *
 * @param before The snapshot of the step's actor.
 */
export function findUnresolvedRequest(
  cluster: Cluster,
  record: TraceRecord,
  before: { readonly context?: unknown } | undefined,
): NetworkRequest | undefined {
  const { event, machine, from } = record
  if (event.type !== 'request.finished' || machine !== 'container') return undefined
  if ((event as RequestFinished).result.failure?.hop !== 'dns') return undefined
  const container = before?.context as ContainerContext
  for (const { isUserCommand, blocked } of container.shell.processes) {
    if (blocked?.on !== 'network' || getClientAddress(container, blocked.id) !== from) continue
    const isAttached = findPodByKey(cluster.reader, container.network?.pod)?.spec.containers.some(
      ({ stdinOnce }) => stdinOnce,
    )
    if ((isUserCommand || isAttached) && blocked.request.payload !== undefined) return blocked.request
  }
  return undefined
}

/** @param listVersions Lists each version of each object of a resource. */
export function readDnsHistory(listVersions: (resource: string) => readonly ApiObject[]): DnsHistory {
  const records = new Set<string>()
  const headless = new Set<string>()
  for (const { metadata, spec } of listVersions('services') as readonly Service[]) {
    const record = `${metadata.name}.${metadata.namespace}`
    records.add(record)
    if (spec?.clusterIP === 'None') headless.add(record)
  }
  if (headless.size > 0) {
    // A pod that has never had an address is in no EndpointSlice, but its name is no mistake.
    for (const { metadata, spec } of listVersions('pods') as readonly Pod[]) {
      const service = `${spec?.subdomain}.${metadata.namespace}`
      if (headless.has(service) && spec.hostname) records.add(`${spec.hostname}.${service}`)
    }
    for (const { metadata, endpoints } of listVersions('endpointslices') as readonly EndpointSlice[]) {
      const service = `${metadata.labels?.['kubernetes.io/service-name']}.${metadata.namespace}`
      if (!headless.has(service)) continue
      for (const { hostname, addresses } of endpoints ?? [])
        for (const ip of addresses) records.add(`${hostname ?? ip.replaceAll('.', '-')}.${service}`)
    }
  }
  const namespaces = new Set(listVersions('namespaces').map(({ metadata }) => metadata.name))
  return { records: [...records], namespaces: [...namespaces] }
}

/**
 * Whether the host has had a record. One in another namespace counts, because a test may show that a name does not
 * resolve across namespaces.
 */
export function hasHostExisted({ host, searchNames }: RequestedHost, { records, namespaces }: DnsHistory): boolean {
  if (searchNames.some((name) => records.includes(name.replace(SERVICE_DOMAIN, '')))) return true
  const shortNames = records.map(withoutLastLabel)
  const name = host.replace(SERVICE_DOMAIN, '')
  const hasNamespace = namespaces.some((namespace) => name.endsWith(`.${namespace}`))
  return shortNames.includes(host) || (hasNamespace && shortNames.includes(withoutLastLabel(name)))
}

/** Describes a host that has had no record. Returns undefined if it may be outside the cluster, as `db.corp` may. */
export function describeUnknownHost(host: string, { records, namespaces }: DnsHistory): string | undefined {
  const name = host.replace(SERVICE_DOMAIN, '')
  const [, ...parents] = name.split('.')
  const knownNames = [...records.map(withoutLastLabel), ...records]
  const lookalike = knownNames.find((known) => resemblesName(name, known))
  const isInKnownDomain = [...namespaces, ...knownNames].includes(parents.join('.'))
  const endsInNamespace = namespaces.includes(parents.at(-1) ?? '')
  const isClusterName = parents.length === 0 || CLUSTER_DOMAIN.test(host) || isInKnownDomain || endsInNamespace
  if (!isClusterName && lookalike === undefined) return undefined

  // A common namespace makes any two names look alike, so only the first label is compared for a suggestion.
  const getFirstLabel = (each: string): string => each.replace(/\..*/, '')
  const sameForm = knownNames.filter((known) => known.split('.').length === parents.length + 1)
  const similarLabel = findSimilarName(getFirstLabel(name), sameForm.map(getFirstLabel))
  const meant = lookalike ?? sameForm.find((known) => getFirstLabel(known) === similarLabel)
  const sentences = [
    `the host ${host} never existed in any namespace, so requests to it could only fail.`,
    meant && `Did you mean ${meant}?`,
    'Correct the host, or list it in the cluster option externalHosts if it is outside the cluster.',
    'If the Service is meant to be absent, use cluster.exists in place of a request.',
  ]
  return sentences.filter(Boolean).join(' ')
}
