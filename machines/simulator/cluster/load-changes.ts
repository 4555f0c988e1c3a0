/**
 * Traffic only observes a cluster, unless requests cost CPU. Then starting or stopping it changes the cluster, as a
 * command does, so a test must complete its open stability windows first.
 */
import type { ActorSystem } from '#runtime/actor-system'

const listenersBySystem = new WeakMap<ActorSystem, Set<() => void>>()

/** Calls `listener` before such a change, until the returned function is called. The listener may advance time. */
export function observeLoadChanges(system: ActorSystem, listener: () => void): () => void {
  const listeners = listenersBySystem.get(system) ?? new Set()
  listenersBySystem.set(system, listeners.add(listener))
  return () => void listeners.delete(listener)
}

/** The operation that starts traffic holds its time and its sender, so `beforeOperation` would come too late. */
export function announceTrafficChange(system: ActorSystem): void {
  const requestsCostCpu = system.addresses.some((address) => system.machineId(address) === 'cpu-scheduler')
  if (!requestsCostCpu) return
  for (const listener of listenersBySystem.get(system) ?? []) listener()
}
