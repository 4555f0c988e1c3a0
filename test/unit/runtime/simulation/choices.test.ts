import { describe, expect, test } from 'vitest'
import { busy, choose, send, setTimer, spawn, syncDisk, writeDisk } from '#runtime/actor/contract'
import {
  applyExplorationChoice,
  type ExplorationChoice,
  type ExplorationTiming,
  forkSystemWithExplorationChoice,
  formatExplorationChoice,
  isStaleQueueItem,
  listEnabledExplorationChoices,
} from '#runtime/simulation/choices'
import { RuntimeHarness } from '#test/support/systems/runtime-harness'

const HELLO = { type: 'hello' }
const TICK = { type: 'tick' }
const createHarness = () => new RuntimeHarness(['one/a', 'two/a', 'far/b'])
const enabledLabels = ({ system }: RuntimeHarness, timing: ExplorationTiming): readonly string[] =>
  listEnabledExplorationChoices(system, timing).map(formatExplorationChoice)
const findChoice = ({ system }: RuntimeHarness, timing: ExplorationTiming, label: string): ExplorationChoice =>
  listEnabledExplorationChoices(system, timing).find(
    (choice) => formatExplorationChoice(choice) === label,
  ) as ExplorationChoice

describe('enabled choices', () => {
  test('with any timing, are the head of each connection and every timer', () => {
    const harness = createHarness().perform('one/a', send('far/b', HELLO), send('far/b', TICK), send('two/a', HELLO))
    harness.perform('two/a', setTimer('x', 500, TICK), send('far/b', TICK))
    expect(enabledLabels(harness, 'any')).toEqual([
      'one/a → two/a: hello',
      'one/a → far/b: hello',
      'two/a → far/b: tick',
      'two/a: tick (x)',
    ])
  })

  test('with ordered timing, are all events with the earliest due time', () => {
    const harness = createHarness()
      .perform('one/a', send('far/b', HELLO), setTimer('x', 1, TICK))
      .perform('two/a', send('far/b', TICK))
    expect(enabledLabels(harness, 'ordered')).toEqual([
      'one/a → far/b: hello',
      'one/a: tick (x)',
      'two/a → far/b: tick',
    ])
    harness.perform('one/a', setTimer('y', 0.5, TICK))
    expect(enabledLabels(harness, 'ordered')).toEqual(['one/a: tick (y)'])
  })

  test('are only the next in-process message when there is one', () => {
    const harness = createHarness().perform('one/a', send('far/b', HELLO), spawn('part/a', 'puppet', {}))
    harness.perform('one/a', send('part/a', HELLO), send('part/a', TICK))
    for (const timing of ['any', 'ordered'] as const)
      expect(enabledLabels(harness, timing)).toEqual(['one/a → part/a: hello'])
  })

  test('are only the options of a pending choose effect when there is one', () => {
    const harness = createHarness().perform('one/a', send('far/b', HELLO), choose('bread', ['rye', 'wheat']))
    expect(enabledLabels(harness, 'any')).toEqual(['one/a chooses bread: rye', 'one/a chooses bread: wheat'])
    const wheat = forkSystemWithExplorationChoice(
      harness.system,
      findChoice(harness, 'any', 'one/a chooses bread: wheat'),
      'any',
    )
    expect(
      (wheat.snapshot('one/a')?.context as { received: readonly { event: object }[] }).received[0]?.event,
    ).toMatchObject({
      option: 'wheat',
    })
  })

  test('exclude stale timers and disk syncs that have no effect', () => {
    const harness = createHarness().perform('one/a', setTimer('x', 5, TICK), setTimer('x', 6, TICK), syncDisk('s'))
    expect(enabledLabels(harness, 'any')).toEqual(['one/a: disk.synced (s)', 'one/a: tick (x)'])
    harness.system.operate({ op: 'crash', process: 'one/a' })
    expect(enabledLabels(harness, 'any')).toEqual([])
    expect(harness.system.internals.eventQueue.items.map((item) => isStaleQueueItem(harness.system, item))).toEqual([
      true,
      true,
      true,
    ])
    const written = createHarness().perform('one/a', writeDisk('k', 1), syncDisk('s'))
    written.system.operate({ op: 'crash', process: 'one/a' })
    expect(enabledLabels(written, 'any')).toEqual(['one/a: disk.synced (s)'])
  })

  test('have labels for health checks', () => {
    const harness = createHarness()
    harness.system.operate({ op: 'partition', from: 'a', to: 'b' })
    expect(enabledLabels(harness, 'any')).toEqual(['health check of a>b'])
  })
})

describe('applying a choice', () => {
  test('changes either a fork or the system itself', () => {
    const harness = createHarness().perform('one/a', send('far/b', HELLO))
    const choice = findChoice(harness, 'any', 'one/a → far/b: hello')
    const after = forkSystemWithExplorationChoice(harness.system, choice, 'any')
    expect([harness.receivedTypes('far/b'), after.counts.delivered - harness.system.counts.delivered]).toEqual([[], 1])
    applyExplorationChoice(harness.system, choice, 'any')
    expect(harness.receivedTypes('far/b')).toEqual(['hello'])
  })

  test('advances the clock only with ordered timing', () => {
    const harness = createHarness().perform('one/a', setTimer('x', 500, TICK))
    const choice = findChoice(harness, 'any', 'one/a: tick (x)')
    expect(forkSystemWithExplorationChoice(harness.system, choice, 'any').now).toBe(0)
    expect(forkSystemWithExplorationChoice(harness.system, choice, 'ordered').now).toBe(500)
  })

  test('queues the message if the actor is busy', () => {
    const harness = createHarness().perform('far/b', busy(5)).perform('one/a', send('far/b', HELLO))
    applyExplorationChoice(harness.system, findChoice(harness, 'any', 'one/a → far/b: hello'), 'any')
    expect([harness.receivedTypes('far/b'), enabledLabels(harness, 'any')]).toEqual([[], ['far/b: idle']])
  })
})
