/** Turns what a mutating policy or webhook made of an object back into a draft. */
import type { ApiObject } from '#protocol/objects'
import type { PreAdmissionObject, RegistryWriteAttempt, WriteRejection } from '../registry/attempt.ts'
import { decodeRequestObject } from '../registry/decoding.ts'
import { prepareWriteForAdmission } from '../registry/index.ts'

/**
 * Decodes and defaults the object again. A string is the message of an internal error.
 *
 * @param admitted What was admitted. The kind of a subresource, such as Scale, may differ from that of its resource.
 * @param apiVersion The version of `body`.
 */
export function decodeMutatedObject(
  attempt: RegistryWriteAttempt,
  current: ApiObject | undefined,
  admitted: { readonly kind: { readonly kind: string }; readonly operation: string },
  body: unknown,
  apiVersion = attempt.resourceInfo.apiVersion,
): PreAdmissionObject | WriteRejection | string {
  const { patchType: _, ...request } = attempt.request
  if (admitted.kind.kind !== attempt.resourceInfo.kind) {
    const verb = admitted.operation === 'CREATE' ? 'create' : 'update'
    return prepareWriteForAdmission({ ...attempt, request: { ...request, verb, body } }, current)
  }
  const decoded = decodeRequestObject({ ...attempt, request: { ...request, verb: 'create', apiVersion, body } })
  if (decoded.actionType !== 'refuse') return decoded
  return /cannot be handled as a \w+: (.*)/s.exec(decoded.status.message)?.[1] ?? decoded
}
