/**
 * Queueing hints (`QueueingHintFn`). An event requeues a pod if any plugin that rejected the pod reports that the event
 * may help. A registered plugin without a hint function always requeues.
 */
import type { Node, Pod } from '#protocol/objects'
import type { SchedulerSnapshot } from '../cache/cache.ts'
import { type PodInfo, toPodInfo } from '../cache/pod-info.ts'
import { EXTENSION_POINTS_BY_PLUGIN } from '../framework/profile.ts'
import { PLUGINS_BY_SCHEDULING_EVENT, type SchedulingEvent } from './cluster-events.ts'
import { nodeQueueingHints } from './node-hints.ts'
import { podQueueingHints } from './pod-hints.ts'
import type { QueuedPod } from './queue.ts'
import { storageQueueingHints } from './storage-hints.ts'

/** An extender or a custom plugin registers for no particular events, so every event may help (`EventsToRegister`). */
export const isOutOfTreePlugin = (name: string): boolean => !Object.hasOwn(EXTENSION_POINTS_BY_PLUGIN, name)

export function isPodWorthRequeuing(
  { pod, rejectedBy }: QueuedPod,
  change: SchedulingEvent,
  snapshot: SchedulerSnapshot,
): boolean {
  const pendingPod = toPodInfo(pod)
  if (change.maxPriority !== undefined && pendingPod.priority > change.maxPriority) return false
  const registeredPlugins = PLUGINS_BY_SCHEDULING_EVENT[change.event]
  return rejectedBy.some(
    (plugin) =>
      isOutOfTreePlugin(plugin) ||
      (registeredPlugins.includes(plugin) && runQueueingHint(plugin, pendingPod, change, snapshot)),
  )
}

export function runQueueingHint(
  plugin: string,
  pendingPod: PodInfo,
  { event, previous, current }: SchedulingEvent,
  snapshot: SchedulerSnapshot,
): boolean {
  const storageHint = storageQueueingHints[event]
  if (storageHint !== undefined) return storageHint(plugin, pendingPod.pod, previous, current)
  if (!event.startsWith('Node')) {
    const [before, after] = [previous as Pod | undefined, current as Pod | undefined]
    const hint = podQueueingHints[plugin]
    return hint === undefined || hint(pendingPod, before && toPodInfo(before), after && toPodInfo(after), snapshot)
  }
  // Plugins registered for NodeAdd also requeue on every taint update, because new nodes are often tainted at first.
  if (event === 'NodeUpdateNodeTaint' && !TAINT_AWARE_PLUGINS.includes(plugin)) return true
  const hint = nodeQueueingHints[plugin]
  return hint === undefined || hint(pendingPod, previous as Node | undefined, current as Node | undefined, snapshot)
}
const TAINT_AWARE_PLUGINS = ['NodeUnschedulable', 'PodTopologySpread', 'TaintToleration']
