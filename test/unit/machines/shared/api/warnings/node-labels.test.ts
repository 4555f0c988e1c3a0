import { expect, test } from 'vitest'
import { getNodeLabelWarnings, getPodAffinityWarnings } from '#api/warnings/node-labels'

const warnings = (spec: object) => [
  ...getNodeLabelWarnings('spec', spec as never),
  ...getPodAffinityWarnings('spec', spec as never),
]
const OS = 'beta.kubernetes.io/os'

test('warns about deprecated node labels and names their replacements', () => {
  expect(warnings({ nodeSelector: { [OS]: 'linux' } })).toEqual([
    `spec.nodeSelector[${OS}]: deprecated since v1.14; use "kubernetes.io/os" instead`,
  ])
  const term = { matchExpressions: [{ key: OS, operator: 'Exists' }] }
  const nodeAffinity = {
    requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [term] },
    preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 1, preference: term }],
  }
  expect(warnings({ affinity: { nodeAffinity } })).toHaveLength(2)
})
test('warns that a null labelSelector matches no Pod', () => {
  const reason = 'labelSelector: a null labelSelector results in matching no pod'
  const podAffinity = { requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey: 'zone' }] }
  expect(warnings({ affinity: { podAffinity }, topologySpreadConstraints: [{ topologyKey: 'zone' }] })).toEqual([
    `spec.topologySpreadConstraints[0].${reason}`,
    `spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution[0].${reason}`,
  ])
})
