/** Traverses the model of every built-in machine. If one lacks a state, extend runtime/testing/graph/runs. */

import type { AnyStateMachine } from 'xstate'
import { createMachineModel } from '#runtime/public-api/testing'
import { assertBuiltInModel } from '../support/built-in-model.ts'
import type { SoakTotals } from './outcome.ts'

export function checkMachineModels(totals: SoakTotals, machines: readonly AnyStateMachine[]): void {
  for (const machine of machines) {
    try {
      assertBuiltInModel(createMachineModel(machine))
      totals.passed++
    } catch (error) {
      totals.failed++
      console.log(`FAIL: model of ${machine.id}: ${String(error)}`)
    }
  }
}
