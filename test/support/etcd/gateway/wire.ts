/**
 * Converts between plain JSON and grpc-gateway's wire format, in which bytes are base64 and 64-bit integers are decimal
 * strings. Field types are inferred from field names.
 *
 * A non-string etcd value is encoded as JSON and decoded as a string.
 */
import { decodeBase64, encodeBase64 } from '#base/encoding/base64'

export type EtcdGatewayJson = { readonly [field: string]: unknown }

const BYTES_FIELDS: ReadonlySet<string> = new Set(['key', 'range_end', 'value', 'keys', 'blob'])
const INT64_FIELDS: ReadonlySet<string> = new Set(
  `revision create_revision mod_revision version lease count deleted limit start_revision compact_revision watch_id
   min_mod_revision max_mod_revision min_create_revision max_create_revision ID TTL grantedTTL
   cluster_id member_id memberID raft_term targetID leader remaining_bytes
   raftIndex raftAppliedIndex raftTerm dbSize dbSizeInUse`.split(/\s+/),
)

export const toEtcdWireJson = (plain: EtcdGatewayJson): EtcdGatewayJson =>
  mapLeaves(plain, encodeField) as EtcdGatewayJson
/**
 * Decodes wire-format JSON.
 *
 * @throws {Error} If a bytes field is not valid base64.
 */
export const fromEtcdWireJson = (wire: EtcdGatewayJson): EtcdGatewayJson =>
  mapLeaves(wire, decodeField) as EtcdGatewayJson

type LeafMapper = (field: string, value: unknown) => unknown

function mapLeaves(value: unknown, leaf: LeafMapper, field = ''): unknown {
  if (Array.isArray(value)) return value.map((child) => mapLeaves(child, leaf, field))
  if (typeof value !== 'object' || value === null || (field === 'value' && leaf === encodeField))
    return leaf(field, value)
  return Object.fromEntries(Object.entries(value).map(([name, child]) => [name, mapLeaves(child, leaf, name)]))
}

function encodeField(field: string, value: unknown): unknown {
  if (BYTES_FIELDS.has(field) && typeof value !== 'boolean')
    return encodeBase64(typeof value === 'string' ? value : JSON.stringify(value))
  return INT64_FIELDS.has(field) && typeof value === 'number' ? String(value) : value
}

function decodeField(field: string, value: unknown): unknown {
  if (typeof value !== 'string') return value
  if (BYTES_FIELDS.has(field)) return decodeBase64Text(value)
  return INT64_FIELDS.has(field) && /^-?\d+$/.test(value) ? Number(value) : value
}

function decodeBase64Text(value: string): string {
  // Like Go's jsonpb, accepts the standard and URL-safe alphabets, with or without padding.
  const standard = value.replaceAll('-', '+').replaceAll('_', '/')
  const { bytes, errorOffset } = decodeBase64(standard.padEnd(Math.ceil(standard.length / 4) * 4, '='))
  if (errorOffset !== undefined) throw new Error(`illegal base64 data at input byte ${errorOffset}`)
  return decodeURIComponent(Array.from(bytes, (byte) => `%${byte.toString(16).padStart(2, '0')}`).join(''))
}
