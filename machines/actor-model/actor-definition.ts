/**
 * Typed references. An address is a string at run time; in the source, it also names what its actor accepts, so that a
 * wrong machine, input, event or response does not compile. A plain string is accepted everywhere, and is not checked.
 */

import type { AnyEventObject, EventObject } from 'xstate'
import type { Address } from './address.ts'
import { checkArguments } from './options/arguments.ts'
import { stringSchema } from './options/schema.ts'

/** A request, and the events that answer it: the response to a call, or the events of a stream. */
export interface Exchange<Request extends EventObject = EventObject, Response extends EventObject = EventObject> {
  readonly request: Request
  readonly response: Response
}

/**
 * What an actor accepts. It exists only as a type. A protocol without `machine` describes a role that several machines
 * can play, and the address of any actor that accepts at least as much can be used for it.
 */
export interface ActorProtocol {
  /** The id of the machine, as a literal type. */
  readonly machine?: string
  readonly input?: unknown
  /** The events of `send`. */
  readonly events?: EventObject
  /** The exchanges of `call` and `respond`. */
  readonly calls?: Exchange
  /** The exchanges of `openStream` and `pushToStream`. */
  readonly streams?: Exchange
}

type Field<P, Key extends keyof ActorProtocol, Default = never> = Key extends keyof P ? P[Key] : Default
type RequestOf<X> = X extends Exchange<infer Request> ? Request : never
type ExchangeOf<P> = Field<P, 'calls'> | Field<P, 'streams'>

/** Every event that other actors may deliver to an actor of the protocol `P`. Use it in the machine's event type. */
export type ProtocolEvent<P extends ActorProtocol> = Field<P, 'events'> | RequestOf<ExchangeOf<P>>

type ResponseIn<X, Type> =
  X extends Exchange<infer Request, infer Response>
    ? [Request['type'] & Type] extends [never]
      ? never
      : Response
    : never
/** The events with which an actor of the protocol `P` may answer a request of the given type, or of any type. */
export type ProtocolResponse<P extends ActorProtocol, Type extends string = string> = ResponseIn<ExchangeOf<P>, Type>

/** The part of an address that only the compiler sees. The functions make accepted types contravariant. */
export interface AddressTypes<Machine, Input, Event, CallRequest, StreamRequest> {
  readonly '~machine'?: Machine
  readonly '~input'?: (input: Input) => void
  readonly '~event'?: (event: Event) => void
  readonly '~call'?: (request: CallRequest) => void
  readonly '~stream'?: (request: StreamRequest) => void
}

/** The address of an actor of the protocol `P`. */
export type ActorAddress<P extends ActorProtocol> = Address &
  AddressTypes<
    Field<P, 'machine', string>,
    Field<P, 'input'>,
    Field<P, 'events'>,
    RequestOf<Field<P, 'calls'>>,
    RequestOf<Field<P, 'streams'>>
  >
/** The address of any actor to which `Event` can be sent. */
export type Recipient<Event> = Address & AddressTypes<string, never, Event, never, never>
/** The address of any actor that can be called with `Request`. */
export type Callee<Request> = Address & AddressTypes<string, never, never, Request, never>
/** The address of any actor at which `Request` opens a stream. */
export type StreamSource<Request> = Address & AddressTypes<string, never, never, never, Request>
/** An address at which the machine with the id `Machine` starts with `Input`. */
export type SpawnAddress<Machine, Input> = Address & AddressTypes<Machine, Input, never, never, never>

/** The number of a call or stream that is answered with `Response`. */
export type CallId<Response = AnyEventObject> = number & { readonly '~response'?: (response: Response) => void }

/** What can remain of a path after its first segments. */
type Tails<Path> = Path extends readonly [unknown, ...infer Tail] ? Tail | Tails<Tail> : []

/** Builds the addresses of one kind of actor. See {@link defineActor}. */
export interface ActorDefinition<P extends ActorProtocol, Path extends readonly (string | number)[]> {
  /** The first segment of the addresses. */
  readonly role: string
  /** Returns `role/host`, followed by the other segments of the path. */
  at(...path: Path): ActorAddress<P>
  /**
   * Returns this role with the path of another actor, then the remaining `segments` of its own path:
   * `role/node-1/web` for `worker/node-1/web`.
   *
   * @throws {Error} When the address has this role already, so that the call would only change its type. Use `at`.
   */
  beside(address: Address, ...segments: Tails<Path>): ActorAddress<P>
  /** Returns whether an address has this role. */
  matches(address: Address): boolean
}

/**
 * Declares a kind of actor, whose addresses are `role/host` or, with a longer `Path`, `role/host/...`.
 *
 * @example
 * interface CounterProtocol {
 *   machine: 'counter'
 *   input: { start: number }
 *   events: { type: 'increment' }
 *   calls: Exchange<{ type: 'read' }, { type: 'value'; value: number }>
 * }
 * const counter = defineActor<CounterProtocol>('counter')
 * send(counter.at('host-1'), { type: 'increment' })
 */
export function defineActor<P extends ActorProtocol, Path extends readonly (string | number)[] = [host: string]>(
  role: string,
): ActorDefinition<P, Path> {
  checkArguments('defineActor(role)', arguments, [stringSchema])
  const prefix = `${role}/`
  return {
    role,
    // `join` yields a flat string, which is smaller and faster to look up than a concatenation.
    at: (...path) => [role, ...path].join('/'),
    beside(address, ...segments) {
      if (address.startsWith(prefix)) throw new Error(`beside: "${address}" already has the role "${role}"; use at`)
      return [role, address.slice(address.indexOf('/') + 1), ...segments].join('/')
    },
    matches: (address) => address.startsWith(prefix),
  }
}

/** Declares a kind of actor whose addresses extend that of its parent: `under(parent, key)` is `parent/key`. */
export const defineChildActor = <P extends ActorProtocol>() => ({
  under: (parent: Address, key: string | number): ActorAddress<P> => [parent, key].join('/'),
})

/** An actor that is started later, as plain data. */
export interface ActorSpec {
  readonly address: Address
  readonly machine: string
  readonly input: unknown
}
/** Returns an {@link ActorSpec}, after the same compile-time checks as `spawn`. */
export const describeActor = <Machine extends string, Input>(
  address: SpawnAddress<Machine, Input>,
  machine: NoInfer<Machine>,
  input: NoInfer<Input>,
): ActorSpec => ({ address, machine, input })
