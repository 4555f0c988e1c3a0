/** Helpers that run a single scheduler plugin in tests. */
import type { SchedulerCache } from '#machines/control-plane/kube-scheduler/cache/cache'
import { toPodInfo } from '#machines/control-plane/kube-scheduler/cache/pod-info'
import type {
  PluginPrecomputeResult,
  PluginStatus,
  SchedulerPlugin,
} from '#machines/control-plane/kube-scheduler/framework/plugin'
import { getNodeInfo, listNodeInfos, makePodWithRequests } from '#test/support/fixtures/scheduler'

const makePodInfo = (spec: object, labels: object) =>
  toPodInfo(makePodWithRequests('web', { metadata: { labels }, spec } as object))
const getState = <S>(result: PluginPrecomputeResult<S> | undefined): S | undefined =>
  result !== undefined && 'state' in result ? result.state : undefined

/** Returns the plugin's rejection reasons for the node, or an empty string if the pod fits. */
export function runPluginFilter<F, S>(
  plugin: SchedulerPlugin<F, S>,
  spec: object,
  cache: SchedulerCache,
  name: string,
  labels: object = {},
): string {
  const info = makePodInfo(spec, labels)
  const state = getState(plugin.preFilter?.(info, cache)) as F
  const verdict: PluginStatus | undefined = plugin.filter?.(info, getNodeInfo(cache, name), state)
  return verdict?.reasons.join(', ') ?? ''
}

/** Summarizes the PreFilter or PreScore result as `skip`, a rejection or `on <nodes>`. */
export function runPluginPrePhase<F, S>(
  plugin: SchedulerPlugin<F, S>,
  phase: 'preFilter' | 'preScore',
  spec: object,
  cache: SchedulerCache,
): string {
  const info = makePodInfo(spec, {})
  const result =
    phase === 'preFilter' ? plugin.preFilter?.(info, cache) : plugin.preScore?.(info, cache, listNodeInfos(cache))
  if (result === undefined || 'skip' in result) return 'skip'
  return 'verdict' in result
    ? `${result.verdict.code}: ${result.verdict.reasons.join(', ')}`
    : `on ${result.nodes ?? 'all'}`
}

/** Returns the raw and normalized scores of all nodes, in order. */
export function runPluginScore<F, S>(
  plugin: SchedulerPlugin<F, S>,
  spec: object,
  cache: SchedulerCache,
  labels: object = {},
) {
  const info = makePodInfo(spec, labels)
  const nodes = listNodeInfos(cache)
  const result: PluginPrecomputeResult<S> | undefined = plugin.preScore?.(info, cache, nodes)
  const state = (plugin.preScore === undefined ? cache : getState(result)) as S
  const raw = plugin.scoreEach?.(info, nodes, state) ?? nodes.map((node) => plugin.score?.(info, node, state) ?? 0)
  return { raw, normalized: plugin.normalize?.(raw, state, nodes) ?? raw }
}
