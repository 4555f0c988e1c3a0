/** Describes what a changed role or binding no longer grants. */

import { groupBy } from '#actor-model/base/collections'
import { findUncoveredRbacRules } from '#machines/control-plane/kube-apiserver/rbac/coverage'
import type { ApiObject, rbac } from '#protocol/objects'
import { dropNulls } from '#runtime/cluster-state/queries/pod-templates'

type RbacObject = ApiObject & {
  readonly rules?: readonly rbac.PolicyRule[]
  readonly subjects?: readonly rbac.Subject[]
}

/** Describes the only target of a rule, such as `deployments.apps named web`. */
function describeTarget({ apiGroups, resources, resourceNames, nonResourceURLs }: rbac.PolicyRule): string {
  const target = nonResourceURLs?.[0] ?? [resources?.[0], apiGroups?.[0]].filter(Boolean).join('.')
  return resourceNames === undefined ? target : `${target} named ${resourceNames[0]}`
}

/** Skips rules without verbs. They can occur in a Helm hook that was never applied, and so never validated. */
const listRules = ({ rules = [] }: RbacObject) => rules.filter(({ verbs }) => verbs !== undefined)

const listSubjects = ({ subjects = [], metadata }: RbacObject): string[] =>
  subjects.map(({ kind, name, namespace }) =>
    kind === 'ServiceAccount' ? `${kind} ${namespace || metadata.namespace}/${name}` : `${kind} ${name}`,
  )

export function listLostPermissions(before: ApiObject, after: ApiObject): string[] {
  if (!after.apiVersion.startsWith('rbac.authorization.k8s.io/')) return []
  const old = dropNulls(before) as RbacObject
  const current = dropNulls(after) as RbacObject
  const permissions = groupBy(findUncoveredRbacRules(listRules(current), listRules(old)), describeTarget).map(
    (rules) => {
      const verbs = new Set(rules.flatMap((rule) => rule.verbs))
      return `it no longer grants ${[...verbs].join(', ')} on ${describeTarget(rules[0])}`
    },
  )
  const subjects = listSubjects(old).filter((subject) => !listSubjects(current).includes(subject))
  return [...permissions, ...subjects.map((subject) => `it no longer binds ${subject}`)]
}
