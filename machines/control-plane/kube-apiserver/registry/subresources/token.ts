/**
 * Handles `POST serviceaccounts/<name>/token`: issues an expiring token, optionally bound to a Pod, Node or Secret
 * (pkg/registry/core/serviceaccount/storage/token.go).
 */

import type { BoundObjectReference } from 'kubernetes-types/authentication/v1.js'
import type { JwtClaims } from '#api/authentication/jwt'
import {
  makeServiceAccountUsername,
  SERVICE_ACCOUNT_ISSUER,
  signServiceAccountToken,
} from '#api/authentication/service-account-token'
import { generateUid } from '#api/meta/names'
import { fieldInvalid } from '#api/validation/field-errors'
import { isEnabled } from '#api/versions/features'
import { getOwnProperty } from '#base/collections/own-property'
import { formatRfc3339 } from '#base/time/time'
import type { ApiObject, Pod } from '#protocol/objects'
import { NAMESPACE_MISMATCH_MESSAGE, newBadRequest, newConflict, newNotFound } from '../../statuses.ts'
import { getResourceCache } from '../../watch-cache/watch-cache.ts'
import {
  type EtcdObjectReadRequest,
  type PreAdmissionObject,
  type RegistryWriteAttempt,
  type RegistryWriteOutcome,
  rejectWrite,
  toPreAdmissionObject,
  type WriteRejection,
} from '../attempt.ts'
import { newInvalidStatus } from '../validation.ts'

export interface TokenRequest extends ApiObject {
  readonly spec: {
    readonly audiences: readonly string[]
    readonly expirationSeconds: number
    readonly boundObjectRef: BoundObjectReference | null
  }
}

const DEFAULT_EXPIRATION_SECONDS = 3_600
const MIN_EXPIRATION_SECONDS = 600
const MAX_EXPIRATION_SECONDS = 2 ** 32
/**
 * The expiration that kubelets request. Such tokens are extended to a year, so clients that never reload them can be
 * found before they break.
 */
const PROJECTED_SECONDS = 3_607
const EXTENDED_SECONDS = 365 * 24 * 3_600
/** The kinds that a token can be bound to, and their resources. */
const BINDABLE_RESOURCES: Readonly<Record<string, string>> = { Pod: 'pods', Node: 'nodes', Secret: 'secrets' }

/** Returns the defaulted TokenRequest, without a token. */
export function prepareTokenRequest(
  { request, profile, at }: RegistryWriteAttempt,
  { metadata }: ApiObject,
): PreAdmissionObject | WriteRejection {
  const { name, namespace, uid } = (request.body as Partial<TokenRequest> | undefined)?.metadata ?? {}
  if (namespace && namespace !== metadata.namespace) return rejectWrite(newBadRequest(NAMESPACE_MISMATCH_MESSAGE))
  if (name && name !== metadata.name) {
    const cause = fieldInvalid('metadata.name', name, 'must match the service account name if specified')
    return rejectWrite(newInvalidStatus('TokenRequest', 'authentication.k8s.io', metadata.name, [cause]))
  }
  if (uid && uid !== metadata.uid && isEnabled(profile.features, 'TokenRequestServiceAccountUIDValidation')) {
    const message = `the UID in the token request (${uid}) does not match the UID of the service account (${metadata.uid})`
    return rejectWrite(newConflict('TokenRequest.authentication.k8s.io', metadata.name, message))
  }
  const { spec } = (request.body ?? {}) as { readonly spec?: Partial<TokenRequest['spec']> }
  const { audiences, expirationSeconds = DEFAULT_EXPIRATION_SECONDS, boundObjectRef = null } = spec ?? {}
  const tokenRequest: TokenRequest = {
    apiVersion: 'authentication.k8s.io/v1',
    kind: 'TokenRequest',
    metadata: {
      name: metadata.name,
      ...(metadata.namespace === undefined ? {} : { namespace: metadata.namespace }),
      creationTimestamp: formatRfc3339(at),
    },
    spec: { audiences: audiences?.length ? audiences : [SERVICE_ACCOUNT_ISSUER], expirationSeconds, boundObjectRef },
  }
  return toPreAdmissionObject(tokenRequest)
}

/** Validates the expiration, then requests a lookup if the bound object or its node is not cached. */
export function admitTokenRequest(
  attempt: RegistryWriteAttempt,
  tokenRequest: TokenRequest,
): ApiObject | EtcdObjectReadRequest | WriteRejection {
  const rejection = validateExpiration(tokenRequest)
  if (rejection !== undefined) return rejection
  const reference = tokenRequest.spec.boundObjectRef
  if (reference === null) return tokenRequest
  const resource = !/^[^/]+\//.test(reference.apiVersion ?? '')
    ? getOwnProperty(BINDABLE_RESOURCES, reference.kind ?? '')
    : undefined
  if (resource === undefined) {
    const { apiVersion = 'v1', kind: name = '' } = reference
    const kind = `${apiVersion.includes('/') ? '' : '/'}${apiVersion}, Kind=${name}`
    return rejectWrite(newBadRequest(`cannot bind token to object of type ${kind}`))
  }
  const namespace = resource === 'nodes' ? undefined : attempt.request.namespace
  const key = namespace === undefined ? (reference.name ?? '') : `${namespace}/${reference.name ?? ''}`
  const bound = findObject(attempt, 'bound', resource, key)
  if (bound === undefined) return { actionType: 'lookUp', resultKey: 'bound', resource, key }
  const node = getPodNodeName(bound)
  if (node === undefined || findObject(attempt, 'boundNode', 'nodes', node) !== undefined) return tokenRequest
  return { actionType: 'lookUp', resultKey: 'boundNode', resource: 'nodes', key: node }
}

