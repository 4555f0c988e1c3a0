/** The public types of stubs, which follow the actors that a machine declares in `setup`. */
import type { AnyActorLogic, AnyEventObject, InputFrom, OutputFrom, ProvidedActor, StateMachine } from 'xstate'
import type { Duration } from '#actor-model/options/duration'

type Value = string | number | boolean | bigint | object | null
/** As untyped as an event's payload, for an actor whose types are not known. */
type Untyped = AnyEventObject[string]

/**
 * Says what a promise, callback or observable actor does in the simulation, where its real code does not run. The
 * stub's functions must be synchronous and depend only on their arguments, because copies and replays of the simulation
 * call them again. If a function throws, the actor fails with that error. A TypeError, ReferenceError or RangeError is
 * treated as a mistake in the test, and ends the run.
 */
export interface ActorStub<Input = Untyped, Output = unknown> {
  /**
   * How much simulated time passes before the result, and before each emitted item or reply. A number is milliseconds.
   * Default 0.
   */
  readonly after?: Duration
  /** The value with which a promise actor resolves, or a function that computes it from the actor's `input`. */
  readonly output?: ((input: Input) => Output) | (unknown extends Output ? Value : Output)
  /**
   * The error with which the actor fails, after any emitted items. A function may return undefined to let the actor
   * succeed.
   */
  readonly error?: ((input: Input) => unknown) | Value
  /** The values of an observable, which then completes, or the events that a callback or event observable sends. */
  readonly emit?: ((input: Input) => readonly unknown[]) | readonly unknown[]
  /** Repeats `emit` until the actor is stopped. It needs `after`. Default false. */
  readonly repeat?: boolean
  /** Returns a callback's reply to an event that is sent to it, or undefined for none. */
  readonly receive?: (event: AnyEventObject, input: Input) => AnyEventObject | undefined
  /**
   * Keeps the actor pending until your test calls `resolve`, `reject` or `emit` on the handle from `spawn`. Default
   * false.
   */
  readonly manual?: boolean
  /**
   * Allows a stub for an actor that the simulator cannot find in the machine's definition, because it is named only
   * inside a function, as in `spawn(logic, { id })`. Default false.
   */
  readonly dynamic?: boolean
}

/** The actors in a machine's `setup`. A machine without one has an actor of any name, which says nothing. */
type DeclaredActors<M> =
  M extends StateMachine<
    infer _Context,
    infer _Event,
    infer _Children,
    infer Actor,
    infer _Action,
    infer _Guard,
    infer _Delay,
    infer _Value,
    infer _Tag,
    infer _Input,
    infer _Output,
    infer _Emitted,
    infer _Meta,
    infer _Schema
  >
    ? Actor extends ProvidedActor
      ? string extends Actor['src']
        ? never
        : Actor
      : never
    : never

type StubFor<Logic extends AnyActorLogic> = ActorStub<
  unknown extends InputFrom<Logic> ? Untyped : InputFrom<Logic>,
  OutputFrom<Logic>
>

/** Stubs by name. A name in the machine's own `setup({ actors })` has that actor's input and output types. */
export type StubsFor<M> = { readonly [Actor in DeclaredActors<M> as Actor['src']]?: StubFor<Actor['logic']> } & {
  readonly [name: string]: ActorStub
}

type OutputOf<Actor, Name> = Actor extends { src: Name; logic: infer Logic extends AnyActorLogic }
  ? [output: OutputFrom<Logic>]
  : never
type OptionalIfUndefined<Arguments extends [unknown]> = undefined extends Arguments[0] ? Partial<Arguments> : Arguments

/** The output with which the actor `Name` resolves, as arguments. It is unknown unless `setup` has the name. */
export type ResolveArguments<M, Name> = [OutputOf<DeclaredActors<M>, Name>] extends [never]
  ? [output?: unknown]
  : OptionalIfUndefined<OutputOf<DeclaredActors<M>, Name>>

/** A stub whose delay is in milliseconds. */
export type ParsedStub = ActorStub & { readonly after: number }
export type ActorStubs = ReadonlyMap<string, ParsedStub>
