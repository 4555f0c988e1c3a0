/** The schemas of the options of the fault searches, which models and `scenarioTest` take too. */

import * as v from 'valibot'
import { nameSchema } from '#actor-model/options/faults'
import { describeExceededLimit, LIMITS } from '#actor-model/options/limits'
import { durationSchema, positiveMillisecondsSchema } from '#actor-model/options/parse'
import { listOf, oneOf, wholeNumber } from '#base/schema'
import { listFaultKinds } from '#on-demand/runtime/faults/kinds'
import { runOptionsSchema } from '../engine/run-options.ts'

const TOO_MANY_SEEDS_MESSAGE = describeExceededLimit(LIMITS.seeds, 'Use fewer seeds.')

export const EMPTY_FAULT_KINDS_MESSAGE =
  "must not be empty. List some kinds, or use faults: 'none' to run without faults."

const createFaultKindsSchema = () =>
  v.pipe(
    listOf(oneOf([...listFaultKinds(), 'all', 'pods'])),
    v.check((kinds) => kinds.length > 0, EMPTY_FAULT_KINDS_MESSAGE),
  )

export const checkScenarioEntries = {
  ...runOptionsSchema.entries,
  budget: v.optional(wholeNumber(0)),
  seeds: v.optional(v.pipe(wholeNumber(1), v.maxValue(LIMITS.seeds.max, TOO_MANY_SEEDS_MESSAGE))),
  seed: v.optional(wholeNumber(0)),
  faults: v.optional(
    v.lazy((input) => (Array.isArray(input) ? createFaultKindsSchema() : oneOf(['all', 'default', 'none', 'pods']))),
  ),
  every: v.optional(durationSchema),
  until: v.optional(durationSchema),
}

/** The options that only a systematic search has. */
export const systematicEntries = {
  controllers: v.optional(v.pipe(listOf(nameSchema), v.minLength(1, 'must not be empty'))),
  depth: v.optional(v.picklist([1, 2]), 2),
  faultDuration: v.optional(positiveMillisecondsSchema, '30s'),
  compareFinalState: v.optional(v.boolean(), true),
  ignoredFields: v.optional(v.array(v.string())),
}
