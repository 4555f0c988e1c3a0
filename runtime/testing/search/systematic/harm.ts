/**
 * Reduces the failures of a run in a systematic fault search to their likely causes, and filters out those that the
 * option `accepted` allows. A `Harm` is one problem, such as a missing object or a field that differs from the
 * reference run, which had no faults. It has no generated names, so that it is equal in other runs.
 *
 * For example, if a Deployment that the controller writes is missing, only that Deployment is reported, and not its
 * missing pods. Start with `assessHarm`.
 */
import { listWorkloads } from '#runtime/cluster/waits/readiness'
import type { Diagnostic, Harm, RunResult } from '../../engine/verdict.ts'
import { getId, readStoredObjects } from '../normalized-state.ts'
import { type AcceptedFinding, accepts } from './accepted.ts'
import { getExtraObjectsProperty } from './extra-objects.ts'
import type { ObservedRun } from './observed-run.ts'
import { describeStuckResources, judgeReferenceRun, listReachedStates } from './reached-states.ts'
import { WriteHistory } from './write-history.ts'
import type { WriteObserver } from './writes.ts'

/** The writes of the failed run, and those of the run without faults. */
interface WriteHistories {
  readonly actual: WriteHistory
  readonly expected: WriteHistory
}

/**
 * Merges a run's failures into one, without the problems on the `accepted` allowlist. If none is left, nothing fails.
 *
 * @returns The new result, and the indexes of the entries that have matched.
 */
export function assessHarm(
  { result, observer, formatLog }: ObservedRun,
  reference: WriteObserver,
  entries: readonly AcceptedFinding[],
): { readonly result: RunResult; readonly accepted: readonly number[] } {
  const { failures, faults } = result
  if (failures.length === 0 || failures.some(({ kind }) => kind === 'internal')) return { result, accepted: [] }
  const actual = new WriteHistory(observer)
  const expected = new WriteHistory(reference)
  const all = failures.flatMap((failure) => sortByCause(listHarms(failure, actual), { actual, expected }))
  const causes = all.filter((harm) => !all.some((other) => isConsequenceOf(harm, other, { actual, expected })))
  const matches = (entry: AcceptedFinding, harm: Harm): boolean =>
    faults.length > 0 && accepts(entry, withoutWildcards(harm), faults)
  const accepted = entries.flatMap((entry, i) => (causes.some((harm) => matches(entry, harm)) ? i : []))
  const harms = causes.filter((harm) => !entries.some((entry) => matches(entry, harm)))
  const [root] = harms
  if (root === undefined) return { result: { ...result, failures: [] }, accepted }

  const remaining = failures.filter(({ property }) => harms.some((harm) => harm.property === property))
  const details = remaining.flatMap((failure, i) => {
    const differences = harms.filter(({ property }) => property === failure.property).map(({ message }) => message)
    return [...(i > 0 ? [failure.message] : []), ...replaceDifferences(failure, differences)]
  })
  details.unshift(...describeStuckResources(observer, reference))
  details.push(...questionReference(root, reference))
  if (formatLog !== undefined) {
    const harmful = actual.findHarmfulWrite(root, expected)
    if (faults.length > 0) details.push("The operator's writes:", ...actual.format(harmful))
    details.push(...formatLog(harmful?.atMs))
  }
  const first = remaining[0] as Diagnostic
  const object = first.harms === undefined ? first.object : root.object
  // A deletion before the fault does not explain why the object was not created again.
  const isNeverCreated = root.difference === 'missing' && actual.wasDeletedBeforeFault(root.object)
  // Nor does the rollout of a healthy workload explain why it differs.
  const isHealthy =
    root.difference !== undefined &&
    root.difference !== 'missing' &&
    listWorkloads(observer.finalCluster, object ?? '').some(({ problem }) => problem === undefined)
  const failure = {
    ...first,
    ...((isNeverCreated || isHealthy) && { explanation: undefined }),
    object,
    details,
    harms: harms.map(withoutWildcards),
  }
  return { result: { ...result, failures: [failure] }, accepted }
}

