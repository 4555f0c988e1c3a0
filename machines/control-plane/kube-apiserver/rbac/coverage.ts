/**
 * Checks whether one set of RBAC rules covers another (component-helpers/auth/rbac/validation/policy_comparator.go).
 */
import type { RequestAttributes } from '#api/cel/library/authorizer'
import type { rbac } from '#protocol/objects'
import { ruleAllows } from './rules.ts'

type Rule = rbac.PolicyRule

/** Returns the permissions in `requested` that `owned` lacks, as rules with one verb and one target each. */
export const findUncoveredRbacRules = (owned: readonly Rule[], requested: readonly Rule[]): readonly Rule[] =>
  requested
    .flatMap(breakdownRule)
    .filter((atomicRule) => !owned.some((rule) => ruleAllows(rule, toRequestAttributes(atomicRule))))

function breakdownRule({
  verbs,
  apiGroups = [],
  resources = [],
  resourceNames = [],
  nonResourceURLs = [],
}: Rule): Rule[] {
  const nameVariants = resourceNames.length === 0 ? [{}] : resourceNames.map((name) => ({ resourceNames: [name] }))
  const resourceRules = apiGroups.flatMap((group) =>
    resources.flatMap((resource) =>
      verbs.flatMap((verb) =>
        nameVariants.map((names) => ({ verbs: [verb], apiGroups: [group], resources: [resource], ...names })),
      ),
    ),
  )
  const nonResourceRules = nonResourceURLs.flatMap((url) =>
    verbs.map((verb) => ({ verbs: [verb], nonResourceURLs: [url] })),
  )
  return [...resourceRules, ...nonResourceRules]
}

/** Converts a rule with one verb and one target to the request that it allows. */
function toRequestAttributes({ verbs, apiGroups, resources, resourceNames, nonResourceURLs }: Rule): RequestAttributes {
  const [verb = ''] = verbs
  const path = nonResourceURLs?.[0]
  if (path !== undefined) return { verb, path }
  const [resource = '', subresource = ''] = (resources?.[0] ?? '').split('/')
  return { verb, group: apiGroups?.[0] ?? '', resource, subresource, name: resourceNames?.[0] ?? '' }
}
