/** Sequences and their recordings, as they are stored in JSON. */
import type { PatchType, RequestOptions, Subresource } from '#protocol/api'
import type { ApiObject } from '#protocol/objects'
import type { Kind } from './kinds.ts'

/** An object's name, or a number that picks among the sequence's objects of the kind. */
export type NameOrIndex = string | number

/** A manifest without its kind and name, or a patch. */
export interface Body {
  readonly metadata?: object
  readonly [field: string]: unknown
}

export interface Owner {
  readonly kind: Kind
  readonly name: NameOrIndex
  /** The reference's `blockOwnerDeletion`. */
  readonly block?: boolean
  readonly controller?: boolean
}

export interface WriteOperation {
  readonly do: 'create' | 'replace' | 'apply' | 'patch'
  readonly kind: Kind
  readonly name: NameOrIndex
  readonly body: Body
  readonly sub?: Subresource
  /** Default: `merge`. */
  readonly type?: PatchType
  /** Whether an apply overrides conflicts. Default: true. */
  readonly force?: boolean
  readonly owners?: readonly Owner[]
  /** Whether the first owner reference is sent twice. */
  readonly twice?: boolean
}

export interface DeleteOperation {
  readonly do: 'delete'
  readonly kind: Kind
  readonly name: NameOrIndex
  readonly policy?: RequestOptions['propagationPolicy']
  /** The grace period in seconds. */
  readonly grace?: number | undefined
}

/** Changes the status of a running pod. `fail` is an eviction by the kubelet. */
export type PodStatusOperation =
  | { readonly do: 'ready'; readonly name: NameOrIndex; readonly ready: boolean }
  | { readonly do: 'exit'; readonly name: NameOrIndex; readonly code: number }
  | { readonly do: 'fail'; readonly name: NameOrIndex }

export interface KubeletMode {
  readonly starts: boolean
  /** With `late`, a deleted pod stops at the end of its grace period. */
  readonly stops: boolean | 'late'
}

/** In any string of an operation, `$NS` stands for the ID of the sequence. */
export type Operation =
  | WriteOperation
  | DeleteOperation
  | PodStatusOperation
  | { readonly do: 'evict'; readonly name: NameOrIndex }
  | { readonly do: 'taint'; readonly name: string; readonly effect?: string | undefined }
  | ({ readonly do: 'kubelet' } & KubeletMode)
  | { readonly do: 'all'; readonly ops: readonly Operation[] }
  | { readonly do: 'unfinalize' }
  | { readonly do: 'wait' }

export interface Sequence {
  /** The sequence's namespace. It has no hyphen, because the names of its cluster-scoped objects start with `ID-`. */
  readonly id: string
  /** The number of nodes that only this sequence uses. */
  readonly nodes: number
  readonly ops: readonly Operation[]
}

export interface Answer {
  readonly code: number | 'no target'
  /** Why the request was refused. */
  readonly message?: string | undefined
}

export interface RecordedObject extends ApiObject {
  readonly kind: Kind
  /** The first round in which the object's UID was seen. It tells a replaced object from a surviving one. */
  readonly born: number
}

export interface Round {
  readonly answer?: Answer | undefined
  /** The sequence's objects at the end of the round, as indexes into `Recording.objects`. */
  readonly objects: number[]
}

export interface Recording {
  /** The end of each round, in ms from the start of the first. */
  readonly times: number[]
  readonly objects: RecordedObject[]
  readonly sequences: Readonly<Record<string, Round[]>>
}
