/** Runs the rollout model on a real control plane, through a kubeconfig. CI runs it on the simulator. */
import { createKubeconfigTarget } from '#cli/kubeconfig-target'
import { createRolloutModel, runModel } from '#machines/testing'
import { formatDiagnostics } from '#testing/engine/verdict'
import { formatModelCoverage } from '#testing/graph/coverage'
import type { SoakTotals } from './outcome.ts'
import { canRunHere, withRealControlPlane } from './real-control-plane.ts'

const RELEASE = '1.32.3'
const PROGRAMS = ['kube-apiserver', 'kube-controller-manager', 'kube-scheduler']
const QUICK_PATH = [{ type: 'create' }, { type: 'update' }, { type: 'delete' }]

export async function runModelOnRealControlPlane(totals: SoakTotals, isQuick: boolean): Promise<void> {
  if (!canRunHere(totals, RELEASE, ['--only', 'real-model'], PROGRAMS)) return
  await withRealControlPlane(RELEASE, async (kubeconfig) => {
    const verdict = await runModel({
      ...createRolloutModel(),
      paths: isQuick ? [QUICK_PATH] : 'transitions',
      stableFor: '3s',
      setup: () => createKubeconfigTarget(kubeconfig),
    })
    const { ok, coverage } = verdict
    totals[ok ? 'passed' : 'failed']++
    console.log(`rollout model on a real control plane: ${coverage.paths} paths, ${formatModelCoverage(coverage)}`)
    if (!ok) console.log(formatDiagnostics(verdict))
  })
}
