/** The protobuf messages of a release. */
import { memoize } from '#base/collections/memoize'
import { messages } from './data/messages.generated.ts'
import { selectRelease } from './marks.ts'
import type { KubernetesVersion } from './releases.ts'

export type ProtobufField = readonly [name: string, type: string, form?: 'many' | 'map' | 'inline']
/** Fields by message name and field number. */
export type ProtobufMessages = Readonly<Record<string, Readonly<Record<number, ProtobufField>>>>

/** The messages of all releases. A field number is never reused, so they can encode an object of any release. */
export const getAllProtobufMessages = (): ProtobufMessages => (allMessages ??= selectRelease(messages, 'any'))
let allMessages: ProtobufMessages | undefined

export const getProtobufMessages = memoize(
  (release: KubernetesVersion): ProtobufMessages => selectRelease(messages, release),
)
