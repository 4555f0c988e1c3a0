/** Replaces allocated UIDs, IPs and ports with placeholders such as `<IP of Pod/default/web>`, to compare runs. */
import { formatObjectId } from '#api/assumptions/assumption'
import type { ApiObject } from '#protocol/objects'

export const UUID = /[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}/g
export const IPV4 = /\d{1,3}(?:\.\d{1,3}){3}/g
/** The DNS name of a pod has its IP in this form. */
const DASHED_IPV4 = /\d{1,3}(?:-\d{1,3}){3}(?=\.)/
const NODE_PORT = /\b3\d{4}\b/
const GENERATED_NAME_SUFFIX = /[bcdfghj-np-tv-xz24-9]{5}(?![a-z0-9])/
const NAME_SUFFIX_LENGTH = 5
const ALLOCATED_VALUE = new RegExp(
  [UUID, IPV4, DASHED_IPV4, NODE_PORT, GENERATED_NAME_SUFFIX].map(({ source }) => source).join('|'),
  'g',
)

/** Returns the placeholder of a value, or undefined if no existing object holds the value. */
export type FindPlaceholder = (value: string) => string | undefined

/** Replaces each UID, IP, node port and suffix of a generated name in `text` that has a placeholder. */
export const insertPlaceholders = (text: string, find: FindPlaceholder): string =>
  text.replace(ALLOCATED_VALUE, (value) => find(value) ?? value)

/** Builds the placeholder lookup. It does not distinguish nodes, or objects with the same `generateName`. */
export function createPlaceholders(objects: readonly ApiObject[]): FindPlaceholder {
  const randomParts = new Set(objects.flatMap(listRandomNameParts))
  const holders = new Map<string, { readonly role: string; readonly object: ApiObject }>()
  for (const object of objects)
    for (const [role, value] of listAllocations(object))
      if (value !== undefined) holders.set(String(value), { role, object })
  const find = (value: string, visited: readonly string[]): string | undefined => {
    const holder = holders.get(value)
    if (holder === undefined) return randomParts.has(value) ? '*' : undefined
    // An object may be named after its own IP or node port.
    if (visited.includes(value)) return '*'
    const { kind, metadata } = holder.object
    if (kind === 'Node' || kind === 'CSINode') return `<${holder.role} of a node>`
    const id = insertPlaceholders(formatObjectId(kind, metadata), (part) => find(part, [...visited, value]))
    return `<${holder.role} of ${id}>`
  }
  return (value) => find(value, [])
}

function listRandomNameParts({ kind, metadata }: ApiObject): readonly string[] {
  const { name, generateName } = metadata
  // A mirrored EndpointSlice loses `generateName` on update.
  const isGenerated = generateName !== undefined || kind === 'EndpointSlice'
  return [...(name.match(UUID) ?? []), ...(isGenerated ? [name.slice(-NAME_SUFFIX_LENGTH)] : [])]
}

interface AllocatedFields {
  readonly spec?: {
    readonly clusterIP?: string
    readonly healthCheckNodePort?: number
    readonly hostNetwork?: boolean
    readonly ports?: readonly { readonly port: number; readonly nodePort?: number }[]
  }
  readonly status?: {
    readonly phase?: string
    readonly podIP?: string
    readonly addresses?: readonly { readonly address: string }[]
    readonly loadBalancer?: { readonly ingress?: readonly { readonly ip?: string }[] }
  }
}

type Allocation = readonly [role: string, value: string | number | undefined]

function listAllocations(object: ApiObject): readonly Allocation[] {
  const { apiVersion, kind, metadata } = object
  const { spec, status } = object as AllocatedFields
  const uid: Allocation = ['UID', metadata.uid]
  // A custom resource may have the name of a built-in kind, but other fields.
  if (apiVersion !== 'v1' && !apiVersion?.startsWith('networking.k8s.io/')) return [uid]
  if (kind === 'Node') return [uid, ...(status?.addresses ?? []).map(({ address }): Allocation => ['IP', address])]
  if (kind === 'Pod') {
    const hasOwnIp = !spec?.hostNetwork && status?.phase !== 'Succeeded' && status?.phase !== 'Failed'
    return hasOwnIp ? [uid, ['IP', status?.podIP], ['dashed IP', status?.podIP?.replaceAll('.', '-')]] : [uid]
  }
  if (kind !== 'Service' && kind !== 'Ingress') return [uid]
  return [
    uid,
    ['IP', spec?.clusterIP],
    ['health check node port', spec?.healthCheckNodePort],
    ...(spec?.ports ?? []).map(({ port, nodePort }): Allocation => [`node port for port ${port}`, nodePort]),
    ...(status?.loadBalancer?.ingress ?? []).map(({ ip }): Allocation => ['external IP', ip]),
  ]
}
