/** Reports an actor system's activity in XState's inspection protocol. */

import type { AnyActorRef, AnyMachineSnapshot, AnyStateMachine, EventObject, InspectionEvent, Observer } from 'xstate'
import { EMPTY_DELIVERY_METADATA, type EventDeliveryMetadata } from '#actor-model/contract'
import { withEventDeliveryMetadata } from '#actor-model/with-delivery'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import type { ActorSnapshot } from '#runtime/actor-system/engines/logic'
import { isXStateSnapshot } from '#runtime/actor-system/engines/xstate/snapshot'
import { ACTOR_START_EVENT } from '#runtime/actor-system/observation/trace'
import type { TakenMicrostep } from '#runtime/actor-system/statechart/taken-microstep'
import { setParent, toMicrostepTransitions } from '#runtime/actor-system/statechart/xstate-internals'
import { abbreviateValue } from './abbreviate.ts'

/** As the `inspect` option of XState's `createActor`. An actor's `id` and `sessionId` are its address. */
export type InspectionObserver = Observer<InspectionEvent> | ((event: InspectionEvent) => void)

const ROOT_ID = 'cluster'

/** The delivery of each reported event. It is kept beside the event, so that observers see and print only the payload. */
const deliveries = /* @__PURE__ */ new WeakMap<EventObject, EventDeliveryMetadata | undefined>()

/** Returns logic for XState's `createActor` that gives the machine the time, sender and seed of each reported event. */
function toReplayLogic(machine: AnyStateMachine, start = EMPTY_DELIVERY_METADATA): AnyStateMachine {
  const steps: Pick<AnyStateMachine, 'getInitialSnapshot' | 'transition'> = {
    getInitialSnapshot: (scope, input) =>
      withEventDeliveryMetadata(start, () => machine.getInitialSnapshot(scope, input)),
    transition: (snapshot, event, scope) =>
      withEventDeliveryMetadata(deliveries.get(event) ?? EMPTY_DELIVERY_METADATA, () =>
        machine.transition(snapshot, event, scope),
      ),
  }
  return Object.setPrototypeOf(steps, machine)
}

/** Announces every running actor, then reports each new actor, event, microstep and snapshot. */
export function emitInspectionEvents(system: ActorSystem, observer: InspectionObserver): void {
  const notify = typeof observer === 'function' ? observer : (event: InspectionEvent) => observer.next?.(event)
  const actors = new Map<string, { readonly actorRef: AnyActorRef; snapshot: AnyMachineSnapshot }>()
  const reportMicrosteps = (
    actorRef: AnyActorRef,
    machine: AnyStateMachine,
    microsteps: readonly TakenMicrostep[],
  ): void => {
    for (const { event, snapshot, transitions } of microsteps)
      notify({
        type: '@xstate.microstep',
        rootId: ROOT_ID,
        actorRef,
        event,
        snapshot: toMachineSnapshot(machine, snapshot),
        ...toMicrostepTransitions(transitions),
      })
  }
  const announce = (
    address: string,
    machine: AnyStateMachine,
    parent: string,
    initial: ActorSnapshot,
    microsteps: readonly TakenMicrostep[] = [],
    start?: { readonly input: unknown; readonly metadata: EventDeliveryMetadata | undefined },
  ): void => {
    const actorRef = {
      id: address,
      sessionId: address,
      logic: isXStateSnapshot(initial) ? machine : toReplayLogic(machine, start?.metadata),
      src: machine,
      getSnapshot: () => actor.snapshot,
      send: (event: { type: string }) => system.send(address, event),
    } as unknown as AnyActorRef
    setParent(actorRef, actors.get(parent)?.actorRef)
    const actor = { actorRef, snapshot: toMachineSnapshot(machine, initial) }
    actors.set(address, actor)
    notify({ type: '@xstate.actor', rootId: ROOT_ID, actorRef })
    reportMicrosteps(actorRef, machine, microsteps)
    const event = { type: 'xstate.init' }
    // It is not enumerable, because inspectors send events as JSON, and one input can have half a megabyte.
    if (start !== undefined) Object.defineProperty(event, 'input', { value: start.input })
    notify({ type: '@xstate.snapshot', rootId: ROOT_ID, event, ...actor })
  }
  for (const [address, { incarnation, snapshot }] of system.internals.actors)
    announce(address, incarnation.logic.machine, incarnation.parent ?? '', snapshot)
  system.observers.needsMicrosteps = true
  system.observers.trace.subscribe(
    ({ to, from, event: delivered, machine: id }, { after, metadata, microsteps = [] }) => {
      const machine = system.machine(id)
      if (machine === undefined || after === undefined) return
      const actor = actors.get(to)
      const start =
        delivered.type === ACTOR_START_EVENT ? { input: Reflect.get(delivered, 'input'), metadata } : undefined
      if (start !== undefined || actor === undefined) return announce(to, machine, from, after, microsteps, start)
      // One object can be delivered many times, as that of a timer is.
      const event = { ...delivered }
      deliveries.set(event, metadata)
      notify({
        type: '@xstate.event',
        rootId: ROOT_ID,
        actorRef: actor.actorRef,
        sourceRef: actors.get(from)?.actorRef,
        event,
      })
      reportMicrosteps(actor.actorRef, machine, microsteps)
      actor.snapshot = toMachineSnapshot(machine, after)
      notify({ type: '@xstate.snapshot', rootId: ROOT_ID, event, ...actor })
      // Stopped actors are kept for a while, because their last messages arrive after they stop.
      if (actors.size > 2 * system.internals.actors.size)
        for (const address of actors.keys()) if (system.peek(address) === undefined) actors.delete(address)
    },
  )
}

/** The snapshot has the full context. Its JSON form is abbreviated, because one context can hold all of etcd. */
function toMachineSnapshot(machine: AnyStateMachine, { value, context, status }: ActorSnapshot): AnyMachineSnapshot {
  return {
    ...machine.resolveState({ value, context }),
    toJSON: () => ({ status, value, context: abbreviateValue(context) }),
  }
}
