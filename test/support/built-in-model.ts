import assert from 'node:assert/strict'
import type { AnyStateMachine } from 'xstate'
import type { MachineModel } from '#machines/testing'
import { assertPathsReplay } from './model-paths.ts'

/** The volume expander has the statechart that all simple reconcilers share, but only ever records an Event. */
const UNREACHABLE_STATES: Readonly<Record<string, readonly string[]>> = { 'expanding-claim': ['writing'] }

/** Checks that a default model reaches every reachable state on paths that replay. */
export function assertBuiltInModel(model: MachineModel<AnyStateMachine>): void {
  const message = `the unreached states of ${model.logic.id}: ${JSON.stringify(model.unreachedReasons)}`
  assert.deepEqual(model.coverage.states.unreached, UNREACHABLE_STATES[model.logic.id] ?? [], message)
  assert.deepEqual(model.errors, [])
  assertPathsReplay(model)
}
