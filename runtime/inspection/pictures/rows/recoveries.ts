/**
 * Finds the rows of a sequence diagram at which a failure ends, such as the eviction that succeeds after two refusals.
 * Such a row reads like any other eviction, but it is what the reader has waited for, so a fold must not hide it.
 */
import { groupBy } from '#actor-model/base/collections'
import type { Row } from './types.ts'

/**
 * A thread is a series of rows in which a success can end a failure: what two lanes say about one object, or the
 * failures of a pod together with the times at which it becomes ready.
 */
function listThreads({ from, to, isFailure, facts }: Row): string[] {
  if (facts === undefined) return []
  const { subjects, family, isAboutPod, isPodReady } = facts
  const lanes = [from, to].sort().join()
  const exchanges = (subjects.length > 0 ? subjects : [family]).map((name) => `${lanes} ${name}`)
  const concernsReadiness = isPodReady || (isAboutPod && isFailure)
  return concernsReadiness ? [...exchanges, ...subjects] : exchanges
}

/** Whether a row is what the API server did for a request, as when it deletes the pod of an eviction. */
const isEffectOf = (row: Row, request: Row): boolean =>
  row.onBehalfOf === request.from && row.facts?.subjects.some((name) => request.facts?.subjects.includes(name)) === true

/** A success is no recovery if the failure returns at once, as in a crash loop or after a retry that is refused too. */
export function collectRecoveries(rows: readonly Row[]): Set<Row> {
  const entries = rows.flatMap((row) => listThreads(row).map((thread) => ({ thread, row })))
  const threads = groupBy(entries, ({ thread }) => thread).map((group) => group.map(({ row }) => row))
  const recoveries = new Set(
    threads.flatMap((thread) =>
      thread.filter((row, i) => thread[i - 1]?.isFailure && !row.isFailure && !thread[i + 1]?.isFailure),
    ),
  )
  const effects = rows.filter((row, i) => {
    const previous = rows[i - 1]
    return previous !== undefined && recoveries.has(previous) && isEffectOf(row, previous)
  })
  return new Set([...recoveries, ...effects])
}
