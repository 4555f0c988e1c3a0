/** Runs users' machines. Each invoked or spawned child is an actor of its own, so fork and replay cover it. */

import type { AnyActorLogic, AnyActorScope, AnyEventObject, AnyMachineSnapshot, AnyStateMachine } from 'xstate'
import { rethrowRefusal } from '../actor-system/reentry.ts'
import { isAssertionError } from '../assertion.ts'
import { currentEventDeliveryMetadata as delivery, send, stop } from '../contract.ts'
import { findCompileProblems, usesActionHelpers } from '../lint.ts'
import { createEventTypeMatcher, type MachineLogic, type MachineStepResult, type StepEnvironment } from '../logic.ts'
import { ActorUsageError } from '../options/usage-error.ts'
import { getStatechart, isMachine } from './actor-kind.ts'
import { getAddressReference, toActorReferences } from './actor-reference.ts'
import {
  type ActorIdentity,
  type ChildInput,
  DELAYED_SEND,
  findOwnReference,
  noteAssumption,
  noteStubUse,
  STOP_EVENT,
  type StepOrigin,
  withActorLogic,
  type XStateActorSnapshot,
  XStateStep,
} from './step.ts'
import { type ActorStubs, StubLogic } from './stub.ts'
import { listDeclaredActors, UnsupportedActorError } from './validate.ts'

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
    stubs: options.stubs,
    handles: createEventTypeMatcher(machine),
    start(spawnInput, transitions, environment, microsteps) {
      const { childIdentity: identity, input } = isChildInput(spawnInput)
        ? spawnInput
        : toRootInput(spawnInput, rootLogic, { ...options, id: options.id ?? id }, environment)
      const step = createStep({ identity }, environment)
      const result = runStep(step, machine, undefined, (scope) => startLogic(identity.logic ?? machine, scope, input))
      transitions?.push(...step.transitions)
      microsteps?.push(...step.microsteps)
      return { ...result, effects: [...noteStubUse(identity), ...result.effects] }
    },
    step(previous, event: AnyEventObject, transitions, environment, microsteps) {
      const snapshot = { ...(previous as XStateActorSnapshot), emitted: [] }
      const { xstate, identity } = snapshot
      if (event.type === STOP_EVENT) return { snapshot, effects: [stop(delivery.self)] }
      if (xstate.status !== 'active' || isFromStoppedChild(snapshot, event)) return { snapshot, effects: [] }
      if (event.type === DELAYED_SEND) return { snapshot, effects: [send(event.to, event.event)] }
      const received = delivery.from.startsWith('outside/') ? resolveReferences(event, environment) : event
      const step = createStep(snapshot, environment)
      const logic: AnyActorLogic = identity.logic ?? machine
      const result = runStep(step, machine, xstate, (scope) => logic.transition(xstate, received, scope))
      transitions?.push(...step.transitions)
      microsteps?.push(...step.microsteps)
      return result
    },
  }
}

/** A machine's `start` only starts its children, which the runtime does. */
function startLogic(logic: AnyActorLogic, scope: AnyActorScope, input: unknown): AnyMachineSnapshot {
  const snapshot = logic.getInitialSnapshot(scope, input)
  if (!isMachine(logic)) scope.defer(() => logic.start?.(snapshot, scope))
  return snapshot
}

const isChildInput = (input: unknown): input is ChildInput =>
  typeof input === 'object' && input !== null && 'childIdentity' in input

const resolveReferences = <T>(value: T, environment: StepEnvironment | undefined): T =>
  toActorReferences(value, (address) => findOwnReference(environment, address))

function toRootInput(
  input: unknown,
  logic: AnyActorLogic,
  { id = '', systemId, stubs }: RootOptions,
  environment: StepEnvironment | undefined,
): ChildInput {
  const { self: root, from } = delivery
  const isExternal = from === ''
  const place = { self: getAddressReference(root), root, retained: isExternal, names: [id], systemId, stubs }
  return {
    input: isExternal ? resolveReferences(input, environment) : input,
    childIdentity: withActorLogic(place, logic),
  }
}

const createStep = (origin: StepOrigin, environment: StepEnvironment = { actors: new Map(), logics: new Map() }) =>
  new XStateStep(origin, environment, (child) => registerMachine(environment, child))

function isFromStoppedChild({ children }: XStateActorSnapshot, { type }: AnyEventObject): boolean {
  const { self, from } = delivery
  if (!from.startsWith(`${self}/`) || !/^xstate\.(done\.actor|error\.actor|snapshot)\./.test(type)) return false
  return !children.some((child) => child.self.actorAddress === from)
}

function runStep(
  step: XStateStep,
  machine: AnyStateMachine,
  before: AnyMachineSnapshot | undefined,
  compute: (scope: never) => AnyMachineSnapshot,
): MachineStepResult {
  const { identity, effects, emitted, children: startedChildren } = step
  let xstate: AnyMachineSnapshot
  try {
    xstate = rethrowRefusal(() => step.run(compute))
  } catch (error) {
    const isMisuse = error instanceof UnsupportedActorError || error instanceof ActorUsageError
    if (identity.parent === undefined || isMisuse || isAssertionError(error)) throw error
    const empty = identity.logic === undefined ? { value: {}, children: {} } : {}
    xstate = { ...empty, ...before, status: 'error', error } as AnyMachineSnapshot
    effects.length = 0
    for (const { self } of startedChildren) effects.push(stop(self.actorAddress))
  }
  const isIdleStub = identity.logic instanceof StubLogic && xstate === before
  const notification = isIdleStub ? undefined : toParentEvent(identity, xstate)
  if (identity.parent !== undefined && notification !== undefined) step.send(identity.parent.actorAddress, notification)
  const { status: value, ...context } = xstate
  // Logic without a machine is shown by the chart of its status.
  if (identity.logic !== undefined) step.transitions.push(...(machine.states.active?.transitions.get(value) ?? []))
  const shown = identity.logic === undefined ? { value: xstate.value, context: xstate.context } : { value, context }
  const status = identity.retained ? 'active' : xstate.status
  const { nameCount, children } = step
  const snapshot: XStateActorSnapshot = { ...shown, status, xstate, identity, emitted, nameCount, children }
  return { snapshot, effects }
}

function toParentEvent({ self: { id }, syncSnapshot }: ActorIdentity, snapshot: AnyMachineSnapshot) {
  if (snapshot.status === 'done') return { type: `xstate.done.actor.${id}`, actorId: id, output: snapshot.output }
  if (snapshot.status === 'error') return { type: `xstate.error.actor.${id}`, actorId: id, error: snapshot.error }
  return syncSnapshot ? { type: `xstate.snapshot.${id}`, snapshot } : undefined
}
