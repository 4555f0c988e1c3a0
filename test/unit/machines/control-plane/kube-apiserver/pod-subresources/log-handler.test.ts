import { expect, test } from 'vitest'
import {
  apiLogReaderMachine,
  type PodLogHandlerInput,
} from '#machines/control-plane/kube-apiserver/pod-subresources/log-handler'
import { getServedResources } from '#machines/control-plane/kube-apiserver/served-resources'
import { buildWatchCache } from '#machines/control-plane/kube-apiserver/watch-cache/watch-cache'
import type { ApiRequest, ApiResponse } from '#protocol/api'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { BUILT_IN_API } from '#test/support/profile'

const user = { name: 'kubernetes-admin', groups: ['system:masters'] }
const get: ApiRequest = {
  type: 'api.request',
  user,
  verb: 'get',
  resource: 'pods',
  subresource: 'log',
  namespace: 'default',
  name: 'web',
}
const toKeyValue = (key: string, value: object) => ({ key, value, createRevision: 3, modRevision: 3, version: 1 })
const node = {
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name: 'node-1' },
  status: { addresses: [{ type: 'InternalIP', address: '192.168.1.1' }] },
}
const podOn = (nodeName: string | undefined) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'web', namespace: 'default' },
  spec: { containers: [{ name: 'c', image: 'i' }], ...(nodeName === undefined ? {} : { nodeName }) },
  status: { containerStatuses: [{ name: 'c', containerID: 'containerd://abc', state: { running: {} } }] },
})
const startHandler = () => {
  const input: PodLogHandlerInput = {
    request: get,
    client: 'client/workstation',
    call: 5,
    etcd: ['etcd/cp-1', 'etcd/cp-2'],
    servedApi: BUILT_IN_API,
    cache: buildWatchCache(
      [toKeyValue('/registry/minions/node-1', node)],
      10,
      getServedResources(BUILT_IN_API).prefixes,
    ),
  }
  return startMachine(apiLogReaderMachine, input, 'request/cp-1/5')
}
const podResponse = (nodeName?: string) => ({
  type: 'etcd.response',
  revision: 12,
  reply: { kvs: [toKeyValue('/registry/pods/default/web', podOn(nodeName))], count: 1, more: false },
})
const emptyResponse = { type: 'etcd.response', revision: 12, reply: { kvs: [], count: 0, more: false } }
const callLost = (channel: string, reason: 'refused' | 'reset') => ({ type: 'call.lost', channel, reason })
const getResponse = (actor: ReturnType<typeof startHandler>): ApiResponse =>
  actor.effectsOfType('respond')[0]?.event as ApiResponse

test('reads the pod from etcd and the log from its node', () => {
  const readingPod = startHandler()
  expect(readingPod.effectsOfType('call')[0]).toMatchObject({
    to: 'etcd/cp-1',
    event: { key: '/registry/pods/default/web' },
  })
  const waiting = readingPod.on(podResponse('node-1'))
  expect(waiting.effectsOfType('call')[1]).toMatchObject({
    to: 'containerd/node-1',
    event: { type: 'log.request', containerId: 'abc' },
  })
  const lines = [{ at: 1, stream: 'stdout', text: 'hi\n' }]
  const read = waiting.on({ type: 'log.response', lines })
  expect(read.done).toBe(false)
  const done = read.on({ type: 'http.response', status: 200, body: 'ok' })
  expect(getResponse(done)).toMatchObject({ code: 200, log: lines, object: { metadata: { name: 'web' } } })
  expect(done.done).toBe(true)
})
test('responds 204 for an unscheduled pod', () => {
  expect(getResponse(startHandler().on(podResponse()))).toMatchObject({ code: 204, log: [] })
})
test('responds NotFound if the pod or its node does not exist', () => {
  expect(getResponse(startHandler().on(emptyResponse)).status?.message).toBe('pods "web" not found')
  expect(getResponse(startHandler().on(podResponse('gone'))).status?.message).toBe('pods "gone" not found')
})
test('reports a dial error if the node refuses, resets or times out', () => {
  const waiting = startHandler().on(podResponse('node-1'))
  const url = 'Get "https://192.168.1.1:10250/containerLogs/default/web/c": dial tcp 192.168.1.1:10250: '
  expect(getResponse(waiting.on(callLost('node', 'refused'))).status).toMatchObject({
    code: 500,
    message: `${url}connect: connection refused`,
  })
  expect(getResponse(waiting.on(callLost('node', 'reset'))).status?.message).toBe(`${url}EOF`)
  expect(getResponse(waiting.after('dial timeout')).status?.message).toBe(`${url}i/o timeout`)
})
test('tries each etcd member, and responds 500 if etcd fails', () => {
  const second = startHandler().on(callLost('etcd', 'refused'))
  expect(second.effectsOfType('call')[0]?.to).toBe('etcd/cp-2')
  expect(getResponse(second.on(callLost('etcd', 'reset'))).code).toBe(500)
  expect(getResponse(startHandler().on({ type: 'etcd.failed', code: 14, error: 'etcdserver: no leader' })).code).toBe(
    500,
  )
  expect(getResponse(startHandler().after('request timeout')).code).toBe(500)
})

expectFullCoverage(apiLogReaderMachine)
