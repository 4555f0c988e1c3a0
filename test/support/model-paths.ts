import assert from 'node:assert/strict'
import { getShortestPaths } from '@xstate/graph'
import type { AnyStateMachine } from 'xstate'
import type { MachineModel } from '#runtime/public-api/testing'

/** Checks that the paths from `@xstate/graph` replay on the unmodified machine and cover what the model reports. */
export function assertPathsReplay({
  logic,
  options,
  coverage,
  getCoverage,
  replay,
}: MachineModel<AnyStateMachine>): void {
  const paths = getShortestPaths(logic, options).filter(({ state }) => options.events(state).length === 0)
  assert.deepEqual(getCoverage(paths), coverage)
  for (const path of paths) assert.deepEqual(replay(path).value, path.state.value)
}
