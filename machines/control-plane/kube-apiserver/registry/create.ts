/** Object creation (`rest.BeforeCreate` and each strategy's `PrepareForCreate`). */

import { deriveRandom } from '#actor-model/contract'
import { generateObjectName, generateUid } from '#api/meta/names'
import { deepFreeze } from '#base/collections/deep-freeze'
import type { Mutable } from '#base/collections/mutable'
import { formatRfc3339 } from '#base/time/time'
import { type ApiObject, toNamespacedKey } from '#protocol/objects'
import { newInternalError } from '../statuses.ts'
import { withoutResourceVersion } from '../storage/versioner.ts'
import {
  type PreAdmissionObject,
  type RegistryWriteAttempt,
  type RegistryWriteOutcome,
  rejectWrite,
  toPersistObjectOutcome,
  toPreAdmissionObject,
  type WriteRejection,
} from './attempt.ts'
import { decodeRequestObject } from './decoding.ts'
import { trackManagedFieldsOnCreate } from './field-managers.ts'
import { markServiceCidrReady } from './resources/service-cidrs.ts'
import { getRegistryStrategy } from './strategy.ts'
import { rejectMalformedVersion } from './update.ts'
import { rejectInvalidCreate } from './validation.ts'

export function prepareCreateForAdmission(attempt: RegistryWriteAttempt): PreAdmissionObject | WriteRejection {
  const proposed = decodeRequestObject(attempt)
  if (proposed.actionType === 'refuse') return proposed
  const malformed = attempt.request.verb === 'create' ? undefined : rejectMalformedVersion(proposed.object)
  if (malformed !== undefined) return malformed
  const { resourceVersion } = proposed.object.metadata
  // A POST keeps the version until storage rejects it, which a dry run never reaches.
  const isKept = resourceVersion === undefined || (attempt.request.verb === 'create' && isRevision(resourceVersion))
  return toPreAdmissionObject(
    trackManagedFieldsOnCreate(attempt, isKept ? proposed.object : withoutResourceVersion(proposed.object)),
  )
}

/** The etcd3 store rejects only a version that parses as a non-zero uint64; it clears any other. */
const isRevision = (version: string): boolean => /^0*[1-9]\d{0,19}$/.test(version) && BigInt(version) < 2n ** 64n

/** Prepares and validates an admitted object for storage. */
export function computeCreateOutcome(attempt: RegistryWriteAttempt, object: ApiObject): RegistryWriteOutcome {
  const { resourceInfo } = attempt
  const strategy = getRegistryStrategy(resourceInfo)
  const prepared = strategy.prepareForCreate(fillSystemFields(attempt, object))
  const isReadyAtOnce = resourceInfo.name === 'servicecidrs.networking.k8s.io' && attempt.flags.marksServiceCidrsReady
  const value = isReadyAtOnce ? markServiceCidrReady(prepared, attempt.at) : prepared
  return (
    rejectInvalidCreate(attempt, value) ??
    rejectResourceVersion(attempt, value) ??
    toPersistObjectOutcome(resourceInfo, deepFreeze(strategy.applyReadDefaults?.(value) ?? value))
  )
}

const rejectResourceVersion = (
  { request }: RegistryWriteAttempt,
  { metadata }: ApiObject,
): WriteRejection | undefined =>
  metadata.resourceVersion === undefined || request.options?.dryRun === true
    ? undefined
    : rejectWrite(newInternalError('resourceVersion should not be set on objects to be created'))

/** Sets the server-owned metadata fields (`rest.FillObjectMetaSystemFields`). */
function fillSystemFields(attempt: RegistryWriteAttempt, object: ApiObject): ApiObject {
  const { resourceInfo, at, seed } = attempt
  const { deletionTimestamp: _, deletionGracePeriodSeconds: __, selfLink: ___, ...clientMetadata } = object.metadata
  const name = clientMetadata.name ?? generateNameForAttempt(attempt, clientMetadata.generateName ?? '')
  const uid = generateUid(seed, resourceInfo.name, toNamespacedKey(clientMetadata.namespace, name), at)
  const metadata: Mutable<ApiObject['metadata']> = clientMetadata
  metadata.name = name
  metadata.uid = uid
  metadata.creationTimestamp = formatRfc3339(at)
  if (getRegistryStrategy(resourceInfo).hasGeneration) metadata.generation = 1
  return { ...object, metadata }
}

/**
 * Truncates the prefix to 58 characters and appends five random ones (`names.SimpleNameGenerator`). Validation reports
 * an empty name.
 */
function generateNameForAttempt(
  { seed, resourceInfo, request, ordinal, attempt }: RegistryWriteAttempt,
  prefix: string,
): string {
  if (prefix === '') return ''
  const suffix = deriveRandom(seed, 'name', resourceInfo.name, request.namespace ?? '', prefix, ordinal, attempt)
  return generateObjectName(prefix, suffix)
}
