import { expect, test } from 'vitest'
import { createCluster } from '#runtime/cluster/create'

const pod = (fields: string) =>
  `{apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {containers: [{name: c, image: nginx}], ${fields}}}`
const tolerating = (value: string) => pod(`tolerations: [{key: a, operator: Gt, value: "${value}"}]`)
const autoscaler = (min: number) => `{apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, metadata: {name: a},
  spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: a}, minReplicas: ${min}, maxReplicas: 3,
    metrics: [{type: External, external: {metric: {name: m}, target: {type: Value, value: "1"}}}]}}`
const service = (name: string) =>
  `{apiVersion: v1, kind: Service, metadata: {name: ${name}}, spec: {ports: [{port: 80}]}}`
const ungated = createCluster({ kubernetesVersion: '1.35', apiOnly: true })

test.each([
  ['HPAScaleToZero', 'spec.minReplicas', autoscaler(0), autoscaler(-1), true],
  ['TaintTolerationComparisonOperators', 'spec.tolerations[0]', tolerating('-5'), tolerating('05'), true],
  [
    'UserNamespacesHostNetworkSupport',
    'when `hostUsers` is false',
    pod('hostUsers: false, hostNetwork: true'),
    pod('hostUsers: false, hostPID: true'),
    true,
  ],
  ['RelaxedServiceNameValidation', 'metadata.name', service('1abc'), service('a.b'), false],
])('%s lifts its refusal, and no other', (gate, error, allowed, invalid, isStored) => {
  const cluster = createCluster({ kubernetesVersion: '1.35', apiOnly: true, featureGates: { [gate]: true } })
  expect(() => cluster.apply(invalid)).toThrow(error)
  cluster.apply(allowed)
  cluster.apply(allowed.replace('metadata: {', 'metadata: {labels: {updated: "yes"}, '))
  expect(cluster.assumptions.some(({ field }) => field === `featureGates.${gate}`)).toBe(isStored)
  expect(() => ungated.fork().apply(allowed)).toThrow(error)
})

test('a comparison can be added to the tolerations of a pod', () => {
  const featureGates = { TaintTolerationComparisonOperators: true }
  const cluster = createCluster({ kubernetesVersion: '1.35', apiOnly: true, featureGates })
  cluster.apply(pod(''))
  const added = { key: 'a', operator: 'Lt', value: '5' }
  const tolerations = [...(cluster.get('pods', 'a')?.spec.tolerations ?? []), added]
  cluster.apply(pod(`tolerations: ${JSON.stringify(tolerations)}`))
  expect(cluster.get('pods', 'a')?.spec.tolerations).toContainEqual(added)
})
