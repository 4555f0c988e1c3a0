import { expect, test } from 'vitest'
import { apiConnectAdmissionMachine } from '#machines/control-plane/kube-apiserver/webhooks/connect-admission'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { answer, buildHandlerInput } from './fixtures.ts'

const start = () =>
  startMachine(
    apiConnectAdmissionMachine,
    buildHandlerInput({ resource: 'pods', subresource: 'proxy', body: { path: '/' } }),
  )

test.each([
  ['a webhook fails', 500, () => answer(start(), 'EOF')],
  ['both webhooks allow the request', 200, () => answer(answer(start())).on({ type: 'api.response', code: 200 })],
  ['the handler is lost', 503, () => answer(answer(start())).on({ type: 'call.lost' })],
])('when %s, responds with %d', (_, code, run) => {
  expect(run().effectsOfType('respond')).toMatchObject([{ event: { code } }])
})
expectFullCoverage(apiConnectAdmissionMachine)
