/**
 * Warns of a baseline that is out of date before the change that it is meant to measure. A baseline is a number that the
 * script reads and does not assert on, in order to compare a later value with it:
 *
 *     eventually('web is available', …)
 *     const before = requests.succeeded
 *     kubectl('delete service web')                       // First waits for a minute, in which 600 requests succeed.
 *     expect(requests.succeeded).toBeGreaterThan(before)  // Cannot fail.
 */

import type { Address } from '#actor-model/contract'
import { formatSimulatedTime } from '#actor-model/options/duration'
import { getRequestedHost } from '#machines/container/network/request-names'
import { readTrafficContext } from '#runtime/cluster/traffic/traffic'
import { formatTarget } from '#runtime/cluster-state/queries/read-log'
import type { ObjectRead, TrafficCounter } from '#runtime/cluster-state/queries/reads'
import type { Reads } from '../coverage/reads.ts'
import type { RunContext } from '../run-context.ts'
import type { WarningInput } from '../verdict.ts'
import type { AssertionMark, AssertionMarks } from './assertion-marks.ts'
import { readAgain } from './read-again.ts'

export interface Baseline {
  /** Names the number in a sentence. */
  readonly label: string
  readonly value: unknown
  read(): unknown
  /** For a counter of traffic, `address/counter`. */
  readonly counter?: string
}

/** A warning about a counter, which waits for the end of the run to learn whether a check has used the baseline. */
interface OutdatedCounter {
  readonly counter: string
  readonly warning: WarningInput
  /** How many conditions and calls of `runUntil` had come before the delay. */
  readonly conditionCount: number
  readonly waitCount: number
  readonly laterReads: AssertionMark[]
}

export class Baselines {
  private readonly run: RunContext
  private readonly marks: AssertionMarks
  /** The numbers that the script has read at `atMs`, since its last assertion. */
  private readonly recent = new Map<string, () => Baseline>()
  private readAt = { atMs: -Infinity, assertionCount: 0 }
  private readonly outdated: OutdatedCounter[] = []

  constructor(run: RunContext, marks: AssertionMarks) {
    this.run = run
    this.marks = marks
  }

  onClockRead(): void {
    const read = (): string => formatSimulatedTime(this.run.cluster.clock.now)
    this.add('time', () => ({ label: 'the time', value: read(), read }))
  }

  onQuery(query: ObjectRead): void {
    if (typeof query.value !== 'number') return
    const { cluster } = this.run
    const { resource, namespace, name, field, value } = query
    this.add(`${resource}/${namespace}/${name}/${field}`, () => {
      const label = `\`${field}\` of ${formatTarget(cluster.reader, query)}`
      return { label, value, read: () => readAgain(cluster, query) }
    })
  }

  onCounterRead(address: Address, field: TrafficCounter): void {
    const counter = `${address}/${field}`
    for (const each of this.outdated) if (each.counter === counter) each.laterReads.push(this.marks.mark())
    const { system } = this.run.cluster
    const traffic = readTrafficContext(system, address)
    if (traffic === undefined) return
    const read = (): number | undefined => {
      const value = readTrafficContext(system, address)?.[field]
      return typeof value === 'object' ? value.length : value
    }
    this.add(counter, () => {
      const label = `\`${field}\` of the traffic to ${getRequestedHost(traffic.input.request)}`
      return { label, value: read(), read, counter }
    })
  }

  /** Lists the numbers that the script has read since time last advanced, and since its last assertion. */
  list(): Baseline[] {
    return this.isCurrent ? [...this.recent.values()].map((create) => create()) : []
  }

  /** Reports that a baseline has changed while the script's call waited. */
  reportOutdated({ counter }: Baseline, warning: WarningInput): void {
    const { conditions, names } = this.run
    if (counter === undefined) return this.run.warn(warning)
    const counts = { conditionCount: conditions.count, waitCount: names.waits.length }
    this.outdated.push({ counter, warning, ...counts, laterReads: [] })
  }

  /** Reports the outdated counters. A check is void if it has read one of them again. */
  finish(conditions: readonly Reads[]): void {
    const { names } = this.run
    for (const { counter, warning, conditionCount, waitCount, laterReads } of this.outdated) {
      const laterConditions = [...conditions.slice(conditionCount), ...names.waits.slice(waitCount)]
      const isVoid =
        laterReads.some((mark) => this.marks.isAssertedNext(mark)) ||
        laterConditions.some(({ counters }) => counters.has(counter))
      this.run.warn({ ...warning, isVoid })
    }
  }

  private get isCurrent(): boolean {
    return this.readAt.atMs === this.run.cluster.clock.now && this.readAt.assertionCount === this.marks.count
  }

  private add(key: string, create: () => Baseline): void {
    if (!this.isCurrent) {
      this.recent.clear()
      this.readAt = { atMs: this.run.cluster.clock.now, assertionCount: this.marks.count }
    }
    this.recent.set(key, create)
  }
}
