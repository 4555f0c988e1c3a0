/**
 * Resolves a name that the user has given, such as `scheduler` or `kubelet/node-1`, to an actor of a recorded run. An
 * actor is a running statechart. Start with `findNamedActor`.
 */

import { findSimilarName } from '#actor-model/base/nearest'
import { UsageError } from '#actor-model/options/usage-error'
import {
  completeControllerName,
  describeSeveralInstances,
  findSimilarRole,
  getRole,
  getWorkingActor,
  hasHost,
  isBuiltInComponent,
  resolveComponentName,
  selectsInstance,
  toShortName,
} from '#runtime/cluster-state/names/component-name'
import type { ClusterTrace, TracedActor } from './trace.ts'

/** Like `resolveComponentName`, but also knows the user's controllers. */
export function resolveNameInTrace(trace: ClusterTrace, name: string): string {
  const hasRole = (role: string): boolean =>
    trace.actors.some(({ address, component }) => component === role || selectsInstance(role, address))
  return completeControllerName(resolveComponentName(name), hasRole)
}

/**
 * Returns the index of the actor that an address or a component's name selects at a step, or -1. Without a host, that
 * is the only instance or the leader.
 *
 * @throws {UsageError} When the component has several instances, and no single leader.
 */
export function findNamedActor(trace: ClusterTrace, name: string, step: number): number {
  const exact = trace.findActor(name, step)
  if (exact >= 0 || !trace.isCluster) return exact
  const findWorker = (instance: string): number => {
    const worker = trace.findActor(getWorkingActor(instance), step)
    return worker >= 0 ? worker : trace.findActor(instance, step)
  }
  const resolved = resolveNameInTrace(trace, name)
  if (hasHost(name)) return findWorker(resolved)
  const actors = trace.actors.filter(({ address }) => selectsInstance(resolved, address))
  const instances = [...new Set(actors.map(({ address }) => address))]
  if (instances.length <= 1) return findWorker(instances[0] ?? name)

  // Only a leader starts the scheduler's cycle or a controller, so the latest of those belongs to the last leader.
  const workers = new Set(instances.map(getWorkingActor))
  const isStartedByLeader = ({ address, parent, firstStep }: TracedActor): boolean =>
    workers.has(address) && firstStep <= step && trace.actors[parent]?.machine === 'leading-process'
  const latest = trace.actors.findLastIndex(isStartedByLeader)
  if (latest >= 0) return latest

  const [leader, rival] = instances.map(findWorker).filter((actor) => isLeader(trace, actor, step))
  if (leader !== undefined && rival === undefined) return leader
  throw new UsageError(describeSeveralInstances(name, instances))
}

/** @throws {UsageError} When a bare name is similar to that of a component, and not to that of any object. */
export function rejectMisspeltComponent(trace: ClusterTrace, name: string): void {
  if (hasHost(name) || !trace.isCluster) return
  const keys = [...trace.objects.keys()].filter((key) => key.startsWith('nodes/') || key.endsWith(`/${name}`))
  if (
    findSimilarName(
      name,
      keys.map((key) => key.slice(key.lastIndexOf('/') + 1)),
    ) !== undefined
  )
    return
  const roles = trace.actors.map(({ address }) => getRole(address)).filter(isBuiltInComponent)
  const similar = findSimilarRole(name, [...new Set(roles)])
  if (similar !== undefined)
    throw new UsageError(`the run has no node or component "${name}"; did you mean "${toShortName(similar)}"?`)
}

function isLeader(trace: ClusterTrace, actor: number, step: number): boolean {
  const { stoppedAt = Infinity, isSpawned } = trace.actors[actor] ?? {}
  if (isSpawned || stoppedAt <= step) return false
  return trace.getStates(actor, step).some((state) => /^leading$|^serving\.role\.leader\b/.test(state))
}
