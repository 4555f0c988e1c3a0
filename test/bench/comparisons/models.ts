/** Tests the same systems in memory with this package, with fast-check and with XState's `createTestModel`. */
import assert from 'node:assert/strict'
import type { Command } from 'fast-check'
import { measureCpu } from '../usage.ts'

interface Door {
  isOpen: boolean
}

/** The default walks of a model take about 5,000 steps, and so do fast-check's 100 runs of up to 100 commands. */
const MIN_DOOR_STEPS = 4_000
const MAX_COMMANDS = 100

export async function measureDoorModels(count: number): Promise<number> {
  const { runModel } = await import('kube-orrery/testing')
  const { createMachine } = await import('xstate')
  let steps = 0
  const moveDoor = (isOpen: boolean) => (door: Door) => {
    steps++
    door.isOpen = isOpen
  }
  return measureCpu(async () => {
    for (let i = 0; i < count; i++) {
      const states = { shut: { on: { open: 'ajar' } }, ajar: { on: { close: 'shut' } } }
      const verdict = await runModel({
        machine: createMachine({ id: `door-${i}`, initial: 'shut', states }),
        setup: (): Door => ({ isOpen: false }),
        events: { open: moveDoor(true), close: moveDoor(false) },
        states: { shut: (door) => !door.isOpen, ajar: (door) => door.isOpen },
      })
      assert.equal(verdict.status, 'passed')
    }
    assert.ok(steps >= count * MIN_DOOR_STEPS, `only ${steps} steps ran`)
  })
}

export async function measureDoorProperties(count: number): Promise<number> {
  const fc = await import('fast-check')
  let steps = 0
  const moveDoor = (isOpen: boolean): Command<Door, Door> => ({
    check: () => true,
    run(model, door) {
      steps++
      model.isOpen = isOpen
      door.isOpen = isOpen
      assert.equal(door.isOpen, model.isOpen)
    },
  })
  const setup = () => ({ model: { isOpen: false }, real: { isOpen: false } })
  return measureCpu(async () => {
    for (let seed = 0; seed < count; seed++) {
      const moves = [fc.constant(moveDoor(true)), fc.constant(moveDoor(false))]
      const walks = fc.commands(moves, { maxCommands: MAX_COMMANDS, size: 'max' })
      const property = fc.property(walks, (walk) => fc.modelRun(setup, walk))
      await fc.assert(property, { seed })
    }
    assert.ok(steps >= count * MIN_DOOR_STEPS, `only ${steps} steps ran`)
  })
}

/** A dial that turns by one or by seven positions, or goes back to the first. Each position is a state. */
async function createDialMachine(size: number) {
  const { createMachine } = await import('xstate')
  const toName = (position: number): string => `at${position % size}`
  const states = Array.from({ length: size }, (_, i) => {
    const on = { next: toName(i + 1), skip: toName(i + 7), reset: toName(0) }
    return [toName(i), { on }] as const
  })
  return createMachine({ id: 'dial', initial: toName(0), states: Object.fromEntries(states) })
}

class Dial {
  position = 0
  readonly size: number

  constructor(size: number) {
    this.size = size
  }

  turn(by: number): void {
    this.position = (this.position + by) % this.size
  }

  isAt(state: unknown): boolean {
    return state === `at${this.position}`
  }
}

const DIAL_MOVES = {
  next: (dial: Dial) => dial.turn(1),
  skip: (dial: Dial) => dial.turn(7),
  reset: (dial: Dial) => dial.turn(-dial.position),
}

/** The default paths take every transition. */
export async function measureDialModel(size: number): Promise<number> {
  const { runModel } = await import('kube-orrery/testing')
  const machine = await createDialMachine(size)
  return measureCpu(async () => {
    const verdict = await runModel({
      machine,
      setup: () => new Dial(size),
      events: DIAL_MOVES,
      states: { '*': (dial, { value }) => dial.isAt(value) },
    })
    assert.equal(verdict.status, 'passed')
  })
}

/** XState's paths end in every state, but do not take every transition. */
export async function measureDialTestModel(size: number): Promise<number> {
  const { createTestModel } = await import('xstate/graph')
  const machine = await createDialMachine(size)
  const reached = new Set<number>()
  return measureCpu(async () => {
    for (const path of createTestModel(machine).getShortestPaths({ allowDuplicatePaths: true })) {
      const dial = new Dial(size)
      const events = Object.fromEntries(Object.entries(DIAL_MOVES).map(([type, move]) => [type, () => move(dial)]))
      await path.test({ events, states: { '*': ({ value }) => assert.ok(dial.isAt(value)) } })
      reached.add(dial.position)
    }
    assert.equal(reached.size, size)
  })
}
