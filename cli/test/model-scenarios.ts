/** Converts each path of a model into a scenario, so that the CLI can run it with injected faults. */
import type { AnyStateMachine } from 'xstate'
import type { Cluster } from '#cluster/cluster'
import { UsageError } from '#runtime/options/usage-error'
import { toTaskFunction } from '#testing/engine/task'
import { createDiagnostic, type Diagnostic, type Requirement } from '#testing/engine/verdict'
import type { ModelCoverage } from '#testing/graph/coverage'
import { formatPath } from '#testing/model/path'
import { playPath, type SystemFactory } from '#testing/model/path-faults'
import { findCluster, type PathOutcome, requireSynchronous } from '#testing/model/run-path'
import type { ModelTest } from '#testing/model/test-options'
import { planModelTest } from '#testing/model/test-plan'
import type { Scenario } from '#testing/scenario/scenario'
import { createClusterUnderTest, type SystemUnderTest } from '#testing/search/systematic/system-under-test'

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
}

export const isModel = (value: unknown): value is ModelTest<AnyStateMachine, unknown> =>
  typeof value === 'object' && value !== null && 'machine' in value && 'setup' in value && 'events' in value

/** @throws {UsageError} When the model is invalid, leaves states unreached, or has no simulated cluster. */
export function listPathScenarios<M extends AnyStateMachine, S>(model: ModelTest<M, S>): PathScenario[] {
  const { test, paths, gaps, warnings, coverage } = planModelTest(model)
  if (gaps.length > 0) throw new UsageError(gaps.map(({ message }) => message).join('\n'))
  const setUp = (): unknown => requireSynchronous(test.setup(), 'the setup of a model with an operator')
  const release = (system: unknown): void => void test.teardown?.(system)
  const first = setUp()
  const cluster = findCluster(first)?.fork()
  release(first)
  if (cluster === undefined)
    throw new UsageError('operator: setup must return a simulated cluster, or an object with a "cluster" field')
  return paths.map((path, i) => ({
    name: `${test.machine.id}: ${formatPath(path)}`,
    options: cluster.options,
    body: () => undefined,
    ...(i === 0 && { plannedCoverage: coverage }),
    createSystemUnderTest(prepare, ignoredFields) {
      const create = (): unknown => {
        const system = setUp()
        prepare(findCluster(system) as Cluster)
        return system
      }
      const systems: SystemFactory = { cluster, create, release }
      return createClusterUnderTest(
        cluster,
        toTaskFunction((options) => addWarnings(playPath(test, path, systems, options), i === 0 ? warnings : [])),
        ignoredFields,
      )
    },
  }))
}

/**
 * Adds warnings to a path's result. A name that matched no object is only a warning, as another path may use it.
 *
 * @param ofModel The warnings about the coverage of the whole model.
 */
function addWarnings<O extends PathOutcome>(outcome: O, ofModel: readonly Diagnostic[]): O {
  const { result, names } = outcome
  const requirements = (names?.checks ?? []).map(
    ({ id, problem }): Requirement => ({
      id,
      ...(problem && {
        unmet: { outcome: 'warning', diagnostic: createDiagnostic({ ...problem, seed: result.seed }) },
      }),
    }),
  )
  return {
    ...outcome,
    result: {
      ...result,
      warnings: [...result.warnings, ...ofModel],
      requirements: [...result.requirements, ...requirements],
    },
  }
}
