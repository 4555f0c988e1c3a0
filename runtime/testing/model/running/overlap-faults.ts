/**
 * Adapts a model's fault search to a path with overlapping events, such as `request → cancel (halfway)`. There, `cancel`
 * does not wait for the end of a fault that has struck the work of `request`.
 */

import { type Fault, getAnyTrigger } from '#on-demand/runtime/faults/kinds'
import { createRequirement, type RunResult, skipRun, type WarningInput } from '../../engine/verdict.ts'
import type { FaultSite } from '../../search/systematic/fault-points.ts'
import type { ParsedModelTest } from '../options/test-options.ts'
import { formatStepEvent, getPathKey, hasOverlap, type PlannedPath } from '../paths/path.ts'
import type { LoggedStep } from '../steps/step-log.ts'

/**
 * Returns the options with which a path is searched. A fault changes how far the first of two overlapping events gets,
 * and with it the objects that a correct system leaves behind. So a systematic search compares no final states there,
 * and omits `concurrent-write`, which has no other check.
 */
export function adaptToOverlap(test: ParsedModelTest, path: PlannedPath): ParsedModelTest {
  if (!test.systematic || !hasOverlap(path)) return test
  const adapted = { ...test, compareFinalState: false }
  if (!Array.isArray(test.faults)) return adapted
  const kinds = test.faults.filter((kind) => kind !== 'concurrent-write')
  return { ...adapted, faults: kinds.length > 0 ? kinds : 'none' }
}

/** The `skipReason` of a run that `judgeRefusal` has skipped. */
export const REFUSAL = 'an overlapping command was refused'

/**
 * Skips a run whose overlapping command was refused, because it has not checked the state after that command. A test
 * warns of a path on which that has happened in every run with faults, unless the path is skipped without faults too.
 */
export function judgeRefusal(result: RunResult, path: PlannedPath, steps: readonly LoggedStep[]): RunResult {
  const hasEndedEarly = result.failures.length + result.inconclusive.length > 0
  if (!hasOverlap(path) || hasEndedEarly) return result
  const isRefused = steps.at(-1)?.status === 'refused'
  const hasFault = result.faults.length > 0
  if (!isRefused && !hasFault) return result
  const problem = isRefused && hasFault ? describeRefusalUnderFaults(path) : undefined
  const requirement = createRequirement(`overlap under faults ${getPathKey(path)}`, problem, { seed: result.seed })
  const judged = { ...result, requirements: [...result.requirements, requirement] }
  return isRefused ? skipRun(judged, REFUSAL) : judged
}

function describeRefusalUnderFaults(path: PlannedPath): WarningInput {
  const events = path.slice(1).map(formatStepEvent).join(' → ')
  return {
    id: 'missed-state',
    property: `${events} under faults`,
    message: `The state after "${events}" was not checked in any run with faults.`,
    why: 'In each of those runs, the cluster refused a command of the last event, which it accepts without faults.',
    fix: 'let the action of that event cope with unfinished work, as `kubectl delete --ignore-not-found` does.',
  }
}

/** Whether a fault is aimed at a call of the step with this index, and lasts long enough for an event to fall into it. */
export const isLastingPoint = (fault: Fault, index: number): boolean =>
  fault.anchor?.action === index && fault.duration !== undefined && getAnyTrigger(fault) !== undefined

/**
 * Returns the sites of a path with overlapping events.
 *
 * @param own The sites of the path's own run. Those that another path has too are dropped later, by their key.
 * @param uninterrupted The sites of a run that ends before the `halfway` event. Its last step has made all of its calls,
 *   and their lasting faults are tried again for each event that can interrupt them.
 */
export function listOverlapSites(
  path: PlannedPath,
  own: readonly FaultSite[],
  uninterrupted: readonly FaultSite[],
): FaultSite[] {
  const index = path.findIndex(({ overlap }) => overlap === 'halfway') - 1
  const interrupted = uninterrupted.flatMap((site) => {
    const isKept = (_: unknown, i: number): boolean => isLastingPoint(site.faults[i] as Fault, index)
    const faults = site.faults.filter(isKept)
    if (faults.length === 0) return []
    const ranks = site.ranks && { ranks: site.ranks.filter(isKept) }
    return { ...site, ...ranks, faults, key: `${getPathKey(path)} ${site.key}` }
  })
  return [...interrupted, ...own].map((site) => ({ ...site, isOfOverlap: true }))
}
