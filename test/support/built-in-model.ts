import assert from 'node:assert/strict'
import type { AnyStateMachine } from 'xstate'
import type { MachineModel } from '#runtime/public-api/testing'
import { assertPathsReplay } from './model-paths.ts'

/** The volume expander has the statechart that all simple reconcilers share, but only ever records an Event. */
const UNREACHABLE_STATES: Readonly<Record<string, readonly string[]>> = { 'expanding-claim': ['writing'] }

/** Checks that a default model reaches every state that its machine can enter. */
export function assertStatesReached({ logic, coverage, unreachedReasons }: MachineModel<AnyStateMachine>): void {
  const message =
    `The model of ${logic.id} does not reach these states: ${JSON.stringify(unreachedReasons)}. ` +
    'Extend the sample runs in runtime/testing/graph/runs, or correct UNREACHABLE_STATES in ' +
    'test/support/built-in-model.ts.'
  assert.deepEqual(coverage.states.unreached, UNREACHABLE_STATES[logic.id] ?? [], message)
}

/** Checks that a default model reaches every reachable state on paths that replay. */
export function assertBuiltInModel(model: MachineModel<AnyStateMachine>): void {
  assertStatesReached(model)
  assert.deepEqual(model.errors, [])
  assertPathsReplay(model)
}
