import { expect, test } from 'vitest'
import { type Cluster, createCluster } from '#runtime/public-api/index'

const base = createCluster({ nodes: 1 })
const listAutoscalers = ({ assumptions }: Cluster) => assumptions.filter(({ feature }) => feature === 'node-autoscaler')

test.each([
  ['registry.k8s.io/autoscaling/cluster-autoscaler:v1.34.1', true],
  ['mirror.example:5000/cluster-autoscaler-arm64', true],
  [`public.ecr.aws/karpenter/controller:1.8.0@sha256:${'0'.repeat(64)}`, true],
  ['mirror.example/karpenter-provider-aws', true],
  ['platform/scaler -- ./cluster-autoscaler --nodes=1:5:work', true],
  ['registry.k8s.io/cpa/cluster-proportional-autoscaler:v1.9.0', false],
  ['registry.k8s.io/ingress-nginx/controller:v1.12.0', false],
  ['platform/karpenter-exporter', false],
  ['busybox -- echo karpenter', false],
])('a Deployment of %s is a node autoscaler: %s', (image, isReported) => {
  const cluster = base.fork()
  cluster.kubectl(`create deployment a --image=${image}`)
  cluster.run('1s')
  const assumption = { category: 'unmodelled', object: 'Deployment/default/a' }
  expect(listAutoscalers(cluster)).toMatchObject(isReported ? [assumption] : [])
})

test.each([
  ['NodePool', 'karpenter.sh', '{template: {}}', 1],
  ['NodePool', 'example.com', '{template: {}}', 0],
  ['NodeClaim', 'karpenter.sh', '{requirements: []}', 1],
  ['HelmRelease', 'helm.toolkit.fluxcd.io', '{chart: {spec: {chart: cluster-autoscaler}}}', 1],
  ['HelmRelease', 'helm.toolkit.fluxcd.io', '{chartRef: {name: karpenter}}', 1],
  ['Application', 'argoproj.io', '{source: {chart: karpenter}}', 1],
  ['Application', 'argoproj.io', '{sources: [{chart: karpenter-crd}, {chart: karpenter}]}', 1],
])('%s of %s with %s is reported %i times', (kind, group, spec, count) => {
  const cluster = base.fork()
  const plural = `${kind.toLowerCase()}s`
  cluster.apply(`
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: ${plural}.${group}}
spec:
  group: ${group}
  scope: Cluster
  names: {kind: ${kind}, plural: ${plural}}
  versions:
  - name: v1
    served: true
    storage: true
    schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
---
{apiVersion: ${group}/v1, kind: ${kind}, metadata: {name: a}, spec: ${spec}}
`)
  cluster.run('1s')
  expect(listAutoscalers(cluster)).toHaveLength(count)
})
