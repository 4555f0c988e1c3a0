/** Two runs also agree if nothing happens in them, so these tests check that what is generated takes effect. */

import { expect, test } from 'vitest'
import { generateCase, type IdleCase, type Workload } from './generate.ts'
import { runCase } from './run.ts'

const WORKLOADS = Array.from({ length: 100 }, (_, number) => generateCase(number).workloads).flat()

function findDeployment(behaviour: RegExp): Workload {
  const found = WORKLOADS.find(
    (each) =>
      each.type === 'Deployment' && behaviour.test(each.behaviour) && !each.readinessProbe && !each.livenessProbe,
  )
  if (found === undefined) throw new Error(`No generated Deployment without probes matches ${behaviour}`)
  return found
}

function runWorkloads(workloads: readonly Workload[], overrides: Partial<IdleCase> = {}) {
  const testCase = { options: { nodes: 2 }, workloads, steps: [], finalWaitMs: 1_100_000, hasRandomFaults: false }
  return runCase({ ...testCase, ...overrides }, { seed: 1 }).milestones
}

test('a generated crash restarts the containers, and a generated Job runs for its time', () => {
  const job = WORKLOADS.find((each) => each.type === 'Job' && each.runMs > 100_000 && !each.activeDeadlineSeconds)
  const milestones = runWorkloads([findDeployment(/exitAfter/), job as Workload])
  expect(milestones.get('Pod web: 1 restarts')).toHaveLength(2)
  expect(milestones.get('Job initial-1: Complete')?.[0]).toBeGreaterThan(100_000)
})

test('a generated change of health makes both pods ready a second time', () => {
  expect(runWorkloads([findDeployment(/failsAfter/)]).get('Pod web: ready')).toHaveLength(4)
})

test('generated CPU usage makes the autoscaler add a pod', () => {
  const overrides = { options: { nodes: 2, metricsServer: true }, finalWaitMs: 150_000 }
  expect(runWorkloads([findDeployment(/100m/)], overrides).get('Deployment web: 3 replicas')).toHaveLength(1)
})

test('a case fails if its behaviour is ignored', () => {
  const workload = { ...findDeployment(/cpu/), behaviour: '{"cpuMillis":10}' }
  expect(() => runWorkloads([workload], { finalWaitMs: 20_000 })).toThrow(/no effect.*cpuMillis/)
})

test('a case fails if its fault never fires', () => {
  const fault = { kind: 'fail-request', verb: 'create', resource: 'secrets', duration: '5s' } as const
  const steps = [{ waitMs: 0, action: { fault } }]
  expect(() => runWorkloads([findDeployment(/cpu/)], { steps, finalWaitMs: 20_000 })).toThrow(/no effect.*fail-request/)
})
