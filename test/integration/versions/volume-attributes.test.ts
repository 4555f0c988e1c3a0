import { expect, test } from 'vitest'
import { createCluster } from '#runtime/cluster/create'
import { deploy, podYaml } from './pod-helpers.ts'

test.each([
  'scopes: [VolumeAttributesClass]',
  'scopeSelector: {matchExpressions: [{scopeName: VolumeAttributesClass, operator: In, values: [gold]}]}',
])('a quota with %s needs 1.33', (scope) => {
  const quota = `{apiVersion: v1, kind: ResourceQuota, metadata: {name: a},
    spec: {hard: {persistentvolumeclaims: "1"}, ${scope}}}`
  const apply = (kubernetesVersion: '1.32' | '1.33') => () =>
    createCluster({ kubernetesVersion, apiOnly: true }).apply(quota)
  expect(apply('1.32')).toThrow(/unsupported scope(?! applied).*Kubernetes 1.33 accepts/s)
  expect(apply('1.33')).not.toThrow()
})

test("on 1.32 an ephemeral volume's template keeps its class, and its claim is reported for dropping it", () => {
  const claim = '{accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}, volumeAttributesClassName: gold}'
  const volumes = `volumes: [{name: v, ephemeral: {volumeClaimTemplate: {spec: ${claim}}}}]`
  const cluster = deploy('1.32', podYaml(`${volumes}, containers: [{name: c, image: nginx}]`))
  expect(cluster.pod('a').object?.spec.volumes?.[0]).toHaveProperty(
    'ephemeral.volumeClaimTemplate.spec.volumeAttributesClassName',
  )
  expect(cluster.assumptions).toMatchObject([
    { feature: 'dropped-field', object: 'PersistentVolumeClaim/default/a-v', field: 'spec.volumeAttributesClassName' },
  ])
})
