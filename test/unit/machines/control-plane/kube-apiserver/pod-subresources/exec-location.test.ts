import { expect, test } from 'vitest'
import { resolveExecLocation } from '#machines/control-plane/kube-apiserver/pod-subresources/exec-location'
import { makeApiObject, makeWatchCache } from '../fixtures.ts'

const address = { type: 'InternalIP', address: '10.0.0.1' }
const runningStatus = (name: string) => ({ name, containerID: `containerd://${name}1`, state: { running: {} } })
const pod = (containerStatuses: readonly object[]) =>
  makeApiObject('Pod', {
    spec: { nodeName: 'n', containers: [{ name: 'a' }, { name: 'b' }] },
    status: { containerStatuses },
  })
const locate = (statuses: readonly object[], container?: string) => {
  const cache = makeWatchCache({
    'minions/n': makeApiObject('Node', { status: { addresses: [address] } }, { name: 'n' }),
    'pods/default/x': pod(statuses),
  })
  const body = { command: ['ls'], stdin: false, isUpgrade: true, ...(container === undefined ? {} : { container }) }
  const user = { name: 'a', groups: [] }
  const request = { type: 'api.request', user, verb: 'get', resource: 'pods', namespace: 'default', name: 'x' } as const
  return resolveExecLocation(cache, { ...request, subresource: 'exec', body })
}

test('locates a running container on its node', () => {
  expect(locate([runningStatus('a'), runningStatus('b')], 'b')).toEqual({
    node: 'n',
    runtime: 'containerd/n',
    nodeIP: '10.0.0.1',
    container: 'b',
    containerId: 'b1',
  })
})
test('rejects a terminated container and an ambiguous request', () => {
  const terminated = {
    name: 'a',
    containerID: 'containerd://a1',
    state: { terminated: { containerID: 'containerd://a1' } },
  }
  expect(locate([terminated], 'a')).toMatchObject({
    message: 'Internal error occurred: unable to upgrade connection: container not found ("a")',
  })
  expect(locate([runningStatus('a')])).toMatchObject({
    message: 'a container name must be specified for pod x, choose one of: [a b]',
  })
})
