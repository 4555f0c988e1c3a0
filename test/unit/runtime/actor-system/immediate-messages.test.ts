import { expect, test } from 'vitest'
import { atOnce, send } from '#runtime/actor/contract'
import { RuntimeHarness } from '#test/support/systems/runtime-harness'

const createHarness = () => new RuntimeHarness(['one/a', 'near/a', 'far/b'])
const immediate = (to: string, type: string) => atOnce(send(to, { type }))

test('within a host, immediate messages overtake an ordinary one, and keep their own order', () => {
  const effects = [send('near/a', { type: 'ordinary' }), immediate('near/a', 'first'), immediate('near/a', 'second')]
  const harness = createHarness().perform('one/a', ...effects)
  expect(harness.wait(5).receivedTypes('near/a')).toEqual(['first', 'second', 'ordinary'])
})

test('between hosts, an immediate message takes no time unless an ordinary one is on its way', () => {
  const effects = [immediate('far/b', 'first'), send('far/b', { type: 'ordinary' }), immediate('far/b', 'last')]
  const harness = createHarness().perform('one/a', ...effects)
  expect(harness.wait(0).receivedTypes('far/b')).toEqual(['first'])
  expect(harness.wait(5).receivedTypes('far/b')).toEqual(['first', 'ordinary', 'last'])
})

test('a partition holds an immediate message, and none overtakes it when the partition heals', () => {
  const harness = createHarness()
  harness.system.operate({ op: 'partition', from: 'a', to: 'b', oneWay: false })
  expect(harness.perform('one/a', immediate('far/b', 'held')).wait(5).receivedTypes('far/b')).toEqual([])
  harness.system.operate({ op: 'heal', from: 'a', to: 'b', oneWay: false })
  expect(harness.perform('one/a', immediate('far/b', 'later')).wait(5).receivedTypes('far/b')).toEqual([
    'held',
    'later',
  ])
})
