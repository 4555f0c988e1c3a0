/**
 * The RBAC authorizer: resolves a user's permissions from role bindings (`VisitRulesFor` in
 * pkg/registry/rbac/validation/rule.go).
 */
import type { AuthorizationDecision, RequestAttributes } from '#api/cel/library/authorizer'
import type { UserInfo } from '#protocol/api'
import { type ApiObject, type rbac, toNamespacedKey } from '#protocol/objects'
import { getResourceCache, type WatchCache } from '../watch-cache/watch-cache.ts'
import { ruleAllows } from './rules.ts'

/** The rules that one binding grants to a user. `missing` holds the error if its role does not exist. */
interface Grant {
  readonly rules: readonly rbac.PolicyRule[]
  readonly source: string
  readonly missing?: string
}

export function authorizeWithRbac(
  cache: WatchCache,
  user: UserInfo,
  attributes: RequestAttributes,
): AuthorizationDecision {
  const grants = collectGrants(cache, user, attributes.namespace)
  const grant = grants.find(({ rules }) => rules.some((rule) => ruleAllows(rule, attributes)))
  if (grant !== undefined) return { allowed: true, reason: `RBAC: allowed by ${grant.source}` }
  const missing = formatResolutionErrors(grants)
  return { allowed: false, reason: missing === '' ? '' : `RBAC: ${missing}` }
}

/** Returns a user's rules in a namespace, and an error message for any roles that do not exist. */
export function getUserRbacRules(cache: WatchCache, user: UserInfo, namespace: string) {
  const grants = collectGrants(cache, user, namespace)
  return { rules: grants.flatMap(({ rules }) => rules), missing: formatResolutionErrors(grants) }
}

/** Formats errors like `utilerrors.Aggregate`: deduplicated, and in brackets if there are several. */
function formatResolutionErrors(grants: readonly Grant[]): string {
  const missing = [...new Set(grants.flatMap(({ missing: name }) => (name === undefined ? [] : [name])))]
  return missing.length > 1 ? `[${missing.join(', ')}]` : (missing[0] ?? '')
}

function collectGrants(cache: WatchCache, user: UserInfo, namespace = ''): readonly Grant[] {
  const clusterBindings = getResourceCache(cache, 'clusterrolebindings.rbac.authorization.k8s.io').objects.values()
  const namespaceBindings = namespace === '' ? [] : listRoleBindings(cache, namespace)
  return [...clusterBindings, ...namespaceBindings].flatMap((binding) => resolveBinding(cache, user, binding))
}

/** `0` is the character after `/`, so the range covers all keys with the prefix `<namespace>/`. */
const listRoleBindings = (cache: WatchCache, namespace: string): readonly ApiObject[] =>
  getResourceCache(cache, 'rolebindings.rbac.authorization.k8s.io')
    .objects.between(`${namespace}/`, `${namespace}0`)
    .values()

type Binding = ApiObject & Pick<rbac.RoleBinding, 'roleRef' | 'subjects'>

function resolveBinding(cache: WatchCache, user: UserInfo, object: ApiObject): readonly Grant[] {
  const { kind, metadata, roleRef, subjects = [] } = object as Binding
  const subject = subjects.find((candidate) => appliesToUser(candidate, user, metadata.namespace ?? ''))
  if (subject === undefined) return []
  const bindingName = metadata.namespace === undefined ? metadata.name : `${metadata.name}/${metadata.namespace}`
  const source = `${kind} "${bindingName}" of ${roleRef.kind} "${roleRef.name}" to ${describeSubject(subject, metadata.namespace ?? '')}`
  const rules = getRoleReferenceRules(cache, roleRef, metadata.namespace)
  if (rules !== undefined) return [{ rules, source }]
  return [
    {
      rules: [],
      source,
      missing: `${roleRef.kind.toLowerCase()}.rbac.authorization.k8s.io "${roleRef.name}" not found`,
    },
  ]
}

function appliesToUser({ kind, name, namespace }: rbac.Subject, user: UserInfo, bindingNamespace: string): boolean {
  if (kind === 'Group') return user.groups.includes(name)
  return (
    user.name === (kind === 'ServiceAccount' ? `system:serviceaccount:${namespace || bindingNamespace}:${name}` : name)
  )
}
const describeSubject = ({ kind, name, namespace }: rbac.Subject, bindingNamespace: string): string =>
  `${kind} "${kind === 'ServiceAccount' ? `${name}/${namespace || bindingNamespace}` : name}"`

type Role = ApiObject & Pick<rbac.Role, 'rules'>

/**
 * Returns undefined if the role does not exist. Aggregated roles need no special case because a controller fills in
 * their rules.
 */
export function getRoleReferenceRules(cache: WatchCache, { kind, name }: rbac.RoleRef, namespace: string | undefined) {
  const [resource, key] = kind === 'ClusterRole' ? ['clusterroles', name] : ['roles', toNamespacedKey(namespace, name)]
  const role = getResourceCache(cache, `${resource}.rbac.authorization.k8s.io`).objects.get(key) as Role | undefined
  return role === undefined ? undefined : (role.rules ?? [])
}
