/** Checks a copy of a built-in machine that `machine.provide` has made. */
import type { AnyStateMachine } from 'xstate'
import { findSimilarName } from '#actor-model/base/nearest'
import { UsageError } from '#actor-model/options/usage-error'
import { builtInMachines } from '#machines/catalogue'

/**
 * XState ignores an implementation with a misspelled name, so a test would pass with the unchanged machine.
 *
 * @throws {UsageError} When a variant of a built-in machine has a guard, action or delay that the original lacks.
 */
export function assertKnownImplementations(variant: AnyStateMachine): void {
  const original = builtInMachines.find(({ id }) => id === variant.id)
  if (original === undefined || original.config !== variant.config) return
  for (const kind of ['guard', 'action', 'delay'] as const) {
    const names = Object.keys(original.implementations[`${kind}s`])
    const unknown = Object.keys(variant.implementations[`${kind}s`]).find((name) => !names.includes(name))
    if (unknown === undefined) continue
    const nearest = names.find((name) => name.includes(unknown)) ?? findSimilarName(unknown, names)
    const choices = names.length === 0 ? `it has no named ${kind}s` : `choose from ${names.join(', ')}`
    const advice = nearest === undefined ? choices : `did you mean "${nearest}"?`
    throw new UsageError(`provide: the machine ${variant.id} has no ${kind} "${unknown}"; ${advice}`)
  }
}
