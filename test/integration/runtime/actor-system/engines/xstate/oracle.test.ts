/** Compares generated trees of actors with XState's own `createActor`, and seeded runs with the exhaustive search. */
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { type AnyActorRef, createActor, type InspectionEvent } from 'xstate'
import { createSimulation, exploreStateSpace, MachineCrashedError } from '#runtime/public-api/runtime'
import { ActorTreeGenerator, describeTree } from '#test/support/actor-trees'
import { IS_SOAK } from '#test/support/soak'

const listSeeds = (count: number): number[] => Array.from({ length: IS_SOAK ? 25 * count : count }, (_, i) => i + 1)

beforeEach(() => {
  vi.useFakeTimers()
  // XState warns of each event for a stopped actor.
  vi.spyOn(console, 'warn').mockImplementation(() => undefined)
})
afterEach(() => {
  vi.useRealTimers()
  vi.restoreAllMocks()
})

/** Returns what a subscriber sees during four bursts of events, and the settled tree after each. */
function observe(
  seed: number,
  actor: Pick<AnyActorRef, 'send' | 'subscribe' | 'getSnapshot'>,
  advance: (ms: number) => void,
): object[] {
  const generator = new ActorTreeGenerator(seed, 0)
  advance(0)
  const seen = [describeTree(actor.getSnapshot())]
  actor.subscribe({ next: (snapshot) => seen.push(describeTree(snapshot)), error: () => undefined })
  for (const waitMs of [0, 10, 15, 100]) {
    for (const event of generator.createBurst()) actor.send(event)
    advance(waitMs)
    seen.push(describeTree(actor.getSnapshot()))
  }
  return seen
}

/**
 * Notices when a run in XState depends on the `systemId` of a child that never starts, or that its parent's first step
 * stops. XState frees that name late or never, which docs/reference/runtime.md lists as a difference.
 */
function watchSystemIds() {
  const found = new Set<unknown>()
  const started = new Set<unknown>()
  const initialized = new Set<unknown>()
  const inspect = (inspection: InspectionEvent): void => {
    const actor = inspection.actorRef as AnyActorRef
    if (inspection.type === '@xstate.event' && inspection.event.type === 'xstate.init') started.add(actor)
    if (inspection.type === '@xstate.snapshot') initialized.add(actor)
    const isInitialAction = inspection.type === '@xstate.action' && !initialized.has(actor)
    if (isInitialAction && inspection.action.type === 'xstate.stopChild') started.delete(inspection.action.params)
    if (inspection.type !== '@xstate.actor') return
    const { system } = actor
    const { get } = system
    // A new child collides with the actor that has its name.
    if (actor.sessionId !== inspection.rootId) return void get(actor.id)
    system.get = (name) => {
      found.add(get(name))
      return get(name)
    }
  }
  return { inspect, hasFoundUnstartedActor: () => [...found].some((actor) => actor && !started.has(actor)) }
}

test('generated trees settle as under createActor, and a subscriber sees the same trees', () => {
  const seeds = listSeeds(80)
  let crashes = 0
  let skipped = 0
  for (const seed of seeds) {
    const machine = new ActorTreeGenerator(seed, 12).createMachine(1 + (seed % 2))
    const { inspect, hasFoundUnstartedActor } = watchSystemIds()
    const real = createActor(machine, { systemId: 'root', inspect })
    real.subscribe({ error: () => undefined })
    const expected = observe(seed, real.start(), (ms) => vi.advanceTimersByTime(ms))
    vi.clearAllTimers()
    const simulation = createSimulation({ seed })
    const simulate = () => observe(seed, simulation.spawn(machine, { systemId: 'root' }), (ms) => simulation.run(ms))
    const { status, error } = real.getSnapshot()
    if (hasFoundUnstartedActor()) skipped++
    else if (status === 'error') {
      crashes++
      expect(simulate, `seed ${seed}`).toThrow((error as Error).message)
    } else expect(simulate(), `seed ${seed}`).toEqual(expected)
  }
  expect(skipped).toBeLessThan(seeds.length / 5)
  expect(crashes).toBeLessThan(seeds.length / 5)
})

test('under any seed, a run reaches only states that the exhaustive search finds', () => {
  const trees = listSeeds(8)
  let searched = 0
  for (const tree of trees) {
    const generator = new ActorTreeGenerator(tree, 3)
    const machine = generator.createMachine(1)
    const burst = [...generator.createBurst(), ...generator.createBurst()]
    const start = (seed: number) => {
      const simulation = createSimulation({ seed })
      const actor = simulation.spawn(machine, { systemId: 'root' })
      for (const event of burst) actor.send(event)
      return { simulation, describe: () => JSON.stringify(describeTree(actor.getSnapshot())) }
    }
    const found = new Set<string>()
    try {
      const { simulation, describe } = start(0)
      if (!exploreStateSpace(simulation, { limit: 1_000, always: { noted: () => found.add(describe()).size > 0 } }).ok)
        continue
    } catch (error) {
      if (error instanceof MachineCrashedError) continue
      throw error
    }
    searched++
    for (let seed = 1; seed <= 5; seed++) {
      const { simulation, describe } = start(seed)
      while (simulation.system.step())
        expect(found.has(describe()), `tree ${tree}, seed ${seed}: ${describe()}`).toBe(true)
    }
  }
  expect(searched).toBeGreaterThan(trees.length / 2)
}, 600_000)
