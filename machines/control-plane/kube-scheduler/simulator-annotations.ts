/** Converts a scheduling explanation to the pod annotations that kube-scheduler-simulator writes. */

import { mapValues } from '#actor-model/base/collections'
import type { SchedulingExplanation } from './explain.ts'
import type { PluginStatus } from './framework/plugin.ts'

const ANNOTATION_PREFIX = 'kube-scheduler-simulator.sigs.k8s.io'

/** @param selected The selected node, if any. */
export function toSchedulerSimulatorAnnotations(
  explanation: SchedulingExplanation,
  selected: string | undefined,
): Readonly<Record<string, string>> {
  const annotations: Record<string, unknown> = {
    'prefilter-result-status': formatPreFilterResults(explanation.preFilter),
    'filter-result': collectByNode(explanation, ({ filter }) => formatFilterResults(filter)),
    'postfilter-result': Object.fromEntries(
      explanation.preemption
        .filter(({ best }) => best)
        .map(({ node }) => [node, { DefaultPreemption: 'preemption victim' }]),
    ),
    'score-result': collectByNode(explanation, ({ scores }) => mapValues(scores, ({ raw }) => String(raw))),
    'finalscore-result': collectByNode(explanation, ({ scores }) =>
      mapValues(scores, ({ weighted }) => String(weighted)),
    ),
  }
  const entries = Object.entries(annotations).map(
    ([name, value]) => [`${ANNOTATION_PREFIX}/${name}`, JSON.stringify(value)] as const,
  )
  return Object.fromEntries(
    selected === undefined ? entries : [...entries, [`${ANNOTATION_PREFIX}/selected-node`, selected] as const],
  )
}

type PluginOutcome = 'passed' | 'skipped' | PluginStatus

/** Formats each outcome as `success`, an empty string for a skipped plugin, or the rejection reasons. */
const formatPreFilterResults = (outcomes: Readonly<Record<string, PluginOutcome>>): Readonly<Record<string, string>> =>
  mapValues(outcomes, (outcome) =>
    outcome === 'skipped' ? '' : outcome === 'passed' ? 'success' : outcome.reasons.join(', '),
  )

/** Like kube-scheduler-simulator, omits the plugins after the first rejection. */
function formatFilterResults(
  filter: Readonly<Record<string, 'passed' | PluginStatus>>,
): Readonly<Record<string, string>> {
  const results: Record<string, string> = {}
  for (const [plugin, outcome] of Object.entries(filter)) {
    results[plugin] = outcome === 'passed' ? 'passed' : outcome.reasons.join(', ')
    if (outcome !== 'passed') break
  }
  return results
}

/** Collects results by node name, omitting nodes that have none. */
const collectByNode = (
  { nodes }: SchedulingExplanation,
  getResults: (node: SchedulingExplanation['nodes'][number]) => Readonly<Record<string, string>>,
): Readonly<Record<string, Readonly<Record<string, string>>>> =>
  Object.fromEntries(
    nodes
      .map((node) => [node.node, getResults(node)] as const)
      .filter(([, results]) => Object.keys(results).length > 0),
  )
