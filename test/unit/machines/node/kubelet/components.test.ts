import { expect, test } from 'vitest'
import { createKubeletDependencies, createNodeUser, spawnKubeletComponents } from '#machines/node/kubelet/components'

const INPUT = {
  node: 'n',
  apiserver: 'load-balancer/lb',
  runtime: 'containerd/n',
  hostIP: '1.2.3.4',
  capacity: {},
  labels: {},
  taints: [],
}

test('a kubelet authenticates as system:node:<name>', () => {
  expect(createNodeUser('n')).toEqual({ name: 'system:node:n', groups: ['system:nodes', 'system:authenticated'] })
})
test('all kubelet components have addresses on the same node', () => {
  const parts = createKubeletDependencies(INPUT, { at: 5, skewMs: 0 })
  expect(parts).toMatchObject({ kubelet: 'kubelet/n', recorder: 'event-recorder/n/kubelet', startedAt: 5 })
  expect(spawnKubeletComponents(parts).map(({ address }) => address.split('/')[1])).toEqual(Array(9).fill('n'))
})
