import { describe, expect, test } from 'vitest'
import type { KubernetesVersion } from '#api/versions/releases'
import { createCluster } from '#runtime/cluster/create'

const spec = {
  selector: { matchLabels: { app: 'web' } },
  template: {
    metadata: { labels: { app: 'web' } },
    spec: {
      containers: [
        {
          name: 'web',
          image: 'nginx',
          env: [{ name: 'A', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } }],
          lifecycle: { preStop: { sleep: { seconds: 1 } } },
        },
      ],
      volumes: [{ name: 'v', projected: { sources: [{ configMap: { name: 'a', optional: true } }] } }],
    },
  },
}

/** The hashes are those of kube-controller-manager 1.32.3, 1.33.4 and 1.34.3. */
test.each<[KubernetesVersion, string, string]>([
  ['1.32', '597c96dfbd', '84d5587548'],
  ['1.33', 'cfb95c5cc', '84d5587548'],
  ['1.34', '5b87764bff', 'b94584f78'],
])('%s names revisions as the real controllers do', (kubernetesVersion, templateHash, revisionHash) => {
  const cluster = createCluster({ nodes: 1, kubernetesVersion })
  for (const [kind, name] of Object.entries({ Deployment: 'web', StatefulSet: 'db', DaemonSet: 'agent' }))
    cluster.apply(JSON.stringify({ apiVersion: 'apps/v1', kind, metadata: { name }, spec }))
  cluster.run('5s')
  const revisions = [
    ...cluster.get('replicasets', { namespace: 'default' }),
    ...cluster.get('controllerrevisions', { namespace: 'default' }),
  ]
  expect(revisions.map(({ metadata }) => metadata.name)).toEqual([
    `web-${templateHash}`,
    `agent-${templateHash}`,
    `db-${revisionHash}`,
  ])
})

test.each<[KubernetesVersion, number, boolean]>([
  ['1.32', 64, true],
  ['1.34', 68, false],
])('%s starts with its own roles and FlowSchemas', (kubernetesVersion, roles, hasEndpointSchema) => {
  const cluster = createCluster({ nodes: 1, kubernetesVersion })
  const isDefault = ({ metadata }: { metadata: { labels?: Record<string, string> } }) =>
    metadata.labels?.['kubernetes.io/bootstrapping'] !== undefined
  expect(cluster.get('clusterroles').filter(isDefault)).toHaveLength(roles)
  const names = cluster.get('flowschemas').map(({ metadata }) => metadata.name)
  expect(names.includes('endpoint-controller')).toBe(hasEndpointSchema)
})

describe.each<KubernetesVersion>(['1.34', '1.36'])('the controllers of %s', (kubernetesVersion) => {
  const createWithTemplate = () => {
    const cluster = createCluster({ nodes: 1, kubernetesVersion })
    cluster.apply(`{apiVersion: v1, kind: Namespace, metadata: {name: gpu}}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: owner, namespace: gpu}}`)
    const { uid } =
      cluster.get('configmaps', { namespace: 'gpu' }).find(({ metadata }) => metadata.name === 'owner')?.metadata ?? {}
    cluster.apply(`{apiVersion: resource.k8s.io/v1, kind: ResourceClaimTemplate, spec: {spec: {}}, metadata: {name: a,
      namespace: gpu, ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: owner, uid: "${uid}"}]}}`)
    return cluster
  }

  test('count a newer kind in a quota, and collect it with its owner', () => {
    const cluster = createWithTemplate()
    const key = 'count/resourceclaimtemplates.resource.k8s.io'
    cluster.apply(
      `{apiVersion: v1, kind: ResourceQuota, metadata: {name: q, namespace: gpu}, spec: {hard: {${key}: 5}}}`,
    )
    cluster.run('5s')
    expect(cluster.get('quota', { namespace: 'gpu' })[0]?.status?.used).toEqual({ [key]: '1' })
    cluster.kubectl.delete('configmap/owner', { namespace: 'gpu' })
    cluster.run('5s')
    expect(cluster.get('resourceclaimtemplates', { namespace: 'gpu' })).toEqual([])
    expect(cluster.get('quota', { namespace: 'gpu' })[0]?.status?.used).toEqual({ [key]: '0' })
  })

  test('delete a newer kind with its namespace', () => {
    const cluster = createWithTemplate()
    cluster.apply(
      '{apiVersion: resource.k8s.io/v1, kind: ResourceClaim, metadata: {name: a, namespace: gpu}, spec: {}}',
    )
    cluster.kubectl.delete('namespace/gpu')
    cluster.run('30s')
    expect(cluster.get('resourceclaims', { namespace: 'gpu' })).toEqual([])
  })
})

test('a field that was removed names the release that had it', () => {
  const pod = '{apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {workloadRef: {name: a}, containers: []}}'
  expect(() => createCluster({ nodes: 1, kubernetesVersion: '1.36' }).apply(pod)).toThrow(
    '"workloadRef" was removed after Kubernetes 1.35, and the simulated Kubernetes version is 1.36',
  )
})
