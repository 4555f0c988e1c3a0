/** `Simulation`, the public API of an actor system without Kubernetes. */

import type { SchedulerLike } from 'rxjs'
import * as v from 'valibot'
import type { AnyActorLogic, AnyStateMachine, InputFrom } from 'xstate'
import { type Address, getAddressHost } from '#actor-model/address'
import { DEFAULT_SEED } from '#actor-model/base/random'
import { checkArguments, rejectExtraArguments } from '#actor-model/options/arguments'
import { type Duration, toMilliseconds } from '#actor-model/options/duration'
import { durationSchema, parseOptions } from '#actor-model/options/parse'
import { booleanSchema, closedObject, expecting, listOf, stringSchema, wholeNumber } from '#actor-model/options/schema'
import { UsageError } from '#actor-model/options/usage-error'
import { ActorSystem } from '../actor-system.ts'
import { createRxjsScheduler, offerScriptClock } from '../drivers/rxjs-scheduler.ts'
import { type ActorHandle, findActorHandle, findEndedProcessHandle } from '../handles/actor-handle.ts'
import { freezeContexts } from '../handles/freeze.ts'
import { spawnProcess } from '../handles/spawn.ts'
import { parseSpawnOptions, type SpawnOptions } from '../handles/spawn-options.ts'
import { ReplayDivergedError } from '../replay/record.ts'
import { rejectOtherXStateVersion } from '../statechart/xstate-version.ts'
import { applyExplorationChoice, formatExplorationChoice, listEnabledExplorationChoices } from './choices.ts'
import { applyFault, findFaultSkipReason, formatFault, parseSimulationFault, type SimulationFault } from './faults.ts'

/** One step of a path: a delivery or timer, such as `client/a → server/b: ping`, or a fault. Paths are JSON. */
export type SimulationStep = string | SimulationFault

const simulationOptionsSchema = closedObject({
  seed: v.optional(wholeNumber(Number.MIN_SAFE_INTEGER), DEFAULT_SEED),
  skipIdle: v.optional(booleanSchema, true),
})

const machineSchema = v.custom((value) => Object(value).config !== undefined, expecting('a machine'))

/**
 * Creates an empty simulation.
 *
 * @param options.seed Determines the latency of each message: 0.4 to 0.6 ms between hosts. Default 42.
 * @param options.skipIdle Whether `run` skips the ticks of `periodic` timers while nothing else happens. Default true.
 * @throws {UsageError} When an option is unknown or invalid.
 * @example
 * const simulation = createSimulation()
 * const server = simulation.spawn(serverMachine, { host: 'a' })
 * const client = simulation.spawn(clientMachine, { host: 'b', input: { server } })
 * simulation.run(1_000)
 * client.getSnapshot().matches('connected')
 */
export function createSimulation(options: { readonly seed?: number; readonly skipIdle?: boolean } = {}): Simulation {
  rejectExtraArguments('createSimulation(options)', arguments)
  const parsed = parseOptions(simulationOptionsSchema, options, 'createSimulation')
  const system = new ActorSystem(new Map(), parsed)
  offerScriptClock(system)
  return new Simulation(system)
}

/** A host exists from the first `spawn` that names it. */
function ensureHost(system: ActorSystem, host: string): void {
  if (system.hosts.includes(host)) return
  system.addHost(host)
  system.boot(host)
}

/** Marks a recording whose deliveries `replay` has chosen. A recording does not keep their order. */
const REORDERED_TOPIC = 'reordered'

/** Returns an empty simulation on which the recording of another can be replayed, unless that has left time order. */
export function rewindSimulation(simulation: Simulation): Simulation | undefined {
  const { system } = simulation
  const isReordered = system.recordedOperations.some(
    ({ operation }) => operation.op === 'attach' && operation.topic === REORDERED_TOPIC,
  )
  if (isReordered) return undefined
  const start = new ActorSystem(system.internals.logics, system.options)
  start.observers.beforeOperation.subscribe((operation) => {
    if (operation.op === 'spawn') ensureHost(start, getAddressHost(operation.address))
  })
  return new Simulation(start)
}

/**
 * A simulation without Kubernetes, from `createSimulation`: XState machines that run on networked hosts, in simulated
 * time. The same calls always give the same run.
 */
export class Simulation {
  /** @internal */
  readonly system: ActorSystem

  /** @internal */
  constructor(system: ActorSystem) {
    this.system = system
  }

  /** The simulated time in milliseconds. */
  get now(): number {
    return this.system.now
  }

  /**
   * An RxJS scheduler that runs time-based operators in simulated time. Its `now()` returns `simulation.now`, and its
   * timers fire while the simulation's time advances. A copy from `fork()` does not inherit these timers.
   *
   * @example
   * from(client).pipe(debounceTime(5_000, simulation.rxjsScheduler))
   */
  get rxjsScheduler(): SchedulerLike {
    return createRxjsScheduler(this.system)
  }

