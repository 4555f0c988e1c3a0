/** The options with which a user's XState machine is spawned. */
import * as v from 'valibot'
import type { AnyActorLogic, AnyEventObject, InputFrom } from 'xstate'
import { findNearestName } from '#base/collections/nearest'
import { booleanSchema, functionSchema, listOf, mapOf, stringOf } from '#base/schema'
import { getAsyncKind } from '#runtime/xstate/actor-kind'
import { assertStubFits, type ResolvedStub, type ResolvedStubs } from '#runtime/xstate/stub'
import type { DeclaredActor } from '#runtime/xstate/validate'
import { type Duration, toMilliseconds } from '../time.ts'
import { InvalidOptionsError } from './invalid-options-error.ts'
import { closedObject, durationSchema, parseOptions } from './parse.ts'

type Value = string | number | boolean | bigint | object | null

/**
 * What a promise, callback or observable actor does in place of its function. The stub's functions run again in forks
 * and replays, so they must be synchronous and depend only on their arguments. One that throws rejects the actor.
 */
export interface ActorStub<Input = AnyEventObject[string], Output = unknown> {
  /** The virtual time before the result, and before each emitted item or reply. Default 0. */
  readonly after?: Duration
  /** The result of a promise. */
  readonly output?: ((input: Input) => Output) | (unknown extends Output ? Value : Output)
  /** Rejects the actor, after any emitted items. A function may return undefined to let it succeed. */
  readonly error?: ((input: Input) => unknown) | Value
  /** The values of an observable, which then completes, or the events that a callback or event observable sends. */
  readonly emit?: ((input: Input) => readonly unknown[]) | readonly unknown[]
  /** Repeats `emit` until the actor is stopped. It needs `after`. Default false. */
  readonly repeat?: boolean
  /** Returns a callback's reply to an event that is sent to it, or undefined for none. */
  readonly receive?: (event: AnyEventObject, input: Input) => AnyEventObject | undefined
  /** Allows a name that appears only inside a function, as in `spawn(logic, { id })`. Default false. */
  readonly dynamic?: boolean
}

/** Where and how `spawn` starts a machine. */
export interface SpawnOptions<M extends AnyActorLogic> {
  /** Default `workstation`. The actor ends when its host loses power, and is not restarted. */
  readonly host?: string
  /** The address is `<id>/<host>`. Default: the machine's id, numbered if that address is in use. */
  readonly id?: string
  /** The name under which the actor's descendants find it with `system.get`. */
  readonly systemId?: string
  /** JSON data, which may contain handles of other actors. */
  readonly input?: InputFrom<M>
  /** Stubs for the promise, callback and observable actors at any depth, by `id`, `systemId` or name in `setup`. */
  readonly stubs?: Readonly<Record<string, ActorStub>>
}

const stubSchema = v.pipe(
  closedObject({
    after: v.optional(durationSchema, 0),
    output: v.optional(v.unknown()),
    error: v.optional(v.unknown()),
    emit: v.optional(v.lazy((emit) => (typeof emit === 'function' ? functionSchema() : listOf(v.unknown())))),
    repeat: v.optional(booleanSchema),
    receive: v.optional(functionSchema<ResolvedStub['receive']>()),
    dynamic: v.optional(booleanSchema),
  }),
  v.transform(({ after, ...stub }): ResolvedStub => ({ ...stub, afterMs: toMilliseconds(after) })),
  v.check(
    ({ repeat, emit, afterMs }) => !repeat || (emit !== undefined && afterMs > 0),
    '"repeat" needs "emit" and "after"',
  ),
)

const spawnOptionsSchema = closedObject({
  host: v.optional(stringOf('a host name'), 'workstation'),
  id: v.optional(stringOf('a name without a slash', (id) => /^[^/]+$/.test(id))),
  systemId: v.optional(stringOf('a name')),
  input: v.optional(v.unknown()),
  stubs: v.optional(mapOf(stubSchema), {}),
})

/** @throws {InvalidOptionsError} When an option is invalid. */
export function parseSpawnOptions(options: unknown) {
  const { stubs, ...others } = parseOptions(spawnOptionsSchema, options, 'spawn')
  return { ...others, stubs: new Map(Object.entries(stubs)) }
}

/** @throws {InvalidOptionsError} When a stub names no promise, callback or observable actor. */
export function assertStubsMatch(stubs: ResolvedStubs, declared: readonly DeclaredActor[]): void {
  const stubbable = declared.flatMap(({ names, logic }) => {
    const kind = getAsyncKind(logic)
    return kind === undefined ? [] : names.map((name) => ({ name, kind }))
  })
  for (const [name, stub] of stubs) {
    const matches = stubbable.filter((actor) => actor.name === name)
    for (const { kind } of matches) assertStubFits(name, stub, kind)
    if (matches.length > 0 || stub.dynamic) continue
    const nearest = findNearestName(name, new Set(stubbable.map((actor) => actor.name)))
    const problem = declared.some(({ names }) => names.includes(name))
      ? 'this actor runs as it is. Only promise, callback and observable actors take stubs.'
      : `the machine declares no such actor${nearest === undefined ? '.' : `; did you mean "${nearest}"?`} ` +
        'If a function spawns it, as in assign or enqueueActions, add "dynamic: true" to the stub.'
    throw InvalidOptionsError.at(['stubs', name], problem, 'spawn')
  }
}
