import { describe, expect, test } from 'vitest'
import { send, setTimer, spawn } from '#actor-model/contract'
import { ACTOR_START_EVENT, type TraceRecord } from '#runtime/actor-system/observation/trace'
import { RuntimeHarness } from '#test/support/systems/runtime-harness'

function captureTrace(act: (harness: RuntimeHarness) => unknown, strict = true): readonly TraceRecord[] {
  const harness = new RuntimeHarness(['one/a', 'far/b'], { strict })
  const records: TraceRecord[] = []
  harness.system.observers.trace.subscribe((record) => records.push(record))
  act(harness)
  return records
}

describe('a trace record', () => {
  test('of a delivery has the time, sender, receiver, event, states, effects and cause', () => {
    const hello = send('far/b', { type: 'hello' })
    const [first, second] = captureTrace((harness) => harness.wait(5).perform('one/a', hello).wait(5))
    expect(first).toEqual({
      n: 3,
      at: 5,
      from: 'director/stage',
      to: 'one/a',
      machine: 'puppet',
      event: { type: 'do', effects: [hello] },
      before: 'running',
      after: 'running',
      effects: [hello],
      cause: 0,
    })
    expect(second).toMatchObject({ n: 4, at: 6, from: 'one/a', to: 'far/b', cause: 3, event: { type: 'hello' } })
  })

  test('of an actor start has the machine and input but no previous state', () => {
    const records = captureTrace((harness) => harness.perform('one/a', spawn('part/a', 'puppet', { size: 3 })))
    expect(records.map(({ event }) => event.type)).toEqual(['do', ACTOR_START_EVENT])
    expect(records[1]).toMatchObject({
      from: 'one/a',
      to: 'part/a',
      event: { machine: 'puppet', input: { size: 3 } },
      before: undefined,
      after: 'running',
      cause: 3,
    })
  })

  test('of a timer comes from the actor itself', () => {
    const records = captureTrace((harness) => harness.perform('one/a', setTimer('t', 5, { type: 'tick' })).wait(5))
    expect(records[1]).toMatchObject({ from: 'one/a', to: 'one/a', at: 5, cause: 3 })
  })

  test('of a crash has the exception but no next state', () => {
    const [crash] = captureTrace((harness) => harness.deliver('one/a', { type: 'fail' }), false)
    expect(crash).toMatchObject({ before: 'running', after: undefined, effects: [] })
    expect(crash?.crash).toMatch(/^Error: injected failure/)
  })

  test('references the delivered event without copying it', () => {
    const event = { type: 'hello' }
    const records = captureTrace((harness) => harness.deliver('one/a', event))
    expect(records[0]?.event).toBe(event)
  })
})
