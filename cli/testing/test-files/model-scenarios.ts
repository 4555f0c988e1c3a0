/** Converts each path of a model into a scenario, so that the CLI can run it with injected faults. */

import type { AnyStateMachine } from 'xstate'
import { UsageError } from '#actor-model/options/usage-error'
import { withRealClock } from '#runtime/actor-system/engines/xstate/script-clock'
import type { Cluster } from '#runtime/cluster/cluster'
import { mergeWarningLevels } from '#runtime/cluster/config/warnings'
import { inspectTask, isPromiseLike, runTaskSync, toTaskFunction } from '#runtime/testing/engine/task'
import {
  createRequirement,
  createRunResult,
  judge,
  listVoidChecks,
  type Requirement,
  type RunResult,
  type Warning,
} from '#runtime/testing/engine/verdict'
import { isLintWarning } from '#runtime/testing/engine/warnings/lint'
import type { ModelCoverage } from '#runtime/testing/graph/coverage'
import type { ModelTest } from '#runtime/testing/model/options/test-options'
import { listPathNames } from '#runtime/testing/model/path-names'
import { planModelTest } from '#runtime/testing/model/planning/test-plan'
import { forkAfterSetup } from '#runtime/testing/model/running/path-faults'
import { findCluster, type PathOutcome } from '#runtime/testing/model/running/path-run'
import { addPathToDiagnostics, runPath } from '#runtime/testing/model/running/run-path'
import type { RunScenarioOptions, Scenario } from '#runtime/testing/scenario/scenario'
import { createClusterUnderTest, type SystemUnderTest } from '#runtime/testing/search/systematic/system-under-test'

/** Creates a system under test that calls `prepare` on each new cluster. */
export type SystemUnderTestFactory = (
  prepare: (cluster: Cluster) => void,
  ignoredFields?: readonly string[],
) => SystemUnderTest

export interface PathScenario extends Scenario {
  /** Runs the path on the cluster from the model's `setup`. It replaces the scenario's `body`, which is empty. */
  readonly createSystemUnderTest: SystemUnderTestFactory
  /** The states and transitions that all of the model's paths cover if they pass. Set only on the first path. */
  readonly plannedCoverage?: ModelCoverage
  /** Records the runs of the path. Once every path has finished, returns the references that resolved on none. */
  readonly finishPath: (results: readonly RunResult[]) => readonly Warning[]
}

/** @throws {UsageError} When the model is invalid, leaves states unreached, or has no simulated cluster. */
export function listPathScenarios<M extends AnyStateMachine, S>(model: ModelTest<M, S>): PathScenario[] {
  const { test: planned, paths, gaps, warnings, coverage } = planModelTest(model)
  // The operator is attached only after `setup`, whose `Date` must be real like that of the actions.
  const test = { ...planned, setup: () => withRealClock(planned.setup) }
  if (gaps.length > 0) throw new UsageError(gaps.map(({ message }) => message).join('\n'))
  if (test.overlap)
    throw new UsageError(
      'the option overlap needs simulated time, but an operator runs in real time. Remove the option.',
    )
  const cluster = runTaskSync(inspectTask(forkAfterSetup(test, 'operator'), rejectPromise))
  const resultsByPath = new Map<number, readonly RunResult[]>()
  const names = listPathNames(paths)
  return paths.map((path, i) => ({
    name: `${test.machine.id}: ${names[i]}`,
    options: cluster.options,
    body: () => undefined,
    warnings: test.warnings,
    ...(i === 0 && { plannedCoverage: coverage }),
    finishPath(results) {
      resultsByPath.set(i, results)
      return resultsByPath.size === paths.length ? judgeDeferredRequirements([...resultsByPath.values()].flat()) : []
    },
    createSystemUnderTest(prepare, ignoredFields) {
      const setup = (): unknown => {
        const system = test.setup()
        prepare(findCluster(system) as Cluster)
        return system
      }
      const run = (search: RunScenarioOptions) => {
        const searched = { ...test, setup, warnings: mergeWarningLevels(test.warnings, search.warnings) }
        const outcome = runTaskSync(inspectTask(runPath(searched, path, { search }), rejectPromise))
        return { ...addWarnings(outcome, i === 0 ? warnings : []), cluster: outcome.cluster as Cluster }
      }
      return createClusterUnderTest(cluster, toTaskFunction(run), ignoredFields)
    },
  }))
}

const UNMATCHED_NAME_ADVICE = {
  why: 'With an operator, each path of the model is judged alone, so this is harmless if another path uses the name.',
  fix: "correct the name. If another path creates the object, set warnings: { 'unmatched-name': 'off' }.",
}

/** @throws {UsageError} When `result` is a promise. */
function rejectPromise(result: unknown): void {
  if (!isPromiseLike(result)) return
  result.then(undefined, () => undefined)
  throw new UsageError('with an operator, the setup, actions, assertions and teardown of a model must not be async')
}

/**
 * Adds warnings to a path's result. A name that matched no object is only a warning, as another path may use it.
 *
 * @param ofModel The warnings about the coverage of the whole model.
 */
function addWarnings<O extends PathOutcome>(outcome: O, ofModel: readonly Warning[]): O {
  const { names } = outcome
  const result = addPathToDiagnostics(outcome)
  const requirements = (names?.checks ?? []).map(({ id, problem }) =>
    createRequirement(id, problem && { id: 'unmatched-name', ...UNMATCHED_NAME_ADVICE, ...problem }, {
      seed: result.seed,
    }),
  )
  return {
    ...outcome,
    result: {
      ...result,
      warnings: [...result.warnings, ...ofModel],
      requirements: [...result.requirements.filter((each) => !isAboutManifests(each)), ...requirements],
      defersVoidChecks: true,
      deferredRequirements: result.requirements.filter(isAboutManifests),
    },
  }
}

const isAboutManifests = ({ unmet }: Requirement): boolean =>
  unmet?.outcome === 'warning' && isLintWarning(unmet.diagnostic.id)

function judgeDeferredRequirements(results: readonly RunResult[]): readonly Warning[] {
  const deferred = results.flatMap(({ deferredRequirements = [] }) => deferredRequirements)
  const met = results.flatMap(({ requirements }) => requirements).filter(({ unmet }) => unmet === undefined)
  const { warnings } = judge([createRunResult({ requirements: [...deferred, ...met] })])
  // A run that has ended early may have missed what its checks were about to see.
  const hasPassed = results.every(({ failures, inconclusive }) => failures.length + inconclusive.length === 0)
  return [...warnings, ...(hasPassed ? listVoidChecks(results) : [])]
}
