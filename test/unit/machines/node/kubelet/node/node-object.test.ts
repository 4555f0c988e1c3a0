import { expect, test } from 'vitest'
import { resolveFeatures } from '#api/versions/features'
import {
  buildInitialNode,
  buildNodeConditions,
  computeNodeAllocatable,
  INITIAL_NODE_NOT_READY_MESSAGE,
  toNodeStatusImages,
} from '#machines/node/kubelet/node/node-object'
import { NGINX_IMAGE, START_TIME_MS } from '#test/support/fixtures/kubelet'

const IDS = { bootID: 'b', machineID: 'm', systemUUID: 's' }
const INPUT = {
  node: 'node-1',
  apiserver: '',
  runtime: '',
  hostIP: '1.2.3.4',
  capacity: { cpu: '2', 'ephemeral-storage': '264212084Ki', memory: '24684084Ki', pods: '110' },
  labels: { zone: 'a' },
  taints: [],
}

test('allocatable matches the values recorded from a real kubelet', () => {
  expect(computeNodeAllocatable(INPUT)).toEqual({
    cpu: '2',
    'ephemeral-storage': '243497856212',
    'hugepages-1Gi': '0',
    'hugepages-2Mi': '0',
    memory: '24581684Ki',
    pods: '110',
  })
})
test('a new node is not ready yet', () => {
  const node = buildInitialNode(INPUT, IDS, START_TIME_MS, resolveFeatures({ kubernetesVersion: '1.32' }))
  expect(node.metadata.labels).toMatchObject({ zone: 'a', 'kubernetes.io/hostname': 'node-1' })
  expect(node.status?.conditions?.at(-1)).toMatchObject({
    type: 'Ready',
    status: 'False',
    reason: 'KubeletNotReady',
    message: INITIAL_NODE_NOT_READY_MESSAGE,
  })
})
test('preserves lastTransitionTime of unchanged conditions and lists all errors', () => {
  const before = buildNodeConditions([], [], START_TIME_MS)
  const after = buildNodeConditions(['a', 'b'], before, START_TIME_MS + 1_000)
  expect(after.map(({ lastTransitionTime }) => lastTransitionTime?.slice(17, 19))).toEqual(['00', '00', '00', '01'])
  expect(after.at(-1)?.message).toBe('[a, b]')
})
test('the largest images are shown first', () => {
  const images = [NGINX_IMAGE, { ...NGINX_IMAGE, id: 'sha256:2', imageRef: 'sha256:2', sizeBytes: 2_000 }]
  expect(toNodeStatusImages(images)).toEqual([
    { names: ['docker.io/library/nginx:1'], sizeBytes: 2_000 },
    { names: ['docker.io/library/nginx@sha256:1', 'docker.io/library/nginx:1'], sizeBytes: 1_000 },
  ])
})
