/** Compares the states of generated models with those that XState reaches on a simulated clock. */
import { getShortestPaths } from '@xstate/graph'
import { expect, test } from 'vitest'
import { type AnyStateMachine, createActor, createMachine } from 'xstate'
import { deriveRandom } from '#actor-model/base/random'
import { createMachineModel } from '#runtime/public-api/testing'
import { IS_SOAK } from '#test/support/soak'

/** The delays are multiples of three ticks, so that events can fall between deadlines in any order. */
const DELAYS = [3, 3, 6, 9, 12]

function generateMachine(seed: number): AnyStateMachine {
  let draws = 0
  const pick = <T>(items: readonly T[]): T => items[deriveRandom(seed, draws++) % items.length] as T
  const createState = (next: string) => ({
    ...(pick([true, true, true, false]) && { after: { [pick(DELAYS)]: { target: next, reenter: true } } }),
    ...(pick([true, false, false, false]) && { on: { go: { target: pick(['a', 'b', 'c']), reenter: true } } }),
  })
  const createRegion = () => ({
    initial: 'a',
    ...(pick([true, false, false, false]) && { after: { [pick(DELAYS)]: '.c' } }),
    states: { a: createState('b'), b: createState(pick(['a', 'c', 'c'])), c: {} },
  })
  return createMachine({ type: 'parallel', states: { left: createRegion(), right: createRegion() } })
}

/** Performs ticks and events under `createActor`, and returns a key for the state and the remaining delays. */
function perform(machine: AnyStateMachine, moves: readonly string[], seen: Set<string>): string {
  type Timer = { ticks: number; fire(): void }
  const timers = new Set<Timer>()
  const clock = {
    setTimeout: (fire: () => void, ticks: number) => [...timers.add({ ticks, fire })].at(-1),
    clearTimeout: (timer: Timer) => timers.delete(timer),
  }
  const actor = createActor(machine, { clock })
  actor.subscribe(({ value }) => seen.add(JSON.stringify(value)))
  actor.start()
  for (const type of moves) {
    if (type === 'tick') for (const timer of timers) timer.ticks--
    else actor.send({ type })
    for (const timer of timers) if (timer.ticks === 0 && timers.delete(timer)) timer.fire()
  }
  const ids = Object.values(actor.system.getSnapshot()._scheduledEvents).map(({ id }) => id)
  return JSON.stringify([actor.getSnapshot().value, ids, [...timers].map(({ ticks }) => ticks)])
}

function listRealStates(machine: AnyStateMachine): string[] {
  const seen = new Set<string>()
  const runs = new Map<string, string[]>([[perform(machine, [], seen), []]])
  for (const moves of runs.values())
    for (const move of ['tick', 'go']) {
      const key = perform(machine, [...moves, move], seen)
      if (!runs.has(key)) runs.set(key, [...moves, move])
    }
  return [...seen].sort()
}

test('a model loses no state, and has no impossible one unless it says that it gave up', () => {
  const count = IS_SOAK ? 500 : 100
  let abandoned = 0
  for (let seed = 1; seed <= count; seed++) {
    const machine = generateMachine(seed)
    const { logic, options, complete, assumptions } = createMachineModel(machine)
    const format = (value: unknown) => JSON.stringify(value, ['left', 'right'])
    const states = new Set(getShortestPaths(logic, options).map(({ state }) => format(state.value)))
    const real = new Set(listRealStates(machine).map((text) => format(JSON.parse(text))))
    expect(complete).toBe(true)
    expect(
      [...real].filter((state) => !states.has(state)),
      `lost with seed ${seed}`,
    ).toEqual([])
    if (assumptions.length > 0) abandoned++
    else expect(states, `seed ${seed}`).toEqual(real)
  }
  expect(abandoned).toBeLessThan(count / 10)
})