function validateExpiration({ spec: { expirationSeconds } }: TokenRequest): WriteRejection | undefined {
  const reject = (limit: string): WriteRejection => {
    const message = `Invalid value: ${expirationSeconds}: may not specify a duration ${limit}`
    const cause = { reason: 'FieldValueInvalid', message, field: 'spec.expirationSeconds' }
    return rejectWrite(newInvalidStatus('TokenRequest', 'authentication.k8s.io', '', [cause]))
  }
  if (expirationSeconds < MIN_EXPIRATION_SECONDS) return reject('less than 10 minutes')
  return expirationSeconds > MAX_EXPIRATION_SECONDS ? reject('larger than 2^32 seconds') : undefined
}

/**
 * Checks the lookup results and the cache. Returns undefined if a lookup is needed, and null if the object is not in
 * etcd.
 */
const findObject = (
  { lookupResults, cache }: RegistryWriteAttempt,
  resultKey: 'bound' | 'boundNode',
  resource: string,
  key: string,
) => lookupResults[resultKey] ?? getResourceCache(cache, resource).objects.get(key) ?? lookupResults[resultKey]
const getPodNodeName = (bound: ApiObject | null): string | undefined =>
  bound?.kind === 'Pod' ? (bound as Pod).spec.nodeName || undefined : undefined

/** Issues the token, or rejects the request if the bound object is missing or does not match. Nothing is stored. */
export function completeTokenRequest(
  attempt: RegistryWriteAttempt,
  tokenRequest: TokenRequest,
  account: ApiObject,
): RegistryWriteOutcome {
  const reference = tokenRequest.spec.boundObjectRef
  const resource = getOwnProperty(BINDABLE_RESOURCES, reference?.kind ?? '') ?? ''
  const name = reference?.name ?? ''
  const key = resource === 'nodes' ? name : `${attempt.request.namespace}/${name}`
  const bound = reference === null ? undefined : findObject(attempt, 'bound', resource, key)
  if (bound === null) return rejectWrite(newNotFound(resource, name))
  const rejection =
    bound === undefined ? undefined : validateBoundObject(account, bound, reference as BoundObjectReference)
  if (rejection !== undefined) return rejection
  const token = signServiceAccountToken(buildClaims(attempt, tokenRequest, account, bound))
  const expirationTimestamp = formatRfc3339(attempt.at + tokenRequest.spec.expirationSeconds * 1_000)
  return { actionType: 'keep', object: { ...tokenRequest, status: { token, expirationTimestamp } } as ApiObject }
}

function validateBoundObject(
  { metadata }: ApiObject,
  bound: ApiObject,
  { kind = '', name = '', uid }: BoundObjectReference,
) {
  if (bound.kind === 'Pod' && (bound as Pod).spec.serviceAccountName !== metadata.name) {
    const message = `cannot bind token for serviceaccount "${metadata.name}" to pod running with different serviceaccount name.`
    return rejectWrite(newBadRequest(message))
  }
  if (uid === undefined || uid === '' || uid === bound.metadata.uid) return undefined
  const message = `the UID in the bound object reference (${uid}) does not match the UID in record. The object might have been deleted and then recreated`
  return rejectWrite(newConflict(kind, name, message))
}

/** Builds the claims of pkg/serviceaccount. Keys are in alphabetical order, as Go serializes a map. */
function buildClaims(
  attempt: RegistryWriteAttempt,
  { spec }: TokenRequest,
  account: ApiObject,
  bound: ApiObject | undefined,
): JwtClaims {
  const { at, seed, request } = attempt
  const namespace = account.metadata.namespace ?? ''
  const now = Math.floor(at / 1_000)
  const isExtended =
    bound?.kind === 'Pod' &&
    spec.expirationSeconds === PROJECTED_SECONDS &&
    spec.audiences.every((audience) => audience === SERVICE_ACCOUNT_ISSUER)
  return {
    aud: spec.audiences,
    exp: now + (isExtended ? EXTENDED_SECONDS : spec.expirationSeconds),
    iat: now,
    iss: SERVICE_ACCOUNT_ISSUER,
    jti: generateUid(seed, 'token', namespace, account.metadata.name, JSON.stringify(request.body), at),
    'kubernetes.io': {
      namespace,
      ...buildBoundObjectClaims(attempt, bound),
      serviceaccount: toReference(account),
      ...(isExtended ? { warnafter: now + spec.expirationSeconds } : {}),
    },
    nbf: now,
    sub: makeServiceAccountUsername(namespace, account.metadata.name),
  }
}

function buildBoundObjectClaims(attempt: RegistryWriteAttempt, bound: ApiObject | undefined): JwtClaims {
  if (bound === undefined) return {}
  if (bound.kind !== 'Pod') return { [bound.kind.toLowerCase()]: toReference(bound) }
  const name = getPodNodeName(bound)
  if (name === undefined) return { pod: toReference(bound) }
  const node = findObject(attempt, 'boundNode', 'nodes', name) ?? undefined
  return { node: node === undefined ? { name } : toReference(node), pod: toReference(bound) }
}
const toReference = ({ metadata: { name, uid } }: ApiObject) => ({ name, ...(uid === undefined ? {} : { uid }) })
