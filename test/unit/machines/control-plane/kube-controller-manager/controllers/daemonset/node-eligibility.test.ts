import { expect, test } from 'vitest'
import { getNodeEligibility } from '#machines/control-plane/kube-controller-manager/controllers/daemonset/node-eligibility'
import type { core } from '#protocol/objects'
import { makeDaemonSet, makeNode, makeTaint } from './fixtures.ts'

const withSpec = (spec: Partial<core.PodSpec>) => makeDaemonSet({ template: { spec: { containers: [], ...spec } } })
const anywhere = withSpec({})
const builtInTaint = (name: string, effect: string) => ({ key: `node.kubernetes.io/${name}`, effect })

test.each([
  ['any node', anywhere, makeNode('a'), 'should-run'],
  ['a cordoned node', anywhere, makeNode('a', [builtInTaint('unschedulable', 'NoSchedule')]), 'should-run'],
  ['a node that cannot be reached', anywhere, makeNode('a', [builtInTaint('unreachable', 'NoExecute')]), 'should-run'],
  [
    'a node that has never been ready',
    anywhere,
    makeNode('a', [builtInTaint('not-ready', 'NoSchedule')]),
    'may-keep-running',
  ],
  [
    'a node without a network',
    anywhere,
    makeNode('a', [builtInTaint('network-unavailable', 'NoSchedule')]),
    'may-keep-running',
  ],
  [
    'a node without a network, for a host-network pod',
    withSpec({ hostNetwork: true }),
    makeNode('a', [builtInTaint('network-unavailable', 'NoSchedule')]),
    'should-run',
  ],
  ['a node with a PreferNoSchedule taint', anywhere, makeNode('a', [makeTaint('PreferNoSchedule')]), 'should-run'],
  ['a node with a custom NoSchedule taint', anywhere, makeNode('a', [makeTaint('NoSchedule')]), 'may-keep-running'],
  [
    'a node with a custom NoExecute taint',
    anywhere,
    makeNode('a', [makeTaint('NoSchedule'), makeTaint('NoExecute')]),
    'must-not-run',
  ],
  [
    'a node with a tolerated taint',
    withSpec({ tolerations: [{ key: 'x' }] }),
    makeNode('a', [makeTaint('NoExecute')]),
    'should-run',
  ],
  ['the node named by nodeName', withSpec({ nodeName: 'a' }), makeNode('a'), 'should-run'],
  ['a node other than nodeName', withSpec({ nodeName: 'b' }), makeNode('a'), 'must-not-run'],
  ['a node without the label', withSpec({ nodeSelector: { disk: 'ssd' } }), makeNode('a'), 'must-not-run'],
  [
    'a node with the label',
    withSpec({ nodeSelector: { disk: 'ssd' } }),
    makeNode('a', [], { disk: 'ssd' }),
    'should-run',
  ],
  [
    'a node that does not match the affinity',
    withSpec({ affinity: requiredAffinity('zone', 'b') }),
    makeNode('a', [], { zone: 'a' }),
    'must-not-run',
  ],
  [
    'a node that matches the affinity',
    withSpec({ affinity: requiredAffinity('zone', 'a') }),
    makeNode('a', [], { zone: 'a' }),
    'should-run',
  ],
  ['any node if the template has no spec', makeDaemonSet({ template: {} }), makeNode('a'), 'must-not-run'],
] as const)('eligibility of %s', (_, set, targetNode, expected) => {
  expect(getNodeEligibility(set, targetNode)).toBe(expected)
})

function requiredAffinity(key: string, value: string): core.Affinity {
  const nodeSelectorTerms = [{ matchExpressions: [{ key, operator: 'In', values: [value] }] }]
  return { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } }
}
