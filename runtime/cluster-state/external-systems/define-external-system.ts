import * as v from 'valibot'
import { rejectExtraArguments } from '#actor-model/options/arguments'
import { toMilliseconds } from '#actor-model/options/duration'
import { durationSchema, parseOptions } from '#actor-model/options/parse'
import { closedObject, functionSchema, mapOf, stringOf } from '#base/schema'
import { copyData } from './copy-data.ts'
import { createExternalSystemMachine } from './machine.ts'
import type { ExternalCalls, ExternalSystem, ExternalSystemOptions } from './types.ts'

const optionsSchema = closedObject({
  name: stringOf('a lowercase name such as "storage"', (name) => /^[a-z][a-z0-9-]*$/.test(name)),
  state: v.unknown(),
  calls: v.pipe(
    mapOf(functionSchema<() => unknown>()),
    v.check((calls) => Object.keys(calls).length > 0, 'must have at least one call'),
  ),
  latency: v.optional(durationSchema, '100ms'),
})

/**
 * Defines a system outside Kubernetes, such as a cloud API, for the `externalSystems` option of a cluster. A controller
 * calls it through `external` in `reconcile` or `fromClient`. See docs/guides/external-systems.md.
 *
 * @throws {UsageError} When an option is unknown or invalid, or the state is not JSON data.
 * @example
 * const storage = defineExternalSystem({
 *   name: 'storage',
 *   state: { buckets: [] as string[] },
 *   calls: { create: (state, name: string) => ({ state: { buckets: [...state.buckets, name] }, result: name }) },
 * })
 */
export function defineExternalSystem<State, Calls extends ExternalCalls<State>>(
  options: ExternalSystemOptions<State, Calls>,
): ExternalSystem<State, Calls> {
  rejectExtraArguments('defineExternalSystem(options)', arguments)
  const { name, calls, latency } = parseOptions(optionsSchema, options, 'defineExternalSystem')
  const initialState = copyData(options.state, 'defineExternalSystem: state')
  const machine = createExternalSystemMachine({ name, initialState, calls, latencyMs: toMilliseconds(latency) })
  return { name, initialState, calls: options.calls, machine }
}
