import { expect, test } from 'vitest'
import { EMPTY_SCHEDULER_CACHE } from '#machines/control-plane/kube-scheduler/cache/cache'
import { toPodInfo } from '#machines/control-plane/kube-scheduler/cache/pod-info'
import { nodeQueueingHints } from '#machines/control-plane/kube-scheduler/queue/node-hints'
import type { Node } from '#protocol/objects'
import { makeNode, makePodWithRequests } from '#test/support/fixtures/scheduler'

const nodeWithLabels = (labels: object) => makeNode('n', { metadata: { labels } } as object)
const nodeWithAllocatable = (allocatable: object) =>
  makeNode('n', { status: { allocatable: { pods: '110', memory: '8Gi', ...allocatable } } } as object)
const tainted = makeNode('n', { spec: { taints: [{ key: 'x', effect: 'NoSchedule' }] } } as object)
const cordoned = makeNode('n', { spec: { unschedulable: true } } as object)
const affine = {
  podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey: 'zone', labelSelector: {} }] },
}
const spread = [{ maxSkew: 1, topologyKey: 'zone', whenUnsatisfiable: 'DoNotSchedule', labelSelector: {} }]
const gpu = [
  { name: 'c', resources: { requests: { cpu: '1', 'example.com/gpu': '1', memory: '1Gi', 'ephemeral-storage': '1' } } },
]

const invalidSelector = { nodeSelectorTerms: [{ matchExpressions: [{ key: 'gen', operator: 'Gt', values: ['x'] }] }] }
const invalidAffinitySpec = {
  affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: invalidSelector } },
}

const rows: readonly (readonly [string, string, object, Node | undefined, Node | undefined, boolean])[] = [
  [
    'NodeAffinity',
    'a required label is added',
    { nodeSelector: { a: 'b' } },
    makeNode('n'),
    nodeWithLabels({ a: 'b' }),
    true,
  ],
  [
    'NodeAffinity',
    'the node already matched',
    { nodeSelector: { a: 'b' } },
    nodeWithLabels({ a: 'b' }),
    nodeWithLabels({ a: 'b', c: 'd' }),
    false,
  ],
  ['NodeAffinity', 'an invalid affinity term', invalidAffinitySpec, makeNode('n'), makeNode('n'), true],
  [
    'NodeAffinity',
    'an invalid term but a failing nodeSelector',
    { ...invalidAffinitySpec, nodeSelector: { a: 'b' } },
    undefined,
    makeNode('n'),
    false,
  ],
  ['TaintToleration', 'a taint is removed', {}, tainted, makeNode('n'), true],
  ['TaintToleration', 'a new tainted node', {}, undefined, tainted, false],
  ['NodeUnschedulable', 'uncordoning', {}, cordoned, makeNode('n'), true],
  ['NodeUnschedulable', 'cordoning', {}, makeNode('n'), cordoned, false],
  ['NodeResourcesFit', 'a node that is large enough', {}, undefined, makeNode('n'), true],
  ['NodeResourcesFit', 'a node that is too small', {}, undefined, nodeWithAllocatable({ cpu: '1m' }), false],
  [
    'NodeResourcesFit',
    'a requested resource increases',
    {},
    nodeWithAllocatable({ cpu: '2' }),
    nodeWithAllocatable({ cpu: '3' }),
    true,
  ],
  [
    'NodeResourcesFit',
    'an unrequested resource increases',
    {},
    nodeWithAllocatable({ cpu: '2' }),
    nodeWithAllocatable({ cpu: '2', 'ephemeral-storage': '1' }),
    false,
  ],
  [
    'NodeResourcesFit',
    'more of an extended resource',
    { containers: gpu },
    nodeWithAllocatable({ cpu: '2' }),
    nodeWithAllocatable({ cpu: '2', 'example.com/gpu': '1', 'ephemeral-storage': '1' }),
    true,
  ],
  ['NodeResourcesFit', 'a node is deleted', {}, makeNode('n'), undefined, false],
  [
    'InterPodAffinity',
    'a node with the topology key',
    { affinity: affine },
    undefined,
    nodeWithLabels({ zone: 'a' }),
    true,
  ],
  ['InterPodAffinity', 'a node without the topology key', { affinity: affine }, undefined, makeNode('n'), false],
  [
    'PodTopologySpread',
    'a new domain',
    { topologySpreadConstraints: spread },
    undefined,
    nodeWithLabels({ zone: 'a' }),
    true,
  ],
  [
    'PodTopologySpread',
    'another domain',
    { topologySpreadConstraints: spread },
    nodeWithLabels({ zone: 'b' }),
    nodeWithLabels({ zone: 'a' }),
    true,
  ],
  [
    'PodTopologySpread',
    'another label',
    { topologySpreadConstraints: spread },
    nodeWithLabels({ zone: 'a' }),
    nodeWithLabels({ zone: 'a', x: 'y' }),
    false,
  ],
  ['PodTopologySpread', 'other taints', {}, makeNode('n'), tainted, true],
  [
    'PodTopologySpread',
    'a node without the topology key is deleted',
    { topologySpreadConstraints: spread },
    makeNode('n'),
    undefined,
    false,
  ],
]
test.each(rows)('%s, %s', (plugin, _, spec, previous, current, shouldRequeue) => {
  expect(
    nodeQueueingHints[plugin]?.(
      toPodInfo(makePodWithRequests('web', { spec } as object)),
      previous,
      current,
      EMPTY_SCHEDULER_CACHE,
    ),
  ).toBe(shouldRequeue)
})
