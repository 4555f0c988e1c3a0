import { describe, expect, test } from 'vitest'
import { startSystemCoverage } from '#test/support/system-coverage'
import { leaseContenderMachine, leaseKeeperMachine } from '#test/support/systems/lease'
import { countingServerMachine, retryingClientMachine } from '#test/support/systems/request'
import { createTestSystem } from '#test/support/systems/sample-systems'

describe('system coverage', () => {
  test('is complete when the run takes every transition', () => {
    const system = createTestSystem(
      { 'keeper/k': leaseKeeperMachine, 'contender/a': leaseContenderMachine, 'contender/b': leaseContenderMachine },
      { interpreted: true },
    )
    const stopCoverage = startSystemCoverage(system)
    system.run(30_000)
    const { byMachine, total } = stopCoverage()
    expect(byMachine.get('contender')?.missing).toEqual([])
    expect(byMachine.get('keeper')?.missing).toEqual([])
    expect(total.states).toEqual({ taken: 7, total: 7 })
    expect(total.transitions.taken).toBe(total.transitions.total)
  })

  test('lists uncovered states and transitions by machine', () => {
    const system = createTestSystem(
      { 'server/b': countingServerMachine, 'asker/a': retryingClientMachine },
      { interpreted: true },
    )
    const stopCoverage = startSystemCoverage(system)
    system.run(30_000)
    const { byMachine } = stopCoverage()
    expect(byMachine.get('asker')?.missing).toContain('state failed')
    expect(byMachine.get('asker')?.missing.join('\n')).toContain('waiting: on call.lost')
    expect(byMachine.get('server')?.missing).toEqual([])
  })

  test.each([true, false])('counts only its own system (interpreted: %s)', (interpreted) => {
    const machines = { 'server/b': countingServerMachine, 'asker/a': retryingClientMachine }
    const system = createTestSystem(machines, { interpreted })
    const stopRunning = startSystemCoverage(system)
    const stopIdle = startSystemCoverage(createTestSystem(machines, { interpreted }))
    system.run(30_000)
    expect(stopIdle().total.transitions.taken).toBe(0)
    expect(stopRunning().total.transitions.taken).toBe(2)
  })

  test('includes actors started later and ends when stopped', () => {
    const system = createTestSystem(
      { 'server/b': countingServerMachine, 'asker/a': retryingClientMachine },
      { interpreted: true },
    )
    system.run(30_000)
    const before = startSystemCoverage(system)
    expect(before().byMachine.get('server')?.transitions.taken).toBe(0)
    const stopCoverage = startSystemCoverage(system)
    system.operate({ op: 'spawn', address: 'asker/b', machine: 'asker', input: {} })
    const { byMachine } = stopCoverage()
    expect(byMachine.get('asker')?.missing).not.toContain('state waiting')
    system.run(60_000)
    expect(stopCoverage().byMachine.get('server')?.transitions.taken).toBe(0)
  })
})