  /**
   * Starts a machine as a process of its own. Its entry actions run now; what they send arrives as time advances.
   *
   * @throws {UsageError} When the host is powered off, or the address is invalid or in use.
   */
  spawn<M extends AnyActorLogic>(
    machine: M,
    ...[options = {}]: undefined extends InputFrom<M>
      ? [options?: SpawnOptions<M>]
      : [options: SpawnOptions<M> & { readonly input: unknown }]
  ): ActorHandle<M> {
    rejectExtraArguments('simulation.spawn(machine, options)', arguments)
    const { system } = this
    const parsed = parseSpawnOptions(options, 'localhost')
    const { host } = parsed
    if (parsed.standIn !== undefined)
      throw new UsageError('spawn: the option standIn applies only in a cluster, and not in createSimulation; omit it')
    ensureHost(system, host)
    if (!system.isUp(host))
      throw new UsageError(`spawn: ${host} is powered off; power it on first, or choose another host`)
    return spawnProcess(system, machine, parsed)
  }

  /**
   * Returns a handle to the actor at an address, such as `server/a`.
   *
   * @throws {UsageError} When no actor is running at the address, and no process has ended there.
   */
  actor<M extends AnyActorLogic = AnyStateMachine>(address: Address): ActorHandle<M> {
    checkArguments('simulation.actor(address)', arguments, [stringSchema])
    const handle = findActorHandle(this.system, address) ?? findEndedProcessHandle(this.system, address)
    if (handle !== undefined) return handle as unknown as ActorHandle<M>
    throw new UsageError(`no actor is running at "${address}"; the actors are ${this.system.addresses.join(', ')}`)
  }

  /**
   * Lists the running actors of a machine and of its `provide` variants, by address.
   *
   * @throws {UsageError} When the machine was never started, because a check of every actor in an empty list would
   *   always pass.
   */
  actors<M extends AnyStateMachine>(machine: M): ActorHandle<M>[] {
    rejectOtherXStateVersion(machine, 'simulation.actors: the machine')
    checkArguments('simulation.actors(machine)', arguments, [machineSchema])
    const { actors, logics } = this.system.internals
    const matching = [...logics.values()].filter((logic) => logic.machine.config === machine.config)
    if (matching.length === 0) throw new UsageError(`the machine "${machine.id}" was never started in this simulation`)
    const running = [...actors].filter(([, { incarnation }]) => matching.includes(incarnation.logic))
    return running
      .map(([address]) => address)
      .sort()
      .map((address) => this.actor<M>(address))
  }

  /**
   * Advances simulated time by `duration`, in milliseconds or as in `'1m30s'`, and delivers the messages and timers
   * that become due.
   *
   * @throws {MachineCrashedError} When a machine throws.
   */
  run(duration: Duration): void {
    rejectExtraArguments('simulation.run(duration)', arguments)
    const untilMs = this.now + toMilliseconds(parseOptions(durationSchema, duration, 'run'))
    this.system.run(untilMs, () => this.system.idle.skip(untilMs))
  }

  /**
   * Injects a fault now, or ends one with a kind such as `heal`.
   *
   * @throws {UsageError} When the fault is invalid, names an unknown process or host, or cannot act now.
   */
  inject(fault: SimulationFault): void {
    rejectExtraArguments('simulation.inject(fault)', arguments)
    const parsed = parseSimulationFault(this.system, fault)
    const skipReason = findFaultSkipReason(this.system, parsed)
    if (skipReason !== undefined) throw new UsageError(`cannot ${formatFault(parsed)}: ${skipReason}`)
    applyFault(this.system, parsed)
  }

  /**
   * Returns an independent copy of the simulation. A handle belongs to one simulation, so look your actors up again in
   * the copy. The two simulations share the current `context` objects of your machines, which are therefore frozen.
   */
  fork(): Simulation {
    rejectExtraArguments('simulation.fork()', arguments)
    freezeContexts(this.system)
    const system = this.system.fork()
    offerScriptClock(system)
    return new Simulation(system)
  }

  /**
   * Performs the steps of a counterexample, from the state in which its search began.
   *
   * @throws {ReplayDivergedError} When a step cannot happen, because the machines have changed.
   */
  replay(steps: readonly SimulationStep[]): void {
    checkArguments('simulation.replay(steps)', arguments, [listOf(v.unknown())])
    this.system.operate({ op: 'attach', topic: REORDERED_TOPIC, value: true })
    for (const [index, step] of steps.entries()) {
      if (typeof step !== 'string') {
        this.inject(step)
        continue
      }
      const choices = listEnabledExplorationChoices(this.system)
      const choice = choices.find((candidate) => formatExplorationChoice(candidate) === step)
      if (choice === undefined) {
        const enabled = choices.map(formatExplorationChoice).join('; ') || 'nothing'
        throw new ReplayDivergedError(
          `step ${index + 1}, "${step}", cannot happen at this point; the possible steps are: ${enabled}`,
        )
      }
      applyExplorationChoice(this.system, choice)
    }
  }
}
