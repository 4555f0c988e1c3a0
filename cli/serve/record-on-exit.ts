/** Saves a run of `orrery serve`, with its client requests and webhook responses, for `orrery replay`. */

import { getErrorMessage } from '#actor-model/base/error-message'
import type { Cluster } from '#runtime/cluster/cluster'
import { getBuildVersion } from '../common/build-version.ts'
import { InvalidInputError } from '../common/errors.ts'
import { recordCluster } from '../input/config.ts'
import { onExit } from '../output/on-exit.ts'
import { assertSafeOutputs } from '../output/overwrite.ts'
import { updateOwnerOnlyFile } from '../output/private-file.ts'

/** @throws {InvalidInputError} When the file cannot be written, or is one of the `inputs`. */
export function recordOnExit(cluster: Cluster, file: string, inputs: readonly string[]): void {
  assertSafeOutputs({ record: file }, inputs)
  const build = getBuildVersion()
  const save = () => updateOwnerOnlyFile(file, () => JSON.stringify({ ...recordCluster(cluster), build }))
  try {
    save()
  } catch (error) {
    throw new InvalidInputError(`${file}: cannot be written (${getErrorMessage(error)}); choose another file`)
  }
  onExit(save)
}
