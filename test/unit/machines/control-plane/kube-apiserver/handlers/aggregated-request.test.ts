import { expect, test } from 'vitest'
import { apiAggregatedRequestMachine } from '#machines/control-plane/kube-apiserver/handlers/aggregated-request'
import type { ApiRequest, ApiResponse } from '#protocol/api'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

const request: ApiRequest = {
  type: 'api.request',
  user: { name: 'kubernetes-admin', groups: [] },
  verb: 'list',
  resource: 'pods.metrics.k8s.io',
}
const startProxy = () =>
  startMachine(apiAggregatedRequestMachine, {
    request,
    client: 'client/workstation',
    call: 5,
    servedBy: 'metrics-server/cp-1',
  })
const getResponse = (actor: ReturnType<typeof startProxy>): ApiResponse =>
  actor.effectsOfType('respond')[0]?.event as ApiResponse

test('forwards the request to the aggregated API server and relays the response', () => {
  const waiting = startProxy()
  expect(waiting.effectsOfType('call')).toMatchObject([{ to: 'metrics-server/cp-1', event: request }])
  const response = { type: 'api.response', code: 200 }
  expect(waiting.on(response).effectsOfType('respond')).toMatchObject([
    { to: 'client/workstation', call: 5, event: response },
  ])
})

test('responds 503 if the connection is refused and 504 on timeout', () => {
  expect(getResponse(startProxy().on({ type: 'call.lost', channel: '', reason: 'refused' }))).toMatchObject({
    code: 503,
  })
  expect(getResponse(startProxy().after('request timeout'))).toMatchObject({ code: 504 })
})

expectFullCoverage(apiAggregatedRequestMachine)
