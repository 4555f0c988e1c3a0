/** ServiceAccount tokens of projected volumes (pkg/kubelet/token). They are cached beside ConfigMaps and Secrets. */
import { listUsedVolumes } from '#api/storage/used-volumes'
import { parseTime } from '#base/time/time'
import { buildCreateRequest } from '#client/requests'
import type { ApiRequest, UserInfo } from '#protocol/api'
import type { ApiObject, core, Pod } from '#protocol/objects'

interface IssuedToken extends ApiObject {
  readonly spec: { readonly expirationSeconds: number }
  readonly status: { readonly token: string }
}
type TokenProjection = core.ServiceAccountTokenProjection

/** The API server extends a token with this lifetime, which the admission plugin requests, to a year. */
const EXTENDED_TOKEN_SECONDS = 3_607
const MAX_TOKEN_AGE_SECONDS = 86_400

export const getTokenKey = ({ audience = '', expirationSeconds }: TokenProjection): string =>
  `tokens/${expirationSeconds}/${audience}`

export const listTokenProjections = ({ projected }: core.Volume): TokenProjection[] =>
  (projected?.sources ?? []).flatMap(({ serviceAccountToken }) => serviceAccountToken ?? [])

export const listPodTokenProjections = ({ spec }: Pod): TokenProjection[] =>
  listUsedVolumes(spec).flatMap(listTokenProjections)

export function buildTokenRequest(
  user: UserInfo,
  { metadata, spec }: Pod,
  { audience, expirationSeconds }: TokenProjection,
): ApiRequest {
  const name = spec.serviceAccountName ?? 'default'
  const boundObjectRef = { apiVersion: 'v1', kind: 'Pod', name: metadata.name, uid: metadata.uid }
  return buildCreateRequest(
    user,
    { resource: 'serviceaccounts', namespace: metadata.namespace, name, subresource: 'token' },
    {
      apiVersion: 'authentication.k8s.io/v1',
      kind: 'TokenRequest',
      metadata: { name },
      spec: { audiences: audience ? [audience] : [], expirationSeconds, boundObjectRef },
    },
  )
}

export const readIssuedToken = (response: ApiObject): string => (response as IssuedToken).status.token

/** Returns when a token is replaced, in ms since the epoch: after 80% of its lifetime, or never if it was extended. */
export function getTokenRefreshTime(response: ApiObject | undefined): number {
  if (response === undefined) return Number.POSITIVE_INFINITY
  const { metadata, spec } = response as IssuedToken
  if (spec.expirationSeconds === EXTENDED_TOKEN_SECONDS) return Number.POSITIVE_INFINITY
  return (
    parseTime(metadata.creationTimestamp ?? '') + Math.min(0.8 * spec.expirationSeconds, MAX_TOKEN_AGE_SECONDS) * 1_000
  )
}
