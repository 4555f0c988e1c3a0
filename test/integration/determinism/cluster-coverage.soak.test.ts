/** Measures each machine's coverage by whole-cluster runs. The reporter prints it on request. */

import { expect, test } from 'vitest'
import { machineCatalog } from '#machines/catalogue'
import type { TrafficContext } from '#machines/container/network/traffic'
import { type Cluster, createCluster } from '#runtime/public-api/index'
import { BUILT_IN_SAMPLE_RUNS } from '#runtime/testing/graph/runs/index'
import { runKwokScenario } from '#test/support/kwok-scenario'
import { MachineCoverage } from '#test/support/machine-coverage'
import { runSchedulerExtensionsScenario } from '#test/support/scheduler-extensions-scenario'
import { HTTP_CLIENT_ADDRESS, runFullClusterScenario } from './full-cluster-scenario.ts'

const coverage = new MachineCoverage()

test('whole-cluster runs exercise every machine', ({ task }) => {
  const observeSteps = ({ system }: Pick<Cluster, 'system'>) =>
    system.observers.trace.subscribe((record, { transitions }) => {
      const logic = system.internals.logics.get(record.machine)
      if (record.after !== undefined && logic !== undefined)
        coverage.recordStep(logic.machine, record.after, transitions)
    })
  const cluster = runFullClusterScenario({}, observeSteps)
  runKwokScenario({}, observeSteps)
  runSchedulerExtensionsScenario({}, observeSteps)
  for (const { options, run } of BUILT_IN_SAMPLE_RUNS)
    run(createCluster(options, undefined, (system) => observeSteps({ system })))
  const reports = machineCatalog.map(({ machine }) => [machine.id, coverage.report(machine)] as const)
  Object.assign(task.meta, { clusterRuns: Object.fromEntries(reports) })
  const missed = reports.filter(([, { states }]) => states.taken === 0).map(([id]) => id)
  expect(missed).toEqual([])
  const counts = cluster.system.snapshot(HTTP_CLIENT_ADDRESS)?.context as TrafficContext
  expect(counts.succeeded).toBeGreaterThan(counts.failed)
})
