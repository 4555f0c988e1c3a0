/**
 * Derives cluster options from the real cluster, for `orrery init --from`. `read.ts` reads the file, `nodes.ts` and
 * `classes.ts` turn its objects into options, and `report.ts` tells the user. No test ever reads the file.
 */

import { getErrorMessage } from '#actor-model/base/error-message'
import type { LocatedManifest } from '#manifests/problems'
import { parseConfig } from '#runtime/cluster/config/config'
import { InvalidInputError } from '../../common/errors.ts'
import { type ClusterSettings, toClusterOptions } from '../cluster-settings.ts'
import { listInstalledObjects } from '../workloads.ts'
import { deriveClassSettings } from './classes.ts'
import { deriveNodeSettings, findRealVersion } from './nodes.ts'
import type { RealObjects } from './read.ts'

/** The real nodes decide these options, even if that is by leaving them unset. */
const NODE_OPTIONS = ['cloud', 'zones', 'nodes', 'capacity', 'nodePools'] as const

interface RealSettings {
  readonly known: ClusterSettings
  /** As in `ConfigContent`. */
  readonly realOptions: readonly (keyof ClusterSettings)[]
}

/** @throws {InvalidInputError} When an object has a value that the API server would have refused. */
export function deriveRealSettings(real: RealObjects, manifests: readonly LocatedManifest[]): RealSettings {
  const kubernetesVersion = findRealVersion(real.nodes)
  const nodes = deriveNodeSettings(real.nodes, listInstalledObjects(manifests))
  const known = { ...(kubernetesVersion && { kubernetesVersion }), ...nodes, ...deriveClassSettings(real, manifests) }
  try {
    parseConfig(toClusterOptions(known))
  } catch (error) {
    throw new InvalidInputError(`--from: the config file cannot describe this cluster.\n  ${getErrorMessage(error)}`)
  }
  const keys = Object.keys(known) as (keyof ClusterSettings)[]
  return { known, realOptions: [...new Set([...keys, ...(nodes ? NODE_OPTIONS : [])])] }
}
