import { expect, test } from 'vitest'
import { podSandboxMachine } from '#machines/node/container-runtime/containerd/pod-sandbox'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

const startSandbox = () =>
  startMachine(podSandboxMachine, { runtime: 'containerd/node-1', id: 's1' }, 'pod-sandbox/node-1/s1')

test('a sandbox is ready after 200 to 300 ms, and stays so', () => {
  const actor = startSandbox()
  expect(actor.context.setUpMs).toBeGreaterThanOrEqual(200)
  expect(actor.context.setUpMs).toBeLessThan(300)
  const ready = actor.after('sandbox setup time')
  expect(ready.effectsOfType('send')[0]?.event).toEqual({ type: 'sandbox.ready', id: 's1' })
  expect(
    ready.on({ type: 'sandbox.inspect' }, { from: 'containerd/node-1', call: 3 }).effectsOfType('respond'),
  ).toHaveLength(1)
})

test('a sandbox reports that it stopped after the teardown time', () => {
  for (const actor of [startSandbox(), startSandbox().after('sandbox setup time')]) {
    const stopped = actor.on({ type: 'sandbox.stop' }).after('sandbox teardown time')
    expect(stopped.effectsOfType('send')[0]?.event).toEqual({ type: 'sandbox.stopped', id: 's1' })
    expect(stopped.done).toBe(true)
  }
})

expectFullCoverage(podSandboxMachine)