/** Returns a line for each reason to think that a difference is the fault of the run without faults. */
function questionReference({ object, difference }: Harm, reference: WriteObserver): readonly string[] {
  if (difference === undefined) return []
  const { inconclusive, warnings } = judgeReferenceRun(reference)
  const reasons = [...inconclusive, ...warnings].map(({ message }) => message)
  const remaining = [...readStoredObjects(reference.finalCluster).keys()].map(getId)
  const resources = listReachedStates(reference)
  const areAllDeleted = resources.length > 0 && !resources.some((each) => remaining.includes(each.object))
  if (difference === 'missing' && areAllDeleted) reasons.push(`it leaves ${object} behind after the deletion`)
  return reasons.map((reason) => `The run without faults may be the wrong one: ${reason}`)
}

function listHarms({ harms = [], property, object, message }: Diagnostic, history: WriteHistory): readonly Harm[] {
  const all = harms.length > 0 ? harms : [{ property, object, message }]
  return all.map((harm) => ({ ...harm, object: harm.object && history.maskGeneratedName(harm.object) }))
}

/** Returns the detail lines of a failure, with the lines about state differences replaced by `differences`. */
const replaceDifferences = ({ harms = [], details }: Diagnostic, differences: readonly string[]): readonly string[] =>
  harms.length === 0
    ? details
    : [...differences, ...details.filter((line) => !harms.some(({ message }) => message === line))]

/** Replaces `*` with `<random>`, because `*` would act as a wildcard if the user copied it into `accepted`. */
const withoutWildcards = (harm: Harm): Harm => ({
  ...harm,
  object: harm.object?.replaceAll('*', '<random>') ?? null,
  ...(harm.difference && { difference: harm.difference.replaceAll('*', '<random>') }),
})

const isWrittenByTestedController = ({ object }: Harm, { actual, expected }: WriteHistories): boolean =>
  [actual, expected].some((history) => history.listWrites(object).length > 0)

const isStatusDifference = ({ difference = '' }: Harm): boolean => /^status($|\.)/.test(difference)

/**
 * Whether `harm` is only a consequence of `cause`: either a dependent differs because its owner does, or the count of
 * created objects is too high because of a leaked object.
 */
function isConsequenceOf(harm: Harm, cause: Harm, histories: WriteHistories): boolean {
  const { actual, expected } = histories
  const { object } = harm
  if (cause.difference === undefined || isStatusDifference(cause)) return false
  if (object === null) {
    const creations = cause.difference === 'unexpected' ? actual.listWrites(cause.object) : []
    return creations.some(({ request }) => getExtraObjectsProperty(request.resource) === harm.property)
  }
  if (isWrittenByTestedController(harm, histories)) return false
  return [actual, expected].some((history) => {
    const owner = history.findWrittenOwner(object)
    return owner !== undefined && history.maskGeneratedName(owner) === cause.object
  })
}

/**
 * Sorts problems with the likely root cause first: objects that the controllers under test write, then their statuses,
 * then other objects. Within each group, wrong writes precede missing writes, each in chronological order.
 */
function sortByCause(harms: readonly Harm[], histories: WriteHistories): readonly Harm[] {
  const { actual, expected } = histories
  const ranked = harms.map((harm) => ({
    harm,
    tier: isWrittenByTestedController(harm, histories) ? Number(isStatusDifference(harm)) : 2,
    sentAtMs: actual.findHarmfulWrite(harm, expected)?.atMs ?? Number.MAX_VALUE,
    dueAtMs: expected.listWrites(harm.object)[0]?.atMs ?? Number.MAX_VALUE,
  }))
  ranked.sort((a, b) => a.tier - b.tier || a.sentAtMs - b.sentAtMs || a.dueAtMs - b.dueAtMs)
  return ranked.map(({ harm }) => harm)
}
