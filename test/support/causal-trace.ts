/** Causal analysis: finds the chain of deliveries that led to a given delivery. */
import type { Address } from '#actor-model/contract'
import type { TraceRecord } from '#runtime/actor-system/observation/trace'

/**
 * Retains at least the last `capacity` trace records (all by default) and follows their causes.
 *
 * @example
 * const trace = new CausalTrace()
 * system.observers.trace.subscribe(trace.sink)
 * system.run(10_000)
 * const change = trace.findLast(matchStateChange('kubelet/node-1'))
 * const chain = change && trace.causalChain(change)
 */
export class CausalTrace {
  private readonly records: TraceRecord[] = []
  private readonly capacity: number

  constructor(capacity = Number.POSITIVE_INFINITY) {
    this.capacity = capacity
  }

  readonly sink = (record: TraceRecord): void => {
    this.records.push(record)
    if (this.records.length < this.capacity * 2) return
    this.records.splice(0, this.records.length - this.capacity)
  }

  get all(): readonly TraceRecord[] {
    return this.records
  }

  /** Returns the record with delivery number `n`, if it is retained. */
  at(n: number): TraceRecord | undefined {
    const first = this.records[0]?.n ?? 0
    const record = this.records[n - first]
    return record?.n === n ? record : this.records.find((candidate) => candidate.n === n)
  }

  /** Returns the most recent record that matches `predicate`. */
  findLast(predicate: (record: TraceRecord) => boolean): TraceRecord | undefined {
    return this.records.findLast(predicate)
  }

  /** Returns the records from the oldest retained cause up to and including `record`. */
  causalChain(record: TraceRecord): TraceRecord[] {
    const chain = [record]
    for (let n = record.cause; n > 0;) {
      const cause = this.at(n)
      if (cause === undefined) break
      chain.unshift(cause)
      n = cause.cause
    }
    return chain
  }
}

/** Returns a predicate for the trace records that changed the state value of the actor at `address`. */
export const matchStateChange =
  (address: Address) =>
  ({ to, before, after }: TraceRecord): boolean =>
    to === address && JSON.stringify(before) !== JSON.stringify(after)
