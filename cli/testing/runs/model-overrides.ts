/** Applies the flags of `orrery test` to the options of a model test. */

import type { AnyStateMachine } from 'xstate'
import { mergeWarningLevels } from '#runtime/cluster/config/warnings'
import { type ModelTest, SYSTEMATIC_OPTIONS } from '#runtime/testing/model/options/test-options'

type Model = ModelTest<AnyStateMachine, unknown>

const RANDOM_FAULT_OPTIONS = ['seeds', 'every', 'until'] as const
const SEARCH_OPTIONS = ['faults', 'systematic', 'budget', ...RANDOM_FAULT_OPTIONS, ...SYSTEMATIC_OPTIONS] as const
const OVERRIDABLE_OPTIONS = [...SEARCH_OPTIONS, 'seed', 'within', 'stableFor', 'lookAhead'] as const

/** The options that the command line has set, and the `warnings` of the config file, as JSON data. */
export type ModelOverrides = {
  readonly [Name in (typeof OVERRIDABLE_OPTIONS)[number] | 'warnings']?: Model[Name] | undefined
}

/** Returns the fault search that options select, or undefined if they say nothing of faults. */
export function getSearchKind(options: ModelOverrides): 'none' | 'systematic' | 'random' | undefined {
  if (options.faults === 'none') return 'none'
  if (options.systematic) return 'systematic'
  return options.faults || RANDOM_FAULT_OPTIONS.some((name) => options[name] !== undefined) ? 'random' : undefined
}

/**
 * Applies command-line options to a model. If they select another kind of fault search (none, random or systematic),
 * the model's own search options are discarded.
 */
export function applyModelOverrides(model: Model, overrides: ModelOverrides = {}): Model {
  const options = { ...model, warnings: mergeWarningLevels(overrides.warnings, model.warnings) }
  let kind = getSearchKind(overrides)
  // Both searches have a budget, so it selects the default one only for a model that has none.
  if (overrides.budget !== undefined) kind ??= getSearchKind(model) ?? 'random'
  if (kind !== undefined && kind !== getSearchKind(model)) {
    for (const name of SEARCH_OPTIONS) delete options[name]
    if (model.paths !== 'random') delete options.seed
    if (kind === 'random') options.faults = 'default'
  }
  // Only known options are copied, because an untrusted recording must not replace the model's conditions.
  for (const name of OVERRIDABLE_OPTIONS) if (overrides[name] !== undefined) Reflect.set(options, name, overrides[name])
  return options
}
