/** Reports the fields that the API server drops because of a gate, and those that it keeps without simulating them. */
import type { ApiRequest } from '#protocol/api'
import type { ApiObject } from '#protocol/objects'
import type { ResourceInfo } from '../schema/schema.ts'
import { describeGateDefault, findGateSpec, isEnabled } from '../versions/features.ts'
import { listGatedFieldUses } from '../versions/gated-fields.ts'
import { formatObjectId, type SimulationGapOccurrence } from './assumption.ts'
import { findWorkloadOwner } from './origin.ts'

/** @param draft The object that the request was decoded into. It no longer has the dropped fields. */
export function detectGatedFields(
  { schema, features, custom }: ResourceInfo,
  { body, subresource }: ApiRequest,
  draft: ApiObject,
): readonly SimulationGapOccurrence[] {
  if (custom || subresource !== undefined) return []
  // A workload's template has been reported already.
  if (findWorkloadOwner(draft) !== undefined) return []
  const sent = Array.isArray(body) ? body.map(toPartialObject) : [body]
  const { name, generateName } = draft.metadata
  return sent
    .flatMap((each) => listGatedFieldUses(schema, each))
    .flatMap(({ field, gate, isNeutral }): SimulationGapOccurrence[] => {
      const use = {
        object: formatObjectId(draft.kind, { ...draft.metadata, name: name || (generateName ?? '') }),
        field,
      }
      if (!isEnabled(features, gate))
        return [{ ...use, feature: 'dropped-field', detail: describeGateDefault(features, gate) }]
      return isNeutral || findGateSpec(gate)?.modelled ? [] : [{ ...use, feature: 'stored-feature', detail: gate }]
    })
}

/** The part of an object that a JSON Patch operation sets. */
function toPartialObject({ op, path, value }: { op: string; path: string; value?: unknown }): unknown {
  if (op !== 'add' && op !== 'replace') return undefined
  const wrap = (inner: unknown, name: string) => {
    if (name === '-') return [inner]
    return /^\d+$/.test(name) ? Object.assign([], { [name]: inner }) : { [name]: inner }
  }
  return path.split('/').slice(1).reduceRight(wrap, value)
}
