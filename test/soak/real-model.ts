/** Runs the rollout model on the simulator and, through a kubeconfig, on a real control plane. */
import { createKubeconfigTarget } from '#cli/kubeconfig-target'
import { formatDiagnostics } from '#testing/engine/verdict'
import { createRolloutModel, type ModelVerdict, runModel } from '#testing/index'
import { formatModelCoverage } from '#testing/model/coverage'
import type { SoakTotals } from './outcome.ts'
import { listMissingPrograms, withRealControlPlane } from './real-control-plane.ts'

export async function runModelOnBothTargets(totals: SoakTotals, folder: string): Promise<void> {
  const print = (target: string, verdict: ModelVerdict): void => {
    const { ok, coverage } = verdict
    totals[ok ? 'passed' : 'failed']++
    console.log(`rollout model on ${target}: ${coverage.paths} paths, ${formatModelCoverage(coverage)}`)
    if (!ok) console.log(formatDiagnostics(verdict))
  }
  const model = createRolloutModel()
  print('the simulator', await runModel(model))
  const missing = listMissingPrograms()
  if (missing.length > 0)
    return console.log(
      `SKIPPED on a real control plane: ${missing.join(', ')} not on the PATH; install etcd, and kubernetes-server and kubernetes-client 1.32 from conda-forge`,
    )
  await withRealControlPlane(folder, async (kubeconfig) =>
    print(
      'a real control plane',
      await runModel({ ...model, stableFor: '3s', setup: () => createKubeconfigTarget(kubeconfig) }),
    ),
  )
}
