/** User impersonation, as used by `kubectl --as` (apiserver/pkg/endpoints/filters/impersonation.go). */

import { tryCall } from '#actor-model/base/try-call'
import type { RequestAttributes } from '#api/cel/library/authorizer'
import { formatGroupResource } from '#api/schema/schema'
import type { Status, UserInfo } from '#protocol/api'
import { authorize } from '../auth/authorization.ts'
import { newForbidden } from '../statuses.ts'
import type { WatchCache } from '../watch-cache/watch-cache.ts'
import { createInternalErrorResponse } from './response/errors.ts'
import type { HttpRequest, HttpResponse } from './types.ts'

const EXTRA_HEADER_PREFIX = 'impersonate-extra-'
const AUTHENTICATION_GROUP = 'authentication.k8s.io'

/** One attribute to impersonate: a user, ServiceAccount, group, extra field or UID. */
interface ImpersonationRequest {
  readonly kind: 'ServiceAccount' | 'User' | 'Group' | 'UserExtra' | 'UID'
  readonly namespace?: string
  readonly name: string
  /** The key of a `UserExtra` attribute. */
  readonly key?: string
}

/** Returns the effective user of a request, or an error if the impersonation is forbidden or malformed. */
export function resolveImpersonation(
  cache: WatchCache,
  request: Omit<HttpRequest, 'method'>,
  user: UserInfo,
): UserInfo | Status | HttpResponse {
  const { headers, path } = request
  const name = headers['impersonate-user'] ?? ''
  const impersonations = buildImpersonationRequests(headers, name)
  const [first] = impersonations
  if (first === undefined) return user
  if (name === '')
    return createInternalErrorResponse(
      path,
      `requested [${impersonations.map(formatObjectReference).join(' ')}] without impersonating a user`,
    )
  for (const impersonation of impersonations) {
    const attributes = toRequestAttributes(impersonation)
    const { allowed, reason } = authorize(cache, user, attributes)
    if (!allowed) return toForbiddenStatus(user, attributes, reason)
  }
  const filterByKind = (kind: ImpersonationRequest['kind']) =>
    impersonations.filter((impersonation) => impersonation.kind === kind)
  const [uid] = filterByKind('UID')
  const extra = filterByKind('UserExtra')
  return {
    name,
    groups: withImplicitGroups(
      first,
      filterByKind('Group').map((group) => group.name),
    ),
    ...(uid === undefined ? {} : { uid: uid.name }),
    ...(extra.length === 0 ? {} : { extra: groupExtraByKey(extra) }),
  }
}

/** Parses the Impersonate-* headers into attributes, each of which is authorized separately. */
function buildImpersonationRequests(headers: HttpRequest['headers'], name: string): readonly ImpersonationRequest[] {
  const [, namespace, account = ''] = /^system:serviceaccount:([a-z0-9-]+):([a-z0-9.-]+)$/.exec(name) ?? []
  const uid = headers['impersonate-uid'] ?? ''
  const subject: ImpersonationRequest =
    namespace === undefined ? { kind: 'User', name } : { kind: 'ServiceAccount', namespace, name: account }
  return [
    ...(name === '' ? [] : [subject]),
    ...splitHeaderValues(headers['impersonate-group']).map(
      (group): ImpersonationRequest => ({ kind: 'Group', name: group }),
    ),
    ...Object.entries(headers).flatMap(([header, value]) =>
      header.startsWith(EXTRA_HEADER_PREFIX) ? parseExtraHeader(header, value) : [],
    ),
    ...(uid === '' ? [] : [{ kind: 'UID', name: uid } as const]),
  ]
}

function parseExtraHeader(header: string, value: string): readonly ImpersonationRequest[] {
  const key = unescapeExtraKey(header.slice(EXTRA_HEADER_PREFIX.length))
  return splitHeaderValues(value).map((name) => ({ kind: 'UserExtra', name, key }))
}
function unescapeExtraKey(key: string): string {
  return tryCall(() => decodeURIComponent(key)) ?? key
}

/** Splits a repeated header, whose values were joined with commas on receipt. */
const splitHeaderValues = (value = ''): readonly string[] => (value === '' ? [] : value.split(', '))
const groupExtraByKey = (extra: readonly ImpersonationRequest[]): NonNullable<UserInfo['extra']> =>
  Object.fromEntries(
    extra.map(({ key = '' }) => [
      key,
      extra.filter((impersonation) => impersonation.key === key).map(({ name }) => name),
    ]),
  )

/** An ObjectReference as Go prints it: kind, namespace, name, uid, apiVersion, resourceVersion, fieldPath. */
const formatObjectReference = ({ kind, namespace = '', name, key = '' }: ImpersonationRequest): string =>
  `{${[kind, namespace, name, '', kind === 'UserExtra' || kind === 'UID' ? `${AUTHENTICATION_GROUP}/v1` : '', '', key].join(' ')}}`

const RESOURCES_BY_KIND = {
  ServiceAccount: 'serviceaccounts',
  User: 'users',
  Group: 'groups',
  UserExtra: 'userextras',
  UID: 'uids',
}

const toRequestAttributes = ({
  kind,
  namespace,
  name,
  key,
}: ImpersonationRequest): RequestAttributes & { readonly resource: string } => ({
  verb: 'impersonate',
  group: kind === 'UserExtra' || kind === 'UID' ? AUTHENTICATION_GROUP : '',
  resource: RESOURCES_BY_KIND[kind],
  ...(key === undefined ? {} : { subresource: key }),
  ...(namespace === undefined ? {} : { namespace }),
  name,
})

/** Builds the same Status as upstream's `responsewriters.Forbidden`. */
function toForbiddenStatus(
  { name: username }: UserInfo,
  { group = '', resource, subresource, namespace, name }: ReturnType<typeof toRequestAttributes>,
  reason: string,
): Status {
  const fullResource = subresource === undefined ? resource : `${resource}/${subresource}`
  const scope = namespace === undefined ? 'at the cluster scope' : `in the namespace "${namespace}"`
  const message = `User "${username}" cannot impersonate resource "${fullResource}" in API group "${group}" ${scope}`
  return newForbidden(formatGroupResource(resource, group), name, reason === '' ? message : `${message}: ${reason}`)
}

const IMPLICIT_GROUPS = ['system:authenticated', 'system:unauthenticated']
/**
 * Adds a ServiceAccount's groups unless groups were specified, then `system:authenticated` or `system:unauthenticated`.
 */
function withImplicitGroups({ namespace, name }: ImpersonationRequest, groups: readonly string[]): readonly string[] {
  const baseGroups =
    groups.length > 0 || namespace === undefined
      ? groups
      : ['system:serviceaccounts', `system:serviceaccounts:${namespace}`]
  if (name === 'system:anonymous' && namespace === undefined)
    return baseGroups.includes('system:unauthenticated') ? baseGroups : [...baseGroups, 'system:unauthenticated']
  return baseGroups.some((group) => IMPLICIT_GROUPS.includes(group))
    ? baseGroups
    : [...baseGroups, 'system:authenticated']
}
