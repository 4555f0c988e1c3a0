/** Finds the scheduling rules that the check cannot test, because its nodes lack the label that the rule names. */

import { hasPodTemplate } from '#runtime/cluster-state/queries/settings'
import { listRulesWithoutLabel } from '#runtime/cluster-state/queries/topology-rules'
import { findStored } from '../queries/objects.ts'
import { defineRule } from './rule.ts'

export const missingTopology = defineRule({
  id: 'missing-topology',
  summary:
    'A topology spread constraint, or a required pod affinity or anti-affinity, has a `topologyKey` that no node has as a label.',
  severity: 'warning',
  onlyInitialDeployment: true,
  detect({ before: { cluster, objects } }) {
    // A manifest may have null in place of a list, which the API server drops.
    const workloads = objects.filter(hasPodTemplate).flatMap((object) => findStored(cluster, object) ?? [])
    return listRulesWithoutLabel(workloads, cluster.get('nodes')).map(({ object, topologyKey, effect }) => ({
      property: 'config-follows' as const,
      object,
      detail: topologyKey,
      message: `no node has the label ${topologyKey}, which is one of its topology keys`,
      evidence: [`Without the label, ${effect}`],
    }))
  },
  fix: 'Correct the topologyKey, or describe your nodes: with `zones` for a zone or a region, and otherwise with `labels` in `nodePools`.',
})
