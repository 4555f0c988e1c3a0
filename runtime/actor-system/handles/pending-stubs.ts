/** Finds the promise, callback and observable actors that a test can settle. */

import type { Address } from '#actor-model/contract'
import type { ActorSystem } from '../actor-system.ts'
import { isXStateSnapshot } from '../engines/xstate/snapshot.ts'
import { StubLogic } from '../engines/xstate/stub.ts'
import type { AsyncActorKind } from '../statechart/xstate-internals.ts'

/** A promise, callback or observable actor that has started and not yet finished. */
export interface PendingActor {
  /** The actor's `id`, `systemId` and name in `setup`, where these are defined. */
  readonly names: readonly string[]
  readonly address: Address
  readonly kind: AsyncActorKind
  readonly input: unknown
}

export function listPendingActors(system: ActorSystem, address: Address): PendingActor[] {
  const snapshot = system.peek(address)
  if (!isXStateSnapshot(snapshot) || snapshot.xstate.status !== 'active') return []
  const { logic, names } = snapshot.identity
  if (!(logic instanceof StubLogic))
    return snapshot.children.flatMap(({ self }) => listPendingActors(system, self.actorAddress))
  return [{ names, address, kind: logic.kind, input: Reflect.get(snapshot.xstate, 'input') }]
}

/** Returns the name of a pending actor whose stub is manual, so that only the test can settle it. */
export function findManualActor(system: ActorSystem): string | undefined {
  for (const { snapshot } of system.internals.actors.values()) {
    if (!isXStateSnapshot(snapshot) || snapshot.xstate.status !== 'active') continue
    const { logic, stubs } = snapshot.identity
    if (logic instanceof StubLogic && stubs?.get(logic.name)?.manual) return logic.name
  }
  return undefined
}

/** @throws {Error} Unless exactly one pending actor at or below `root` has this name or address. */
export function findPendingActor(system: ActorSystem, root: Address, name: string): PendingActor {
  const pending = listPendingActors(system, root)
  const matches = pending.filter(({ names, address }) => address === name || names.includes(name))
  const [match] = matches
  if (matches.length > 1) {
    const addresses = matches.map(({ address }) => address).join(', ')
    throw new Error(`${root} has ${matches.length} pending actors named "${name}"; choose from ${addresses}`)
  }
  if (match !== undefined) return match
  const names = [...new Set(pending.map((actor) => actor.names.at(-1)))].join(', ')
  const advice = names === '' ? 'None is pending' : `Choose from ${names}`
  throw new Error(
    `${root} has no pending actor "${name}". ${advice}. If you have just sent the event that starts it, let simulated time pass first.`,
  )
}
