/** The table of experiments, and how one of them runs on the test engine. */

import { KubectlError } from '#runtime/cluster/commands/kubectl-result'
import {
  type BuiltInExperimentName,
  type CheckSettings,
  type ExperimentName,
  isBuiltInExperiment,
} from '#runtime/cluster/config/check-settings'
import type { RunResult } from '#runtime/testing/engine/verdict'
import { type DeployedApplication, runCheckScript } from '../deployed-application.ts'
import type { Observation } from '../observation/observation.ts'
import { type Resolution, resolveObservation, resolveWhatIf } from '../resolve.ts'
import type { ExperimentJob } from '../types.ts'
import { cronOverlap } from './cron-jobs.ts'
import { toExperiment } from './custom.ts'
import { consecutiveDrains, controlPlaneOutage, drain, nodeLoss, zoneLoss } from './infrastructure.ts'
import { configChange, deploy, reapply, teardown } from './lifecycle.ts'
import { newNode } from './new-node.ts'
import {
  BROKEN_IMAGE,
  badRelease,
  cordonedRollout,
  FALLBACK_PROFILE,
  podDeletion,
  rollout,
  scale,
  totalPodLoss,
} from './releases.ts'
import { dataLoss, expiredJob, reboot } from './restarts.ts'
import { CannotActError, type Experiment, ExperimentRun } from './run.ts'
import { runWithoutDisruption } from './undisturbed.ts'
import { oldPodReplacement, upgrade } from './upgrade.ts'
import { listWhatIfs } from './what-ifs.ts'

interface ExperimentEntry {
  /** What the manifests must contain for the experiment to run, such as "a CronJob". It is shown to the user. */
  readonly needs: string
  readonly main: Experiment
  readonly variants?: Readonly<Record<string, Experiment>>
}

const NEEDS_ROLLING_WORKLOAD = 'a ready Deployment, StatefulSet or DaemonSet'
const NEEDS_READY_POD = 'a workload, other than a Job or CronJob, with a ready pod'

const EXPERIMENTS: Readonly<Record<BuiltInExperimentName, ExperimentEntry>> = {
  deploy: { needs: 'a workload', main: deploy, variants: listWhatIfs('deploy') },
  reapply: { needs: 'an object', main: reapply },
  upgrade: {
    needs: 'a different, earlier version of your manifests (--base)',
    main: upgrade,
    variants: { 'old-pods': oldPodReplacement },
  },
  rollout: {
    needs: NEEDS_ROLLING_WORKLOAD,
    main: rollout,
    variants: { cordoned: cordonedRollout, ...listWhatIfs('rollout') },
  },
  'bad-release': { needs: NEEDS_ROLLING_WORKLOAD, main: badRelease },
  'config-change': { needs: 'a ready pod that mounts a ConfigMap or Secret', main: configChange },
  scale: { needs: 'a ready workload with replicas', main: scale },
  'pod-loss': {
    needs: NEEDS_READY_POD,
    main: podDeletion,
    variants: { all: totalPodLoss, reboot, 'expired-job': expiredJob, data: dataLoss, ...listWhatIfs('pod-loss') },
  },
  drain: { needs: `${NEEDS_READY_POD} on a worker node`, main: drain, variants: { all: consecutiveDrains } },
  'node-loss': { needs: `${NEEDS_READY_POD} on a worker node`, main: nodeLoss },
  'zone-loss': { needs: `${NEEDS_READY_POD} on a worker node`, main: zoneLoss },
  'new-node': { needs: 'a DaemonSet with resource requests, and enough other pods to fill a node', main: newNode },
  'cron-overlap': { needs: 'a CronJob that is not suspended', main: cronOverlap },
  'control-plane-outage': { needs: NEEDS_READY_POD, main: controlPlaneOutage },
  teardown: { needs: 'an object', main: teardown },
}

export function findExperimentEntry(
  { customExperiments }: CheckSettings,
  name: ExperimentName,
): ExperimentEntry | undefined {
  if (isBuiltInExperiment(name)) return EXPERIMENTS[name]
  const custom = customExperiments?.find((each) => each.name === name)
  return (
    custom && {
      needs: custom.needs ?? (custom.plan ? 'at least one run from its plan function' : NEEDS_READY_POD),
      main: toExperiment(custom),
    }
  )
}

