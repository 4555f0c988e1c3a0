/**
 * The TaintToleration plugin rejects nodes with untolerated taints and penalizes untolerated PreferNoSchedule taints.
 */

import { MemoizedTreeFold } from '#actor-model/base/sorted-map'
import { findUntoleratedTaint, tolerationsTolerateTaint } from '#api/scheduling/tolerations'
import type { core, Node } from '#protocol/objects'
import { createUnresolvableStatus, defaultNormalizeScore, type SchedulerPlugin } from '../framework/plugin.ts'

/** The PreScore state holds the pod's tolerations that apply to PreferNoSchedule. */
export const taintTolerationPlugin: SchedulerPlugin<unknown, readonly core.Toleration[]> = {
  name: 'TaintToleration',
  sign: ({ pod: { spec } }) => [spec.tolerations],
  filter({ pod }, { taints }) {
    const taint = findUntoleratedTaint(pod.spec.tolerations, taints)
    return taint && createUnresolvableStatus(`node(s) had untolerated taint {${taint.key}: ${taint.value ?? ''}}`)
  },
  preScore: ({ pod }, { topologyNodes }) => ({
    state: (pod.spec.tolerations ?? []).filter(({ effect = '' }) => effect === '' || effect === 'PreferNoSchedule'),
    uniformScore: !topologyNodes.fold(ANY_PREFER_NO_SCHEDULE),
  }),
  score: (_, { taints }, tolerations) =>
    taints.filter((taint) => isPreferNoSchedule(taint) && !tolerationsTolerateTaint(tolerations, taint)).length,
  normalize: (scores) => defaultNormalizeScore(scores, true),
}

/** Does not name the taint, because the message reaches users who may not read Nodes. */
export const redactingTaintTolerationPlugin: typeof taintTolerationPlugin = {
  ...taintTolerationPlugin,
  filter: ({ pod }, { taints }) =>
    findUntoleratedTaint(pod.spec.tolerations, taints) && createUnresolvableStatus('node(s) had untolerated taint(s)'),
}

const isPreferNoSchedule = ({ effect }: core.Taint): boolean => effect === 'PreferNoSchedule'
/** Checks whether any node has a PreferNoSchedule taint. */
const ANY_PREFER_NO_SCHEDULE = new MemoizedTreeFold<Node, boolean>(
  false,
  ({ spec }) => spec?.taints?.some(isPreferNoSchedule) ?? false,
  (a, b) => a || b,
)
