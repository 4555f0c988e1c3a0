import { expect, test } from 'vitest'
import { shutdownManagerMachine } from '#machines/node/kubelet/shutdown-manager'
import { makePendingPod } from '#test/support/fixtures/kubelet'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

test('stops critical pods once regular pods have stopped or their time is up', () => {
  const pods = [makePendingPod(), makePendingPod({ priority: 2_000_000_000 }, { uid: 'critical' })]
  const first = startMachine(shutdownManagerMachine, { node: 'node-1', pods, totalMs: 30_000, criticalPodsMs: 10_000 })
  expect(first.effectsOfType('send')).toMatchObject([{ event: { uid: 'u1', graceSeconds: 20 } }])
  for (const second of [first.on({ type: 'pod.stopped', uid: 'u1' }), first.after('regular pod grace period')]) {
    expect(second.effectsOfType('send')).toMatchObject([{ event: { uid: 'critical', graceSeconds: 10 } }])
    for (const last of [second.on({ type: 'pod.stopped', uid: 'critical' }), second.after('critical pod grace period')])
      expect(last.effectsOfType('send')).toMatchObject([{ to: 'host/node-1' }])
  }
})

expectFullCoverage(shutdownManagerMachine)
