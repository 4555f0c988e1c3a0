/** The options with which a user's XState machine is spawned, in a cluster or in a simulation. */
import * as v from 'valibot'
import type { AnyActorLogic, AnyActorRef, InputFrom } from 'xstate'
import { toMilliseconds } from '../base/options/duration.ts'
import { durationSchema, parseOptions } from '../base/options/parse.ts'
import { booleanSchema, closedObject, mapOf, openObject, stringOf } from '../base/options/schema.ts'
import type { ActorStub, StubsFor } from '../engines/stub-types.ts'
import type { ProcessOptions } from './spawn.ts'

/** A value in which a handle may stand for each XState actor reference. */
export type WithHandles<T> = T extends AnyActorRef
  ? Pick<T, 'id' | 'send'>
  : T extends readonly unknown[] | Readonly<Record<string, unknown>>
    ? { [K in keyof T]: WithHandles<T[K]> }
    : T

/** Where and how `spawn` starts a machine. */
export interface SpawnOptions<M extends AnyActorLogic> {
  /** Default `workstation` in a cluster. A simulation creates the host on first use, and its default is `localhost`. */
  readonly host?: string
  /** The address is `<id>/<host>`. Default: the machine's id, numbered if that address is in use. */
  readonly id?: string
  /** The name under which the actor's descendants find it with `system.get`. */
  readonly systemId?: string
  /** Only in a cluster: the actor just helps the test, so no generated fault aims at it or powers off its host. Default false. */
  readonly standIn?: boolean
  /** JSON data, which may contain handles of other actors. */
  readonly input?: InputFrom<M> | WithHandles<InputFrom<M>>
  /**
   * Stubs for the promise, callback and observable actors at any depth, by `id`, `systemId` or name in `setup`.
   * An actor that starts without one is an error.
   */
  readonly stubs?: StubsFor<M>
}

const stubSchema = v.pipe(
  openObject<ActorStub>({ after: v.optional(durationSchema), manual: v.optional(booleanSchema) }),
  v.transform((stub) => ({ ...stub, after: toMilliseconds(stub.after ?? 0) })),
)

const spawnOptionsSchema = closedObject({
  host: v.optional(stringOf('a host name such as "node-1"', (host) => /^[^/>\s]+$/.test(host))),
  id: v.optional(stringOf('a name without a slash', (id) => /^[^/]+$/.test(id))),
  systemId: v.optional(stringOf('a name')),
  standIn: v.optional(booleanSchema),
  input: v.optional(v.unknown()),
  stubs: v.optional(mapOf(stubSchema), {}),
})

/** @throws {InvalidOptionsError} When an option is invalid. */
export function parseSpawnOptions(options: unknown, defaultHost: string): ProcessOptions {
  const parsed = parseOptions(spawnOptionsSchema, options, 'spawn')
  return { ...parsed, host: parsed.host ?? defaultHost }
}
