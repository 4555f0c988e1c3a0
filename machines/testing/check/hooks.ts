/** Reports a failed Helm hook, and objects of the input that are rejected after the installation, as violations. */
import type { Cluster } from '#cluster/cluster'
import { HookFailedError, type InstallSteps, ManifestRejectedError } from '#cluster/install'
import { listWorkloads } from '#cluster/queries/readiness'
import type { LocatedManifest } from '#manifests/problems'
import { lacksConfiguration } from './dependencies.ts'
import { diagnoseUnready } from './diagnose.ts'
import type { Violation } from './types.ts'

const PRE_INSTALL_ADVICE =
  'A pre-install hook runs before the other objects exist. Make what it needs a hook with a lower weight, or run it post-install.'

/** @param input The manifests that the steps install. */
export function runInstallSteps(
  cluster: Cluster,
  steps: InstallSteps,
  input: readonly LocatedManifest[],
): readonly Violation[] {
  try {
    cluster.runSteps(steps)
    return []
  } catch (error) {
    if (!(error instanceof HookFailedError)) throw error
    const { object, event, summary: message } = error
    const [hook] = listWorkloads(cluster, object)
    const diagnosis = hook && diagnoseUnready(cluster, hook)
    const needsConfiguration = diagnosis?.cause === 'missing-configuration'
    let fix = diagnosis?.fix ?? 'Make the hook finish.'
    if (needsConfiguration && !hook?.pods.some((pod) => lacksConfiguration(pod, cluster, input)))
      fix = `The hook runs before the ConfigMap or Secret that it needs is applied. Make that a ${event} hook with a lower weight.`
    else if (!needsConfiguration && event === 'pre-install') fix = PRE_INSTALL_ADVICE
    const { evidence = [], assumption } = diagnosis ?? {}
    return [
      { property: 'completes', severity: 'error', object, cause: 'hook-failed', message, evidence, fix, assumption },
    ]
  }
}

interface Input {
  readonly manifests: readonly LocatedManifest[]
}
/** A part of `ExperimentRun`, which depends on this module. */
interface InstallRun {
  readonly cluster: Cluster
  readonly violations: Violation[]
  readonly description: string
  readonly baseline: Input & { readonly upgradesTo?: Input }
}

/** These writes are the user's own manifests, so their rejection is a finding. */
export function runLaterInstallSteps(
  { cluster, violations, description, baseline }: InstallRun,
  steps: InstallSteps,
): void {
  try {
    violations.push(...runInstallSteps(cluster, steps, (baseline.upgradesTo ?? baseline).manifests))
  } catch (error) {
    if (!(error instanceof ManifestRejectedError)) throw error
    for (const { object, message } of error.rejections)
      violations.push({
        property: 'completes',
        severity: 'error',
        object,
        cause: 'rejected',
        message: `the API rejected it during ${description}`,
        evidence: [message],
        fix: 'Correct what the error names. To change an immutable field, give the object a new name, or delete it first.',
      })
  }
}
