/** Finds the scheduling rules whose `topologyKey` no node has as a label, for a test's warning and the manifest check. */

import type { ApiObject, core } from '#protocol/objects'
import { getId, getTemplatePod } from './pod-templates.ts'

const EFFECTS = {
  antiAffinity: 'a required pod anti-affinity keeps no pods apart',
  affinity: 'a required pod affinity lets the pod run nowhere',
  DoNotSchedule: 'a spread constraint with DoNotSchedule lets the pod run nowhere',
  ScheduleAnyway: "a spread constraint with ScheduleAnyway turns off the scheduler's preference for spreading the pods",
}

interface TopologyRule {
  readonly topologyKey: string
  /** What the rule does on nodes without the label. */
  readonly effect: string
}

/** Returns each such rule with its workload, as `Kind/namespace/name`. A cluster without nodes schedules nothing, and has none. */
export function listRulesWithoutLabel(
  workloads: readonly ApiObject[],
  nodes: readonly ApiObject[],
): (TopologyRule & { readonly object: string })[] {
  if (nodes.length === 0) return []
  const isLabel = (key: string): boolean => nodes.some(({ metadata }) => Object.hasOwn(metadata.labels ?? {}, key))
  return workloads.flatMap((workload) =>
    listTopologyRules(getTemplatePod(workload).spec)
      .filter(({ topologyKey }) => !isLabel(topologyKey))
      .map((rule) => ({ ...rule, object: getId(workload) })),
  )
}

/**
 * Preferred affinity terms are left out. They are common in charts, and without the label such a term merely adds nothing
 * to the scores. `ScheduleAnyway` is different: the scheduler then gives up spreading by every key, also by host.
 */
function listTopologyRules({ affinity, topologySpreadConstraints = [] }: core.PodSpec): TopologyRule[] {
  const apart = affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? []
  const together = affinity?.podAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? []
  return [
    ...apart.map(({ topologyKey }) => ({ topologyKey, effect: EFFECTS.antiAffinity })),
    ...together.map(({ topologyKey }) => ({ topologyKey, effect: EFFECTS.affinity })),
    ...topologySpreadConstraints.map(({ topologyKey, whenUnsatisfiable }) => ({
      topologyKey,
      effect: whenUnsatisfiable === 'DoNotSchedule' ? EFFECTS.DoNotSchedule : EFFECTS.ScheduleAnyway,
    })),
  ]
}
