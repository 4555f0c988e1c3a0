/** The users that the static tokens of the recorded API server identify. */
import { ANONYMOUS_USER } from '#machines/control-plane/kube-apiserver/http'
import type { UserInfo } from '#protocol/api'

const GROUPS_BY_USER: Readonly<Record<string, readonly string[]>> = {
  'kubernetes-admin': ['system:masters'],
  alice: ['developers'],
  bob: ['developers', 'testers'],
  'system:node:node-a': ['system:nodes'],
}

/**
 * Returns the request to send and its user. Static tokens such as `admin-token`, from the recorded server's token file,
 * are resolved here. A JWT given as `user` is sent in the Authorization header.
 */
export function resolveRequestUser<
  R extends { readonly user?: string; readonly headers?: Readonly<Record<string, string>> },
>(request: R): readonly [R, UserInfo] {
  const { user, headers } = request
  const [, tokenUser] = /^bearer ([a-z]+)-token$/i.exec(headers?.['Authorization'] ?? '') ?? []
  if (tokenUser !== undefined)
    return [{ ...request, headers: {} }, toUserInfo(tokenUser === 'admin' ? undefined : tokenUser)]
  const isToken = user?.startsWith('eyJ') === true
  return [
    isToken ? { ...request, headers: { ...headers, Authorization: `Bearer ${user}` } } : request,
    toUserInfo(user),
  ]
}

/** @param user The user named in a recorded request. Defaults to the administrator. */
function toUserInfo(user = 'kubernetes-admin'): UserInfo {
  if (user === 'anonymous' || !/^[a-z-]+$/.test(user)) return ANONYMOUS_USER
  const name = user === 'node' ? 'system:node:node-a' : user
  const uid = `u-${name === 'kubernetes-admin' ? 'admin' : user}`
  return { name, groups: [...(GROUPS_BY_USER[name] ?? []), 'system:authenticated'], uid }
}
