import { expect, test } from 'vitest'
import { containerDeletorMachine } from '#machines/node/kubelet/container-deletor'
import { callLostEvent, criFailure, criResponse } from '#test/support/fixtures/kubelet'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

const startDeletor = () =>
  startMachine(containerDeletorMachine, { runtime: 'containerd/node-1' }).on({
    type: 'cleanup.request',
    containers: ['a', 'b'],
    sandboxes: ['s'],
  })

test('removes containers before their sandbox, one at a time, and continues after a failure', () => {
  const actor = startDeletor()
  expect(actor.effectsOfType('call')).toMatchObject([{ event: { call: 'RemoveContainer', containerId: 'a' } }])
  const second = actor.on(criResponse())
  expect(second.effectsOfType('call')).toMatchObject([{ event: { containerId: 'b' } }])
  const third = second.on(criFailure('busy'))
  expect(third.effectsOfType('call')).toMatchObject([{ event: { call: 'RemovePodSandbox', podSandboxId: 's' } }])
  expect(third.on(callLostEvent('remove')).state).toBe('idle')
  expect(third.after('runtime request timeout').effectsOfType('closeChannel')).toHaveLength(1)
})

expectFullCoverage(containerDeletorMachine)
