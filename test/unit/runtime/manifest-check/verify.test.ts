import { describe, expect, test } from 'vitest'
import { resolveCheckSettings } from '#runtime/cluster/config/check-settings'
import type { RunOutcome } from '#runtime/manifest-check/change/compare-with-base'
import type { CheckBatch } from '#runtime/manifest-check/steps'
import type { ExperimentJob, InputVersion, SuggestedPatch, Violation } from '#runtime/manifest-check/types'
import { verifyPatches } from '#runtime/manifest-check/verify'
import { createLocalBatch } from '#runtime/testing/engine/jobs'
import { runTaskSync, toTaskFunction } from '#runtime/testing/engine/task'

const JOBS: ExperimentJob[] = [{ experiment: 'rollout' }, { experiment: 'drain' }]
const patch = (object: string, name: string): SuggestedPatch => ({ object, description: name, patch: { [name]: true } })
const violation = (object: string, names: string[] = [], cause = 'single-replica') =>
  ({ object, cause, severity: 'warning', patches: names.map((name) => patch(object, name)) }) as unknown as Violation

interface Circumstances extends Partial<Pick<RunOutcome, 'harms' | 'risks'>> {
  /** The workloads that the patches cannot affect. */
  readonly skipped?: string[]
}

/** @param simulate Returns the violations of an experiment, given the fields that the patches set. */
function verify(
  simulate: (experiment: string, fields: string[]) => Violation[],
  { harms = [], risks, skipped }: Circumstances = {},
) {
  const run = (job: ExperimentJob, { patches = [], fromInput }: InputVersion) => {
    const violations = simulate(
      fromInput ? 'release' : job.experiment,
      patches.flatMap((each) => Object.keys(each.patch)),
    )
    return {
      job,
      violations,
      harms,
      risks,
      workloads: [],
      untested: [],
      result: { failures: [] },
    } as unknown as RunOutcome
  }
  let trials = 0
  const batch = createLocalBatch<Record<'plan' | 'run', (input: never) => unknown>>({
    plan: toTaskFunction(({ fromInput }: InputVersion) => {
      if (fromInput) return { base: { skipped } }
      trials++
      return { jobs: JOBS }
    }),
    run: toTaskFunction(({ job, version }: { job: ExperimentJob; version: InputVersion }) => run(job, version)),
  }) as unknown as CheckBatch<RunOutcome>
  const results = JOBS.map((job) => run(job, {}))
  const remedies = [...runTaskSync(verifyPatches(batch, results, resolveCheckSettings({}), undefined)).values()]
  const verified = remedies.flatMap((each) => each.patch?.description ?? [])
  return { trials, verified, advice: remedies.flatMap((each) => (each.patch ? [] : each.fix)) }
}

/** Each object has a finding in a rollout, which the patch of the same name removes. */
const inRollout = (objects: string[], fields: string[]) =>
  objects.filter((name) => !fields.includes(name)).map((name) => violation(name, [name]))

test('patches that all help are verified by one check', () => {
  const result = verify((experiment, fields) => (experiment === 'rollout' ? inRollout(['a', 'b', 'c'], fields) : []))
  expect(result).toEqual({ trials: 1, verified: ['a', 'b', 'c'], advice: [] })
})

test('the next patch is tried if the finding remains in any experiment', () => {
  const { verified } = verify((experiment, fields) =>
    fields.includes('second') || (experiment === 'rollout' && fields.includes('first'))
      ? []
      : [violation('a', ['first', 'second'])],
  )
  expect(verified).toEqual(['second'])
})

test('a patch that harms another object in another experiment is found by bisection', () => {
  const { verified } = verify((experiment, fields) =>
    experiment === 'rollout' ? inRollout(['a', 'b', 'c', 'd'], fields) : fields.includes('c') ? [violation('z')] : [],
  )
  expect(verified).toEqual(['a', 'b', 'd'])
})

test('a patch that turns another warning into an error is not verified', () => {
  const { verified } = verify((experiment, fields) =>
    experiment === 'rollout'
      ? inRollout(['a'], fields)
      : [{ ...violation('z'), severity: fields.includes('a') ? 'error' : 'warning' }],
  )
  expect(verified).toEqual([])
})

