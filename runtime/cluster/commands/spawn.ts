/** Starts a user's machine as a process that its host keeps running. See docs/reference/runtime.md#supervision. */

import type { AnyActorLogic, AnyStateMachine } from 'xstate'
import { type Address, getAddressHost } from '#actor-model/contract'
import { UsageError } from '#actor-model/options/usage-error'
import { type HostUnitInput, type UnitRestartPolicy, unitActor } from '#protocol/host'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import { getStatechart } from '#runtime/actor-system/engines/xstate/actor-kind'
import type { ActorHandle } from '#runtime/actor-system/handles/actor-handle'
import { spawnProcess } from '#runtime/actor-system/handles/spawn'
import { parseSpawnOptions, type SpawnOptions } from '#runtime/actor-system/handles/spawn-options'
import { RestartObserver } from '#runtime/actor-system/handles/spawned'
import { isClusterComponent } from '#runtime/cluster-state/names/component-instances'
import { type ComponentName, getRole, isBuiltInComponent } from '#runtime/cluster-state/names/component-name'
import { PreconditionError } from '#runtime/cluster-state/precondition'
import { findStoppedActor, getRunningActor, requireHost } from '#runtime/cluster-state/queries/actors'
import { listScheduledFaults, type ScheduledFault } from '#runtime/faults/schedule'
import type { ObservedControlPlane } from '../waits/status-freshness.ts'
import { awaitPrecondition, DisruptedCallError } from './command-retry.ts'

/** A constant delay, like `RestartSec=1` of systemd. */
const RESTART_POLICY: UnitRestartPolicy = { firstMs: 1_000, baseMs: 1_000, maxMs: 1_000, resetMs: 0 }

export function spawnActor<M extends AnyActorLogic>(
  system: ActorSystem,
  machine: M,
  options: SpawnOptions<M>,
): ActorHandle<M> {
  const parsed = parseSpawnOptions(options, 'workstation')
  const { host, standIn = false } = parsed
  requireHost(system, host)
  rejectComponentName(system, parsed.id ?? getStatechart(machine).id)
  if (!system.isUp(host))
    throw new PreconditionError(`spawn: ${host} is powered off; power it on first, or choose another host`)
  return spawnProcess(system, machine, parsed, {
    supervise(process) {
      const address = unitActor.at(host, getRole(process.address))
      const input: HostUnitInput = { ...process, restart: RESTART_POLICY }
      return { supervisor: { address, machine: 'unit', input }, isStandIn: standIn }
    },
    checkNamesake(address) {
      if (!isDownByScript(system, address)) return
      throw new UsageError(
        `spawn: ${address} is down because of a fault that the test injected, and restarts by itself. Let time pass instead of spawning it again. To replace it, set id: '${getRole(address)}'; to add a second actor, set another id.`,
      )
    },
  })
}

/** A spawned machine is a component with the name of its id, so faults and `cluster.actor` could not tell the two apart. */
function rejectComponentName(system: ActorSystem, id: string): void {
  if (!isBuiltInComponent(id) && !isClusterComponent(system, id)) return
  throw new UsageError(
    `spawn: "${id}" is the name of one of the cluster's components. Give the machine another id, or write cluster.spawn(machine, { id: 'my-${id}' }).`,
  )
}

export function awaitActor<M extends AnyStateMachine>(
  cluster: ObservedControlPlane,
  name: ComponentName,
): ActorHandle<M> {
  try {
    // The script does not expect a generated fault, so the lookup first waits for a process that one has ended.
    return awaitPrecondition(cluster, () => getRunningActor<M>(cluster.system, name))
  } catch (error) {
    const isDown = error instanceof PreconditionError || error instanceof DisruptedCallError
    const stopped = isDown ? findStoppedActor(cluster.system, name) : undefined
    if (stopped === undefined) throw error
    return stopped as unknown as ActorHandle<M>
  }
}

/** Makes the handles of a system wait for an actor that a generated fault has down, which a script cannot foresee. */
export function awaitRestartsInHandles(cluster: ObservedControlPlane, system: ActorSystem): void {
  system.observers.getExtension(RestartObserver).awaitRestart = (process) => {
    if (listOutages(system, process).length === 0 || isDownByScript(system, process)) return
    awaitPrecondition(cluster, () => {
      if (system.peek(process) === undefined) throw new PreconditionError(`${process} is not running`)
    })
  }
}

function isDownByScript(system: ActorSystem, process: Address): boolean {
  const outages = listOutages(system, process)
  const active = outages.filter(({ owner, status }) => owner === 'script' && status === 'active')
  // The request to stop a process takes a moment to reach its unit.
  if (system.peek(process) !== undefined) return active.some(({ fault }) => fault.kind === 'stop')
  return active.length > 0 || outages.at(-1)?.owner === 'script'
}

/** Lists the faults that have ended a process or cut the power of its host, in the order of their start. */
function listOutages(system: ActorSystem, process: Address): readonly ScheduledFault[] {
  const host = getAddressHost(process)
  const fatal = [`crash ${process}`, `restart ${process}`, `stop ${process}`, `power ${host}`, `instance ${host}`]
  return listScheduledFaults(system)
    .filter(({ targets = [] }) => targets.some((target) => fatal.includes(target)))
    .sort((a, b) => (a.startedAtMs ?? 0) - (b.startedAtMs ?? 0))
}
