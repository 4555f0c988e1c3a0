/** The options with which a user's XState machine is spawned. */
import * as v from 'valibot'
import type { AnyActorLogic, InputFrom } from 'xstate'
import { mapOf, openObject, stringOf } from '#base/schema'
import type { ProcessOptions } from '#runtime/xstate/spawn'
import type { ActorStub } from '#runtime/xstate/stub'
import { type Duration, toMilliseconds } from '../time.ts'
import { closedObject, durationSchema, parseOptions } from './parse.ts'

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
  readonly stubs?: Readonly<Record<string, ActorStub<Duration>>>
}

const stubSchema = v.pipe(
  openObject<ActorStub<Duration>>({ after: v.optional(durationSchema) }),
  v.transform((stub): ActorStub => ({ ...stub, after: toMilliseconds(stub.after ?? 0) })),
)

const spawnOptionsSchema = closedObject({
  host: v.optional(stringOf('a host name'), 'workstation'),
  id: v.optional(stringOf('a name without a slash', (id) => /^[^/]+$/.test(id))),
  systemId: v.optional(stringOf('a name')),
  input: v.optional(v.unknown()),
  stubs: v.optional(mapOf(stubSchema), {}),
})

/** @throws {InvalidOptionsError} When an option is invalid. */
export const parseSpawnOptions = (options: unknown): ProcessOptions =>
  parseOptions(spawnOptionsSchema, options, 'spawn')
