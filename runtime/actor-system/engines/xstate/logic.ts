/** Runs users' machines. Each invoked or spawned child is an actor of its own, so fork and replay cover it. */

import type { AnyActorLogic, AnyEventObject, AnyStateMachine } from 'xstate'
import {
  currentEventDeliveryMetadata as delivery,
  deriveRandom,
  getAddressHost,
  send,
  stop,
} from '#actor-model/contract'
import { findCompileProblems, usesActionHelpers } from '../lint.ts'
import { createEventTypeMatcher, type MachineLogic, type StepEnvironment } from '../logic.ts'
import type { ActorStubs } from '../stub-types.ts'
import { getStatechart, isMachine } from './actor-kind.ts'
import { getAddressReference, toActorReferences } from './actor-reference.ts'
import { withSimulatedGlobals } from './simulated-globals.ts'
import {
  ChildInput,
  DELAYED_SEND,
  findXStateSnapshot,
  STOP_EVENT,
  type XStateActorSnapshot,
  type XStateStepResult,
} from './snapshot.ts'
import { noteAssumption, type StepOrigin, withActorLogic, XStateStep } from './step.ts'
import { TreeView } from './tree-view.ts'
import { listDeclaredActors } from './validate.ts'

/**
 * Runs a machine that is written with `createActionHelpers` like a built-in one. If the compiler does not accept it, it
 * runs as an ordinary XState machine, and its actors report the reasons as an assumption.
 *
 * @param createBuiltInLogic The engine of the built-in machines.
 * @throws {UnsupportedActorError} When the machine declares or invokes an actor that has no logic.
 * @throws {UsageError} When the machine is written with `createActionHelpers` and has a mistake.
 */
export function createMachineLogic(
  machine: AnyStateMachine,
  createBuiltInLogic: (machine: AnyStateMachine) => MachineLogic,
): MachineLogic {
  listDeclaredActors(machine)
  const logic = createXStateLogic(machine, machine.id)
  if (!usesActionHelpers(machine)) return logic
  const problems = findCompileProblems(machine)
  if (problems.length === 0) return createBuiltInLogic(machine)
  const note = noteAssumption('uncompiled-machine', machine.id, 'machine', problems.join(' '))
  return {
    ...logic,
    start(input, transitions, environment, microsteps) {
      const { snapshot, effects } = logic.start(input, transitions, environment, microsteps)
      return { snapshot, effects: [note, ...effects] }
    },
  }
}

/** Gives the simulated clock and seeded randomness to a user's machine that runs like a built-in one. */
export function addSimulatedGlobals(logic: MachineLogic): MachineLogic {
  if (logic.supportsChildren) return logic
  const run = <T>(environment: StepEnvironment | undefined, step: () => T): T => {
    // A compiled snapshot has no count of random numbers, so each delivery gets its own seed.
    const seed = deriveRandom(delivery.seed, environment?.count ?? 0)
    const elapsedMs = environment?.now ?? 0
    return withSimulatedGlobals(
      { owner: delivery.self, clockMs: delivery.at, elapsedMs, seed, drawCount: 0, reads: [] },
      step,
    )
  }
  return {
    id: logic.id,
    machine: logic.machine,
    hasUserCode: true,
    handles: logic.handles,
    start: (input, transitions, environment, microsteps) =>
      run(environment, () => logic.start(input, transitions, environment, microsteps)),
    step: (snapshot, event, transitions, environment, microsteps) =>
      run(environment, () => logic.step(snapshot, event, transitions, environment, microsteps)),
  }
}

/**
 * Makes a machine available for spawning, without affecting forks, and returns the ID to spawn it by. A machine whose
 * ID is taken gets a numbered one.
 */
