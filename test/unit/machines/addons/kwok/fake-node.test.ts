import { expect, test } from 'vitest'
import { createFakeNode } from '#machines/addons/kwok/fake-node'

test('a fake node has the kwok labels, annotation and its own pod CIDR', () => {
  expect(createFakeNode('kwok-node', 258, { cpu: '32' })).toMatchObject({
    metadata: {
      name: 'kwok-node-258',
      annotations: { 'kwok.x-k8s.io/node': 'fake' },
      labels: { type: 'kwok', 'kwok.x-k8s.io/kwokctl-scale': 'kwok-node', 'kubernetes.io/hostname': 'kwok-node-258' },
    },
    spec: { podCIDR: '10.1.2.0/24' },
    status: { allocatable: { cpu: '32' }, capacity: { cpu: '32' } },
  })
})

test('throws when the 65,536 pod CIDRs are exhausted', () => {
  expect(() => createFakeNode('kwok-node', 65_536, {})).toThrow('No pod CIDR')
})
