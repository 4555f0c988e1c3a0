/**
 * Runs every machine three ways: with XState's transition function, compiled, and under `createActor`. States, contexts
 * and effects must match on event sequences recorded from a cluster and on random events.
 */

import { describe, expect, test } from 'vitest'
import type { AnyStateMachine, EventObject } from 'xstate'
import { machineCatalog } from '#machines/catalogue'
import { listStateNodes } from '#runtime/actor-system/statechart/coverage'
import { assertCompiledMatchesXState, type MachineSamples } from '#test/support/equivalence'
import { sampleRows } from '#test/support/soak'
import { recordMachineSamples } from './record-samples.ts'

const { samples, getDelivery } = recordMachineSamples()
const machines = machineCatalog.map(({ machine }) => machine)
/** Every machine takes a few walks, and these take enough to measure their coverage. */
const repeated = sampleRows(machines, 2)

test('the scenarios exercise every machine', () => {
  const unexercised = machines.map(({ id }) => id).filter((id) => samples.get(id) === undefined)
  expect(unexercised).toEqual([])
})

describe('interpreted, compiled and createActor runs agree', () => {
  for (const machine of machines) {
    test(machine.id, () => {
      const isRepeated = repeated.includes(machine)
      const machineSamples = samples.get(machine.id) as MachineSamples
      const events = [...machineSamples.events, ...listMalformedEvents(machine)]
      const { steps, covered } = assertCompiledMatchesXState(
        machine,
        { ...machineSamples, events },
        { walks: isRepeated ? 60 : 4, steps: 50, getDelivery },
      )
      expect(steps).toBeGreaterThan(isRepeated ? 50 : 0)
      if (!isRepeated) return
      // Covering under half of the states would mean that the samples are no longer representative.
      expect(covered.states.taken, covered.missing.join('\n')).toBeGreaterThan(covered.states.total / 2)
    })
  }
})

/** Events that are never sent without a payload, because the payload is used as a delay or an effect. */
const PAYLOAD_REQUIRED = new Set(['container.stop', 'call.finished'])

/** Lists each event type that the machine handles, without its payload, plus one unknown event. */
function listMalformedEvents(machine: AnyStateMachine): EventObject[] {
  const handledTypes = new Set(listStateNodes(machine).flatMap(({ transitions }) => [...transitions.keys()]))
  const bare = [...handledTypes].filter((type) => !type.startsWith('xstate.') && !PAYLOAD_REQUIRED.has(type))
  return [...bare, 'unknown.event'].map((type) => ({ type }))
}
