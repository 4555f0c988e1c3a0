/** `kube-orrery` in Node.js, where `apply` and kubectl command lines can read files. */
import { enableHelm } from '../helm/program.ts'
import { enableKubectlFiles } from '../input/kubectl-files.ts'
import { enableSimulationNotice } from '../testing/real-cluster/simulation-notice.ts'

enableKubectlFiles()
enableHelm()
enableSimulationNotice()

export * from '#runtime/public-api/index'
