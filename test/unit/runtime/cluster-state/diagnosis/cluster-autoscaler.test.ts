import { expect, test } from 'vitest'
import type { AutoscalerFindings, NodeFinding, PendingPodFinding, PoolOutcome } from '#protocol/cluster-autoscaler'
import type { Node, Pod } from '#protocol/objects'
import { awaitsNewNode, describeScaleDown, describeScaleUp } from '#runtime/cluster-state/diagnosis/cluster-autoscaler'
import type { AutoscalerState } from '#runtime/cluster-state/queries/autoscaler-state'

const EPOCH_MS = 1_000_000
const pod = { kind: 'Pod', metadata: { namespace: 'shop', name: 'web' } } as Pod
const node = { kind: 'Node', metadata: { name: 'node-1' } } as Node
const withFindings = (findings: Partial<AutoscalerFindings>): AutoscalerState => ({
  status: 'running',
  findings: { pods: {}, nodes: {}, ...findings },
  nodes: ['node-1'],
  epochMs: EPOCH_MS,
})
const inPool = (outcome: PoolOutcome): PendingPodFinding => ({ kind: 'needs-node', pools: { a: outcome } })

test.each<[string, PendingPodFinding | undefined, boolean]>([
  ['has not examined Pod shop/web yet', undefined, true],
  ['its priority -11 is below -10', { kind: 'expendable', priority: -11 }, false],
  ['it belongs to a DaemonSet', { kind: 'belongs-to-daemonset' }, false],
  ['expects the pod to fit on node-1', { kind: 'fits-existing-node', node: 'node-1' }, true],
  ['beyond the maxSize of 3', inPool({ kind: 'at-maximum', maxSize: 3 }), false],
  ['would not fit on a new node: Too many pods', inPool({ kind: 'would-not-fit', reason: 'Too many pods' }), false],
  ['until 5m00.000s', inPool({ kind: 'in-backoff', untilMs: EPOCH_MS + 300_000, error: 'no' }), true],
  ['ordered at 12.000s', inPool({ kind: 'node-is-coming', sinceMs: EPOCH_MS + 12_000 }), true],
  ['could grow pool a', inPool({ kind: 'not-chosen' }), true],
])('a pod is told "%s"', (text, finding, mayGetNode) => {
  const autoscaler = withFindings({ pods: finding ? { 'shop/web': finding } : {} })
  expect(describeScaleUp(autoscaler, pod)).toEqual([expect.stringContaining(text)])
  expect(awaitsNewNode(autoscaler, pod)).toBe(mayGetNode)
})

const utilization = { resource: 'memory', share: 0.502 } as const

test.each<[string, NodeFinding]>([
  ['below the minSize of 2', { kind: 'at-minimum', minSize: 2 }],
  ['scale-down-disabled', { kind: 'scale-down-disabled' }],
  ['50.2% of its memory, which is above the threshold of 50%', { kind: 'utilized', utilization, threshold: 0.5 }],
  ['Pod shop/web has no controller', { kind: 'blocked-by-pod', pod: 'shop/web', reason: 'NotReplicated' }],
  ['the next check is at 1.000s', { kind: 'recently-unremovable', recheckAtMs: EPOCH_MS + 1_000 }],
  ['because that Node is treated as still starting', { kind: 'starting', untilMs: EPOCH_MS + 1_000 }],
  ['from 2.000s on', { kind: 'unneeded', utilization, sinceMs: EPOCH_MS, removableAtMs: EPOCH_MS + 2_000 }],
])('a node is told "%s"', (text, finding) => {
  expect(describeScaleDown(withFindings({ nodes: { 'node-1': finding } }), node)).toContain(text)
})

test('an autoscaler that has halted says so, except about a node that it does not manage', () => {
  const autoscaler = withFindings({ halt: { unreadyNodes: 4, totalNodes: 6 } })
  const halted = 'cluster-autoscaler has halted, because 4 of 6 nodes are not Ready'
  expect(describeScaleUp(autoscaler, pod)).toEqual([`${halted}, so it adds no node for Pod shop/web`])
  expect(describeScaleDown(autoscaler, node)).toBe(`${halted}, so it does not remove Node node-1`)
  expect(describeScaleDown({ ...autoscaler, nodes: [] }, node)).toBeUndefined()
  expect(awaitsNewNode(autoscaler, pod)).toBe(false)
})
