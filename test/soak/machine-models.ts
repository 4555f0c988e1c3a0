/** Traverses the model of every built-in machine. If one lacks a state, extend machines/simulator/testing/graph/runs. */

import type { AnyStateMachine } from 'xstate'
import { createMachineModel } from '#machines/testing'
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
