/** What is assumed about hosts outside the cluster. Clients report the assumption `external-host`. */
import type { Effect } from '#actor-model/contract'
import type { DnsQuery, DnsResponse } from './network.ts'
import { addPacketHop, type Packet, replyToPacket } from './packet.ts'

/** The address of every public name, from a range reserved for documentation (RFC 5737). */
export const EXTERNAL_HOST_IP = '192.0.2.1'

/** Other suffixes, including `app` and `dev`, are more likely the namespace of a missing Service. */
const PUBLIC_NAME =
  /\.(?:com|org|net|edu|gov|info|biz|cloud|internal|goog|aws|xyz|io|ai|co|me|sh|au|br|ca|ch|cn|de|eu|fr|in|it|jp|kr|nl|no|pl|ru|se|uk|us)\.?$/i

export const isPublicName = (name: string): boolean => PUBLIC_NAME.test(name)

const normalizeName = (name: string): string => name.toLowerCase().replace(/\.$/, '')

/** Compares names as DNS does, without regard to case or a final dot. */
export const isListedHost = (hosts: readonly string[], name: string): boolean =>
  hosts.map(normalizeName).includes(normalizeName(name))

export function resolvePublicName(query: DnsQuery, externalHosts: readonly string[] = []): DnsResponse {
  const { name, record } = query
  // Only a wildcard record would give a search domain every name, including that of each missing Service.
  const isAssumed = !query.hasSearchDomain && isPublicName(name)
  if (!isAssumed && !isListedHost(externalHosts, name)) return { type: 'dns.response', code: 'NXDOMAIN', answers: [] }
  const answer = { name: name.replace(/\.?$/, '.'), record, ttlSeconds: 30, value: EXTERNAL_HOST_IP }
  return { type: 'dns.response', code: 'NOERROR', answers: record === 'A' ? [answer] : [] }
}

/** Responds in place of a server that is not simulated. */
export function respondAsExternalHost(packet: Packet, externalHosts?: readonly string[]): Effect {
  const { payload, destinationIp: server } = packet
  return replyToPacket(
    addPacketHop(packet, 'external', `${server} is assumed to respond`),
    payload.kind === 'dns'
      ? { kind: 'dns', response: resolvePublicName(payload, externalHosts) }
      : { kind: 'response', status: 200, body: undefined, server },
  )
}
