/** The actor logic with which a user's machine watches a resource. Its child is the reflector of the built-in components. */
import * as v from 'valibot'
import type { ActorLogic, EventObject, Snapshot } from 'xstate'
import { findResourceByName } from '#api/schema/schema'
import { getNewestApiProfile } from '#api/versions/profile'
import { closedObject, stringSchema } from '#base/schema'
import type { ResourceTypes } from '#cluster-core/queries/resource-types'
import type { WatchEvent } from '#cluster-core/queries/watch'
import type { InformerCacheChanged } from '#protocol/cache'
import { ACTOR_USER } from '#protocol/kubectl'
import type { ApiObject } from '#protocol/objects'
import { spawn } from '#runtime/actor/contract'
import { parseOptions } from '#runtime/base/options/parse'
import { UsageError } from '#runtime/base/options/usage-error'
import { SortedMap } from '#runtime/base/sorted-map'
import { freezePayload } from '#runtime/handles/freeze'
import { copyJson } from './client.ts'
import { findApiServer, refuseMistakes } from './from-client.ts'
import { resolveResourceName } from './resource-mapper.ts'
import type { CustomObject } from './types.ts'

interface WatchInput {
  /** Default: all namespaces. */
  readonly namespace?: string
  readonly labelSelector?: string
  readonly fieldSelector?: string
}
type WatchSnapshot<T> = Snapshot<undefined> & {
  /** All matching objects, frozen, in the order of `namespace/name`. */
  readonly objects: readonly T[]
  /** The difference from the previous snapshot. After a start, every object is `ADDED`. */
  readonly changes: readonly WatchEvent<T>[]
}
type WatchLogic<T> = ActorLogic<WatchSnapshot<T>, EventObject, WatchInput | undefined>
type State = WatchSnapshot<ApiObject> & {
  readonly filter: object
  readonly byKey: SortedMap<ApiObject>
  readonly isSilent: boolean
}

const text = v.optional(stringSchema)
const inputSchema = closedObject({ namespace: text, labelSelector: text, fieldSelector: text })

/**
 * Returns actor logic that lists and watches a resource from the actor's host. `onSnapshot` is first called with the
 * complete list, and then after each change. It retries for ever, so there is neither `onDone` nor `onError`.
 */
export function fromWatch<R extends keyof ResourceTypes>(resource: R): WatchLogic<ResourceTypes[R]>
export function fromWatch<T extends ApiObject = CustomObject>(resource: string): WatchLogic<T>
export function fromWatch(name: string): WatchLogic<ApiObject> {
  const profile = getNewestApiProfile()
  const resource = resolveResourceName(profile, name)
  return {
    getInitialSnapshot: (scope, input): State =>
      refuseMistakes(scope, () => {
        const filter = parseOptions(inputSchema, input ?? {}, 'fromWatch')
        if (filter.namespace && findResourceByName(profile, resource)?.namespaced === false)
          throw new UsageError(`${resource} have no namespace`)
        const empty = { objects: [], changes: [], byKey: SortedMap.of<ApiObject>() }
        return { status: 'active', output: undefined, error: undefined, filter, isSilent: true, ...empty }
      }),
    start(snapshot, scope) {
      const client = { apiserver: findApiServer(scope), user: ACTOR_USER, subscribers: [{ to: scope.sessionId }] }
      const input = { ...client, ...(snapshot as State).filter, resource, indexes: [] }
      scope.emit({ type: 'effects', effects: [spawn(`${scope.sessionId}/reflector`, 'reflector', input)] })
    },
    transition: (snapshot, event): State =>
      event.type === 'cache.changed'
        ? applyDeltas(snapshot as State, event as InformerCacheChanged)
        : { ...(snapshot as State), isSilent: true },
    getPersistedSnapshot: (snapshot) => snapshot,
  }
}

/** Compares with its own copy, so that each object is added once, even if an event is repeated or a relist hides a deletion. */
function applyDeltas(state: State, { deltas }: InformerCacheChanged): State {
  let { byKey } = state
  const changes: WatchEvent[] = []
  for (const { key, current } of deltas) {
    const known = byKey.get(key)
    const isSame = known?.metadata.uid === current?.metadata.uid
    // The reflector shares its objects with etcd.
    const object = freezePayload(copyJson(current))
    if (known !== undefined && !isSame) changes.push({ type: 'DELETED', object: known })
    if (object !== undefined) changes.push({ type: isSame ? 'MODIFIED' : 'ADDED', object })
    byKey = object === undefined ? byKey.delete(key) : byKey.set(key, object)
  }
  return { ...state, byKey, changes, objects: Object.freeze([...byKey.values()]), isSilent: false }
}
