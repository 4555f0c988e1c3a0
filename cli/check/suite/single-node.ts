/** On a cluster of one node, a drain or a lost node stops every pod, whatever the manifests say. */

import type { ExperimentName } from '#runtime/cluster/config/check-settings'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'
import type { ConfigOrigin } from '../../input/config.ts'

export const SINGLE_NODE_REASON = 'the cluster has only one node'
export const SINGLE_NODE_NOTE = `Note: drain and node-loss are not tested, because ${SINGLE_NODE_REASON}.`

/** Lists the experiments that the suite leaves out. One that `check.experiments` names is reported as untested instead. */
export function listSingleNodeOmissions(
  { nodes = 0, nodePools = [] }: ClusterOptions,
  { config }: ConfigOrigin,
): ExperimentName[] {
  // Invalid options are reported when the cases run.
  if (!Array.isArray(nodePools) || config.values.check?.experiments !== undefined) return []
  const mostNodes = nodePools.reduce((sum, { size, maxSize = size }) => sum + maxSize, nodes)
  return mostNodes === 1 ? ['drain', 'node-loss'] : []
}
