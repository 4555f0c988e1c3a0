import { expect, test } from 'vitest'
import {
  sortEndpointPorts,
  sortEndpointSubsets,
} from '#machines/control-plane/kube-controller-manager/controllers/endpoints/order'

test('sorts the kube-dns ports as a real cluster does', () => {
  const ports = [
    { name: 'dns', port: 53, protocol: 'UDP' },
    { name: 'metrics', port: 9153, protocol: 'TCP' },
    { name: 'dns-tcp', port: 53, protocol: 'TCP' },
  ]
  expect(sortEndpointPorts(ports).map(({ name }) => name)).toEqual(['dns-tcp', 'dns', 'metrics'])
})

test('subset order does not depend on input order', () => {
  const reference = { kind: 'Pod', namespace: 'default', name: 'a', uid: 'u' }
  const one = { addresses: [{ ip: '1.1.1.1', nodeName: 'n', targetRef: reference }], ports: [{ port: 1 }] }
  const two = { notReadyAddresses: [{ ip: '1.1.1.2', hostname: 'h', targetRef: {} }] }
  const three = { addresses: [{ ip: '1.1.1.3' }] }
  expect(sortEndpointSubsets([one, two, three])).toEqual(sortEndpointSubsets([three, one, two]))
  expect(sortEndpointSubsets([one])).toEqual([one])
})
