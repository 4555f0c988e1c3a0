import { expect, test } from 'vitest'
import {
  type CniAttachments,
  createPodNetworkConfig,
  EMPTY_CNI_ATTACHMENTS,
  runCniAdd,
  runCniDel,
} from '#machines/node/cni/bridge'

const network = createPodNetworkConfig({ subnet: '10.99.0.0/29' })
const tiny = createPodNetworkConfig({ subnet: '10.99.4.0/30' })
const withOneContainer = (config = network): CniAttachments =>
  runCniAdd(config, EMPTY_CNI_ATTACHMENTS, 'c1').allocations

test('a container gets an interface on the bridge, and an address', () => {
  expect(runCniAdd(network, EMPTY_CNI_ATTACHMENTS, 'c1')).toMatchObject({
    ips: [{ ip: '10.99.0.2', prefixLength: 29, gateway: '10.99.0.1' }],
    interfaces: ['cni0', 'veth', 'eth0'],
    routes: null,
  })
  expect(runCniAdd({ ...network, routes: [{ dst: '0.0.0.0/0' }] }, EMPTY_CNI_ATTACHMENTS, 'c1')).toMatchObject({
    routes: [{ dst: '0.0.0.0/0' }],
  })
})
test('a second ADD for the same container fails', () => {
  expect(runCniAdd(network, withOneContainer(), 'c1')).toEqual({
    error: 'container veth name provided (eth0) already exists',
    allocations: withOneContainer(),
  })
})
test('an interface created by a failed ADD remains until DEL', () => {
  const failed = runCniAdd(tiny, withOneContainer(tiny), 'c2').allocations
  expect(runCniAdd(tiny, failed, 'c2')).toMatchObject({ error: 'container veth name provided (eth0) already exists' })
  expect(runCniAdd(tiny, runCniDel(runCniDel(failed, 'c2'), 'c1'), 'c2')).toMatchObject({ ips: [{ ip: '10.99.4.2' }] })
})
test('ADD creates nothing if the network namespace is missing', () => {
  expect(runCniAdd(network, EMPTY_CNI_ATTACHMENTS, 'c1', { missingNetns: '/run/none' })).toEqual({
    error: 'failed to open netns "/run/none": failed to Statfs "/run/none": no such file or directory',
    allocations: EMPTY_CNI_ATTACHMENTS,
  })
})
test('DEL succeeds for an unknown container', () => {
  expect(runCniDel(withOneContainer(), 'c9')).toEqual(withOneContainer())
})
