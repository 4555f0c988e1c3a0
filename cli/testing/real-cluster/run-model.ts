/** Runs each path of a model once on a real cluster. */
import { formatStateValue } from '#runtime/actor-system/statechart/state-value'
import { runTaskAsync } from '#runtime/testing/engine/task'
import { hasFaults, type ParsedModelTest } from '#runtime/testing/model/options/test-options'
import type { PlannedPath } from '#runtime/testing/model/paths/path'
import type { ModelPlan } from '#runtime/testing/model/planning/test-plan'
import { ModelRunner } from '#runtime/testing/model/run-model'
import type { PathOutcome } from '#runtime/testing/model/running/path-run'
import { type PathController, runPath } from '#runtime/testing/model/running/run-path'
import { withModelTimeout } from '../runs/model-timeout.ts'
import type { RealClusterSession } from './session.ts'

const NOT_REAL_MESSAGE =
  'the model did not run on the real cluster. Its setup must call createCluster(), and return that cluster or an object with a "cluster" field.'

export function createRealModelRunner(plan: ModelPlan, session: RealClusterSession): ModelRunner {
  // Only a second run of a path could show when half of a step is over.
  const paths = plan.paths.filter((path) => path.every(({ overlap }) => overlap !== 'halfway'))
  const ignored: string[] = []
  if (hasFaults(plan.test)) ignored.push('random faults')
  if (paths.length < plan.paths.length) ignored.push('halfway overlaps')
  const test = { ...plan.test, faults: 'none' } as const
  return new ModelRunner(
    { ...plan, test, paths },
    { runOnRealCluster: (path) => runRealPath(session, test, path, ignored) },
  )
}

async function runRealPath(
  session: RealClusterSession,
  test: ParsedModelTest,
  path: PlannedPath,
  ignored: readonly string[],
): Promise<PathOutcome> {
  // Payloads are left out, because a secret in one is redacted only once an action has stored it.
  const events = path.slice(1).map(({ event }) => event.type)
  const name = `${test.machine.id} (${events.join(' → ') || 'no events'})`
  let stepIndex = -1
  const describePosition = (): string => {
    const step = path[stepIndex]
    if (step === undefined) return `${name}: waiting in setup`
    return `${name}: waiting for "${formatStateValue(step.state.value)}" in step ${stepIndex}`
  }
  // The cluster is left out, because it has nothing to record, replay or inspect.
  const { cluster: _, ...outcome } = await session.run({
    describePosition,
    ignored,
    execute(run) {
      const controller: PathController = {
        beforeStep(cluster) {
          if (cluster === undefined || cluster !== run.cluster) run.refuse(NOT_REAL_MESSAGE)
          stepIndex++
        },
        afterStep: () => undefined,
      }
      const refuse = (message: string): never => run.refuse(message)
      return runTaskAsync(runPath(test, path, { controller }), (value) => withModelTimeout(test, value, 1, refuse))
    },
  })
  return { path: path.slice(0, 1), steps: [], error: undefined, ...outcome, systemKind: 'real-time' }
}
