/** Emulates the controllers that ran alongside the recorded API server. The replay runs only an API server. */

import type { ResourceQuota } from '#api/quota/usage'
import { getResourceCache } from '#machines/control-plane/kube-apiserver/watch-cache/watch-cache'
import {
  aggregateClusterRoleRules,
  type ClusterRole,
} from '#machines/control-plane/kube-controller-manager/controllers/clusterrole-aggregation/rules'
import { recomputeQuotaStatus } from '#machines/control-plane/kube-controller-manager/controllers/resourcequota/status'
import type { ApiserverHarness } from '#test/support/api-server/harness'
import { features } from '#test/support/profile'

/** Fills in the rules of the aggregated `view`, `edit` and `admin` ClusterRoles. */
export function aggregateClusterRoles(server: ApiserverHarness): void {
  const resource = 'clusterroles.rbac.authorization.k8s.io'
  for (const name of ['view', 'edit', 'admin']) {
    const roles = getResourceCache(server.cache, resource).objects.values() as readonly ClusterRole[]
    const role = roles.find(({ metadata }) => metadata.name === name) as ClusterRole
    server.request({ verb: 'update', resource, name, body: { ...role, rules: aggregateClusterRoleRules(role, roles) } })
  }
}

/** Creates the default ServiceAccount and the root CA ConfigMap of a new namespace. */
export function createNamespaceDefaults(server: ApiserverHarness, namespace: string): void {
  server.request({ verb: 'create', resource: 'serviceaccounts', namespace, body: { metadata: { name: 'default' } } })
  const annotations = {
    'kubernetes.io/description':
      'Contains a CA bundle that can be used to verify the kube-apiserver when using internal endpoints such as the internal service IP or kubernetes.default.svc. No other usage is guaranteed across distributions of Kubernetes clusters.',
  }
  const body = { metadata: { name: 'kube-root-ca.crt', annotations }, data: { 'ca.crt': 'pem' } }
  server.request({ verb: 'create', resource: 'configmaps', namespace, body })
}

/** Writes the current usage to the status of a new ResourceQuota. */
export function updateQuotaUsage(server: ApiserverHarness, quota: ResourceQuota): void {
  const listObjects = (resource: string) => server.request({ verb: 'list', resource }).list?.objects
  const { name, namespace = '' } = quota.metadata
  const request = { resource: 'resourcequotas', subresource: 'status', namespace, name } as const
  server.request({ verb: 'update', ...request, body: recomputeQuotaStatus(quota, listObjects, server.at, features) })
}