function registerMachine(environment: StepEnvironment, machine: AnyStateMachine): string {
  const name = machine.id === '(machine)' ? 'machine' : machine.id.replaceAll('/', '-')
  for (let number = 1; ; number++) {
    const id = number === 1 ? name : `${name}-${number}`
    const logic = environment.logics.get(id)
    if (logic === undefined) environment.logics = new Map(environment.logics).set(id, createXStateLogic(machine, id))
    if (logic === undefined || (logic.machine === machine && logic.supportsChildren)) return id
  }
}

/** How a root actor runs, apart from its input. */
export interface RootOptions {
  /** The actor's own name, for a stub. */
  readonly id?: string | undefined
  readonly systemId?: string | undefined
  readonly stubs?: ActorStubs | undefined
}

/**
 * Makes any actor logic available for spawning. A recorded operation cannot hold functions, so stubs are registered with
 * the logic, under a `key` of their own. Traces show the statechart's `id` either way.
 */
export function registerRootLogic(
  environment: StepEnvironment,
  logic: AnyActorLogic,
  options: RootOptions,
): { readonly id: string; readonly key: string } {
  const machine = getStatechart(logic)
  const id = registerMachine(environment, machine)
  if (isMachine(logic) && !options.stubs?.size && options.systemId === undefined) return { id, key: id }
  const key = `${id} with options ${[...environment.logics].filter(([, other]) => other.id === id).length}`
  environment.logics = new Map(environment.logics).set(key, createXStateLogic(machine, id, logic, options))
  return { id, key }
}

function createXStateLogic(
  machine: AnyStateMachine,
  id: string,
  rootLogic: AnyActorLogic = machine,
  options: RootOptions = {},
): MachineLogic {
  return {
    id,
    machine,
    supportsChildren: true,
    hasUserCode: true,
    stubs: options.stubs,
    handles: createEventTypeMatcher(machine),
    start(input, transitions, environment, microsteps) {
      const result =
        input instanceof ChildInput
          ? input.firstStep
          : startRoot(rootLogic, input, { ...options, id: options.id ?? id }, environment)
      transitions?.push(...result.transitions)
      microsteps?.push(...result.microsteps)
      return result
    },
    step(previous, event: AnyEventObject, transitions, environment, microsteps) {
      const snapshot = previous as XStateActorSnapshot
      if (snapshot.xstate.status !== 'active')
        return {
          snapshot: { ...snapshot, emitted: [] },
          effects: event.type === STOP_EVENT ? [stop(delivery.self)] : [],
        }
      if (event.type === DELAYED_SEND)
        return { snapshot: { ...snapshot, emitted: [] }, effects: [send(event.to, event.event)] }
      const received = delivery.from.startsWith('outside/') ? resolveReferences(event, environment) : event
      const result = createStep(machine, snapshot, environment).process(received)
      transitions?.push(...result.transitions)
      microsteps?.push(...result.microsteps)
      return result
    },
  }
}

/** A running actor is known by its own `self`. For a child, this is also the object that its parent holds. */
const resolveReferences = <T>(value: T, environment: StepEnvironment | undefined): T =>
  toActorReferences(value, (address) => findXStateSnapshot(environment, address)?.identity.self)

function startRoot(
  logic: AnyActorLogic,
  input: unknown,
  { id = '', systemId, stubs }: RootOptions,
  environment: StepEnvironment | undefined,
): XStateStepResult {
  const { self: root, from } = delivery
  const isRestart = environment?.hosts?.get(getAddressHost(root))?.supervised?.has(root) === true
  const isExternal = from === '' || isRestart
  const place = { self: getAddressReference(root), root, retained: isExternal, names: [id], systemId, stubs }
  const step = createStep(getStatechart(logic), { identity: withActorLogic(place, logic) }, environment)
  return step.initialize(isExternal ? resolveReferences(input, environment) : input).start()
}

const createStep = (
  machine: AnyStateMachine,
  origin: StepOrigin,
  environment: StepEnvironment = { actors: new Map(), logics: new Map() },
) => new XStateStep(machine, origin, new TreeView(origin.identity.root, environment), registerMachine)