export function getExperiment(
  { settings }: DeployedApplication,
  { experiment, variant }: ExperimentJob,
): Experiment | undefined {
  const entry = findExperimentEntry(settings, experiment)
  return variant === undefined ? entry?.main : entry?.variants?.[variant]
}

export const planExperiments = (deployed: DeployedApplication, names: readonly ExperimentName[]) =>
  (deployed.error === undefined ? names : (['deploy'] as const)).flatMap((experiment) =>
    [undefined, ...Object.keys(findExperimentEntry(deployed.settings, experiment)?.variants ?? {})].flatMap(
      (variant) => {
        const job = { experiment, ...(variant && { variant }) }
        const plans = getExperiment(deployed, job)?.plan(deployed) ?? []
        return plans.map(({ target }): ExperimentJob => ({ ...job, ...(target && { target }) }))
      },
    ),
  )

/** Whether a run acts on nothing but the given workloads. Always false for `deploy` and `upgrade`. */
export function actsOnlyOn(deployed: DeployedApplication, job: ExperimentJob, workloads: readonly string[]): boolean {
  if (workloads.length === 0 || ['deploy', 'upgrade'].includes(job.experiment)) return false
  const plan = getExperiment(deployed, job)
    ?.plan(deployed)
    .find(({ target }) => target === job.target)
  return plan !== undefined && plan.affected.length > 0 && plan.affected.every(({ id }) => workloads.includes(id))
}

const NOTHING_FOUND: Resolution = { violations: [], measurements: [], untested: [], harms: [] }

/** Runs an experiment on a fork, and applies the rules. `result` has only engine failures, such as a crash. */
export function runExperiment(input: DeployedApplication, job: ExperimentJob) {
  const experiment = getExperiment(input, job)
  const plan = experiment?.plan(input).find(({ target }) => target === job.target)
  const deployed = (plan && plan.skipReason === undefined && experiment?.prepare?.(input, plan)) || input
  const fallback = { description: job.experiment, affected: [{ id: job.target ?? job.experiment }] }
  const run = new ExperimentRun(deployed, job, plan ?? fallback)
  let observation: Observation | undefined
  const { result }: { result: RunResult } = runCheckScript(run.cluster, (test) => {
    if (deployed.error !== undefined) throw deployed.error
    // Marks the check's own profiles as used, so that the user gets no "unused profile" warning for them.
    for (const { image } of [BROKEN_IMAGE, FALLBACK_PROFILE]) test.diagnostics.require(`profile ${image}`)
    try {
      if (experiment === undefined || plan === undefined)
        throw new CannotActError('the target of the experiment is not running')
      if (plan.skipReason !== undefined) throw new CannotActError(plan.skipReason)
      observation = disruptAndObserve(experiment, run)
      test.diagnostics.countCheck(job.experiment)
      if (run.late !== undefined) {
        // The check has run each CronJob once, so it assumes nothing about those that the look-ahead has not reached.
        test.diagnostics.lookAhead = { ...run.late.lookAhead, assumptions: [] }
        for (const warning of run.late.warnings) test.warn(warning)
      }
    } catch (error) {
      const reason = findSkipReason(error, run.description)
      if (reason === undefined) throw error
      for (const id of run.affected) run.skip(id, reason)
    }
  })
  const { whatIf } = plan ?? {}
  const found = observation && (whatIf ? resolveWhatIf(observation, whatIf) : resolveObservation(observation))
  const { measurements, untested, ...rest } = found ?? NOTHING_FOUND
  const resolution: Resolution = {
    ...rest,
    measurements: [...run.measurements, ...measurements],
    untested: [...run.untested, ...untested],
  }
  return { run, result, observation, resolution }
}

function disruptAndObserve({ traffic, tolerates, keepsPods, disrupt }: Experiment, run: ExperimentRun): Observation {
  if (traffic !== undefined) run.startTraffic(traffic, keepsPods === true)
  disrupt(run)
  runWithoutDisruption(run)
  const { job, description, affected, stopped, facts, deployed: before } = run
  const tolerated = tolerates ?? (traffic === 'voluntary' ? [] : ['failed-requests'])
  return { job, description, disruption: traffic, tolerated, affected, stopped, before, facts, ...run.endMonitoring() }
}

function findSkipReason(error: unknown, description: string): string | undefined {
  if (error instanceof KubectlError)
    return `the API rejected ${description}: ${error.stderr.trim().replaceAll('\n', ' ')}`
  return error instanceof CannotActError ? error.message : undefined
}
