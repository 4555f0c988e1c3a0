/**
 * Tells the mutants that are bugs from those that behave as the original does, such as one that changes a field which
 * is overwritten before it is read. The search compares the two systems directly, and uses none of the measured tools.
 */
import { deriveRandom } from '#actor-model/contract'
import type { CreateSystem } from './mutate.ts'
import { advance, type Command, listWaitsMs, type Specification, type System } from './specification.ts'

const WALKS = 4_000
const STEPS_PER_WALK = 60
/** Each walk weighs the steps anew, so that some walks repeat one step many times. */
const MAX_WEIGHT = { command: 8, wait: 3 }

/** A command, or the milliseconds that pass. */
type Step = Command | number

const walksBySpecification = new Map<Specification, readonly Step[][]>()

/** Whether a long random search finds no difference between the two systems. */
export function isEquivalent(specification: Specification, original: CreateSystem, mutant: CreateSystem): boolean {
  const walks = walksBySpecification.get(specification) ?? generateWalks(specification)
  walksBySpecification.set(specification, walks)
  return walks.every((walk) => record(specification, original(), walk) === record(specification, mutant(), walk))
}

/** Returns all that a test could see during a walk, as text. */
function record(specification: Specification, system: System, walk: readonly Step[]): string {
  try {
    const seen = [specification.observe(system)]
    for (const step of walk) {
      if (typeof step === 'number') advance(system, step)
      else seen.push(specification.send(system, step))
      seen.push(specification.observe(system))
    }
    return JSON.stringify(seen)
  } catch (error) {
    return String(error)
  }
}

function generateWalks(specification: Specification): Step[][] {
  let draws = 0
  const drawFraction = (): number => (deriveRandom(1, 'equivalence', draws++) % 1_000_000) / 1_000_000
  const waitsMs = specification.delaysMs.length > 0 ? [...listWaitsMs(specification), 1] : []
  return Array.from({ length: WALKS }, () => {
    const weighted = [...specification.commands, ...waitsMs].flatMap((step) => {
      const maxWeight = typeof step === 'number' ? MAX_WEIGHT.wait : MAX_WEIGHT.command
      return Array.from({ length: Math.floor(drawFraction() ** 2 * maxWeight) }, () => step)
    })
    const drawStep = (): Step[] => weighted.slice(Math.floor(drawFraction() * weighted.length)).slice(0, 1)
    return Array.from({ length: STEPS_PER_WALK }, drawStep).flat()
  })
}
