import { expect, test } from 'vitest'
import { routePodSubresource } from '#machines/control-plane/kube-apiserver/http/pods/routing'
import type { ApiRequest, Subresource } from '#protocol/api'
import { makeWatchCache } from '#test/unit/machines/control-plane/kube-apiserver/fixtures'

const baseRequest = { type: 'api.request', user: { name: 'a', groups: [] }, verb: 'get', resource: 'pods' } as const
const route = (subresource: Subresource | undefined, query: string, upgrade = 'websocket', proxyPath?: string) => {
  const request: ApiRequest = { ...baseRequest, namespace: 'default', name: 'web', ...(subresource && { subresource }) }
  const path = `/api/v1/namespaces/default/pods/web/${subresource}?${query}`
  return routePodSubresource(makeWatchCache(), request, { method: 'GET', path, headers: { upgrade } }, proxyPath)
}

test('exec streams only after an upgrade, and attach needs an existing Pod', () => {
  expect(route('exec', 'command=ls')).toMatchObject({ actionType: 'exec', request: { body: { command: ['ls'] } } })
  expect(route('attach', 'tty=true')).toMatchObject({ code: 404 })
  expect(route('exec', 'command=ls', 'h2c')).toMatchObject({ actionType: 'call' })
})
test("a proxy request does not pass on the client's credentials", () => {
  const headers = { authorization: 'Bearer a', 'impersonate-user': 'b', connection: 'close', 'x-a': '1' }
  const request = { method: 'POST', path: '/', headers, body: new TextEncoder().encode('tea') }
  const routed = routePodSubresource(makeWatchCache(), { ...baseRequest, subresource: 'proxy' }, request)
  expect(routed).toHaveProperty('request.body.message', { method: 'POST', headers: { 'x-a': '1' }, body: 'tea' })
})
test('a proxy request forwards the path after /proxy and the query', () => {
  expect(route('proxy', 'a=b', '', '/x/y')).toMatchObject({
    actionType: 'call',
    request: { body: { path: '/x/y?a=b' } },
  })
  expect(route('proxy', '')).toMatchObject({ request: { body: { path: '/' } } })
})
test('routes log requests, rejects port forwarding to a missing Pod and ignores other subresources', () => {
  expect(route('log', 'tailLines=3')).toMatchObject({ actionType: 'log', request: { body: { tailLines: 3 } } })
  expect(route('portforward', '')).toMatchObject({ code: 404 })
  expect([route('status', ''), route(undefined, '')]).toEqual([undefined, undefined])
})
