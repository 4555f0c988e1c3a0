import { getInstalledHelm } from '#on-demand/cli/helm/program'
import { readKubectlFile } from '#on-demand/cli/input/kubectl-files'
import { readManifestsOfPaths } from '#on-demand/cli/input/test-manifests'
import { setKubectlFileReader } from '#runtime/cluster/commands/file-reader'
import { setHelmProgram } from '#runtime/cluster/helm/program'
import { setManifestReader } from '#runtime/cluster/install/manifest-paths'
import { addOwnReadsToVitestDependencies } from '../common/vitest-dependencies.ts'

/** Like `enableKubectlFiles` and `enableHelm`, for an entry point that must not load the simulator. */
export function enableFilesOnDemand(): void {
  addOwnReadsToVitestDependencies()
  setManifestReader(readManifestsOfPaths)
  setKubectlFileReader(readKubectlFile)
  setHelmProgram(getInstalledHelm)
}
