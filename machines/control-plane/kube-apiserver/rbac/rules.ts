/** Matches an RBAC rule against a request (`RuleAllows` in pkg/apis/rbac/v1/evaluation_helpers.go). */
import type { RequestAttributes } from '#api/cel/library/authorizer'
import type { rbac } from '#protocol/objects'

export function ruleAllows(rule: rbac.PolicyRule, { verb, path, ...attributes }: RequestAttributes): boolean {
  if (!includesOrWildcard(rule.verbs, verb)) return false
  if (path !== undefined) return (rule.nonResourceURLs ?? []).some((url) => nonResourceUrlMatches(url, path))
  const { group = '', name = '' } = attributes
  const names = rule.resourceNames ?? []
  return (
    includesOrWildcard(rule.apiGroups, group) &&
    resourceMatches(rule, attributes) &&
    (names.length === 0 || names.includes(name))
  )
}

const WILDCARD = '*'
export const includesOrWildcard = (allowed: readonly string[] = [], value: string): boolean =>
  allowed.includes(WILDCARD) || allowed.includes(value)

/** Matches a resource (`pods`), a subresource (`pods/log`), the wildcard, or a subresource of any resource. */
function resourceMatches(
  { resources }: rbac.PolicyRule,
  { resource = '', subresource = '' }: Omit<RequestAttributes, 'verb'>,
): boolean {
  if (subresource === '') return includesOrWildcard(resources, resource)
  return (
    includesOrWildcard(resources, `${resource}/${subresource}`) ||
    (resources ?? []).includes(`${WILDCARD}/${subresource}`)
  )
}

const nonResourceUrlMatches = (url: string, path: string): boolean =>
  url === WILDCARD || url === path || (url.endsWith(WILDCARD) && path.startsWith(url.slice(0, -WILDCARD.length)))
