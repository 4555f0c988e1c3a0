import { getShortestPaths } from '@xstate/graph'
import { expect, it } from 'vitest'
import { type AnyStateMachine, createActor, SimulatedClock } from 'xstate'
import { isMachine } from '#runtime/actor-system/engines/xstate/actor-kind'
import * as exported from '#runtime/public-api/machines'

const MISSING_INPUT = /input .* is missing.*createMachineModel.*cluster\.actor/
const machines = Object.values<unknown>(exported).filter(isMachine)

function getStartError(machine: AnyStateMachine): unknown {
  const actor = createActor(machine, { clock: new SimulatedClock() })
  actor.subscribe({ error: () => undefined })
  return actor.start().getSnapshot().error
}

it('every exported machine starts, or says that its input is missing', () => {
  const refusing = machines.filter((machine) => getStartError(machine) !== undefined)
  for (const machine of refusing) expect(String(getStartError(machine)), machine.id).toMatch(MISSING_INPUT)
  expect(machines.length - refusing.length).toBeGreaterThanOrEqual(146)
})

it.each<AnyStateMachine>([exported.kubeletMachine, exported.etcdMachine])(
  'a traversal of $id says so too',
  (machine) => {
    expect(String(getShortestPaths(machine)[0]?.state.error)).toMatch(MISSING_INPUT)
  },
)
