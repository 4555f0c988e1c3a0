import { expect, test } from 'vitest'
import { createWebhookCallMachine } from '#machines/control-plane/kube-apiserver/webhooks/call'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

const machine = createWebhookCallMachine({ admission: { deny: () => ({ allowed: false }) } })
const start = (name: string, target = {}, clientConfig = {}) =>
  startMachine(machine, {
    webhook: { name, source: {}, clientConfig, timeoutSeconds: 1 },
    review: { kind: 'AdmissionReview', request: { kind: {} } },
    target: { url: 'URL', ...target },
  })
const LOST = { type: 'call.lost', reason: 'refused' }
const callPod = (result: object) =>
  start('deny', { route: { serviceAddress: 'IP:443' } }).on({
    type: 'request.finished',
    result: { hops: [], ...result },
  })
const failure = (error: string) => ({ failure: { error } })
const verdict = (allowed: boolean) => ({ body: { response: { allowed } } })

test.each([
  ['a dial error', () => start('deny', { dialError: 'no' }), { error: 'Post "URL": no' }, 0],
  ['a function', () => start('deny'), verdict(false), 0],
  ['a function behind a pod', () => callPod({ status: 499, ...failure('status') }), verdict(false), 1],
  ['a pod that speaks no HTTP', () => callPod({ server: 'default/a', ...failure('reset') }), verdict(false), 1],
  ['an external endpoint', () => callPod({ status: 200, hops: [{ hop: 'external' }] }), verdict(false), 2],
  [
    'a failing pod',
    () => callPod({ status: 500, body: 'no\n' }),
    { error: 'an error on the server ("no") has prevented the request from succeeding' },
    0,
  ],
  [
    'a stale endpoint',
    () => callPod(failure('unreachable')),
    { error: 'Post "URL": dial tcp IP:443: connect: no route to host' },
    0,
  ],
  ['a pod that exits', () => callPod(failure('reset')), { error: 'Post "URL": EOF' }, 0],
  ['a pod on a fake node', () => start('other', {}, { service: {} }), verdict(true), 3],
  ['a server', () => start('other').on({ type: 'webhook.response', ...verdict(false) }), verdict(false), 0],
  ['a missing gateway', () => start('other').on(LOST), verdict(true), 1],
  ['a timeout', () => start('other').after('webhook timeout'), { error: 'Post "URL": context deadline exceeded' }, 0],
])('reports the result of %s', (_, run, event, assumptions) => {
  const actor = run()
  const results = actor.effectsOfType('send').filter((each) => each.event.type === 'webhook.result')
  expect(results).toMatchObject([{ event }])
  expect(actor.effectsOfType('note')).toHaveLength(assumptions)
})
expectFullCoverage(machine)
