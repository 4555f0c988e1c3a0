import { expect, test } from 'vitest'
import { KUBERNETES_VERSIONS } from '#api/versions/releases'
import { createCluster } from '#cluster/create'

test.each(KUBERNETES_VERSIONS)('a Deployment becomes available on %s', (kubernetesVersion) => {
  const cluster = createCluster({ nodes: 1, kubernetesVersion })
  cluster.apply(`{apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {selector: {matchLabels: {app: web}},
    template: {metadata: {labels: {app: web}}, spec: {containers: [{name: web, image: nginx}]}}}}`)
  cluster.runUntil(() => cluster.deployment('web').available)
  expect(cluster.profile.features.release).toBe(kubernetesVersion)
})
