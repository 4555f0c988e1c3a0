/** The options with which a user's XState machine is spawned, in a cluster or in a simulation. */
import * as v from 'valibot'
import type { AnyActorLogic, AnyActorRef, InputFrom } from 'xstate'
import { toMilliseconds } from '#actor-model/options/duration'
import { durationSchema, parseOptions } from '#actor-model/options/parse'
import { booleanSchema, closedObject, mapOf, openObject, stringOf } from '#actor-model/options/schema'
import type { ActorStub, StubsFor } from '../engines/stub-types.ts'
import type { ProcessOptions } from './spawn.ts'

/** The type `T`, in which an {@link ActorHandle} may be given in place of each XState actor reference. */
export type WithHandles<T> = T extends AnyActorRef
  ? Pick<T, 'id' | 'send'>
  : T extends readonly unknown[] | Readonly<Record<string, unknown>>
    ? { [K in keyof T]: WithHandles<T[K]> }
    : T

/** Where and how `spawn` starts a machine. */
export interface SpawnOptions<M extends AnyActorLogic> {
  /**
   * The node or other machine on which the actor runs. In a cluster, the default is `workstation`. In a simulation
   * without Kubernetes, the default is `localhost`, and a host is created when it is first named.
   */
  readonly host?: string
  /**
   * The actor's name. Its address is `<id>/<host>`. The default is the machine's id, with a number added if that
   * address is taken.
   */
  readonly id?: string
  /** The name under which the actor's descendants find it with `system.get`. */
  readonly systemId?: string
  /**
   * Marks the actor as a fake that only helps the test. The simulator then does not aim faults at it or power off its
   * host. This applies only in a cluster. Default false.
   */
  readonly standIn?: boolean
  /** The machine's `input`: JSON data, which may also contain the handles of other actors. */
  readonly input?: InputFrom<M> | WithHandles<InputFrom<M>>
  /**
   * What each promise, callback and observable actor of the machine and its children does, because their real code does
   * not run. The keys are the actors' `id`, `systemId` or name in `setup`. Starting such an actor without a stub is an
   * error.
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
