/** Adapts a user-defined experiment to `Experiment`, and reports errors in the user's code as usage errors. */

import * as v from 'valibot'
import { getErrorMessage } from '#actor-model/base/error-message'
import { findSimilarName } from '#actor-model/base/nearest'
import { isAssertionError } from '#actor-model/contract'
import { checkArguments, rejectExtraArguments } from '#actor-model/options/arguments'
import { parseOptions } from '#actor-model/options/parse'
import { UsageError } from '#actor-model/options/usage-error'
import { callbackSchema, closedObject, listOf, oneOf, openObject, stringOf, stringSchema } from '#base/schema'
import { KubectlError } from '#runtime/cluster/commands/kubectl-result'
import type {
  CustomExperiment,
  ExperimentContext,
  ExperimentFinding,
  ExperimentProperty,
} from '#runtime/cluster/config/custom-experiment'
import { WaitTimeoutError } from '#runtime/cluster/waits/checked-waits'
import { getId } from '#runtime/cluster-state/queries/pod-templates'
import { isClusterError } from '#runtime/testing/engine/evaluation/classify-error'
import { createScriptScope } from '#runtime/testing/engine/script/script-scope'
import type { DeployedApplication } from '../deployed-application.ts'
import type { TolerableHarm } from '../observation/observation.ts'
import type { Experiment, ExperimentRun, RunPlan } from './run.ts'

/** The kind of harm that each property forbids. PodDisruptionBudgets are checked even if `budget` is not listed. */
const HARM_BY_PROPERTY = {
  'unaffected-workloads': 'disturbance',
  available: 'downtime',
  'no-failed-requests': 'failed-requests',
  recovers: 'outage',
} satisfies Partial<Record<ExperimentProperty, TolerableHarm>>

const textSchema = stringOf('some text')
const objectIdSchema = stringOf('an object such as "Deployment/shop/web"')
const plansSchema = v.pipe(
  listOf(
    closedObject({
      target: v.exactOptional(textSchema),
      description: textSchema,
      affected: listOf(openObject<{ id: string }>({ id: objectIdSchema })),
    }),
  ),
  v.check((plans) => new Set(plans.map(({ target }) => target)).size === plans.length, 'each run needs its own target'),
)
const findingSchema = closedObject({
  object: objectIdSchema,
  message: textSchema,
  severity: v.optional(oneOf(['error', 'warning']), 'error'),
  evidence: v.optional(listOf(textSchema), []),
  fix: v.optional(textSchema, 'To see what happened, inspect the recording that `orrery check` writes.'),
  patches: v.optional(listOf(closedObject({ patch: openObject(), description: textSchema })), []),
})

/** @throws {UsageError} When the function throws, unless that reports a failure in the cluster or an assertion. */
function callUserCode<T>(name: string, field: string, code: () => T): T {
  try {
    const result = code()
    if (typeof Object(result).then !== 'function') return result
    // This prevents an unhandled rejection. The error below reports the mistake.
    Object(result).then(undefined, () => undefined)
    throw new Error('it returned a promise, but experiments are synchronous')
  } catch (error) {
    if (field !== 'plan' && isClusterError(error) && !(error instanceof KubectlError)) throw error
    const message = getErrorMessage(error)
    throw new UsageError(`the experiment "${name}" failed in ${field}: ${message}`, { cause: error })
  }
}

function planRuns(
  { name, plan }: CustomExperiment,
  { cluster, running, workloads, objects }: DeployedApplication,
): readonly RunPlan[] {
  if (plan === undefined)
    return running.length > 0 ? [{ description: `the experiment ${name}`, affected: running }] : []
  return callUserCode(name, 'plan', () => {
    // The user's function gets a fork, so that its writes cannot affect other experiments.
    const fork = cluster.fork()
    const result = createScriptScope(fork)(() => plan({ cluster: fork, running }))
    const plans = parseOptions(plansSchema, result, 'its result')
    const known = [...workloads.map(({ id }) => id), ...objects.map(getId)]
    const unknown = plans.flatMap(({ affected }) => affected).find(({ id }) => !known.includes(id))
    if (unknown === undefined) return plans
    const similar = findSimilarName(unknown.id, known)
    throw new Error(
      `${unknown.id} is not in your manifests${similar === undefined ? '' : `; did you mean ${similar}?`}`,
    )
  })
}

/** Calls the user's `step`. A failed assertion or a timeout becomes a finding about the first affected workload. */
function runStep(name: string, field: string, step: (run: ExperimentContext) => void, run: ExperimentRun): void {
  const { cluster, target, description, affected } = run
  function report(finding: ExperimentFinding): void {
    rejectExtraArguments('report(finding)', arguments)
    run.facts.push({ type: 'report', ...parseOptions(findingSchema, finding, 'report') })
  }
  const context: ExperimentContext = {
    cluster,
    target,
    description,
    affected,
    report,
    waitUntil(isDone) {
      checkArguments('waitUntil(isDone)', arguments, [callbackSchema])
      run.waitUntil(isDone)
    },
    measure(object, message) {
      checkArguments('measure(object, message)', arguments, [stringSchema, stringSchema])
      run.measure(object, message)
    },
    skip(object, reason) {
      checkArguments('skip(object, reason)', arguments, [stringSchema, stringSchema])
      run.skip(object, reason)
    },
  }
  try {
    const result: unknown = callUserCode(name, field, () => step(context))
    if (result === false) report({ object: affected[0] ?? (target || name), message: `${field} returned false` })
  } catch (error) {
    if (!isAssertionError(error) && !(error instanceof WaitTimeoutError)) throw error
    const [message, ...evidence] = (error as Error).message.split('\n').filter((line) => line.trim() !== '')
    report({ object: affected[0] ?? (target || name), message: message ?? 'an assertion failed', evidence })
  }
}

export function toExperiment(custom: CustomExperiment): Experiment {
  const { name, disrupt, traffic = 'voluntary', properties } = custom
  const omitted = Object.entries(HARM_BY_PROPERTY).filter(([key]) => !properties?.some((each) => each === key))
  return {
    plan: (deployed) => planRuns(custom, deployed),
    traffic,
    ...(properties && { tolerates: omitted.map(([, harm]) => harm) }),
    keepsPods: true,
    disrupt(run) {
      runStep(name, 'disrupt', disrupt, run)
      run.monitor.sample()
      run.recordStuck(run.settle(), 'recovery')
      run.endMonitoring()
      for (const [i, property] of properties?.entries() ?? [])
        if (typeof property !== 'string') runStep(name, `properties[${i}]`, property, run)
    },
  }
}
