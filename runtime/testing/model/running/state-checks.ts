/** Looks up what a model-based test checks in a snapshot. Its paths return to the same snapshots many times. */

import type { AnyMachineSnapshot } from 'xstate'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { withCheckedMatches } from '#runtime/actor-system/handles/checked-matches'
import type { WaitOptions } from '#runtime/cluster/waits/waiting'
import { NO_CHECK, type ParsedModelTest } from '../options/test-options.ts'
import { listActiveKeys } from '../paths/path.ts'

/** An entry of a test's `states`, with its key and the test's default waiting options. */
export interface ActiveCondition {
  readonly key: string
  readonly condition: ParsedModelTest['states'][string]['condition']
  readonly wait: WaitOptions
}

export interface StateChecks {
  /** The functions of the model get copies, so that an assignment to the snapshot reaches no other step. */
  readonly snapshot: AnyMachineSnapshot
  readonly conditions: readonly ActiveCondition[]
  /** Whether a condition has the option `within` or `stableFor`. */
  readonly hasWaitOptions: boolean
  readonly assertions: readonly (readonly [string, ParsedModelTest['assertions'][string]])[]
}

/** A condition that is bound to a system and a snapshot. */
export interface StateCondition {
  /** The key in the test's `states`. */
  readonly key: string
  readonly isPlaceholder: boolean
  readonly evaluate: () => unknown
  readonly wait: WaitOptions
}

const getTable = /* @__PURE__ */ memoizeByIdentity((test: ParsedModelTest) =>
  memoizeByIdentity((snapshot: AnyMachineSnapshot) => computeStateChecks(test, snapshot)),
)

export const getStateChecks = (test: ParsedModelTest, snapshot: AnyMachineSnapshot): StateChecks =>
  getTable(test)(snapshot)

function computeStateChecks(test: ParsedModelTest, snapshot: AnyMachineSnapshot): StateChecks {
  const conditions = selectActive(test.states, snapshot).map(([key, { condition, within, stableFor }]) => ({
    key,
    condition,
    wait: { within: within ?? test.within, stableFor: stableFor ?? test.stableFor },
  }))
  const hasWaitOptions = conditions.some(({ wait }) => wait.within || wait.stableFor)
  return {
    snapshot: withCheckedMatches(snapshot),
    conditions,
    hasWaitOptions,
    assertions: selectActive(test.assertions, snapshot),
  }
}

/** Selects the entries of a test's `states` or `assertions` that apply in a snapshot. */
function selectActive<T>(table: Readonly<Record<string, T>>, snapshot: AnyMachineSnapshot): (readonly [string, T])[] {
  const keys = listActiveKeys(snapshot).filter((key) => Object.hasOwn(table, key))
  return keys.map((key) => [key, table[key] as T])
}

export function listConditions(test: ParsedModelTest, system: unknown, snapshot: AnyMachineSnapshot): StateCondition[] {
  const checks = getStateChecks(test, snapshot)
  const state = { ...checks.snapshot }
  return checks.conditions.map(({ key, condition, wait }) => ({
    key,
    isPlaceholder: condition === NO_CHECK,
    evaluate: () => condition(system, state),
    wait,
  }))
}
