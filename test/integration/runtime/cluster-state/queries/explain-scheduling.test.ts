import { describe, expect, test } from 'vitest'
import type { Pod } from '#protocol/objects'
import { createCluster, listSchedulingAttempts } from '#runtime/cluster/create'

const pod = (name: string, cpu: string, extraSpec = '') => `
apiVersion: v1
kind: Pod
metadata: { name: ${name} }
spec: { ${extraSpec} containers: [{ name: c, image: nginx, resources: { requests: { cpu: ${cpu} } } }] }
---`
const getScheduledCondition = (object: Pod | undefined) =>
  object?.status?.conditions?.find(({ type }) => type === 'PodScheduled')

describe('scheduling explanations', () => {
  const cluster = createCluster({ nodes: 2 })
  cluster.apply(pod('web', '500m') + pod('big', '50'))
  cluster.run('5s')
  const [web, big] = [cluster.pod('web').object, cluster.pod('big').object]

  test('explains a pending pod with the message of its PodScheduled condition', () => {
    const { message, nodes } = cluster.explainScheduling('pod/big')
    expect(message).toBe(getScheduledCondition(big)?.message)
    expect(nodes.map(({ filter }) => filter['NodeResourcesFit'])).toMatchObject([
      { reasons: ['Insufficient cpu'] },
      { reasons: ['Insufficient cpu'] },
    ])
  })
  test('explains a bound pod as if it were scheduled again', () => {
    const { best, nodes } = cluster.explainScheduling('default/pod/web')
    expect(best).toContain(web?.spec.nodeName)
    expect(nodes[0]?.scores['TaintToleration']).toEqual({ raw: 0, normalized: 100, weight: 3, weighted: 300 })
  })
  test('lists past scheduling attempts by replaying the run', () => {
    const [first, ...others] = listSchedulingAttempts(cluster, 'pod/web')
    expect([first?.node, others]).toEqual([web?.spec.nodeName, []])
    expect(first?.explanation.best).toContain(first?.node)
    const failed = listSchedulingAttempts(cluster, 'pod/big')
    expect(failed.map(({ node, explanation }) => [node, explanation.message])).toEqual([
      [undefined, getScheduledCondition(big)?.message],
    ])
  })
  test('rejects missing pods and other kinds', () => {
    expect(() => cluster.explainScheduling('pod/missing')).toThrow(
      'cluster.explainScheduling: there is no pod "missing" in the namespace "default"',
    )
    expect(() => cluster.explainScheduling('node/node-1')).toThrow('this call takes only: Pod')
  })
})

test('explain works while no scheduler is the leader', () => {
  const cluster = createCluster({ nodes: 1 })
  cluster.apply(pod('big', '50'))
  cluster.faults.crash('kube-scheduler/cp-1')
  expect(cluster.explainScheduling('pod/big').message).toContain('0/1 nodes are available: 1 Insufficient cpu.')
})

test('a custom scheduler profile places the pods that name it', () => {
  const schedulerConfiguration = `
    apiVersion: kubescheduler.config.k8s.io/v1
    kind: KubeSchedulerConfiguration
    profiles:
    - schedulerName: default-scheduler
    - schedulerName: packer
      pluginConfig:
      - name: NodeResourcesFit
        args: { scoringStrategy: { type: MostAllocated, resources: [{ name: cpu, weight: 1 }] } }
      plugins: { score: { disabled: [{ name: NodeResourcesBalancedAllocation }] } }
  `
  const cluster = createCluster({ nodes: 3, schedulerConfiguration })
  for (const name of ['a', 'b', 'c']) {
    cluster.apply(pod(name, '500m', 'schedulerName: packer,'))
    cluster.runUntil((c) => c.pod(name).ready, { within: '1m' })
  }
  expect(new Set(['a', 'b', 'c'].map((name) => cluster.pod(name).object?.spec.nodeName)).size).toBe(1)
  expect(cluster.explainScheduling('pod/c').profile).toBe('packer')
})
