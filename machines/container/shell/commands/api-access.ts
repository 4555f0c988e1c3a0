/**
 * Authorizes the API calls of a script with the token that it presents. The API server only reviews an HTTP call: one
 * that is allowed has no effect, and its response is unknown.
 */
import { decodeJwtClaims } from '#api/authentication/jwt'
import { type TokenIdentity, toTokenUser } from '#api/authentication/service-account-token'
import type { ApiVerb, UserInfo } from '#protocol/api'
import { VERBS_BY_METHOD } from '#protocol/http-verbs'
import { type ProcessBlockReason, recordShellSimulationGap } from '../process.ts'
import type { ShellCommandInvocation } from './command.ts'
import { awaitRequest } from './network.ts'

/** The `resourceAttributes` of an access review. */
export interface ApiAccess {
  readonly verb: ApiVerb | 'impersonate'
  readonly group: string
  readonly resource: string
  readonly subresource?: string | undefined
  readonly namespace?: string | undefined
  readonly name?: string | undefined
}

export const ANONYMOUS_USER: UserInfo = { name: 'system:anonymous', groups: ['system:unauthenticated'] }
const REVIEW_TIMEOUT_MS = 30_000
const REVIEWS = 'selfsubjectaccessreviews.authorization.k8s.io'

/** Returns undefined unless the token is that of a ServiceAccount. */
export function readTokenUser(token: string): UserInfo | undefined {
  const claims = decodeJwtClaims(token.trim()) ?? {}
  const [, namespace, name] = /^system:serviceaccount:([^:]+):(.+)/.exec(String(claims['sub'])) ?? []
  if (namespace === undefined || name === undefined) return undefined
  const bound = claims['kubernetes.io'] as TokenIdentity | undefined
  return toTokenUser({ namespace, serviceaccount: { name }, ...bound }, claims['jti'] as string | undefined)
}

/**
 * The result has the status 200 or 403, or none if the API server did not decide.
 *
 * @param host The IP address of the server, if the script has already reached one.
 */
export function awaitAccessReview(
  invocation: ShellCommandInvocation,
  user: UserInfo,
  access: ApiAccess,
  host = 'kubernetes.default.svc',
): ProcessBlockReason {
  const resourceAttributes = Object.fromEntries(Object.entries(access).filter(([, value]) => value !== undefined))
  const body = {
    apiVersion: 'authorization.k8s.io/v1',
    kind: 'SelfSubjectAccessReview',
    metadata: {},
    spec: { resourceAttributes },
  }
  const review = { type: 'api.request', user, verb: 'create', resource: REVIEWS, body } as const
  return awaitRequest(invocation, { host, review }, REVIEW_TIMEOUT_MS)
}

/** Returns the API server's message. That nothing outside the cluster's objects grants the access is recorded. */
export function recordDenial({ run }: ShellCommandInvocation, user: UserInfo, access: ApiAccess): string {
  const { verb, group, resource, subresource, namespace } = access
  const path = subresource === undefined ? resource : `${resource}/${subresource}`
  const scope = namespace === undefined ? 'at the cluster scope' : `in the namespace "${namespace}"`
  const message = `User "${user.name}" cannot ${verb} resource "${path}" in API group "${group}" ${scope}`
  // A call without a token usually only tests the connection.
  if (user !== ANONYMOUS_USER) recordShellSimulationGap(run, 'api-denied', message)
  return `${group === '' ? resource : `${resource}.${group}`} is forbidden: ${message}`
}

const RESOURCE_PATH =
  /^\/(?:api|apis\/([^/]+))\/[^/]+(?:\/namespaces\/([^/]+)(?=\/(?!status$|finalize$).))?\/([^/]+)(?:\/([^/]+))?(?:\/([^/]+).*)?$/

/** Models `RequestInfoFactory.NewRequestInfo`. Returns undefined for a path such as `/healthz`. */
export function parseHttpAccess(method: string, path: string, url: string): ApiAccess | undefined {
  const [, group = '', namespace, resource, name, subresource] = RESOURCE_PATH.exec(path.replace(/\/$/, '')) ?? []
  const verb = Object.hasOwn(VERBS_BY_METHOD, method)
    ? VERBS_BY_METHOD[method]?.[name === undefined ? 1 : 0]
    : undefined
  // A field selector can name the object, and `/watch/` is a deprecated prefix.
  if (resource === undefined || verb === undefined || resource === 'watch' || /[?&]fieldSelector=/.test(url))
    return undefined
  const isWatch = verb === 'list' && /[?&]watch=(?:true|1)\b/.test(url)
  return {
    verb: isWatch ? 'watch' : verb,
    group,
    resource,
    subresource,
    name,
    namespace: resource === 'namespaces' ? name : namespace,
  }
}
