/** Matches pods against a ResourceQuota's `scopes` and `scopeSelector` (`podMatchesScopeFunc`). */
import type { ApiObject, core, Pod } from '#protocol/objects'

export type QuotaSpec = core.ResourceQuotaSpec
type ScopeExpression = core.ScopedResourceSelectorRequirement

export const getQuotaScopeSelectors = ({ scopes, scopeSelector }: QuotaSpec): readonly ScopeExpression[] => [
  ...(scopes ?? []).map((scopeName) => ({ scopeName, operator: 'Exists' })),
  ...(scopeSelector?.matchExpressions ?? []),
]

export const podMatchesQuotaScopes = (spec: QuotaSpec, pod: Pod): boolean =>
  getQuotaScopeSelectors(spec).every((scope) => podMatchesScope(scope, pod))

const hasDeadline = ({ spec }: Partial<Pod>): boolean => (spec?.activeDeadlineSeconds ?? -1) >= 0

/** Whether an update moves a pod between the scopes `NotTerminating` and `Terminating`. */
export const changesQuotaScope = (previous: ApiObject, current: ApiObject): boolean =>
  current.kind === 'Pod' && hasDeadline(previous as Pod) !== hasDeadline(current as Pod)

function podMatchesScope({ scopeName, operator, values = [] }: ScopeExpression, pod: Pod): boolean {
  const { priorityClassName = '' } = pod.spec
  switch (scopeName) {
    case 'Terminating':
      return hasDeadline(pod)
    case 'NotTerminating':
      return !hasDeadline(pod)
    case 'BestEffort':
      return pod.status?.qosClass === 'BestEffort'
    case 'NotBestEffort':
      return pod.status?.qosClass !== 'BestEffort'
    case 'CrossNamespacePodAffinity':
      return usesCrossNamespacePodAffinity(pod)
    case 'PriorityClass':
      return matchesPriorityClass(priorityClassName, operator, values)
    default:
      return false
  }
}

function matchesPriorityClass(name: string, operator: string, values: readonly string[]): boolean {
  if (operator === 'Exists') return name !== ''
  if (operator === 'DoesNotExist') return name === ''
  return operator === 'In' ? name !== '' && values.includes(name) : !values.includes(name)
}

function usesCrossNamespacePodAffinity({ spec: { affinity } }: Pod): boolean {
  const terms = [affinity?.podAffinity, affinity?.podAntiAffinity].flatMap((rules): readonly core.PodAffinityTerm[] => [
    ...(rules?.requiredDuringSchedulingIgnoredDuringExecution ?? []),
    ...(rules?.preferredDuringSchedulingIgnoredDuringExecution ?? []).map(({ podAffinityTerm }) => podAffinityTerm),
  ])
  return terms.some(
    ({ namespaces, namespaceSelector }) => (namespaces?.length ?? 0) > 0 || namespaceSelector !== undefined,
  )
}
