/** DNS records, connection headers, and direct HTTP calls to an actor. The data path is in `packet.ts`. */

import type { Callee } from '#actor-model/contract'
import type { core, EndpointSlice, Service } from './objects.ts'

export type DnsRecordType = 'A' | 'AAAA' | 'SRV' | 'CNAME' | 'PTR' | 'TXT'
export interface DnsQuery {
  readonly name: string
  readonly record: DnsRecordType
  /** The client has formed `name` by appending a search domain. */
  readonly hasSearchDomain?: boolean
}
export interface DnsRecord {
  readonly name: string
  readonly record: DnsRecordType
  readonly ttlSeconds: number
  /** An IP address, a name or text. For SRV records, `<priority> <weight> <port> <target>`. */
  readonly value: string
  /** For an address of a headless Service, its pod as `Pod/namespace/name`. */
  readonly target?: string
}
export interface DnsResponse {
  readonly type: 'dns.response'
  /** NODATA is represented as `NOERROR` with no answers. `SERVFAIL` means the DNS server is not ready. */
  readonly code: 'NOERROR' | 'NXDOMAIN' | 'SERVFAIL'
  readonly answers: readonly DnsRecord[]
}

export type Protocol = 'TCP' | 'UDP' | 'SCTP'
/** The header fields of the first packet of a connection. */
export interface Connection {
  readonly protocol: Protocol
  readonly sourceIp: string
  readonly destinationIp: string
  readonly port: number
  /** The loopback address that the client has called, which `destinationIp` gives as the client's own address. */
  readonly loopbackIp?: string | undefined
}
export interface Endpoint {
  readonly ip: string
  readonly port: number
  /** The endpoint's node, if the EndpointSlice names one. */
  readonly node?: string
  /** The endpoint's pod as `Pod/namespace/name`, if the EndpointSlice names one. */
  readonly target?: string
}

/** Converts the `targetRef` of an endpoint in an EndpointSlice. */
export const toEndpointTarget = (reference: core.ObjectReference | undefined): Pick<Endpoint, 'target'> =>
  reference?.kind === 'Pod' ? { target: `Pod/${reference.namespace}/${reference.name}` } : {}

/** A call to `containerd/<node>` that finds the containers behind a pod IP. Returns `pod.lookupResponse`. */
export interface PodLookupRequest {
  readonly type: 'pod.lookupRequest'
  readonly ip: string
}
export interface PodLookupResponse {
  readonly type: 'pod.lookupResponse'
  readonly containers: readonly Callee<HttpRequest>[]
}

type HttpHeaders = Readonly<Record<string, string | readonly string[]>>

/** What a proxy passes on besides the path. Only the user's own program reads it. */
export interface ProxiedMessage {
  readonly method: string
  readonly headers: HttpHeaders
  readonly body: string | undefined
  /** Set for port forwarding, which connects to the pod's loopback interface. */
  readonly isLoopback?: true
}

/** These describe one connection or one encoding of the body. A simulated body is whole, and is text. */
const HOP_BY_HOP_HEADER =
  /^(?::|(?:connection|keep-alive|upgrade|te|transfer-encoding|content-length|accept-encoding)$)/

/** Returns the headers that a proxy passes on. */
export const omitHopByHopHeaders = <Value>(headers: Readonly<Record<string, Value>>): Record<string, Value> =>
  Object.fromEntries(Object.entries(headers).filter(([name]) => !HOP_BY_HOP_HEADER.test(name)))

export interface HttpRequest {
  readonly type: 'http.request'
  readonly port: number
  readonly path: string
  readonly message?: ProxiedMessage | undefined
}
export interface HttpResponse {
  readonly type: 'http.response'
  /** The HTTP status code, or 0 if the connection was refused. */
  readonly status: number
  readonly body: string
  /** Only the user's own program and the servers of static files have them. */
  readonly headers?: HttpHeaders | undefined
}

/** The contents of `/etc/resolv.conf` and `/etc/hosts`. */
export interface ResolverConfig {
  /** Without servers, host names are passed to the first hop unresolved. */
  readonly servers: readonly string[]
  readonly searches: readonly string[]
  readonly ndots: number
  readonly hosts: readonly (readonly [ip: string, ...names: string[]])[]
}

/**
 * Returns a named `targetPort` if the Service selects pods, but none with a port of that name. The EndpointSlice
 * controller puts such pods into a slice without the port.
 */
export function findMissingTargetPort(
  { selector }: Service['spec'],
  { name = '', targetPort }: core.ServicePort,
  slices: readonly EndpointSlice[],
): string | undefined {
  if (typeof targetPort !== 'string' || selector === undefined) return undefined
  const populated = slices.filter(({ endpoints }) => endpoints?.length)
  const hasPort = populated.some(({ ports }) => ports?.some((port) => (port.name ?? '') === name))
  return populated.length === 0 || hasPort ? undefined : targetPort
}

export function describeMissingEndpoints(service: string, missingTargetPort: string | undefined): string {
  if (missingTargetPort === undefined) return `Service ${service} has no ready endpoints`
  return `no endpoint of Service ${service} has a port named ${missingTargetPort}, its targetPort`
}
