import { expect, test } from 'vitest'
import {
  type BaseResults,
  existsInBase,
  isFixed,
  type RunOutcome,
} from '#runtime/manifest-check/change/compare-with-base'
import type { ExperimentJob, Violation } from '#runtime/manifest-check/types'

const violation = { object: 'Deployment/default/web', cause: 'dropped-requests', severity: 'warning' } as Violation
const createRun = (job: ExperimentJob, violations = [violation]) =>
  ({
    job,
    violations,
    workloads: [violation.object],
    harms: [],
    series: [],
    requests: [],
    untested: [],
  }) as unknown as RunOutcome
const createBase = (run: RunOutcome) =>
  ({ summary: { skipped: [] }, removed: [], results: [run] }) as unknown as BaseResults

test.for<[ExperimentJob, boolean]>([
  [{ experiment: 'rollout' }, true],
  [{ experiment: 'rollout', variant: 'cordoned' }, false],
  [{ experiment: 'drain' }, false],
])('harm during the upgrade is existing only if a restart of the base does it too: %j', ([job, expected]) => {
  const base = createBase(createRun(job))
  expect(existsInBase(base, { run: createRun({ experiment: 'upgrade' }), violation })).toBe(expected)
  expect(existsInBase(base, { run: createRun({ experiment: 'scale' }), violation })).toBe(true)
})

test('a finding is fixed if its own experiment holds, although the old pods still do harm in the upgrade', () => {
  const run = createRun({ experiment: 'rollout' })
  const isFixedBy = (job: ExperimentJob) =>
    isFixed(createBase(run), { run, violation }, [createRun({ experiment: 'upgrade' }), createRun(job, [])])
  expect([isFixedBy({ experiment: 'rollout' }), isFixedBy({ experiment: 'drain' })]).toEqual([true, false])
})

test('unexplained harm in the base does not hide harm of another kind', () => {
  const known: Violation = { ...violation, cause: 'unexplained', harm: 'failed-requests' }
  const run = createRun({ experiment: 'drain' }, [known])
  const isOld = (harm: Violation['harm']) => existsInBase(createBase(run), { run, violation: { ...known, harm } })
  expect([isOld('failed-requests'), isOld('outage')]).toEqual([true, false])
})

test('a finding is not fixed if its harm is now informational', () => {
  const found: Violation = { ...violation, harm: 'downtime' }
  const request = { service: 'Service/default/web', backends: [found.object], isInformational: false }
  const run = { ...createRun({ experiment: 'rollout' }, [found]), requests: [request] }
  const isFixedBy = (fields: Partial<RunOutcome>) =>
    isFixed(createBase(run), { run, violation: found }, [{ ...run, violations: [], ...fields }])
  expect([
    isFixedBy({}),
    isFixedBy({ harms: [{ kind: 'downtime', workload: found.object }] }),
    isFixedBy({ requests: [{ ...request, isInformational: true }] }),
  ]).toEqual([true, false, false])
})
