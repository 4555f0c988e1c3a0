/** The inputs, intermediate results and outcomes of one attempt at a write request, as plain data. */

import { flagSchemaNormalized } from '#api/schema/normalized-cache'
import type { ApiProfile, ResourceInfo, Schema } from '#api/schema/schema'
import type { ApiRequest, Status } from '#protocol/api'
import type { ApiObject, ResourceName } from '#protocol/objects'
import type { ApiserverFlags } from '../flags.ts'
import type { WatchCache } from '../watch-cache/watch-cache.ts'

/** The inputs available to registry strategies and admission plugins. */
export interface RegistryWriteAttempt {
  readonly flags: ApiserverFlags
  readonly request: ApiRequest
  /** Whether the write creates the object (`admission.Create`). An apply or update can also create one. */
  readonly isNew: boolean
  readonly resourceInfo: ResourceInfo
  readonly profile: ApiProfile
  /** The watch cache at the time the request arrived. */
  readonly cache: WatchCache
  /** Objects read from etcd because they were not in the watch cache. */
  readonly lookupResults: EtcdLookupResults
  readonly at: number
  readonly seed: number
  /** Number of this server's earlier writes with the same `generateName` prefix, or to a Service of the same name. */
  readonly ordinal: number
  /** Number of earlier attempts whose random name, IP address or port was already in use. */
  readonly attempt: number
  /** The draft as mutating webhooks received it, if they changed it. */
  readonly beforeWebhooks?: ApiObject | undefined
}
export interface EtcdLookupResults {
  /** Null if the object does not exist in etcd either. */
  readonly namespace?: ApiObject | null
  readonly serviceAccount?: ApiObject | null
  /** The object that a token is bound to and, for a pod, its node. */
  readonly bound?: ApiObject | null
  readonly boundNode?: ApiObject | null
}

/** An object that has yet to pass admission and validation. */
export interface PreAdmissionObject {
  readonly actionType: 'draft'
  readonly object: ApiObject
  readonly beforeWebhooks?: ApiObject
}
/** Warnings about admission policies and duplicate owners are returned whatever the outcome. */
interface WithWarnings {
  readonly warnings?: readonly string[]
}
export interface WriteRejection extends WithWarnings {
  readonly actionType: 'refuse'
  readonly status: Status
}
/** Requests an etcd read for an object that is not in the watch cache. */
export interface EtcdObjectReadRequest {
  readonly actionType: 'lookUp'
  readonly resultKey: keyof EtcdLookupResults
  readonly resource: ResourceName
  readonly key: string
}
export interface NoOpWriteOutcome extends WithWarnings {
  readonly actionType: 'keep'
  readonly object: ApiObject
}
export interface PersistObjectOutcome extends WithWarnings {
  readonly actionType: 'store'
  readonly value: ApiObject
  /**
   * The step after the write. A deletion without a grace period removes the object; an eviction continues with the
   * deletion.
   */
  readonly next: 'respond' | 'remove' | 'continue'
}
export interface RemoveObjectOutcome extends WithWarnings {
  readonly actionType: 'remove'
  /** The object to return: its last state, or the client's update that removed the last finalizer. */
  readonly object: ApiObject
}
export type RegistryWriteOutcome = WriteRejection | NoOpWriteOutcome | PersistObjectOutcome | RemoveObjectOutcome

/**
 * Returns the outcome that stores `value` and responds with it. A pod template's spec is marked as already decoded,
 * because objects created from the template reuse it.
 *
 * @param value A decoded, defaulted and frozen object.
 */
export function toPersistObjectOutcome({ schema, custom }: ResourceInfo, value: ApiObject): PersistObjectOutcome {
  const spec = (value as { spec?: { template?: { spec?: unknown } } }).spec?.template?.spec
  if (custom !== true && spec !== undefined)
    flagSchemaNormalized(['spec', 'template', 'spec'].reduce(getPropertySchema, schema), spec)
  return { actionType: 'store', value, next: 'respond' }
}

const getPropertySchema = ({ properties }: Schema, name: string): Schema => properties?.[name] ?? {}

export const rejectWrite = (status: Status): WriteRejection => ({ actionType: 'refuse', status })
export const toPreAdmissionObject = (object: ApiObject): PreAdmissionObject => ({ actionType: 'draft', object })
