import { expect, test } from 'vitest'
import { controllerAccountsMachine } from '#machines/control-plane/kube-controller-manager/service-accounts'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

const start = () =>
  startMachine(controllerAccountsMachine, {
    apiserver: 'kube-apiserver/cp-1',
    user: { name: 'kcm', groups: [] },
  })
const created = { type: 'api.response', code: 201 }
const alreadyExists = { type: 'api.response', code: 409, status: { reason: 'AlreadyExists' } }

test('creates all ServiceAccounts concurrently and accepts AlreadyExists', () => {
  let actor = start()
  const channels = actor.effectsOfType('call').map(({ channel }) => channel)
  expect(channels).toContain('deployment-controller')
  for (const [i, channel] of channels.entries()) {
    expect(actor.done).toBe(false)
    actor = actor.on(i % 2 === 0 ? created : alreadyExists, { channel })
  }
  expect(actor.done).toBe(true)
})
test('retries all pending ServiceAccounts after a failure', () => {
  const total = start().effectsOfType('call').length
  const afterOneCreated = start().on(created, { channel: 'job-controller' })
  const failures = [
    afterOneCreated.on(
      { type: 'api.response', code: 500, status: { reason: 'InternalError' } },
      { channel: 'ttl-controller' },
    ),
    afterOneCreated.on({ type: 'call.lost', channel: 'ttl-controller', reason: 'reset' }),
    afterOneCreated.after('request timeout'),
  ]
  for (const actor of failures) {
    expect(actor.effectsOfType('closeChannel')).toHaveLength(1)
    expect(actor.after('retry delay').effectsOfType('call')).toHaveLength(total - 1)
  }
})

expectFullCoverage(controllerAccountsMachine)
