import { expect, test } from 'vitest'
import { validateConnectRequest } from '#machines/control-plane/kube-apiserver/pod-subresources/connect-validation'
import { makeApiObject, makeWatchCache } from '../fixtures.ts'

const cache = makeWatchCache({
  'minions/here': makeApiObject('Node', {}, { name: 'here' }),
  'pods/default/waiting': makeApiObject('Pod', { spec: {} }, { name: 'waiting' }),
  'pods/default/lost': makeApiObject('Pod', { spec: { nodeName: 'gone' } }, { name: 'lost' }),
  'pods/default/reached': makeApiObject(
    'Pod',
    { spec: { nodeName: 'here', containers: [] }, status: { podIP: '10.0.0.1' } },
    { name: 'reached' },
  ),
  'services/specs/default/outside': makeApiObject('Service', { spec: { ports: [{ port: 80 }] } }, { name: 'outside' }),
  'services/endpoints/default/outside': makeApiObject(
    'Endpoints',
    { subsets: [{ addresses: [{ ip: '192.0.2.1' }], ports: [{ port: 80 }] }] },
    { name: 'outside' },
  ),
  'pods/default/works': makeApiObject(
    'Pod',
    {
      spec: { nodeName: 'here', containers: [{ name: 'c' }] },
      status: { containerStatuses: [{ name: 'c', containerID: 'containerd://1', state: { running: {} } }] },
    },
    { name: 'works' },
  ),
})
const getConnectError = (
  resource: string,
  name: string,
  subresource: 'attach' | 'proxy' | 'exec' | 'portforward',
  body = {},
) => {
  const user = { name: 'a', groups: [] }
  const request = { type: 'api.request', user, verb: 'create', resource, namespace: 'default', name } as const
  return validateConnectRequest(cache, { ...request, subresource, body })?.message
}

test('port-forward requires a pod on an existing node', () => {
  const forward = (name: string) => getConnectError('pods', name, 'portforward', { port: 80 })
  expect(forward('none')).toBe('pods "none" not found')
  expect(forward('waiting')).toBe('pod waiting does not have a host assigned')
  expect(forward('lost')).toBe('pods "gone" not found')
  expect(forward('reached')).toBeUndefined()
})
test('exec and attach require an upgrade', () => {
  for (const subresource of ['exec', 'attach'] as const) {
    const connectTo = (name: string, isUpgrade: boolean) =>
      getConnectError('pods', name, subresource, { command: [], isUpgrade })
    expect(connectTo('works', true)).toBeUndefined()
    expect(connectTo('works', false)).toBe('Upgrade request required')
    expect(connectTo('none', true)).toBe('pods "none" not found')
  }
})
test('proxy requires a pod with an IP address', () => {
  expect(getConnectError('pods', 'waiting', 'proxy')).toBe('address not allowed')
  expect(getConnectError('pods', 'reached', 'proxy')).toBeUndefined()
  expect(getConnectError('services', 'none', 'proxy')).toBe('services "none" not found')
  expect(getConnectError('services', 'outside', 'proxy')).toContain('targets other than pods')
})
test('proxying to a node reaches only its kubelet', () => {
  expect(getConnectError('nodes', 'here', 'proxy')).toBeUndefined()
  expect(getConnectError('nodes', 'here:9100', 'proxy')).toContain('targets other than pods')
  expect(getConnectError('nodes', 'none', 'proxy')).toBe('nodes "none" not found')
})
