/** ClusterRole fixtures for aggregation tests. */
import type { ClusterRole } from '#machines/control-plane/kube-controller-manager/controllers/clusterrole-aggregation/rules'

interface RoleOptions {
  /** The role to which this role contributes its rules. */
  readonly aggregatesTo?: string
  /** The suffix of the `aggregate-to-` label that this role selects. */
  readonly selects?: string
  readonly rules?: ClusterRole['rules']
}
const aggregationLabel = (to: string) => ({ [`rbac.authorization.k8s.io/aggregate-to-${to}`]: 'true' })

export const makeClusterRole = (name: string, { aggregatesTo, selects, rules = [] }: RoleOptions): ClusterRole => ({
  apiVersion: 'rbac.authorization.k8s.io/v1',
  kind: 'ClusterRole',
  metadata: { name, ...(aggregatesTo === undefined ? {} : { labels: aggregationLabel(aggregatesTo) }) },
  rules,
  ...(selects === undefined
    ? {}
    : { aggregationRule: { clusterRoleSelectors: [{ matchLabels: aggregationLabel(selects) }] } }),
})
