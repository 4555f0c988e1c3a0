/** Merges identical owner references (`dedupOwnerReferencesAndAddWarning` in k8s.io/apiserver). */
import { deepEqual } from '#base/collections/equality'
import type { ApiRequest } from '#protocol/api'
import type { ApiObject, OwnerReference } from '#protocol/objects'

const isRepeated = (reference: OwnerReference, index: number, all: readonly OwnerReference[]): boolean =>
  index > 0 && all.findIndex((other) => deepEqual(other, reference)) < index

/** Returns `undefined` if the object has no duplicates. References that differ in any field are kept. */
export function dedupOwnerReferences(
  object: ApiObject,
  { verb, body }: ApiRequest,
): { readonly object: ApiObject; readonly warning: string } | undefined {
  const references = object.metadata?.ownerReferences
  if (!references?.some(isRepeated)) return undefined
  const ownerReferences = references.filter((reference, index) => !isRepeated(reference, index, references))
  const uids = references.filter(isRepeated).map(({ uid }) => uid)
  // Upstream looks at the result of a patch only after admission.
  const wasSent = verb !== 'patch' && (body as Partial<ApiObject>).metadata?.ownerReferences?.some(isRepeated)
  return {
    object: { ...object, metadata: { ...object.metadata, ownerReferences } },
    warning:
      `.metadata.ownerReferences contains duplicate entries${wasSent ? '' : ' after mutating admission happens'}; ` +
      'API server dedups owner references in 1.20+, and may reject such requests as early as 1.24; ' +
      `please fix your requests; duplicate UID(s) observed: ${uids.join(', ')}`,
  }
}
