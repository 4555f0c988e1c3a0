/** Builds the protobuf field numbers of the messages that a client can send or receive. */
import type { GeneratedResource } from '#api/schema/profile'
import type { ProtobufField, ProtobufMessages } from '#api/versions/protobuf'
import { listTypeSuffixes } from './definitions.ts'
import { listJsonFields } from './go-types.ts'
import type { ReleaseRecording } from './recording.ts'

const META_KINDS = [
  'DeleteOptions',
  'Status',
  'PartialObjectMetadataList',
  'APIVersions',
  'APIGroupList',
  'APIResourceList',
]

export function buildMessages(recording: ReleaseRecording, resources: readonly GeneratedResource[]): ProtobufMessages {
  const { messages } = recording
  const suffixes = resources.flatMap(listTypeSuffixes).flatMap((suffix) => [suffix, `${suffix}List`])
  const reachable = new Set([
    ...Object.keys(messages).filter((name) => suffixes.some((suffix) => name.endsWith(suffix))),
    ...META_KINDS.map((kind) => `k8s.io.apimachinery.pkg.apis.meta.v1.${kind}`),
  ])
  for (const name of reachable)
    for (const { type } of Object.values(messages[name] ?? {})) if (type in messages) reachable.add(type)
  return Object.fromEntries([...reachable].sort().map((name) => [name, buildFields(recording, name)]))
}

/** Some protobuf names differ from their JSON names in case or punctuation: `Webhooks`, `ref` for `$ref`. */
const normalize = (name: string): string => name.replace(/[$-]/g, '').toLowerCase()

/** An embedded Go struct (a Volume's source, a Probe's handler) is a nested message in protobuf but inlined in JSON. */
function buildFields({ messages, goTypes }: ReleaseRecording, message: string): Record<number, ProtobufField> {
  const struct = message.replace(/^k8s\.io/, 'io.k8s').replace('_', '-')
  const jsonNames = [...listJsonFields(goTypes, struct).keys()]
  const embedded = goTypes[struct]?.fields?.filter(({ tags }) => tags['json']?.split(',')[0] === '') ?? []
  const fields: Record<number, ProtobufField> = {}
  for (const [protoName, { number, type, form }] of Object.entries(messages[message] ?? {})) {
    const name = jsonNames.find((key) => normalize(key) === normalize(protoName)) ?? protoName
    const isInline = embedded.some((field) => type.endsWith(`.${field.name}`) && !jsonNames.includes(name))
    fields[number] = form === undefined && !isInline ? [name, type] : [name, type, form ?? 'inline']
  }
  return fields
}
