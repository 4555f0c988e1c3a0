/** Actor references that are plain data, so that a context which holds one can be shared between forks. */
import type { EventObject } from 'xstate'
import type { Address } from '../contract.ts'

/** The step in progress, on whose behalf references send events and read snapshots. */
export interface ReferenceResolver {
  send(to: Address, event: EventObject): void
  getSnapshot(address: Address): unknown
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
  throw new Error(
    `The reference to ${address} was used outside an action or guard. Use "after" instead of timers and promises, and cluster.actor(address) in tests.`,
  )
}

/** Stands in for XState's `ActorRef` inside a machine. */
export class ActorReference {
  readonly id: string
  readonly actorAddress: Address

  constructor(id: string, actorAddress: Address) {
    this.id = id
    this.actorAddress = actorAddress
  }

  /**
   * Turns an actor that XState is constructing into a reference. XState has no hook for creating children, but it
   * announces each one before computing its initial snapshot.
   */
  static replace(actor: { readonly id: string }, address: Address): ActorReference {
    const reference = new ActorReference(actor.id, address)
    for (const key of Object.keys(actor)) Reflect.deleteProperty(actor, key)
    return Object.assign(Object.setPrototypeOf(actor, ActorReference.prototype), reference)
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
  subscribe(): never {
    throw new Error(`A machine cannot subscribe to ${this.id}: a fork cannot copy the callback. Use onSnapshot.`)
  }

  get system(): object | undefined {
    return currentResolver?.system
  }

  // XState calls these while it creates a child. The runtime starts the child instead.
  start(): void {}
  _initState(): void {}
  get _snapshot() {
    return { status: 'active' }
  }
}

type ReferenceData = Pick<ActorReference, 'id' | 'actorAddress'>

/** Replaces the references in nested arrays and plain objects. Parts without references keep their identity. */
export const mapActorReferences = <T>(value: T, replace: (reference: ReferenceData) => unknown): T =>
  mapNestedObjects(value, (part) =>
    'actorAddress' in part && 'id' in part ? replace(part as ReferenceData) : undefined,
  )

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
