/** Repeats the run without faults of an external operator, whose threads, clock and random numbers are not simulated. */
import { getTrigger } from '#faults/kinds'
import type { ApiObject } from '#protocol/objects'
import type { FinishedRun } from '../../engine/run.ts'
import { describeUnrepeated, hasPassed } from '../search.ts'
import type { WriteFindings } from './coverage.ts'
import { type FaultPointOptions, findTriggeringWrite, listFaults } from './fault-points.ts'
import type { SearchSubject } from './subject.ts'
import { StateVariation } from './variation.ts'
import { isApiWrite, type WriteObserver } from './writes.ts'

const PASSING_RUNS = 3
/** A run that does not pass must do so again before it is believed. */
const FAILING_RUNS = 2
/** Each run starts this much later than the last, so that UIDs, versions and times differ as they do under faults. */
const SHIFT_MS = 11_000

export type OrderingRun = FinishedRun & { readonly found: WriteFindings; readonly observer: WriteObserver }

/**
 * Returns the run that stands for all, with only the faults at the writes that every run has.
 *
 * @param rerun Performs another run without faults, after a delay in virtual time.
 */
export function learnVariation(
  first: OrderingRun,
  rerun: (delayMs: number) => OrderingRun,
  subject: SearchSubject,
  options: FaultPointOptions,
) {
  const passed: OrderingRun[] = []
  const failed: OrderingRun[] = []
  for (let i = 0; passed.length < PASSING_RUNS && failed.length < FAILING_RUNS; i++) {
    const run = i === 0 ? first : rerun(i * SHIFT_MS)
    const list = hasPassed(run) ? passed : failed
    list.push(run)
  }
  const observers = passed.map(({ observer }) => observer)
  const kinds = [...new Set(observers.flatMap(({ writtenKinds }) => writtenKinds))]
  const states = passed.map(({ cluster }) => subject.normalize(cluster, kinds))
  const state = new StateVariation(states, observers.map(listCreatedObjects))
  const others = observers.slice(1)
  if (failed.length === FAILING_RUNS)
    return { run: failed[0] as OrderingRun, others, state, descriptions: [], unrepeated: [] }
  const run = passed[0] as OrderingRun
  const names = observers.map(listWrittenNames)
  const all = listFaults(run.observer, { ...options, isStableName: (name) => names.every((each) => each.has(name)) })
  const nextFaults = all.filter((fault) => {
    const trigger = getTrigger(fault)
    return (
      trigger?.controller === undefined || others.every((other) => findTriggeringWrite(other, trigger) !== undefined)
    )
  })
  const omitted = new Set(all.filter((fault) => !nextFaults.includes(fault)).map(({ start }) => JSON.stringify(start)))
  return {
    run: { ...run, found: { ...run.found, nextFaults } },
    others,
    state,
    unrepeated: failed.flatMap(({ result }) => describeUnrepeated(result, failed.length, passed.length)),
    descriptions: [
      ...(omitted.size > 0 ? [`${omitted.size} of ${run.observer.writes.length} writes`] : []),
      ...state.descriptions,
    ],
  }
}

/** Names that the API server has generated are normalized already. */
const listCreatedObjects = ({ writes }: WriteObserver): readonly ApiObject[] =>
  writes.flatMap(({ response }) => {
    const object = response?.code === 201 ? response.object : undefined
    return object?.metadata?.name && !object.metadata.generateName ? [object] : []
  })

const listWrittenNames = ({ writes }: WriteObserver): ReadonlySet<string | undefined> =>
  new Set(
    writes
      .filter(isApiWrite)
      .map(
        ({ request, response }) => request.name ?? response?.object?.metadata?.name ?? response?.status?.details?.name,
      ),
  )
