/**
 * Chooses the actor whose statechart shows what a component does, since a component consists of many actors. For
 * example, the controller manager is shown by the controller's worker that made its latest change. A main flow is the
 * short picture of a statechart, and the Map is the inspector's picture of the cluster.
 */

import { type Component, findComponentOfActor, isPlumbing } from '#machines/components'
import { listChanges } from '../changes/changes.ts'
import { hasMainFlow } from '../trace/state-names.ts'
import type { ClusterTrace } from '../trace/trace.ts'
import { findLatestActorChange, findRootCause } from './actor-changes.ts'
import { findLastWorker, getPartState, getProcessState, type ProcessState } from './component-state.ts'
import { getBoxAddress } from './processes.ts'

export interface ComponentWork {
  /** The address of the actor that does the work. Without such an actor, it is that of the component. */
  readonly address: string
  /** Set if no actor has done the work so far: the id of the machine that would. */
  readonly idleMachine?: string
  /** Set for a replica on standby: the address of the process whose work this is. */
  readonly leader?: string | undefined
}

/**
 * The machine of a process often only boots it, as that of the kubelet does, and other actors do the work. Of those, this
 * returns the one that has worked last.
 *
 * @param address The address of a box on the Map. A user's own actor stands for itself.
 */
export function findComponentWork(trace: ClusterTrace, address: string, step: number): ComponentWork {
  if (!trace.isCluster) return { address }
  const component = findComponentOfActor(address)
  if (component === undefined) return { address: findWorkerOfAddon(trace, address, step) ?? address }

  const { leader } = getProcessState(trace, address, step)
  const process = getProcessState(trace, leader ?? address, step)
  const worker = trace.actors[findWorker(trace, component, process, step)]
  if (worker !== undefined) return { address: worker.address, leader }
  const idleMachine = listWorkMachines(trace, component)[0]
  if (idleMachine === undefined) return { address }
  return { address, idleMachine, leader }
}

/** A controller manager has no main machine, so each of its controllers that has a main flow can stand for it. */
function listWorkMachines(trace: ClusterTrace, { main, parts }: Component): string[] {
  if (main !== undefined) return [main.machine].filter((machine) => trace.statecharts.has(machine))
  return parts
    .filter(({ machine }) => machine.endsWith('-controller'))
    .map((controller) => (controller.worker ?? controller).machine)
    .filter((machine) => hasMainFlow(trace, machine))
}

function findWorker(trace: ClusterTrace, component: Component, process: ProcessState, step: number): number {
  if (component.main === undefined) return findControllerWorker(trace, component, process, step)
  const { actor, isTroubled } = getPartState(trace, process, component.main, step)
  // A runtime also pulls images, and no container shows a pull that is under way or has failed.
  const pulls = process.actors.get('image-pull') ?? []
  return isTroubled || pulls.length === 0 ? actor : findLastWorker(trace, [actor, ...pulls], step)
}

function findControllerWorker(trace: ClusterTrace, component: Component, process: ProcessState, step: number): number {
  const workers = new Set(listWorkMachines(trace, component).flatMap((machine) => process.actors.get(machine) ?? []))
  // Some controllers wake up every few seconds and find nothing to do, so only a change counts as work.
  const getDecider = (decisionStep: number) => trace.steps[decisionStep]?.actor ?? -1
  const latest = listChanges(trace).findLast(
    ({ decisionStep, isBackground }) => decisionStep <= step && !isBackground && workers.has(getDecider(decisionStep)),
  )
  if (latest === undefined) {
    const [first = ''] = listWorkMachines(trace, component)
    return findLastWorker(trace, process.actors.get(first) ?? [], step)
  }
  // If that write only reports progress, the writer's chart shows an earlier change. Unrelated work may have followed it.
  const writer = getDecider(latest.decisionStep)
  const shown = findLatestActorChange(trace, writer, step)?.change
  if (shown === undefined || shown === latest) return writer
  const isUnrelatedAndLater = (worker: number): boolean => {
    const change = findLatestActorChange(trace, worker, step)?.change
    if (change === undefined || change.decisionStep <= shown.decisionStep) return false
    return findRootCause(trace, change) !== findRootCause(trace, shown)
  }
  return findLastWorker(trace, [writer, ...[...workers].filter(isUnrelatedAndLater)], step)
}

/** `COMPONENTS` does not describe the add-ons, the cloud or a user's controller, so their actors tell what they do. */
function findWorkerOfAddon(trace: ClusterTrace, address: string, step: number): string | undefined {
  const root = trace.actors[trace.findActor(address, step)]
  if (root === undefined || root.isSpawned || hasMainFlow(trace, root.machine)) return undefined
  const workers = trace.actors.flatMap((actor, id) => {
    const isWorker = actor.address !== address && getBoxAddress(actor) === address && !isPlumbing(actor.machine)
    return isWorker ? id : []
  })
  // The other actors mostly keep up a heartbeat, as KWOK does with its Leases.
  const withFlow = workers.filter((id) => hasMainFlow(trace, trace.actors[id]?.machine ?? ''))
  const worker =
    trace.actors[findLastWorker(trace, withFlow, step)] ?? trace.actors[findLastWorker(trace, workers, step)]
  return worker?.address
}
