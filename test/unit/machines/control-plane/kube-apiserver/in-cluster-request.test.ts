import { expect, test } from 'vitest'
import { getNewestApiProfile } from '#api/versions/profile'
import { routeHttpRequest } from '#machines/control-plane/kube-apiserver/http'
import { inClusterRequestMachine } from '#machines/control-plane/kube-apiserver/in-cluster-request'
import { newFailureStatus } from '#machines/control-plane/kube-apiserver/statuses'
import { EMPTY_WATCH_CACHE } from '#machines/control-plane/kube-apiserver/watch-cache/watch-cache'
import type { InClusterResponse } from '#protocol/in-cluster-request'
import { ADMIN_USER } from '#protocol/kubectl'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

const MAPS = '/api/v1/namespaces/default/configmaps'
const server = { cache: EMPTY_WATCH_CACHE, now: 0, profile: getNewestApiProfile() }
const start = (path: string) =>
  startMachine(inClusterRequestMachine, {
    request: { type: 'http.request', socket: 1, method: 'GET', path },
    apiserver: 'kube-apiserver/cp-1',
    connection: { protocol: 'TCP', sourceIp: '10.244.0.9', destinationIp: '192.168.0.10', port: 6_443 },
    firstHop: 'netfilter/node-1',
    origin: { object: 'Pod/default/a', field: 'spec.containers[0]' },
  })
const route = (path: string, headers = {}) =>
  start(path).on({ type: 'api.routed', route: routeHttpRequest(server, { method: 'GET', path, headers }, ADMIN_USER) })
type Request = ReturnType<typeof start>
const listReceived = (actor: Request) =>
  actor.effectsOfType('send').flatMap(({ event }) => (event as InClusterResponse).messages ?? [])
const reply = (actor: Request, kind: string) => actor.on({ type: 'packet.reply', outcome: { kind } })
const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' }, data: { text: 'é' } }

test('delivers what the server answers itself', () => {
  expect(listReceived(route('/version'))).toMatchObject([{ status: 200, body: expect.stringContaining('gitVersion') }])
  expect(listReceived(route('/readyz'))).toMatchObject([{ status: 200, body: 'ok' }])
})

test('sends the decoded request, and encodes the response', () => {
  const calling = route(`${MAPS}/a`)
  expect(calling.effectsOfType('call')).toMatchObject([{ event: { verb: 'get', resource: 'configmaps', name: 'a' } }])
  const [response] = listReceived(calling.on({ type: 'api.response', code: 200, object }))
  expect(response).toMatchObject({ type: 'http.response', status: 200, body: expect.stringContaining('"é"') })
})

test('resets the socket when the server is lost', () => {
  expect(listReceived(start(MAPS).on({ type: 'call.lost' }))).toEqual([{ type: 'socket.reset', socket: 1 }])
})

test('reports protobuf as unsupported', () => {
  const actor = route(MAPS, { accept: 'application/vnd.kubernetes.protobuf' })
  expect(actor.effectsOfType('note')).toMatchObject([{ topic: 'unsupported-call' }])
  expect(listReceived(actor)).toMatchObject([{ status: 501 }])
})

test('holds the events of a watch until a packet gets through', () => {
  const open = reply(route(`${MAPS}?watch=1`).after('accept delay'), 'response')
  expect(listReceived(open)).toMatchObject([{ status: 200, isPartial: true }])
  const dropped = reply(open.on({ type: 'watch.events', changes: [{ type: 'ADDED', object }] }), 'dropped')
  expect(listReceived(dropped)).toEqual([])
  const ended = dropped.after('retransmission timeout').on({ type: 'stream.ended', reason: 'ended' })
  expect(listReceived(reply(ended, 'response'))).toMatchObject([
    { type: 'socket.data', bytes: expect.stringContaining('"\xc3\xa9"') },
    { type: 'socket.end' },
  ])
})

test('a rejected watch is an HTTP error, and an expired one an ERROR event', () => {
  const fail = (code: number) =>
    route(`${MAPS}?watch=1`).on({ type: 'watch.failed', status: newFailureStatus(code, '', '') })
  expect([403, 404].map((code) => fail(code).effectsOfType('note').length)).toEqual([1, 0])
  expect(listReceived(fail(403))).toMatchObject([{ status: 403 }])
  expect(listReceived(reply(fail(410), 'response'))).toMatchObject([
    { status: 200 },
    { bytes: expect.stringContaining('ERROR') },
  ])
})

expectFullCoverage(inClusterRequestMachine)