test.for<[string, Circumstances, Violation['severity'], string[]]>([
  ['the input has the same risk', { risks: [{ object: 'z', cause: 'no-budget' }] }, 'warning', ['a']],
  ['another workload has the risk', { risks: [{ object: 'y', cause: 'no-budget' }] }, 'warning', []],
  ['the workload has another risk', { risks: [{ object: 'z', cause: 'skew' }] }, 'warning', []],
  ['the patch cannot affect the workload', { skipped: ['z'] }, 'warning', ['a']],
  ['it is an error in an unaffected workload', { skipped: ['z'] }, 'error', []],
])('a finding that appears with a patch is judged as with a base: %s', ([, circumstances, severity, verified]) => {
  const appeared: Violation = { ...violation('z', [], 'no-budget'), property: 'available', severity }
  const result = verify((experiment, fields) => {
    if (experiment === 'drain' && fields.includes('a')) return [appeared]
    return inRollout(['a'], fields)
  }, circumstances)
  expect(result).toMatchObject({ trials: 1, verified })
})

test('a patch that uncovers another problem is verified only with the patch for that', () => {
  const { verified } = verify((_, fields) => {
    if (!fields.includes('replicas')) return [violation('a', ['replicas'])]
    return fields.includes('preStop') ? [] : [violation('a', ['preStop'], 'dropped-requests')]
  })
  expect(verified).toEqual(['replicas preStop'])
})

test('of two patches that give a field different values, only the first is tried', () => {
  const setting = (cause: string, replicas: number) => ({
    ...violation('a', [], cause),
    patches: [{ object: 'a', description: cause, patch: { replicas } }],
  })
  const { verified } = verify((_, fields) => (fields.length > 0 ? [] : [setting('skew', 2), setting('quota', 3)]))
  expect(verified).toEqual(['skew'])
})

test('a patch that removes the finding and leaves its harm is not verified', () => {
  const simulate = (experiment: string, fields: string[]) =>
    (experiment === 'rollout' ? inRollout(['a'], fields) : []).map((each) => ({ ...each, harm: 'downtime' as const }))
  expect(verify(simulate, { harms: [{ kind: 'downtime', workload: 'a' }] }).verified).toEqual([])
  expect(verify(simulate, { harms: [{ kind: 'downtime', workload: 'b' }] }).verified).toEqual(['a'])
})

describe('the release of a patch', () => {
  const hazard = (cause: string, fields: Partial<Violation> = {}): Violation => ({
    ...violation('a', [], cause),
    message: 'it breaks',
    fix: 'Prepare it first.',
    ...fields,
  })
  /** The release of the patch `a` has the violation `found`. */
  const release = (found: Violation, names = ['a']) =>
    verify((experiment, fields) => {
      if (experiment === 'release') return fields.includes('a') ? [found] : []
      if (experiment !== 'rollout') return []
      return [
        ...(names.some((name) => fields.includes(name)) ? [] : [violation('a', names)]),
        ...inRollout(['b'], fields),
      ]
    })

  test('turns the patch into advice if it is not safe, and leaves the other patches verified', () => {
    expect(release(hazard('replicas-reset'))).toMatchObject({
      verified: ['b'],
      advice: ['a Releasing that in one step is not safe (a: it breaks). Prepare it first.'],
    })
  })

  test('gives way to a patch that is safe', () => {
    expect(release(hazard('rejected'), ['a', 'other'])).toMatchObject({ verified: ['other', 'b'], advice: [] })
  })

  test('may show what any rollout of the old pods shows, but may not get stuck', () => {
    expect(release(hazard('single-replica')).verified).toEqual(['a', 'b'])
    expect(release(hazard('single-replica', { harm: 'stuck' })).verified).toEqual(['b'])
  })

  test('need not be able to roll back to the defect', () => {
    expect(release(hazard('failed-rollback')).verified).toEqual(['a', 'b'])
  })
})
