import { describe, expect, test } from 'vitest'
import {
  createCompiledLogic,
  createEventTypeMatcher,
  createInterpretedLogic,
} from '#runtime/actor-system/engines/logic'
import { leaseContenderMachine } from '#test/support/systems/lease'
import { puppetMachine, throwOnStartMachine } from '#test/support/systems/runtime-harness'

describe.each([
  ['stepped by XState', createInterpretedLogic],
  ['compiled', createCompiledLogic],
])('machine logic, %s', (_, createLogic) => {
  const logic = createLogic(leaseContenderMachine)

  test('start and step return snapshots and effects', () => {
    const initial = logic.start({})
    expect([initial.snapshot.value, initial.snapshot.status]).toEqual(['acquiring', 'active'])
    expect(initial.effects.map(({ do: kind }) => kind)).toEqual(['call'])
    const leading = logic.step(initial.snapshot, { type: 'lease.response', granted: true } as never)
    expect(leading.snapshot.value).toBe('leading')
    expect(leading.effects).toMatchObject([{ do: 'setTimer', afterMs: 5_000 }])
    expect(initial.snapshot.value).toBe('acquiring')
  })

  test('reports which event types the machine handles', () => {
    expect(['lease.response', 'lease.acquire', 'send.refused'].map(logic.handles)).toEqual([true, false, false])
    expect(createLogic(puppetMachine).handles('send.refused')).toBe(true)
  })

  test('has the id of its machine', () => {
    expect([logic.id, logic.machine]).toEqual(['contender', leaseContenderMachine])
  })

  test('propagates exceptions from the machine', () => {
    expect(() => createLogic(throwOnStartMachine).start({})).toThrow('startup failed')
  })
})

test('timer events count as handled event types', () => {
  expect(createEventTypeMatcher(leaseContenderMachine)('xstate.after.retry period.contender.waiting')).toBe(true)
})
