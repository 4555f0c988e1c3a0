import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import type { AnyStateMachine } from 'xstate'
import { MODEL_COVERAGE_PAGE, renderModelCoverageRow } from '#cli/dev/generate/model-coverage'
import type { MachineModel } from '#machines/testing'
import { assertPathsReplay } from './model-paths.ts'

/** The volume expander has the statechart that all simple reconcilers share, but only ever records an Event. */
const UNREACHABLE_STATES: Readonly<Record<string, readonly string[]>> = { 'expanding-claim': ['writing'] }

/** Checks that a default model reaches every reachable state on paths that replay, and that the reference says so. */
export function assertBuiltInModel(model: MachineModel<AnyStateMachine>): void {
  const row = renderModelCoverageRow(model)
  assert.deepEqual(model.coverage.states.unreached, UNREACHABLE_STATES[model.logic.id] ?? [], row)
  assert.deepEqual(model.errors, [])
  assertPathsReplay(model)
  assert.ok(readFileSync(MODEL_COVERAGE_PAGE, 'utf8').includes(row), `run "npm run docs" to add ${row}`)
}
