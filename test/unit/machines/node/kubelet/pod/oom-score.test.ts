import { expect, test } from 'vitest'
import { getContainerOomScoreAdjust } from '#machines/node/kubelet/pod/oom-score'
import type { core, Pod } from '#protocol/objects'

const requesting = (memory: string) => ({ name: 'c', resources: { requests: { cpu: '1', memory } } })
const amounts = { cpu: '1', memory: '1Gi' }

test.each<[core.Container, Partial<Pod['spec']>, number]>([
  [{ name: 'c' }, {}, 1_000],
  [{ name: 'c' }, { priorityClassName: 'system-node-critical' }, -997],
  [{ name: 'c' }, { priorityClassName: 'system-cluster-critical' }, 1_000],
  [{ name: 'c', resources: { requests: amounts, limits: amounts } }, {}, -997],
  [requesting('0'), {}, 999],
  [requesting('100Mi'), {}, 988],
  [requesting('8Gi'), {}, 3],
  [{ ...requesting('1Gi'), restartPolicy: 'Always' }, { containers: [requesting('2Gi'), requesting('4Gi')] }, 750],
  [
    requesting('1Gi'),
    { containers: [requesting('1Gi'), { name: 'd' }], resources: { requests: { memory: '3Gi' } } },
    750,
  ],
  [requesting('1Gi'), { initContainers: [requesting('3Gi')], resources: { requests: { memory: '3Gi' } } }, 875],
])('%j in the pod %j gets %i on a node of 8Gi', (container, spec, expected) => {
  const pod: Pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'a' },
    spec: { containers: [container], ...spec },
  }
  expect(getContainerOomScoreAdjust(pod, container, '8Gi')).toBe(expected)
})
