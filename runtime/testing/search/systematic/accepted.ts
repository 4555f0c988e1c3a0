/**
 * The option `accepted` of a systematic search, which tries faults at each API write of a test. It lists known problems
 * that do not fail the search, such as a Secret that is left over after a crash.
 *
 * An entry is matched against a `Harm`, which is one problem of a run: the violated property, the object and the
 * difference. A doubt is a sign that the system does not work even without faults, and can be accepted too.
 */

import * as v from 'valibot'
import { listOf, oneOf, stringOf } from '#actor-model/options/schema'
import { closedObject } from '#base/schema'
import { matchesWildcard } from '#base/wildcard'
import type { Fault } from '#runtime/faults/kinds'
import {
  createWarning,
  type Diagnostic,
  type Harm,
  type RunResult,
  type TestDiagnostics,
  type Warning,
} from '../../engine/verdict.ts'
import { getSystematicKind } from './fault-points.ts'
import { SYSTEMATIC_FAULT_KINDS, type SystematicFaultKind } from './writes.ts'

/**
 * An entry of the option `accepted`: a known problem that does not fail a fault search. It accepts each problem that
 * matches all of the given fields.
 */
export interface AcceptedFinding {
  /** The violated property, such as the name of a condition. */
  readonly property: string
  /** `Kind/namespace/name`. `*` matches any text. Default: any object. */
  readonly object?: string
  /** The accepted differences: `missing`, `unexpected` or a field path. `*` matches any text. Default: all. */
  readonly differences?: readonly string[]
  /** The run must have a fault of one of these kinds. Default: any kind. */
  readonly faults?: readonly SystematicFaultKind[]
  /** Why the problem is acceptable. */
  readonly reason: string
}

/** An accepted finding, with the number of runs in which it matched. */
export interface AcceptedFindingUse extends AcceptedFinding {
  readonly runs: number
}

export const acceptedFindingsSchema: v.GenericSchema<readonly AcceptedFinding[]> = listOf(
  closedObject({
    property: stringOf('the property that a failure prints'),
    object: v.exactOptional(stringOf('a pattern such as "Secret/shop/*"')),
    differences: v.exactOptional(listOf(stringOf('missing, unexpected or the path of a field'))),
    faults: v.exactOptional(listOf(oneOf(SYSTEMATIC_FAULT_KINDS))),
    reason: stringOf('the reason why the finding is accepted', (text) => text.trim() !== ''),
  }),
)

/** Whether an allowlist entry accepts a problem of a run in which the faults `fired` were injected. */
export function accepts(entry: AcceptedFinding, harm: Harm, fired: readonly Fault[]): boolean {
  const { property, object = '*', differences = ['*'], faults } = entry
  return (
    property === harm.property &&
    matchesWildcard(object, harm.object ?? '') &&
    differences.some((pattern) => matchesWildcard(pattern, harm.difference ?? '')) &&
    (faults?.some((kind) => fired.map(getSystematicKind).includes(kind)) ?? true)
  )
}

/** Adds `doubts` to the result of a run without faults, and takes out all diagnostics whose `harms` are accepted. */
export function addUnacceptedDoubts(result: RunResult, doubts: TestDiagnostics, entries: readonly AcceptedFinding[]) {
  const accepted: number[] = []
  const isOpen = (diagnostic: Diagnostic | undefined): boolean => {
    const index = entries.findIndex((entry) => diagnostic?.harms?.some((harm) => accepts(entry, harm, [])))
    if (index >= 0) accepted.push(index)
    return index < 0
  }
  const inconclusive = result.inconclusive.concat(doubts.inconclusive ?? []).filter(isOpen)
  const warnings = result.warnings.concat(doubts.warnings ?? []).filter(isOpen)
  // A requirement that one run has met is met for all.
  const requirements = result.requirements.map((each) => (isOpen(each.unmet?.diagnostic) ? each : { id: each.id }))
  return { result: { ...result, inconclusive, warnings, requirements }, accepted }
}

export const describeAcceptedFinding = ({ property, object, differences }: AcceptedFinding): string =>
  object === undefined ? property : `${object} (${differences?.join(', ') ?? property})`

interface FinishedSearch {
  readonly ok: boolean
  readonly coverage: {
    readonly runs: number
    readonly exhausted?: boolean
    readonly accepted?: readonly AcceptedFindingUse[]
  }
}

/**
 * Returns a warning for each accepted finding that did not occur in any search.
 *
 * @param options The search options. A search limited to some faults or controllers cannot prove an entry obsolete.
 */
export function warnOfUnusedAcceptedFindings(
  searches: readonly FinishedSearch[],
  options: { readonly faults?: unknown; readonly controllers?: unknown; readonly compareFinalState?: unknown },
): Warning[] {
  const lists = searches.map(({ coverage }) => coverage.accepted)
  // An interrupted search has not counted its matches.
  if (lists.includes(undefined)) return []
  const isNarrowed =
    Array.isArray(options.faults) || options.controllers !== undefined || options.compareFinalState === false
  const isWhole = !isNarrowed && searches.every(({ ok, coverage }) => ok && coverage.exhausted)
  const why = isWhole
    ? 'The problem that the entry accepts did not occur. If the entry stays, it will hide that problem when it returns.'
    : 'The search was partial, so the entry may still apply.'
  const fix = isWhole
    ? 'remove the entry if the problem is fixed.'
    : 'run the whole search before you remove the entry.'
  return (lists[0] ?? []).flatMap((entry, i) => {
    if (lists.some((list) => list?.[i]?.runs !== 0)) return []
    const property = `accepted[${i}]`
    const message = `The entry ${property} matches no finding: ${describeAcceptedFinding(entry)}.`
    return createWarning({ id: 'unused-entry', kind: 'name', property, message, why, fix })
  })
}
