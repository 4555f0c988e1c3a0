import { describe, expect, test } from 'vitest'
import { omitPostFilterMessage } from '#api/scheduling/fit-error'
import { observeSymptoms } from '#check/observation/symptoms'
import { createCluster } from '#cluster/create'
import { listWorkloads } from '#cluster/waits/readiness'
import { formatExplanation } from '#inspection/explanations/format'

const TAINTED_NODE =
  '{apiVersion: v1, kind: Node, metadata: {name: node-1}, spec: {taints: [{key: gpu, value: large, effect: NoSchedule}]}}'
const POD = '{apiVersion: v1, kind: Pod, metadata: {name: web}, spec: {containers: [{name: web, image: nginx}]}}'

describe.each([
  ['1.32', 'untolerated taint {gpu: large}', 'untolerated taint {gpu: large}'],
  ['1.34', 'untolerated taint(s). no new claims to deallocate, preemption:', 'does not tolerate gpu=large:NoSchedule'],
] as const)('a pod that a taint keeps Pending in %s', (kubernetesVersion, schedulerText, explanationText) => {
  const cluster = createCluster({ kubernetesVersion, nodes: 1 })
  cluster.apply(TAINTED_NODE)
  cluster.apply(POD)
  cluster.run('2s')

  test('has the message of that release', () => {
    expect(cluster.object('pods', 'web')?.status?.conditions?.[0]?.message).toContain(schedulerText)
  })

  test('is explained with the name of the taint', () => {
    const workload = listWorkloads(cluster).find(({ object }) => object.metadata.name === 'web')
    const { evidence = [] } = observeSymptoms(cluster, workload as NonNullable<typeof workload>)
    for (const text of [formatExplanation(cluster.why('pod/web')), evidence.join('\n')]) {
      expect(text).toContain(explanationText)
      expect(text).not.toContain('deallocate')
    }
    expect(JSON.stringify(cluster.explain('default/pod/web').nodes)).toContain('{gpu: large}')
    expect(() => cluster.waitForReady({ within: '1s' })).toThrow(explanationText)
  })
})

test('an explanation omits the error of the DynamicResources plugin, but not a missing claim', () => {
  const message = '0/1 nodes are available: persistentvolumeclaim "data" not found.'
  expect(omitPostFilterMessage(`${message} not found`)).toBe(message)
  expect(omitPostFilterMessage(message)).toBe(message)
})

const TERMS = 'nodeSelectorTerms: [{matchFields: [{key: metadata.name, operator: In, values: [node-2]}]}]'

test.each([
  `affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {${TERMS}}}}`,
  'nodeSelector: {kubernetes.io/hostname: node-2}',
])('a taint is not blamed on a node that the pod does not select (%#)', (selection) => {
  const cluster = createCluster({ nodes: 2 })
  cluster.apply(TAINTED_NODE)
  cluster.apply(`{apiVersion: v1, kind: Pod, metadata: {name: web}, spec: {
    ${selection},
    containers: [{name: web, image: nginx, resources: {requests: {cpu: "500"}}}]}}`)
  cluster.run('2s')
  const text = formatExplanation(cluster.why('pod/web'))
  expect(text).toContain('Insufficient cpu')
  expect(text).not.toContain('does not tolerate')
})
