/**
 * Fills aggregated ClusterRoles such as `admin`, `edit` and `view` with the rules of the roles that they select
 * (pkg/controller/clusterroleaggregation).
 */
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import type { ControllerDefinition } from '#client/controller/definition'
import { createReconcilerMachine } from '#client/controller/reconciler'
import { type ControllerRegistration, defineQueueController } from '#client/controller/registration'
import { buildPatchRequest } from '#client/requests'
import type { InformerCaches } from '#protocol/cache'
import { aggregateClusterRoleRules, type ClusterRole } from './rules.ts'

const RESOURCE = 'clusterroles.rbac.authorization.k8s.io'
const FIELD_MANAGER = 'clusterrole-aggregation-controller'

export const aggregatedClusterRoleMachine = createReconcilerMachine({
  id: 'aggregated-clusterrole',
  description: 'Fills one aggregated ClusterRole with the rules of the roles that it selects.',
  flow: {
    title: 'One sync of the ClusterRole aggregation controller',
    trigger: 'a ClusterRole changes',
    compare: 'Collect rules: from the roles that an aggregated role selects',
    difference: 'its rules differ',
    act: 'Update the aggregated role',
  },
  decide: (view, name, { user }) => {
    const role = view[RESOURCE]?.objects.get(name) as ClusterRole | undefined
    if (role?.aggregationRule === undefined) return { stopsActor: true }
    const rules = aggregateClusterRoleRules(role, listClusterRoles(view))
    if (rules === undefined) return {}
    const body = { apiVersion: 'rbac.authorization.k8s.io/v1', kind: 'ClusterRole', metadata: { name }, rules }
    const request = buildPatchRequest(user, { resource: RESOURCE, name }, 'apply', body)
    return { writes: [{ request: { ...request, options: { fieldManager: FIELD_MANAGER, force: true } } }] }
  },
})

export const clusterRoleAggregationController: ControllerDefinition = {
  name: 'clusterrole-aggregation',
  resource: RESOURCE,
  object: 'aggregated-clusterrole',
  workers: 5,
  caches: [{ resource: RESOURCE }],
  // Dependencies between roles are not tracked, so any change enqueues every aggregated role.
  mapToKeys: (_, __, view) => (view[RESOURCE] === undefined ? [] : listAggregatedRoleNames(view[RESOURCE].objects)),
}
export const clusterRoleAggregationRegistration: ControllerRegistration = defineQueueController(
  clusterRoleAggregationController,
  aggregatedClusterRoleMachine,
)

const listClusterRoles = (view: InformerCaches) => (view[RESOURCE]?.objects.values() ?? []) as readonly ClusterRole[]
const listAggregatedRoleNames = memoizeByIdentity(
  (roles: NonNullable<InformerCaches[string]>['objects']): readonly string[] =>
    (roles.values() as readonly ClusterRole[]).flatMap(({ metadata, aggregationRule }) =>
      aggregationRule === undefined ? [] : [metadata.name],
    ),
)
