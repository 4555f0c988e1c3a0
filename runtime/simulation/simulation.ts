/** The public face of an actor system without Kubernetes. */
import type { AnyActorLogic, AnyActorRef, AnyStateMachine, InputFrom } from 'xstate'
import { type ActorHandle, findActorHandle } from '../actor-handle.ts'
import { ActorSystem } from '../actor-system.ts'
import type { Address } from '../address.ts'
import {
  applyExplorationChoice,
  type ExplorationTiming,
  formatExplorationChoice,
  listEnabledExplorationChoices,
} from '../explore/choices.ts'
import { ReplayDivergedError } from '../record.ts'
import { spawnProcess } from '../xstate/spawn.ts'
import type { ActorStub } from '../xstate/stub.ts'
import { applyFault, assertValidFault, findFaultObstacle, formatFault, type SimulationFault } from './faults.ts'
import { assertKnownOptions } from './options.ts'

/** One step of a path: a delivery or timer, such as `client/a → server/b: ping`, or a fault. Paths are JSON. */
export type SimulationStep = string | SimulationFault

/** A value in which a handle may stand for each XState actor reference. */
export type WithHandles<T> = T extends AnyActorRef
  ? Pick<T, 'id' | 'send'>
  : T extends readonly unknown[] | Readonly<Record<string, unknown>>
    ? { [K in keyof T]: WithHandles<T[K]> }
    : T

/** Where and how `Simulation.spawn` starts a machine. */
export interface SimulationSpawnOptions<M extends AnyActorLogic> {
  /** The host is created on first use. Default `localhost`. */
  readonly host?: string
  /** The address is `<id>/<host>`. Default: the machine's id, numbered if that address is in use. */
  readonly id?: string
  /** JSON data, which may contain handles of other actors. */
  readonly input?: WithHandles<InputFrom<M>>
  /** The name by which its children find it with `system.get`. */
  readonly systemId?: string
  /** What its promise, callback and observable actors do, by name. Without a stub, such an actor stays pending. */
  readonly stubs?: Readonly<Record<string, ActorStub>>
}

/**
 * Creates an empty simulation.
 *
 * @param options.seed Determines the latency of each message: 0.4 to 0.6 ms between hosts. Default 42.
 * @example
 * const simulation = createSimulation()
 * const server = simulation.spawn(serverMachine, { host: 'a' })
 * const client = simulation.spawn(clientMachine, { host: 'b', input: { server } })
 * simulation.run(1_000)
 * client.getSnapshot().matches('connected')
 */
export function createSimulation({ seed = 42 }: { readonly seed?: number } = {}): Simulation {
  if (!Number.isSafeInteger(seed)) throw new TypeError(`createSimulation: the seed must be an integer, got ${seed}`)
  return new Simulation(new ActorSystem(new Map(), { seed }))
}

/** XState machines on networked hosts, in virtual time. The same calls always give the same run. */
export class Simulation {
  /** @internal */
  readonly system: ActorSystem

  /** @internal */
  constructor(system: ActorSystem) {
    this.system = system
  }

  /** The virtual time in milliseconds. */
  get now(): number {
    return this.system.now
  }

  /**
   * Starts a machine as a process of its own. Its entry actions run now; what they send arrives as time advances.
   *
   * @throws {Error} When the host is powered off, or the address is invalid or in use.
   */
  spawn<M extends AnyActorLogic>(
    machine: M,
    ...[options = {}]: undefined extends InputFrom<M>
      ? [options?: SimulationSpawnOptions<M>]
      : [options: SimulationSpawnOptions<M> & { readonly input: unknown }]
  ): ActorHandle<M> {
    const { system } = this
    assertKnownOptions('spawn', options, ['host', 'id', 'input', 'systemId', 'stubs'])
    const { host = 'localhost', id } = options
    if (!/^[^/>\s]+$/.test(host)) throw new TypeError(`spawn: "${host}" is not a host name; use one like "node-1"`)
    if (!system.hosts.includes(host)) {
      system.addHost(host)
      system.boot(host)
    }
    if (!system.isUp(host)) throw new Error(`spawn: ${host} is powered off`)
    if (id?.includes('/')) throw new Error(`spawn: the id "${id}" must not contain a slash`)
    return spawnProcess(system, machine, { ...options, host })
  }

  /** @throws {Error} When no actor is running at the address. */
  actor<M extends AnyActorLogic = AnyStateMachine>(address: Address): ActorHandle<M> {
    const handle = findActorHandle(this.system, address)
    if (handle !== undefined) return handle as unknown as ActorHandle<M>
    throw new Error(`no actor is running at "${address}"; the actors are ${this.system.addresses.join(', ')}`)
  }

  /**
   * Lists the running actors of a machine and of its `provide` variants, by address.
   *
   * @throws {Error} When the machine was never started, because a property of an empty list would always hold.
   */
  actors<M extends AnyStateMachine>(machine: M): ActorHandle<M>[] {
    const { actors, logics } = this.system.internals
    const matching = [...logics.values()].filter((logic) => logic.machine.config === machine.config)
    if (matching.length === 0) throw new Error(`the machine "${machine.id}" was never started in this simulation`)
    const running = [...actors].filter(([, { incarnation }]) => matching.includes(incarnation.logic))
    return running
      .map(([address]) => address)
      .sort()
      .map((address) => this.actor<M>(address))
  }

  /**
   * Advances virtual time by `durationMs`, and delivers the messages and timers that become due.
   *
   * @throws {MachineCrashedError} When a machine throws.
   */
  run(durationMs: number): void {
    if (!Number.isFinite(durationMs) || durationMs < 0)
      throw new TypeError(`run takes a number of milliseconds, such as 1_000; got ${durationMs}`)
    this.system.run(this.now + durationMs)
  }

  /** @throws {Error} When the fault names an unknown process or host, or cannot act, as on a crashed process. */
  inject(fault: SimulationFault): void {
    assertValidFault(this.system, fault)
    const obstacle = findFaultObstacle(this.system, fault)
    if (obstacle !== undefined) throw new Error(`cannot ${formatFault(fault)}: ${obstacle}`)
    applyFault(this.system, fault)
  }

  /** Returns an independent copy. A handle belongs to one simulation, so look actors up again in the copy. */
  fork(): Simulation {
    return new Simulation(this.system.fork())
  }

  /**
   * Performs the steps of a counterexample, from the state in which its search began.
   *
   * @param options.timing The timing of the search. Default `'any'`.
   * @throws {ReplayDivergedError} When a step cannot happen, because the machines have changed.
   */
  replay(steps: readonly SimulationStep[], { timing = 'any' }: { readonly timing?: ExplorationTiming } = {}): void {
    for (const [index, step] of steps.entries()) {
      if (typeof step !== 'string') {
        this.inject(step)
        continue
      }
      const choices = listEnabledExplorationChoices(this.system, timing)
      const choice = choices.find((candidate) => formatExplorationChoice(candidate) === step)
      if (choice === undefined) {
        const enabled = choices.map(formatExplorationChoice).join('; ') || 'nothing'
        throw new ReplayDivergedError(`step ${index + 1}, "${step}", cannot happen; what can: ${enabled}`)
      }
      applyExplorationChoice(this.system, choice, timing)
    }
  }
}
