/** Server-side handling of the last-applied-configuration annotation that `kubectl apply` writes. */

import type { Schema } from '#api/schema/schema'
import { marshalGoJson } from '#base/encoding/go-format'
import { parseExactJson } from '#base/encoding/int64'
import type { ApiObject } from '#protocol/objects'
import { compareFields, toFieldSet } from './compare.ts'
import { listFieldPaths, subtractFieldSets } from './field-set.ts'

export const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration'

/**
 * Returns the paths whose live value still equals the last applied one (`allowedConflictsFromLastApplied` in
 * internal/lastappliedmanager.go).
 */
export function getAllowedConflictsFromLastApplied(schema: Schema, live: ApiObject): ReadonlySet<string> {
  try {
    const applied: unknown = parseExactJson(live.metadata?.annotations?.[LAST_APPLIED] ?? 'null')
    if (applied === null) return new Set()
    const { changed, removed } = compareFields(schema, applied, live)
    return new Set(listFieldPaths(subtractFieldSets(subtractFieldSets(toFieldSet(schema, applied), changed), removed)))
  } catch {
    return new Set()
  }
}

/** Updates the last-applied annotation if the object already has one (internal/lastappliedupdater.go). */
export function withLastAppliedAnnotation(object: ApiObject, config: ApiObject): ApiObject {
  const { annotations } = object.metadata
  if ((annotations?.[LAST_APPLIED] ?? '') === '') return object
  const { [LAST_APPLIED]: _, ...others } = config.metadata?.annotations ?? {}
  const metadata =
    config.metadata?.annotations === undefined ? config.metadata : { ...config.metadata, annotations: others }
  const text = `${marshalGoJson({ ...config, metadata })}\n`
  return { ...object, metadata: { ...object.metadata, annotations: { ...annotations, [LAST_APPLIED]: text } } }
}
