/**
 * Decides which warnings make a test inconclusive. A check is *void* if it could not have failed, as `every(…)` over an
 * empty list cannot. The code that proves this raises its warning with `isVoid: true`.
 *
 * `judge` first calls `selectVoidWarnings`, because a check that could fail in one run of a test is not void. It then
 * replaces each of those warnings with `toVoidReason`, unless the user has given its ID a level.
 */

import { groupBy } from '#actor-model/base/collections'
import type { DiagnosticFields } from '#runtime/actor-system/simulation/verdict'
import { parseWarningId, type WarningId, type WarningLevels } from '#runtime/cluster/config/warnings'

/** The parts of a warning from which `toVoidReason` builds a reason for an inconclusive verdict. */
export interface VoidProof {
  readonly why: string
  readonly fix: string
  /** The further lines of the warning, such as what a condition has read. */
  readonly evidence: readonly string[]
}

interface Finding extends DiagnosticFields {
  readonly id?: WarningId
  readonly voidProof?: VoidProof | undefined
}

/** The fields of a `RunResult` that show which of the run's checks were void. */
interface RunFindings<W extends Finding> {
  readonly warnings: readonly W[]
  readonly requirements: readonly {
    readonly id: string
    readonly unmet?:
      | { readonly outcome: 'failed' | 'inconclusive' }
      | { readonly outcome: 'warning'; readonly diagnostic: W }
  }[]
  readonly checkedProperties?: readonly string[]
  readonly skipReason?: string
}

/** Identifies a check across runs. The object is left out, because a pod has another name with each seed. */
export const getCheckKey = ({ id, property }: Finding): string => JSON.stringify([id, property])

const isVoid = (warning: Finding | undefined): boolean => warning?.voidProof !== undefined

/** Returns one warning for each check that was void in all the runs that have made it. */
export function selectVoidWarnings<W extends Finding>(results: readonly RunFindings<W>[]): W[] {
  const runs = results.filter(({ skipReason }) => skipReason === undefined)
  const suspects = runs.flatMap(({ warnings }) => warnings.filter(isVoid))
  const warned = groupBy(suspects, getCheckKey)
    .map(([first]) => first)
    .filter((warning) => isRaisedByEachRun(warning, runs))
  const requirements = runs.flatMap((run) => run.requirements)
  const required = groupBy(requirements, ({ id }) => id).flatMap((group) => {
    const warnings = group.flatMap(({ unmet }) => (unmet?.outcome === 'warning' ? [unmet.diagnostic] : []))
    return warnings.length === group.length && warnings.every(isVoid) ? warnings.slice(0, 1) : []
  })
  return [...warned, ...required]
}

/**
 * The paths of a model check different conditions, and a path without the check says nothing about it. If no run lists
 * the check, it is unknown which of them have made it, so they all count.
 */
function isRaisedByEachRun(warning: Finding, runs: readonly RunFindings<Finding>[]): boolean {
  const key = getCheckKey(warning)
  const listRunsWith = (name = '') => runs.filter(({ checkedProperties }) => checkedProperties?.includes(name))
  const counted = [warning.id, warning.property].map(listRunsWith).find(({ length }) => length > 0) ?? runs
  return counted.every(({ warnings }) => warnings.some((each) => isVoid(each) && getCheckKey(each) === key))
}

/** Whether a warning makes its test inconclusive. Any level that the user has given it, even `'warn'`, applies instead. */
export function voidsPass(warning: Finding & { readonly id: WarningId }, levels: WarningLevels | undefined): boolean {
  const keys = [warning.id, parseWarningId(warning.id).name, '*'] as (keyof WarningLevels)[]
  return isVoid(warning) && keys.every((key) => levels?.[key] === undefined)
}

/** Returns the warning as an ordinary one, which leaves the status of its test alone. */
export function withoutVoidProof<W extends Finding>(warning: W): W {
  const { voidProof: _, ...ordinary } = warning
  return ordinary as W
}

/** Returns a reason whose message says which check was void and why, and whose first detail says what to write. */
export function toVoidReason<W extends Finding & { readonly id: WarningId }>(warning: W): W {
  const { why, fix, evidence } = warning.voidProof as VoidProof
  const optOut = `If the test is right as it is, set warnings: { '${parseWarningId(warning.id).name}': 'warn' }.`
  return {
    ...withoutVoidProof(warning),
    // A message that quotes an error may lack its full stop.
    message: `${warning.message.replace(/(?<![.?!])$/, '.')} ${why}`,
    details: [`Fix: ${fix}`, ...evidence, optOut],
  }
}
