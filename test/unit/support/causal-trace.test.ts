import { describe, expect, test } from 'vitest'
import type { TraceRecord } from '#runtime/actor-system/observation/trace'
import { CausalTrace, matchStateChange } from '#test/support/causal-trace'
import { createLeaseSystem, createRequestSystem } from '#test/support/systems/sample-systems'

const formatRecord = ({ to, event }: TraceRecord): string => `${to} ${event.type}`
function recordRun(capacity?: number) {
  const system = createLeaseSystem()
  const trace = new CausalTrace(capacity)
  system.observers.trace.subscribe(trace.sink)
  system.run(60_000)
  return { system, trace }
}

describe('a causal chain', () => {
  test('lists the deliveries that led to a state, oldest first', () => {
    const system = createRequestSystem()
    const trace = new CausalTrace()
    system.observers.trace.subscribe(trace.sink)
    system.run(10_000)
    const last = trace.findLast(matchStateChange('asker/a')) as TraceRecord
    expect(trace.causalChain(last).map(formatRecord)).toEqual(['server/b request', 'asker/a response'])
  })

  test('follows timers back to the oldest retained record', () => {
    const { trace } = recordRun()
    const chain = trace.causalChain(trace.findLast(matchStateChange('contender/b')) as TraceRecord)
    expect(chain.length).toBeGreaterThan(10)
    for (const [i, { n, cause }] of chain.entries()) {
      if (i > 0) expect(cause).toBe(chain[i - 1]?.n)
      expect(cause).toBeLessThan(n)
    }
  })
})

describe('CausalTrace', () => {
  test('finds a record by its number', () => {
    const { trace } = recordRun()
    const record = trace.all[7] as TraceRecord
    expect(trace.at(record.n)).toBe(record)
    expect([trace.at(0), trace.at(1_000_000)]).toEqual([undefined, undefined])
  })

  test('with a capacity evicts the oldest records and still finds the rest', () => {
    const { trace, system } = recordRun(10)
    expect(trace.all.length).toBeGreaterThanOrEqual(10)
    expect(trace.all.length).toBeLessThan(20)
    expect(trace.all.at(-1)?.n).toBe(system.counts.count)
    for (const record of trace.all) expect(trace.at(record.n)).toBe(record)
    const chain = trace.causalChain(trace.all.at(-1) as TraceRecord)
    expect(chain.length).toBeLessThan(20)
  })
})

test('matchStateChange matches only state changes of the given actor', () => {
  const record = { to: 'a/b', before: 'x', after: 'x' } as TraceRecord
  expect(matchStateChange('a/b')(record)).toBe(false)
  expect(matchStateChange('a/b')({ ...record, after: { x: 'y' } })).toBe(true)
  expect(matchStateChange('a/c')({ ...record, after: 'y' })).toBe(false)
})
