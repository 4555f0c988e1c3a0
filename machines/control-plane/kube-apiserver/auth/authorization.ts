/**
 * Request authorization. Simulated components bypass RBAC because they send only the requests that the real ones do. An
 * external client that uses a component's identity is checked against that component's roles.
 */

import type { AuthorizationDecision, RequestAttributes } from '#api/cel/library/authorizer'
import { formatGroupResource } from '#api/schema/schema'
import { parseFieldSelector } from '#api/selectors/selector'
import { type Features, isEnabled } from '#api/versions/features'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import type { ApiRequest, Status, UserInfo } from '#protocol/api'
import { authorizeWithRbac } from '../rbac/rbac.ts'
import { newFailureStatus, newForbidden } from '../statuses.ts'
import type { WatchCache } from '../watch-cache/watch-cache.ts'

export const SYSTEM_MASTERS_GROUP = 'system:masters'
/** Users covered by kube-apiserver's bootstrap roles, plus the default network add-on. */
const COMPONENT_USERS = [
  'system:kube-controller-manager',
  'system:kube-scheduler',
  'system:kube-proxy',
  'system:apiserver',
  'system:serviceaccount:kube-flannel:flannel',
]
export const NODES_GROUP = 'system:nodes'
const COMPONENT_GROUPS = [NODES_GROUP, 'system:serviceaccounts:kube-system']
const KUBE_SYSTEM_ACCOUNT_PREFIX = 'system:serviceaccount:kube-system:'

export const isAuthenticated = ({ name }: UserInfo): boolean => name !== ''

/** Whether the user is a superuser or a cluster component, whose in-cluster requests skip RBAC. */
export const bypassesRbac = memoizeByIdentity(
  ({ name, groups }: UserInfo): boolean =>
    groups.includes(SYSTEM_MASTERS_GROUP) ||
    COMPONENT_USERS.includes(name) ||
    name.startsWith(KUBE_SYSTEM_ACCOUNT_PREFIX) ||
    groups.some((group) => COMPONENT_GROUPS.includes(group)),
)

export const isRequestAuthorized = (cache: WatchCache, request: ApiRequest): boolean =>
  bypassesRbac(request.user) || authorizeWithRbac(cache, request.user, getAuthorizerAttributes(request)).allowed

/** Models the privileged-groups authorizer and a simplified Node authorizer, which allows all but issuing certificates. */
const isAlwaysAllowed = ({ groups }: UserInfo, { group, resource, subresource }: RequestAttributes): boolean =>
  groups.includes(SYSTEM_MASTERS_GROUP) ||
  (groups.includes(NODES_GROUP) && (group !== 'certificates.k8s.io' || (resource !== 'signers' && !subresource)))

export const authorize = (cache: WatchCache, user: UserInfo, attributes: RequestAttributes): AuthorizationDecision =>
  isAlwaysAllowed(user, attributes) ? { allowed: true, reason: '' } : authorizeWithRbac(cache, user, attributes)

/** Authorizes a request from outside the simulation. Returns a Forbidden Status, or undefined if it is allowed. */
export const authorizeExternalRequest = (cache: WatchCache, request: ApiRequest): Status | undefined =>
  authorize(cache, request.user, getAuthorizerAttributes(request)).allowed
    ? undefined
    : newAuthorizationFailure(cache, request)

/** A WebSocket is opened with GET, but one for exec, attach or port forwarding also needs the verb `create`. */
export function authorizePodStream(cache: WatchCache, request: ApiRequest, features: Features): Status | undefined {
  const isStream = request.resource === 'pods' && ['exec', 'attach', 'portforward'].includes(request.subresource ?? '')
  if (!isStream || !isEnabled(features, 'AuthorizePodWebsocketUpgradeCreatePermission')) return undefined
  return authorizeExternalRequest(cache, { ...request, verb: 'create' })
}

export const newForbiddenPath = ({ name }: UserInfo, method: string, path: string): Status =>
  newFailureStatus(403, 'Forbidden', `forbidden: User "${name}" cannot ${method.toLowerCase()} path "${path}"`, {})

/**
 * Models `filters.GetAuthorizerAttributes`. A Namespace is its own namespace, and a field selector can supply the name.
 */
function getAuthorizerAttributes({
  verb,
  resource,
  apiVersion,
  subresource,
  namespace,
  name,
  options,
}: ApiRequest): RequestAttributes {
  const { plural, group } = parseGroupResource(resource, apiVersion)
  const objectName =
    name ?? (verb === 'list' || verb === 'watch' ? getSelectedName(options?.fieldSelector ?? '') : undefined)
  const effectiveNamespace = resource === 'namespaces' ? objectName : namespace
  return {
    verb,
    group,
    resource: plural,
    ...(subresource === undefined ? {} : { subresource }),
    ...(effectiveNamespace === undefined ? {} : { namespace: effectiveNamespace }),
    ...(objectName === undefined ? {} : { name: objectName }),
  }
}

const getSelectedName = (selector: string): string | undefined =>
  parseFieldSelector(selector).value?.terms.find(({ field, equal }) => equal && field === 'metadata.name')?.value

/** Uses the API group of the request, which can differ from the storage group. */
function parseGroupResource(
  resource: string,
  apiVersion?: string,
): { readonly plural: string; readonly group: string } {
  const dot = resource.indexOf('.')
  const plural = dot < 0 ? resource : resource.slice(0, dot)
  if (apiVersion !== undefined) return { plural, group: apiVersion.slice(0, Math.max(apiVersion.indexOf('/'), 0)) }
  return { plural, group: dot < 0 ? '' : resource.slice(dot + 1) }
}

/** Builds the 403 Status for an unauthorized request (`responsewriters.Forbidden`). */
export function newAuthorizationFailure(cache: WatchCache, request: ApiRequest): Status {
  const { user, verb, subresource } = request
  const attributes = getAuthorizerAttributes(request)
  const { resource: plural = '', group = '', namespace, name } = attributes
  const resourcePath = subresource === undefined ? plural : `${plural}/${subresource}`
  const scope = namespace === undefined ? 'at the cluster scope' : `in the namespace "${namespace}"`
  const { reason } = authorizeWithRbac(cache, user, attributes)
  const message = `User "${user.name}" cannot ${verb} resource "${resourcePath}" in API group "${group}" ${scope}`
  const reportedName = verb === 'create' && subresource === undefined ? undefined : name
  return newForbidden(
    formatGroupResource(plural, group),
    reportedName,
    reason === '' ? message : `${message}: ${reason}`,
  )
}
