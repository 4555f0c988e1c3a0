import { expect, test } from 'vitest'
import { apiHealthCheckMachine } from '#machines/control-plane/kube-apiserver/handlers/health-check'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

const startCheck = () =>
  startMachine(
    apiHealthCheckMachine,
    { client: 'load-balancer/lb', call: 7, member: 'etcd/cp-1' },
    'health-check/cp-1/7',
  )
const getResponse = (actor: ReturnType<typeof startCheck>): unknown => actor.effectsOfType('respond')[0]

test('reports healthy when a quorum read succeeds', () => {
  expect(startCheck().effectsOfType('call')).toMatchObject([{ to: 'etcd/cp-1', event: { type: 'etcd.Range' } }])
  const healthy = startCheck().on({ type: 'etcd.response', revision: 1, reply: { kvs: [], count: 0, more: false } })
  expect(getResponse(healthy)).toMatchObject({ to: 'load-balancer/lb', call: 7, event: { ok: true } })
})

test('reports unhealthy when etcd fails, is unreachable or times out', () => {
  const failed = { type: 'etcd.failed', code: 14, error: 'etcdserver: no leader' }
  const lost = { type: 'call.lost', channel: 'etcd', reason: 'refused' }
  for (const actor of [startCheck().on(failed), startCheck().on(lost), startCheck().after('health check timeout')])
    expect(getResponse(actor)).toMatchObject({ event: { ok: false } })
})

expectFullCoverage(apiHealthCheckMachine)
