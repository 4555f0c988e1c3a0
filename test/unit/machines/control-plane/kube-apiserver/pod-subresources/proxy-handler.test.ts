import { expect, test } from 'vitest'
import { apiPodRequestMachine } from '#machines/control-plane/kube-apiserver/pod-subresources/proxy-handler'
import type { ApiResponse } from '#protocol/api'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

const location = { runtime: 'containerd/node-1', ip: '10.244.1.5', port: 80 }
const startHandler = () =>
  startMachine(apiPodRequestMachine, { client: 'client/out', call: 5, location, path: '/healthz' })
const podFound = (...containers: readonly string[]) => ({ type: 'pod.lookupResponse' as const, containers })
const httpResponse = (status: number, body = '') => ({ type: 'http.response' as const, status, body })
const getResponse = (actor: ReturnType<typeof startHandler>) => actor.effectsOfType('respond')[0]?.event as ApiResponse

test('looks up the pod by IP and relays the response of the listening container', () => {
  const findingPod = startHandler()
  expect(findingPod.effectsOfType('call')[0]).toMatchObject({ to: 'containerd/node-1', event: { ip: '10.244.1.5' } })
  const first = findingPod.on(podFound('container/node-1/a', 'container/node-1/b'))
  expect(first.effectsOfType('call')[0]).toMatchObject({
    to: 'container/node-1/a',
    event: { port: 80, path: '/healthz' },
  })
  const second = first.on(httpResponse(0))
  expect(second.effectsOfType('call')[0]?.to).toBe('container/node-1/b')
  expect(getResponse(second.on(httpResponse(404, 'no such page')))).toMatchObject({
    code: 404,
    response: { body: 'no such page' },
  })
})
test('responds with a dial error if no container listens or the pod is unreachable', () => {
  const getErrorMessage = (actor: ReturnType<typeof startHandler>) => getResponse(actor).status?.message
  const refused = startHandler().on(podFound('container/node-1/a')).on(httpResponse(0))
  expect(getResponse(refused).code).toBe(503)
  expect(getErrorMessage(refused)).toBe(
    'error trying to reach service: dial tcp 10.244.1.5:80: connect: connection refused',
  )
  expect(getErrorMessage(startHandler().on(podFound()))).toContain('no route to host')
  expect(getErrorMessage(startHandler().on({ type: 'call.lost', channel: 'pod', reason: 'refused' }))).toContain(
    'no route to host',
  )
})
test('calls an address that refuses if the target is on no node', () => {
  const actor = startMachine(apiPodRequestMachine, { location: { ip: '10.244.1.5', port: 80 }, path: '/' })
  expect(actor.effectsOfType('call')).toMatchObject([{ to: '' }])
})
test('calls a kubelet directly', () => {
  const actor = startMachine(apiPodRequestMachine, {
    location: { ...location, kubelet: 'kubelet/node-1' },
    path: '/',
  })
  expect(actor.effectsOfType('call')).toMatchObject([{ to: 'kubelet/node-1' }])
})

expectFullCoverage(apiPodRequestMachine)
