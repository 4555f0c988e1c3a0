import { expect, test } from 'vitest'
import {
  PORT_FORWARD_PROTOCOL,
  toPortForwardRequest,
  validatePortForward,
} from '#machines/control-plane/kube-apiserver/http/pods/port-forward'
import type { ApiRequest } from '#protocol/api'
import { makeApiObject, makeWatchCache } from '#test/unit/machines/control-plane/kube-apiserver/fixtures'

const cache = makeWatchCache({
  'minions/here': makeApiObject('Node', {}, { name: 'here' }),
  'pods/default/web': makeApiObject(
    'Pod',
    { spec: { nodeName: 'here' }, status: { podIP: '10.0.0.1' } },
    { name: 'web' },
  ),
  'pods/default/new': makeApiObject('Pod', { spec: {} }, { name: 'new' }),
})
const buildRequest = (name: string): ApiRequest => ({
  type: 'api.request',
  user: { name: 'a', groups: [] },
  verb: 'create',
  resource: 'pods',
  namespace: 'default',
  name,
  subresource: 'portforward',
})
const getErrorMessage = (name: string, protocol: string, path = '') => {
  const headers = { upgrade: 'websocket', 'sec-websocket-protocol': protocol }
  return validatePortForward(cache, buildRequest(name), { method: 'GET', path, headers })?.message
}

test('port forwarding requires a scheduled Pod and, without SPDY, valid ports', () => {
  expect(getErrorMessage('web', PORT_FORWARD_PROTOCOL)).toBeUndefined()
  expect(getErrorMessage('web', `other, ${PORT_FORWARD_PROTOCOL}`)).toBeUndefined()
  expect(getErrorMessage('web', '')).toContain('is required')
  expect(getErrorMessage('web', '', '?ports=80,65535')).toBeUndefined()
  expect(getErrorMessage('web', '', '?ports=80,65536')).toContain('65536')
  expect(getErrorMessage('new', PORT_FORWARD_PROTOCOL)).toBe('pod new does not have a host assigned')
})
test('a forwarded request carries its port and path', () => {
  expect(toPortForwardRequest(buildRequest('web'), 80, '/a')).toMatchObject({
    name: 'web',
    body: { port: 80, path: '/a' },
  })
})
