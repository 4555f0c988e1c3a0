/** State and transition coverage of all machines in a run. */

import type { ActorSystem } from '../../runtime/actor-system.ts'
import { type CoverageReport, MachineCoverage } from './machine-coverage.ts'

export interface SystemCoverage {
  /** The coverage by machine ID, including machines that never started. */
  readonly byMachine: ReadonlyMap<string, CoverageReport>
  readonly total: Pick<CoverageReport, 'states' | 'transitions'>
}

/**
 * Starts measuring coverage, beginning with the current states of running actors.
 *
 * @returns A function that stops measuring and returns the coverage.
 */
export function startSystemCoverage(system: ActorSystem): () => SystemCoverage {
  const { logics, actors } = system.internals
  const coverage = new MachineCoverage()
  for (const { incarnation, snapshot } of actors.values())
    coverage.recordStep(incarnation.logic.machine, snapshot.value)
  const unsubscribe = system.observers.trace.subscribe(({ machine, after }, { transitions }) => {
    const logic = logics.get(machine)
    if (logic !== undefined && after !== undefined) coverage.recordStep(logic.machine, after, transitions)
  })
  return () => {
    unsubscribe()
    return summarize(new Map([...logics.values()].map(({ id, machine }) => [id, coverage.report(machine)])))
  }
}

function summarize(byMachine: ReadonlyMap<string, CoverageReport>): SystemCoverage {
  const reports = [...byMachine.values()]
  const sumCounts = (kind: 'states' | 'transitions') => ({
    taken: reports.reduce((sum, report) => sum + report[kind].taken, 0),
    total: reports.reduce((sum, report) => sum + report[kind].total, 0),
  })
  return { byMachine, total: { states: sumCounts('states'), transitions: sumCounts('transitions') } }
}
