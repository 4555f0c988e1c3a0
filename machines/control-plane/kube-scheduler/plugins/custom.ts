/** Filter and Score plugins that the user writes. */
import type { Node, Pod } from '#protocol/objects'
import type { SchedulerSnapshot } from '../cache/cache.ts'
import type { ExistingNodeInfo } from '../cache/node-info.ts'
import {
  createUnresolvableStatus,
  createUnschedulableStatus,
  MAX_NODE_SCORE,
  type PluginStatus,
  type SchedulerPlugin,
} from '../framework/plugin.ts'

/** A node as a scheduler plugin sees it (`framework.NodeInfo`). Its objects must not be modified. */
export interface SchedulerNodeInfo {
  readonly node: Node
  /**
   * The pods that are bound to the node, or are about to be. When the scheduler considers preemption, it calls the
   * plugin again with the victims removed from this list.
   */
  readonly pods: readonly Pod[]
  /** The CPU and memory that the node offers to pods. */
  readonly allocatable: { readonly milliCpu: number; readonly memoryBytes: number }
  /** The sum of the requests of `pods`. */
  readonly requested: { readonly milliCpu: number; readonly memoryBytes: number }
}

/**
 * A Filter or Score plugin, or both, for the `schedulerPlugins` option. Its functions must be synchronous and depend
 * only on their arguments and the simulated `Date`. An exception or an invalid result crashes the scheduler, which
 * fails a test.
 *
 * @example
 * const plugin: CustomSchedulerPlugin = {
 *   name: 'AtMostTwoPods',
 *   filter: (_pod, { pods }) => (pods.length < 2 ? undefined : 'node(s) had two pods'),
 * }
 */
export interface CustomSchedulerPlugin {
  /** Names the plugin in explanations and in a KubeSchedulerConfiguration. */
  readonly name: string
  /**
   * Returns undefined if the pod fits, or else the reason for the FailedScheduling Event. Preemption is then tried on
   * the node (`Unschedulable`), unless `unresolvable` is true (`UnschedulableAndUnresolvable`).
   */
  readonly filter?: (
    pod: Pod,
    nodeInfo: SchedulerNodeInfo,
  ) => string | { readonly reason: string; readonly unresolvable?: boolean } | undefined
  /** Ranks a feasible node from 0 to 100, if there are several. The highest sum wins. Fractions are dropped. */
  readonly score?: (pod: Pod, nodeInfo: SchedulerNodeInfo) => number
  /** Maps the scores of all feasible nodes to 0–100, in order. `score` may then return any finite number. */
  readonly normalizeScore?: (scores: readonly number[]) => readonly number[]
  /** Multiplies the score. A weight in a KubeSchedulerConfiguration takes precedence. Default 1. */
  readonly weight?: number
}

/** A custom plugin threw or returned an invalid result. A failed assertion is recognized as its `cause`. */
export class SchedulerPluginError extends Error {
  override name = 'SchedulerPluginError'
  readonly plugin: string

  constructor(plugin: string, operation: string, cause: unknown) {
    super(`running "${plugin}" ${operation}: ${cause instanceof Error ? cause.message : cause}`, { cause })
    this.plugin = plugin
  }
}

/** Adapts a custom plugin to the framework, whose state for it is the snapshot. Its results are never cached. */
export function createCustomPlugin(
  custom: CustomSchedulerPlugin,
): SchedulerPlugin<SchedulerSnapshot, SchedulerSnapshot> {
  const { name } = custom
  const run = <T>(operation: string, action: () => T): T => {
    try {
      return action()
    } catch (error) {
      throw new SchedulerPluginError(name, operation, error)
    }
  }
  return {
    name,
    filter: ({ pod }, node, snapshot) =>
      run('filter plugin', () => toStatus(custom.filter?.(pod, toNodeInfo(node, snapshot)))),
    scoreEach: ({ pod }, nodes, snapshot) =>
      run('score plugin', () => nodes.map((node) => requireNumber(custom.score?.(pod, toNodeInfo(node, snapshot))))),
    normalize: (raw) => run('score plugin', () => normalizeScores(custom, raw)),
  }
}

/** A NodeInfo keeps each pod as of its last change that in-tree plugins can see, so the latest is looked up. */
const toNodeInfo = (info: ExistingNodeInfo, { podStates }: SchedulerSnapshot): SchedulerNodeInfo => ({
  node: info.node,
  pods: info.pods.values().map((pod) => (podStates.get(pod.key)?.info ?? pod).pod),
  allocatable: { milliCpu: info.allocatable.milliCpu, memoryBytes: info.allocatable.memoryBytes },
  requested: { milliCpu: info.requested.milliCpu, memoryBytes: info.requested.memoryBytes },
})

const formatValue = (value: unknown): string => (typeof value === 'number' ? String(value) : JSON.stringify(value))

function toStatus(result: ReturnType<NonNullable<CustomSchedulerPlugin['filter']>>): PluginStatus | undefined {
  if (result === undefined) return undefined
  const { reason, unresolvable = false, ...unknown } = typeof result === 'string' ? { reason: result } : { ...result }
  const hasReason = typeof reason === 'string' && reason !== ''
  if (!hasReason || typeof unresolvable !== 'boolean' || Object.keys(unknown).length > 0)
    throw new TypeError(
      `filter returned ${formatValue(result)}; synchronously return undefined if the pod fits, or else a reason or { reason, unresolvable: true }`,
    )
  return unresolvable ? createUnresolvableStatus(reason) : createUnschedulableStatus(reason)
}

function requireNumber(score: unknown): number {
  if (typeof score === 'number' && Number.isFinite(score)) return score
  throw new TypeError(`invalid score ${formatValue(score)}; synchronously return a finite number`)
}

function normalizeScores(custom: CustomSchedulerPlugin, raw: readonly number[]): readonly number[] {
  const scores = custom.normalizeScore === undefined ? raw : custom.normalizeScore([...raw])
  if (!Array.isArray(scores) || scores.length !== raw.length)
    throw new TypeError('normalizeScore must synchronously return one score for each node')
  return scores.map((value) => {
    const score = Math.floor(requireNumber(value))
    if (score >= 0 && score <= MAX_NODE_SCORE) return score
    throw new RangeError(`invalid score ${value}; it must be in the range [0, ${MAX_NODE_SCORE}] after normalizeScore`)
  })
}
