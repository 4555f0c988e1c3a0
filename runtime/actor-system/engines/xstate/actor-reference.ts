/**
 * Actor references that are plain data, so that a context which holds one can be shared between forks, which are copies
 * of a simulation. A machine has references, whereas a test has handles, such as the result of `cluster.actor`.
 *
 * `refuse` and `refuseAtAnyTime` throw a usage error that the user's code cannot swallow. The second also works outside
 * a step, as in the callback of a promise.
 */

import type { EventObject } from 'xstate'
import type { Address } from '#actor-model/contract'
import { ChildReplacement } from '../../statechart/xstate-internals.ts'
import { refuse, refuseAtAnyTime } from '../reentry.ts'

/** The step in progress, on whose behalf references send events and read snapshots. */
export interface ReferenceResolver {
  send(to: Address, event: EventObject): void
  getSnapshot(address: Address): unknown
  startChild(address: Address): void
  /** Stands in for XState's actor system. */
  readonly system: object
}

let currentResolver: ReferenceResolver | undefined

export function withReferenceResolver<T>(resolver: ReferenceResolver, step: () => T): T {
  const previous = currentResolver
  currentResolver = resolver
  try {
    return step()
  } finally {
    currentResolver = previous
  }
}

function requireResolver(address: Address): ReferenceResolver {
  if (currentResolver !== undefined) return currentResolver
  refuseAtAnyTime(
    `The reference to ${address} was used outside an action or guard. Use "after" instead of a timer, invoke a promise actor instead of calling "then", and use cluster.actor(address) in tests.`,
  )
}

/** Stands in for XState's `ActorRef` inside a machine. The base class has the internal members that XState calls. */
export class ActorReference extends ChildReplacement {
  readonly id: string
  readonly actorAddress: Address
  /** XState's mark of an actor in JSON. It is a field, so that a reference is still known as one in a recording. */
  readonly xstate$$type = 1

  constructor(id: string, actorAddress: Address) {
    super()
    this.id = id
    this.actorAddress = actorAddress
  }

  get sessionId(): string {
    return this.actorAddress
  }
  send(event: EventObject): void {
    requireResolver(this.actorAddress).send(this.actorAddress, event)
  }
  getSnapshot(): unknown {
    return requireResolver(this.actorAddress).getSnapshot(this.actorAddress)
  }
  /** XState calls this to start a child. Outside a step no child is waiting to start, so it does nothing. */
  start(): void {
    currentResolver?.startChild(this.actorAddress)
  }
  /** @throws {Error} For a child, as in XState. */
  stop(): void {
    const isRoot = this.id === this.actorAddress
    if (!isRoot) throw new Error(`${this.id} cannot be stopped directly. Use stopChild or a final state.`)
    this.send({ type: 'xstate.stop' })
  }
  subscribe(): never {
    refuseAtAnyTime(`A machine cannot subscribe to ${this.id}: a fork cannot copy the callback. Use onSnapshot.`)
  }
  on(): never {
    refuseAtAnyTime(
      `A machine cannot listen to ${this.id}: a fork cannot copy the callback. Use sendTo in place of emit.`,
    )
  }
  select(): never {
    refuseAtAnyTime(
      `A machine cannot select from ${this.id}: a fork cannot copy the callback. Use getSnapshot or onSnapshot.`,
    )
  }
  getPersistedSnapshot(): never {
    refuseAtAnyTime(`A machine cannot persist ${this.id}: its children belong to the simulation. Use getSnapshot.`)
  }

  get system(): object {
    // A matcher or a debugger may read the getter itself, so only a use of the system is refused.
    const refuseUse = () => requireResolver(this.actorAddress)
    return currentResolver?.system ?? { get: refuseUse, getAll: refuseUse }
  }
}

/** @throws {ActorUsageError} When the actor is one of XState's own. */
export function getAddress(reference: ActorReference): Address {
  const { id, actorAddress } = reference
  if (isReferenceData(reference)) return actorAddress
  refuse(`The actor "${id}" runs outside the simulation. Start it with cluster.spawn instead of createActor.`)
}

type ReferenceData = Pick<ActorReference, 'id' | 'actorAddress'>

/** Whether a value is a reference, its copy in a recording, or a handle. A user's data may have the other fields too. */
const isReferenceData = (value: object): boolean => 'xstate$$type' in value && 'actorAddress' in value

/** Replaces the references in nested arrays and plain objects. Parts without references keep their identity. */
export const mapActorReferences = <T>(value: T, replace: (reference: ReferenceData) => unknown): T =>
  mapNestedObjects(value, (part) => (isReferenceData(part) ? replace(part as ReferenceData) : undefined))

/** Replaces the objects in nested arrays and plain objects for which `replace` returns a value. */
export function mapNestedObjects<T>(
  value: T,
  replace: (part: object) => unknown,
  ancestors: readonly unknown[] = [],
): T {
  if (typeof value !== 'object' || value === null || ancestors.includes(value)) return value
  const replacement = replace(value)
  if (replacement !== undefined) return replacement as T
  if (!Array.isArray(value) && Object.getPrototypeOf(value) !== Object.prototype) return value
  const path = [...ancestors, value]
  const changes = Object.entries(value).flatMap(([key, item]) => {
    const mapped = mapNestedObjects(item, replace, path)
    return Object.is(mapped, item) ? [] : [[key, mapped] as const]
  })
  if (changes.length === 0) return value
  return Object.assign(Array.isArray(value) ? [...value] : { ...value }, Object.fromEntries(changes)) as T
}

const referencesByAddress = new Map<Address, WeakRef<ActorReference>>()
const unusedReferences = new FinalizationRegistry<Address>((address) => {
  if (referencesByAddress.get(address)?.deref() === undefined) referencesByAddress.delete(address)
})

/**
 * Returns the one reference that is named after an address, so that machines can compare references with `===`. It
 * holds nothing but the address, so all systems share it.
 */
export function getAddressReference(address: Address): ActorReference {
  const known = referencesByAddress.get(address)?.deref()
  if (known !== undefined) return known
  const reference = new ActorReference(address, address)
  referencesByAddress.set(address, new WeakRef(reference))
  unusedReferences.register(reference, address)
  return reference
}

/**
 * Converts handles, and references that were read from a recording, to references.
 *
 * @param findOwn Returns the reference that a running actor has to itself.
 */
export const toActorReferences = <T>(value: T, findOwn?: (address: Address) => ActorReference | undefined): T =>
  mapActorReferences(
    value,
    ({ id, actorAddress }) =>
      findOwn?.(actorAddress) ?? (id === actorAddress ? getAddressReference(id) : new ActorReference(id, actorAddress)),
  )
