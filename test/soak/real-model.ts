/** Runs the rollout model on the simulator and, through a kubeconfig, on a real control plane. */
import { createKubeconfigTarget } from '#cli/kubeconfig-target'
import { createRolloutModel, type ModelVerdict, runModel } from '#machines/testing'
import { formatDiagnostics } from '#testing/engine/verdict'
import { formatModelCoverage } from '#testing/model/coverage'
import type { SoakTotals } from './outcome.ts'
import { canRunHere, withRealControlPlane } from './real-control-plane.ts'

const RELEASE = '1.32.3'
const PROGRAMS = ['kube-apiserver', 'kube-controller-manager', 'kube-scheduler']

export async function runModelOnBothTargets(totals: SoakTotals): Promise<void> {
  const print = (target: string, verdict: ModelVerdict): void => {
    const { ok, coverage } = verdict
    totals[ok ? 'passed' : 'failed']++
    console.log(`rollout model on ${target}: ${coverage.paths} paths, ${formatModelCoverage(coverage)}`)
    if (!ok) console.log(formatDiagnostics(verdict))
  }
  const model = createRolloutModel()
  print('the simulator', await runModel(model))
  if (!canRunHere(totals, RELEASE, ['--only', 'real-model'], PROGRAMS)) return
  await withRealControlPlane(RELEASE, async (kubeconfig) =>
    print(
      'a real control plane',
      await runModel({ ...model, stableFor: '3s', setup: () => createKubeconfigTarget(kubeconfig) }),
    ),
  )
}
