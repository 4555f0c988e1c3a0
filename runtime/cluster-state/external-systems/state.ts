/** Reads the external systems of a cluster. Their state can be read during an outage too. */

import { UsageError } from '#actor-model/options/usage-error'
import { toExternalSystemAddress } from '#protocol/external-system'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import { createSystemResolver } from '#runtime/actor-system/handles/reads'
import type { ResolvedClusterOptions } from '../options/options.ts'
import { copyData } from './copy-data.ts'
import { STATE_DISK_KEY } from './machine.ts'
import type { ExternalSystem } from './types.ts'

const findDisk = (system: ActorSystem, name: string) => system.internals.disks.get(toExternalSystemAddress(name))

/**
 * Systems are identified by name, because a module that defines one may be loaded more than once.
 *
 * @throws {UsageError} When the cluster does not have the system.
 */
export function requireExternalSystem(names: readonly string[], external: ExternalSystem<unknown, unknown>): void {
  assertExternalSystem(external)
  if (!names.includes(external.name)) throw new UsageError(describeMissingSystem(external.name))
}

/** @throws {UsageError} When the argument of `external` is no external system. */
export function assertExternalSystem(external: ExternalSystem<unknown, unknown>): void {
  if (typeof external?.calls !== 'object') throw new UsageError('external takes the result of defineExternalSystem')
}

export const describeMissingSystem = (name: string): string =>
  `the cluster has no external system "${name}"; add it to the externalSystems option`

/** Returns a copy of the present state. */
export function readExternalState(
  system: ActorSystem,
  { externalSystems }: ResolvedClusterOptions,
  name: string,
): unknown {
  const stored = findDisk(system, name)?.written.get(STATE_DISK_KEY)
  const initialState = externalSystems.find((each) => each.name === name)?.initialState
  return copyData(stored === undefined ? initialState : stored, 'state')
}

/** Returns the number of calls that have changed a state. */
export function countExternalChanges(system: ActorSystem, { externalSystems }: ResolvedClusterOptions): number {
  let count = 0
  for (const { name } of externalSystems) count += findDisk(system, name)?.writeCount ?? 0
  return count
}

/** Returns the result of `cluster.external`, which follows a fork while that is under test. */
export function createExternalView<State>(
  system: ActorSystem,
  options: ResolvedClusterOptions,
  external: ExternalSystem<State, unknown>,
): { readonly state: State } {
  const getSystem = createSystemResolver(system)
  const names = options.externalSystems.map(({ name }) => name)
  requireExternalSystem(names, external)
  return {
    get state() {
      return readExternalState(getSystem(), options, external.name) as State
    },
  }
}
