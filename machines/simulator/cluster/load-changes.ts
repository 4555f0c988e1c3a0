/**
 * Traffic only observes a cluster, unless requests cost CPU. Then starting or stopping it changes the cluster, as a
 * command does, so a test must complete its open stability windows first.
 */
import { getClusterObservers } from '#faults/observers'
import { REQUEST_CPU_TOPIC } from '#node/workload/cpu/types'
import type { ActorSystem } from '#runtime/actor-system'

/** The operation that starts traffic holds its time and its sender, so `beforeOperation` would come too late. */
export function announceTrafficChange(system: ActorSystem): void {
  const requestsCostCpu = system.notes.get(REQUEST_CPU_TOPIC) !== undefined
  if (requestsCostCpu) getClusterObservers(system).beforeLoadChange.emit()
}
