/** The facts about a Kubernetes release that test/reference/releases/record.ts writes and the generator reads. */
import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import type { GeneratedResource } from '#api/schema/profile'
import type { SchemaWithUnresolvedRefs } from '#api/schema/schema'
import type { BootstrapManifest } from '#api/versions/bootstrap'

/** The `// +name=value` comments of a declaration. A marker without a value has `''`. */
export type GoMarkers = Readonly<Record<string, readonly string[]>>

export interface GoField {
  readonly name: string
  /** A type expression in which named types have their OpenAPI names: `[]io.k8s.api.core.v1.Container`. */
  readonly type: string
  /** The `json`, `patchStrategy` and `patchMergeKey` struct tags. */
  readonly tags: Readonly<Record<string, string>>
  readonly markers?: GoMarkers
}

/** A struct, which has `fields`, or another named type, which has an `underlying` type. */
export interface GoType {
  readonly fields?: readonly GoField[]
  readonly underlying?: string
  readonly markers?: GoMarkers
  /** The string constants of this type, by name. */
  readonly constants?: Readonly<Record<string, string>>
}
export type GoTypes = Readonly<Record<string, GoType>>

export interface ProtoField {
  readonly number: number
  /** For a map, the type of its values. */
  readonly type: string
  readonly form?: 'many' | 'map'
}

export interface GroupVersionKind {
  readonly group: string
  readonly version: string
  readonly kind: string
}
export interface OpenApiDefinition extends SchemaWithUnresolvedRefs {
  readonly 'x-kubernetes-group-version-kind'?: readonly GroupVersionKind[]
}
export type OpenApiDefinitions = Readonly<Record<string, OpenApiDefinition>>

/** What a new kube-apiserver with default settings serves. */
export interface ServerRecording {
  readonly version: string
  /** OpenAPI v3 schemas without descriptions. */
  readonly definitions: OpenApiDefinitions
  /** The served resources, in discovery order. */
  readonly resources: readonly GeneratedResource[]
  /** The initial objects by resource, in creation order. */
  readonly bootstrap: Readonly<Record<string, readonly BootstrapManifest[]>>
  /** The stage (`ALPHA`, `BETA`, `DEPRECATED`, or `''` for stable) and state of each feature gate. */
  readonly gates: Readonly<Record<string, { readonly stage: string; readonly enabled: boolean }>>
}

export interface ReleaseRecording {
  readonly goTypes: GoTypes
  /** Protobuf fields by message and field name. */
  readonly messages: Readonly<Record<string, Readonly<Record<string, ProtoField>>>>
  /** The responses of a real kube-apiserver. Absent if none was available for this release. */
  readonly server?: ServerRecording
}

export const getReleaseFolder = (release: string): string => `test/reference/releases/${release}`
export const getRecordingPath = (release: string): string => `${getReleaseFolder(release)}/recording.json.gz`

export const readRecording = (release: string): ReleaseRecording =>
  JSON.parse(gunzipSync(readFileSync(getRecordingPath(release))).toString('utf8')) as ReleaseRecording
