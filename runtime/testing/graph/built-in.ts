/** Tells the built-in machines from a user's own, without loading the simulator for the latter. */

import type { AnyStateMachine } from 'xstate'
import { isSimulatorLoaded } from '#base/simulator-presence'
import { findCatalogEntry, type MachineCatalogEntry } from '#on-demand/machines/catalogue'
import { isBuiltInMachine } from '#on-demand/runtime/cluster/create'
import { assertKnownImplementations } from '#on-demand/runtime/cluster/statecharts/machine-variant'

/** A variant from `machine.provide` does not count, because it may run the user's code. */
export const isUnchangedBuiltIn = (machine: AnyStateMachine): boolean =>
  isSimulatorLoaded() && isBuiltInMachine(machine)

/** Returns the entry of the built-in machine that `machine` is, or is a variant of. */
export const findBuiltInEntry = (machine: AnyStateMachine): MachineCatalogEntry | undefined =>
  isSimulatorLoaded() ? findCatalogEntry(machine) : undefined

/** @throws {UsageError} When a variant of a built-in machine has a guard, action or delay that the original lacks. */
export function assertValidVariant(machine: AnyStateMachine): void {
  if (isSimulatorLoaded()) assertKnownImplementations(machine)
}
