import { describe, expect, test } from 'vitest'
import { busy, choose, send, setTimer, spawn, syncDisk, writeDisk } from '#actor-model/contract'
import {
  applyExplorationChoice,
  type ExplorationChoice,
  forkSystemWithExplorationChoice,
  formatExplorationChoice,
  isStaleQueueItem,
  listEnabledExplorationChoices,
} from '#runtime/actor-system/simulation/choices'
import { RuntimeHarness } from '#test/support/systems/runtime-harness'

const HELLO = { type: 'hello' }
const TICK = { type: 'tick' }
const createHarness = () => new RuntimeHarness(['one/a', 'two/a', 'far/b'])
const enabledLabels = ({ system }: RuntimeHarness): readonly string[] =>
  listEnabledExplorationChoices(system).map(formatExplorationChoice)
const findChoice = ({ system }: RuntimeHarness, label: string): ExplorationChoice =>
  listEnabledExplorationChoices(system).find((choice) => formatExplorationChoice(choice) === label) as ExplorationChoice

describe('enabled choices', () => {
  test('are the head of each connection and every timer', () => {
    const harness = createHarness().perform('one/a', send('far/b', HELLO), send('far/b', TICK), send('two/a', HELLO))
    harness.perform('two/a', setTimer('x', 500, TICK), send('far/b', TICK))
    expect(enabledLabels(harness)).toEqual([
      'one/a → two/a: hello',
      'one/a → far/b: hello',
      'two/a → far/b: tick',
      'two/a: tick (x)',
    ])
  })

  test('are only the next in-process message when there is one', () => {
    const harness = createHarness().perform('one/a', send('far/b', HELLO), spawn('part/a', 'puppet', {}))
    harness.perform('one/a', send('part/a', HELLO), send('part/a', TICK))
    expect(enabledLabels(harness)).toEqual(['one/a → part/a: hello'])
  })

  test('are only the options of a pending choose effect when there is one', () => {
    const harness = createHarness().perform('one/a', send('far/b', HELLO), choose('bread', ['rye', 'wheat']))
    expect(enabledLabels(harness)).toEqual(['one/a chooses bread: rye', 'one/a chooses bread: wheat'])
    const wheat = forkSystemWithExplorationChoice(harness.system, findChoice(harness, 'one/a chooses bread: wheat'))
    expect(
      (wheat.snapshot('one/a')?.context as { received: readonly { event: object }[] }).received[0]?.event,
    ).toMatchObject({
      option: 'wheat',
    })
  })

  test('exclude stale timers and disk syncs that have no effect', () => {
    const harness = createHarness().perform('one/a', setTimer('x', 5, TICK), setTimer('x', 6, TICK), syncDisk('s'))
    expect(enabledLabels(harness)).toEqual(['one/a: disk.synced (s)', 'one/a: tick (x)'])
    harness.system.operate({ op: 'crash', process: 'one/a' })
    expect(enabledLabels(harness)).toEqual([])
    expect(harness.system.internals.eventQueue.items.map((item) => isStaleQueueItem(harness.system, item))).toEqual([
      true,
      true,
      true,
    ])
    const written = createHarness().perform('one/a', writeDisk('k', 1), syncDisk('s'))
    written.system.operate({ op: 'crash', process: 'one/a' })
    expect(enabledLabels(written)).toEqual(['one/a: disk.synced (s)'])
  })

  test('have labels for health checks', () => {
    const harness = createHarness()
    harness.system.operate({ op: 'partition', from: 'a', to: 'b' })
    expect(enabledLabels(harness)).toEqual(['health check of a>b'])
  })
})

describe('applying a choice', () => {
  test('changes either a fork or the system itself', () => {
    const harness = createHarness().perform('one/a', send('far/b', HELLO))
    const choice = findChoice(harness, 'one/a → far/b: hello')
    const after = forkSystemWithExplorationChoice(harness.system, choice)
    expect([harness.receivedTypes('far/b'), after.counts.delivered - harness.system.counts.delivered]).toEqual([[], 1])
    applyExplorationChoice(harness.system, choice)
    expect(harness.receivedTypes('far/b')).toEqual(['hello'])
  })

  test('does not advance the clock', () => {
    const harness = createHarness().perform('one/a', setTimer('x', 500, TICK))
    const choice = findChoice(harness, 'one/a: tick (x)')
    expect(forkSystemWithExplorationChoice(harness.system, choice).now).toBe(0)
  })

  test('queues the message if the actor is busy', () => {
    const harness = createHarness().perform('far/b', busy(5)).perform('one/a', send('far/b', HELLO))
    applyExplorationChoice(harness.system, findChoice(harness, 'one/a → far/b: hello'))
    expect([harness.receivedTypes('far/b'), enabledLabels(harness)]).toEqual([[], ['far/b: idle']])
  })
})
