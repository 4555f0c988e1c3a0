/** Runs users' machines. Each invoked or spawned child is an actor of its own, so fork and replay cover it. */

import type { AnyEventObject, AnyMachineSnapshot, AnyStateMachine } from 'xstate'
import { isAssertionError } from '../assertion.ts'
import { currentEventDeliveryMetadata as delivery, send, stop } from '../contract.ts'
import { MAX_MICROSTEPS } from '../interpreter.ts'
import {
  createCompiledLogic,
  createEventTypeMatcher,
  type MachineLogic,
  type MachineStepResult,
  type StepEnvironment,
} from '../logic.ts'
import { ActorReference, toActorReferences } from './actor-reference.ts'
import {
  type ActorIdentity,
  type ChildInput,
  DELAYED_SEND,
  STOP_EVENT,
  type XStateActorSnapshot,
  XStateStep,
} from './step.ts'
import { assertMachineTree, UnsupportedActorError } from './validate.ts'

/**
 * Compiles a machine that is written with `createActionHelpers`, if the compiler supports it. Interprets any other.
 *
 * @throws {UnsupportedActorError} When the machine declares or invokes an actor that is not a state machine.
 */
export function createMachineLogic(machine: AnyStateMachine): MachineLogic {
  assertMachineTree(machine, 'The actor')
  if (!Object.values(machine.implementations.actions).some((action) => action && 'compilable' in action))
    return createXStateLogic(machine, machine.id)
  try {
    return createCompiledLogic(machine)
  } catch {
    return createXStateLogic(machine, machine.id)
  }
}

/**
 * Makes a machine available for spawning, without affecting forks, and returns the ID to spawn it by. A machine whose
 * ID is taken gets a numbered one.
 */
export function registerMachine(environment: StepEnvironment, machine: AnyStateMachine): string {
  assertMachineTree(machine, 'The actor')
  const name = machine.id === '(machine)' ? 'machine' : machine.id.replaceAll('/', '-')
  for (let number = 1; ; number++) {
    const id = number === 1 ? name : `${name}-${number}`
    const logic = environment.logics.get(id)
    if (logic === undefined) environment.logics = new Map(environment.logics).set(id, createXStateLogic(machine, id))
    if (logic === undefined || (logic.machine === machine && logic.supportsChildren)) return id
  }
}

function createXStateLogic(machine: AnyStateMachine, id: string): MachineLogic {
  if (machine.options !== undefined && !Number.isFinite(machine.options.maxIterations))
    machine.options.maxIterations = MAX_MICROSTEPS
  return {
    id,
    machine,
    supportsChildren: true,
    handles: createEventTypeMatcher(machine),
    start(spawnInput, transitions, environment) {
      const { childIdentity, input } = isChildInput(spawnInput) ? spawnInput : toRootInput(spawnInput)
      const step = createStep(childIdentity, 0, environment)
      return runStep(step, undefined, transitions, (scope) => machine.getInitialSnapshot(scope, input))
    },
    step(previous, event: AnyEventObject, transitions, environment) {
      const snapshot = { ...(previous as XStateActorSnapshot), emitted: [] }
      const { xstate, identity, nameCount } = snapshot
      if (event.type === STOP_EVENT) return { snapshot, effects: [stop(delivery.self)] }
      if (xstate.status !== 'active' || isFromStoppedChild(xstate, event)) return { snapshot, effects: [] }
      if (event.type === DELAYED_SEND) return { snapshot, effects: [send(event.to, event.event)] }
      const received = delivery.from.startsWith('outside/') ? toActorReferences(event) : event
      const step = createStep(identity, nameCount, environment)
      return runStep(step, xstate, transitions, (scope) => machine.transition(xstate, received, scope))
    },
  }
}

const isChildInput = (input: unknown): input is ChildInput =>
  typeof input === 'object' && input !== null && 'childIdentity' in input

function toRootInput(input: unknown): ChildInput {
  const { self, from } = delivery
  const isExternal = from === ''
  return {
    input: isExternal ? toActorReferences(input) : input,
    childIdentity: { self: new ActorReference(self, self), root: self, retained: isExternal },
  }
}

const createStep = (
  identity: ActorIdentity,
  nameCount: number,
  environment: StepEnvironment = { actors: new Map(), logics: new Map() },
) => new XStateStep(identity, nameCount, environment, (child) => registerMachine(environment, child))

function isFromStoppedChild({ children }: AnyMachineSnapshot, { type }: AnyEventObject): boolean {
  const id = /^xstate\.(?:done\.actor|error\.actor|snapshot)\.(.*)/.exec(type)?.[1]
  return id !== undefined && children[id]?.sessionId !== delivery.from
}

function runStep(
  step: XStateStep,
  before: AnyMachineSnapshot | undefined,
  transitions: object[] | undefined,
  compute: (scope: never) => AnyMachineSnapshot,
): MachineStepResult {
  const { identity, effects, emitted } = step
  let xstate: AnyMachineSnapshot
  try {
    xstate = step.run(compute)
  } catch (error) {
    if (identity.parent === undefined || error instanceof UnsupportedActorError || isAssertionError(error)) throw error
    xstate = { value: {}, children: {}, ...before, status: 'error', error } as AnyMachineSnapshot
    effects.length = 0
    for (const child of Object.values<ActorReference>(xstate.children)) effects.push(stop(child.actorAddress))
  }
  transitions?.push(...step.transitions)
  const notification = toParentEvent(identity, xstate)
  if (identity.parent !== undefined && notification !== undefined) step.send(identity.parent.actorAddress, notification)
  const { value, context } = xstate
  const status = identity.retained ? 'active' : xstate.status
  const snapshot: XStateActorSnapshot = { value, context, status, xstate, identity, emitted, nameCount: step.nameCount }
  return { snapshot, effects }
}

function toParentEvent({ self: { id }, syncSnapshot }: ActorIdentity, snapshot: AnyMachineSnapshot) {
  if (snapshot.status === 'done') return { type: `xstate.done.actor.${id}`, actorId: id, output: snapshot.output }
  if (snapshot.status === 'error') return { type: `xstate.error.actor.${id}`, actorId: id, error: snapshot.error }
  return syncSnapshot ? { type: `xstate.snapshot.${id}`, snapshot } : undefined
}
