/**
 * Restores modified bootstrap objects at startup, unless an annotation opts them out
 * (component-helpers/auth/rbac/reconciliation, pkg/registry/flowcontrol/ensurer and kube-aggregator's autoregister).
 */

import { semanticEqual } from '#base/collections/equality'
import type { ApiObject, rbac } from '#protocol/objects'
import { findUncoveredRbacRules } from '../rbac/coverage.ts'

/** A role, a binding, or any object with a spec. */
type ReconcilableObject = ApiObject & {
  readonly spec?: unknown
  readonly rules?: readonly rbac.PolicyRule[] | null
  readonly aggregationRule?: rbac.AggregationRule
  readonly roleRef?: rbac.RoleRef
  readonly subjects?: readonly rbac.Subject[]
}
type Reconciler = (stored: ReconcilableObject, desired: ReconcilableObject) => Partial<ReconcilableObject>

/** Returns the corrected object, or undefined if no change is needed. */
export function reconcileBootstrapObject(group: string, stored: ApiObject, desired: ApiObject): ApiObject | undefined {
  const [reconcile, optOutAnnotation] = RECONCILERS_BY_GROUP[group] ?? []
  if (
    reconcile === undefined ||
    (optOutAnnotation !== undefined && stored.metadata.annotations?.[optOutAnnotation] === 'false')
  )
    return undefined
  const { labels, annotations } = stored.metadata
  const mergedMetadata = {
    ...(desired.metadata.labels === undefined ? {} : { labels: { ...desired.metadata.labels, ...labels } }),
    ...(desired.metadata.annotations === undefined
      ? {}
      : { annotations: { ...desired.metadata.annotations, ...annotations } }),
  }
  const result = {
    ...stored,
    ...reconcile(stored, desired),
    metadata: { ...stored.metadata, ...mergedMetadata },
  } as ApiObject
  return semanticEqual(result, stored) ? undefined : result
}

/** Restores missing rules and subjects, and keeps any that were added. */
const reconcileRbac: Reconciler = (stored, desired) => {
  if (desired.roleRef !== undefined) {
    if (!semanticEqual(stored.roleRef, desired.roleRef))
      return { roleRef: desired.roleRef, subjects: desired.subjects ?? [] }
    return appendMissing('subjects', stored.subjects, desired.subjects)
  }
  const selectors = desired.aggregationRule?.clusterRoleSelectors
  const missing = findUncoveredRbacRules(stored.rules ?? [], desired.rules ?? [])
  return {
    ...(missing.length === 0 ? {} : { rules: [...(stored.rules ?? []), ...missing] }),
    ...(selectors === undefined || semanticEqual(stored.aggregationRule, desired.aggregationRule)
      ? {}
      : {
          aggregationRule: appendMissing(
            'clusterRoleSelectors',
            stored.aggregationRule?.clusterRoleSelectors,
            selectors,
          ),
        }),
  }
}
function appendMissing<K extends string, V>(field: K, stored: readonly V[] = [], desired: readonly V[] = []) {
  const missing = desired.filter((item) => !stored.some((other) => semanticEqual(item, other)))
  return (missing.length === 0 && stored.length === 0 ? {} : { [field]: [...stored, ...missing] }) as {
    readonly [P in K]?: V[]
  }
}
const replaceSpec: Reconciler = (_, { spec }) => ({ spec })

/** Each API group's reconciler, and the annotation that disables it when set to `false`. */
const RECONCILERS_BY_GROUP: Readonly<Record<string, readonly [Reconciler, optOutAnnotation?: string]>> = {
  'rbac.authorization.k8s.io': [reconcileRbac, 'rbac.authorization.kubernetes.io/autoupdate'],
  'flowcontrol.apiserver.k8s.io': [replaceSpec, 'apf.kubernetes.io/autoupdate-spec'],
  'apiregistration.k8s.io': [replaceSpec],
  'coordination.k8s.io': [replaceSpec],
}
