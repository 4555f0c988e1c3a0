/** Traverses the model of every built-in machine. If no run starts a new one, extend machines/simulator/testing/graph/runs. */

import type { AnyStateMachine } from 'xstate'
import { builtInMachines } from '#machines/catalogue'
import { createMachineModel } from '#machines/testing'
import { assertPathsReplay } from '../support/model-paths.ts'
import type { SoakTotals } from './outcome.ts'

export function checkMachineModels(totals: SoakTotals, machines: readonly AnyStateMachine[]): void {
  let [reached, total] = [0, 0]
  for (const machine of machines) {
    try {
      const model = createMachineModel(machine)
      assertPathsReplay(model)
      reached += model.coverage.states.reached
      total += model.coverage.states.total
      totals.passed++
    } catch (error) {
      totals.failed++
      console.log(`FAIL: model of ${machine.id}: ${String(error)}`)
    }
  }
  // The required share applies to all machines together, and says nothing about a sample.
  if (machines.length < builtInMachines.length) return
  totals[reached >= 0.8 * total ? 'passed' : 'failed']++
  console.log(`the models of ${builtInMachines.length} machines reach ${reached} of ${total} states (required: 80%)`)
}
