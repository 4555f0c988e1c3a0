import { expect, test } from 'vitest'
import { atOnce, send } from '#actor-model/contract'
import { RuntimeHarness } from '#test/support/systems/runtime-harness'

const createHarness = () => new RuntimeHarness(['one/a', 'near/a', 'far/b'])
const ordinary = (to: string, text: string) => send(to, { type: 'hello', text })
const immediate = (to: string, text: string) => atOnce(ordinary(to, text))
const listTexts = (harness: RuntimeHarness, to: string) =>
  harness.received(to).map(({ event }) => Reflect.get(event, 'text'))

test('within a host, immediate messages overtake an ordinary one, and keep their own order', () => {
  const effects = [ordinary('near/a', 'ordinary'), immediate('near/a', 'first'), immediate('near/a', 'second')]
  const harness = createHarness().perform('one/a', ...effects)
  expect(listTexts(harness.wait(5), 'near/a')).toEqual(['first', 'second', 'ordinary'])
})

test('between hosts, an immediate message takes no time unless an ordinary one is on its way', () => {
  const effects = [immediate('far/b', 'first'), ordinary('far/b', 'ordinary'), immediate('far/b', 'last')]
  const harness = createHarness().perform('one/a', ...effects)
  expect(listTexts(harness.wait(0), 'far/b')).toEqual(['first'])
  expect(listTexts(harness.wait(5), 'far/b')).toEqual(['first', 'ordinary', 'last'])
})

test('a partition holds an immediate message, and none overtakes it when the partition heals', () => {
  const harness = createHarness()
  harness.system.operate({ op: 'partition', from: 'a', to: 'b', oneWay: false })
  expect(listTexts(harness.perform('one/a', immediate('far/b', 'held')).wait(5), 'far/b')).toEqual([])
  harness.system.operate({ op: 'heal', from: 'a', to: 'b', oneWay: false })
  expect(listTexts(harness.perform('one/a', immediate('far/b', 'later')).wait(5), 'far/b')).toEqual(['held', 'later'])
})
