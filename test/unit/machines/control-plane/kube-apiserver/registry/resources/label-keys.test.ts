import { expect, test } from 'vitest'
import { applyAffinityLabelKeys } from '#machines/control-plane/kube-apiserver/registry/resources/label-keys'
import type { Pod } from '#protocol/objects'
import { makeApiObject } from '#test/unit/machines/control-plane/kube-apiserver/fixtures'

const pod = (affinity: object) => makeApiObject('Pod', { spec: { affinity } }, { labels: { version: '2' } }) as Pod
const term = { topologyKey: 'zone', labelSelector: { matchLabels: { app: 'web' } } }

test('merges the label values of the pod into its affinity selectors', () => {
  const affinity = {
    podAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: [{ ...term, matchLabelKeys: ['version', 'absent'] }],
    },
    podAntiAffinity: {
      preferredDuringSchedulingIgnoredDuringExecution: [
        { weight: 1, podAffinityTerm: { ...term, mismatchLabelKeys: ['version'] } },
      ],
    },
  }
  const result = applyAffinityLabelKeys(pod(affinity)).spec.affinity
  const expectedTerm = (operator: string) => ({
    labelSelector: { ...term.labelSelector, matchExpressions: [{ key: 'version', operator, values: ['2'] }] },
  })
  expect(result?.podAffinity?.requiredDuringSchedulingIgnoredDuringExecution).toMatchObject([expectedTerm('In')])
  expect(result?.podAntiAffinity?.preferredDuringSchedulingIgnoredDuringExecution).toMatchObject([
    { weight: 1, podAffinityTerm: expectedTerm('NotIn') },
  ])
})
test('leaves a pod without inter-pod affinity unchanged', () => {
  const plain = pod({ nodeAffinity: {} })
  expect(applyAffinityLabelKeys(plain)).toBe(plain)
})
