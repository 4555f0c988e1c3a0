/**
 * Decides what the exception that ended a run on a cluster means, and turns it into a diagnostic, which is an entry of
 * the test's report. For example, a failed assertion fails the run, and a lost connection to a real cluster makes it
 * inconclusive.
 */

import { isAssertionError } from '#actor-model/base/assertion'
import { builtInMachines } from '#machines/catalogue'
import { SchedulerPluginError } from '#machines/control-plane/kube-scheduler/plugins/custom'
import { MachineCrashedError } from '#runtime/actor-system/actor-system'
import type { Cluster } from '#runtime/cluster/cluster'
import { DisruptedCallError } from '#runtime/cluster/commands/command-retry'
import { KubectlError } from '#runtime/cluster/commands/kubectl-result'
import { HelmError } from '#runtime/cluster/helm/helm'
import { isManifestRefusal } from '#runtime/cluster/install/refused-manifests'
import { RealClusterError } from '#runtime/cluster/real-connection/connection'
import { WaitTimeoutError } from '#runtime/cluster/waits/checked-waits'
import { FailedCommandError } from '#runtime/cluster-state/precondition'
import {
  describeAssertion,
  describeRealClusterError,
  formatLocation,
  isAuthoringError,
  RunEndedError,
} from '../errors.ts'
import type { DiagnosticInput } from '../verdict.ts'

/** Whether an exception reports a problem in the cluster or a failed assertion, as opposed to a programming error. */
export const isClusterError = (error: unknown): boolean =>
  isAssertionError(error) ||
  [
    RunEndedError,
    WaitTimeoutError,
    KubectlError,
    FailedCommandError,
    MachineCrashedError,
    DisruptedCallError,
    RealClusterError,
  ].some((type) => error instanceof type)

/** Whether an exception gives a verdict to one of Orrery's own scripts. A TypeError there is a bug or invalid input. */
export const isOutcomeOfBuiltInScript = (error: unknown): boolean => !isAuthoringError(error) && isClusterError(error)

/** Decides whether an exception fails a run or only makes it inconclusive, and describes it. */
export function classifyError(error: unknown, cluster: Cluster): Pick<RunEndedError, 'outcome' | 'diagnostic'> {
  if (error instanceof RealClusterError) return { outcome: 'inconclusive', diagnostic: describeRealClusterError(error) }
  if (error instanceof DisruptedCallError)
    return { outcome: 'inconclusive', diagnostic: { kind: 'coverage', property: 'script', message: error.message } }
  if (error instanceof RunEndedError && error.outcome === 'inconclusive') return error
  const diagnostic = error instanceof RunEndedError ? error.diagnostic : describeError(error, cluster)
  const outcome = error instanceof WaitTimeoutError && error.isInconclusive ? 'inconclusive' : 'failed'
  return { outcome, diagnostic }
}

/** Describes a failure by the class of its exception: a timeout, a failed command, a crash or an assertion. */
function describeError(error: unknown, cluster: Cluster): DiagnosticInput {
  if (error instanceof WaitTimeoutError) {
    const { summary, details, object = null, reads } = error
    return { kind: 'wait', property: summary, message: summary, details, object, ...(reads && { reads }) }
  }
  if (error instanceof KubectlError) {
    const program = error instanceof HelmError ? 'helm' : 'kubectl'
    const { message, blocker } = error
    // With `objectAtMs`, the report does not explain an object that was applied before another was rejected.
    const subject = isManifestRefusal(error) ? { objectAtMs: cluster.now } : blocker
    return { kind: 'command', property: program + formatLocation(error), message, ...subject }
  }
  if (error instanceof FailedCommandError) {
    // Without `objectAtMs`, the explanation would be about the target of an inner command, such as a drain.
    const property = `command${formatLocation(error)}`
    return { kind: 'command', property, message: error.message, objectAtMs: cluster.now }
  }
  const pluginError = error instanceof MachineCrashedError ? error.cause : error
  if (pluginError instanceof SchedulerPluginError)
    return {
      kind: 'invariant',
      property: `the plugin ${pluginError.plugin} does not crash`,
      message: pluginError.message,
    }
  if (error instanceof MachineCrashedError) {
    const property = `${error.machine} does not crash`
    if (isBuiltInMachine(error.machine, cluster)) return { kind: 'internal', property, message: error.message }
    // The simulator throws the error of a failed `runKubectl`, so its stack has no line of the actor.
    const location = error.cause instanceof KubectlError ? '' : formatLocation(error.cause)
    const details = location === '' ? [] : [`The exception was thrown${location}.`]
    const reads = error.address === undefined ? undefined : { objects: [], actor: error.address }
    return { kind: 'invariant', property, message: error.summary, details, ...(reads && { reads }) }
  }
  return describeAssertion(error)
}

/** Whether a machine is Orrery's own, so that its crash is an internal error. A user's machine may have the same ID. */
function isBuiltInMachine(id: string | undefined, { options }: Cluster): boolean {
  const { machines, permitPlugins, controllers } = options
  const userMachines = [...machines, ...permitPlugins, ...controllers.flatMap((controller) => controller.machines)]
  return builtInMachines.some((machine) => machine.id === id) && !userMachines.some((machine) => machine.id === id)
}
