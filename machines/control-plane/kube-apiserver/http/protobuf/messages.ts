/** Constants and message lookups shared by the Kubernetes protobuf decoder and encoder. */
import { WireType } from '@bufbuild/protobuf/wire'
import { getAllProtobufMessages } from '#api/versions/protobuf'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'

export const PROTOBUF_MEDIA_TYPE = 'application/vnd.kubernetes.protobuf'
/** The prefix `k8s\0` of a protobuf body. A `runtime.Unknown` with the kind and the encoded object follows. */
export const PROTOBUF_MAGIC_BYTES = Uint8Array.of(0x6b, 0x38, 0x73, 0x00)

/** Message names by package, version and kind, such as `core.v1.Pod`. */
const indexBySuffix = memoizeByIdentity(
  (messages: object) => new Map(Object.keys(messages).map((name) => [name.split('.').slice(-3).join('.'), name])),
)

/** Returns the full name of a kind's protobuf message. The Go package of a group is its first label, such as `rbac`. */
export function findProtobufMessageName(apiVersion: string, kind: string): string | undefined {
  const [group = '', version] = apiVersion.includes('/') ? apiVersion.split('/') : ['core', apiVersion]
  const suffix = `${group.split('.')[0]}.${version}.${kind}`
  const meta = `k8s.io.apimachinery.pkg.apis.meta.v1.${kind}`
  const messages = getAllProtobufMessages()
  return meta in messages ? meta : indexBySuffix(messages).get(suffix)
}

export const getGoTypeName = (message: string): string => message.slice(message.lastIndexOf('.') + 1)

export function getProtobufWireType(type: string): WireType {
  if (type === 'bool' || type === 'int32' || type === 'int64') return WireType.Varint
  return type === 'double' ? WireType.Bit64 : WireType.LengthDelimited
}
