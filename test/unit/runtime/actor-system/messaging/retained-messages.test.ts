import { expect, test } from 'vitest'
import { sendRetained } from '#actor-model/contract'
import { RuntimeHarness } from '#test/support/systems/runtime-harness'

const createHarness = () => new RuntimeHarness(['one/a', 'far/b'])
const retain = (key: string, text: string) => sendRetained('far/b', key, { type: 'hello', text })
const listTexts = (harness: RuntimeHarness) => harness.received('far/b').map(({ event }) => Reflect.get(event, 'text'))

function restartReceiver(harness: RuntimeHarness): RuntimeHarness {
  const machine = harness.system.machineId('one/a') as string
  if (harness.isRunning('far/b')) harness.system.operate({ op: 'crash', process: 'far/b' })
  harness.system.operate({ op: 'spawn', address: 'far/b', machine, input: {} })
  return harness.wait(5)
}

test('a retained message crosses a partition, and arrives once', () => {
  const harness = createHarness()
  harness.system.operate({ op: 'partition', from: 'a', to: 'b', oneWay: false })
  expect(harness.perform('one/a', retain('x', 'hello')).wait(5).receivedTypes('far/b')).toEqual(['hello'])
})

test('each new incarnation gets the latest message of each key, in the order of sending', () => {
  const harness = createHarness()
  harness.system.operate({ op: 'crash', process: 'far/b' })
  harness.perform('one/a', retain('x', 'old'), retain('y', 'first'), retain('x', 'second')).wait(5)
  expect(listTexts(restartReceiver(harness))).toEqual(['first', 'second'])
  expect(listTexts(restartReceiver(harness))).toEqual(['first', 'second'])
})

test('a fork inherits the retained messages, but does not share later ones', () => {
  const harness = createHarness().perform('one/a', retain('x', 'before')).wait(5)
  const fork = harness.fork()
  harness.perform('one/a', retain('x', 'after')).wait(5)
  expect(listTexts(restartReceiver(fork))).toEqual(['before'])
})
