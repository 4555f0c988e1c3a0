/** Plans and runs experiments. */

import { KubectlError } from '#cluster/kubectl'
import type { ExperimentName } from '#cluster/options/check-settings'
import type { Baseline } from '../baseline.ts'
import { listMountedFiles } from '../dependencies.ts'
import { ExperimentRun } from '../experiment-run.ts'
import { getId, hasRollouts, isLongRunning } from '../objects.ts'
import { isSelected } from '../report.ts'
import type { ExperimentJob } from '../types.ts'
import { getZone, listWorkerNodes, runControlPlaneOutage, runDrain, runNodeLoss, spansNodes } from './infrastructure.ts'
import { runConfigChange, runDeploy, runReapply, runTeardown } from './lifecycle.ts'
import { runBadRelease, runPodLoss, runRollout, runScale } from './releases.ts'

const EXPERIMENTS: Readonly<Record<ExperimentName, (run: ExperimentRun) => void>> = {
  deploy: runDeploy,
  reapply: runReapply,
  rollout: runRollout,
  'bad-release': runBadRelease,
  'config-change': runConfigChange,
  scale: runScale,
  'pod-loss': runPodLoss,
  drain: runDrain,
  'node-loss': runNodeLoss,
  'zone-loss': runNodeLoss,
  'control-plane-outage': runControlPlaneOutage,
  teardown: runTeardown,
}

export function planExperiments({ cluster, healthy, settings }: Baseline): ExperimentJob[] {
  const running = healthy.filter(isLongRunning)
  const updatable = running.filter(hasRollouts)
  const scalable = running.filter(({ object }) => !['DaemonSet', 'Pod'].includes(object.kind))
  const plan = (
    experiment: ExperimentName,
    targets: readonly (string | { id: string })[],
    variant?: ExperimentJob['variant'],
  ): ExperimentJob[] =>
    [...new Set(targets)].map((target) => ({
      experiment,
      target: typeof target === 'string' ? target : target.id,
      ...(variant && { variant }),
    }))
  const workers = listWorkerNodes(cluster)
  const occupied = workers.filter((node) => running.some(({ pods }) => pods.some(({ spec }) => spec.nodeName === node)))
  const countNodes = (zone: string) => workers.filter((node) => getZone(cluster, node) === zone).length
  // Losing a zone of one node is the same as losing that node, so node-loss covers all but one such zone.
  const zones = occupied
    .flatMap((node) => getZone(cluster, node) ?? [])
    .filter(
      (zone, i) =>
        countNodes(zone) < workers.length && (i === 0 || !isSelected(settings, 'node-loss') || countNodes(zone) > 1),
    )
  const sources = running
    .flatMap((workload) => listMountedFiles(cluster, workload))
    .filter(({ source }) => !source.immutable)
  return [
    { experiment: 'deploy' },
    { experiment: 'reapply' },
    ...plan('rollout', updatable),
    ...plan('rollout', scalable.filter(hasRollouts), 'cordoned'),
    ...plan('bad-release', updatable),
    ...plan(
      'config-change',
      sources.map(({ source }) => getId(source)),
    ),
    ...plan('scale', scalable),
    ...plan(
      'pod-loss',
      running.filter(({ pods }) => pods.length > 1),
    ),
    ...plan('pod-loss', running, 'all'),
    ...plan('drain', workers.length > 1 ? occupied : []),
    ...(running.some(spansNodes) ? [{ experiment: 'drain', variant: 'all' } as const] : []),
    ...plan('node-loss', workers.length > 1 ? occupied : []),
    ...plan('zone-loss', zones),
    ...(running.length > 0 ? [{ experiment: 'control-plane-outage' } as const] : []),
    { experiment: 'teardown' },
  ]
}

export function runExperiment(baseline: Baseline, job: ExperimentJob): ExperimentRun {
  const run = new ExperimentRun(baseline, job)
  try {
    EXPERIMENTS[job.experiment](run)
  } catch (error) {
    if (!(error instanceof KubectlError)) throw error
    const evidence = error.result.lines.filter((line) => !/ (created|configured|unchanged)$/.test(line)).slice(0, 3)
    const named = baseline.objects.find(({ metadata }) => evidence.join().includes(`"${metadata.name}"`))
    const object = job.target?.includes('/')
      ? job.target
      : getId(named ?? (baseline.objects[0] as Baseline['objects'][number]))
    const message = `the API rejected ${run.description || job.experiment}`
    run.violations.push({
      property: 'completes',
      severity: 'error',
      object,
      cause: 'rejected',
      message,
      evidence,
      fix: 'Correct what the error names.',
    })
  }
  return run
}
