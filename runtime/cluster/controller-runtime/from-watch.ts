/**
 * `fromWatch`, with which a user's XState machine lists and watches a resource. It spawns a reflector, which is the
 * actor that also fills the caches of the built-in components, and turns that child's `cache.changed` events into
 * snapshots.
 */

import * as v from 'valibot'
import type { ActorLogic, AnyActorScope, EventObject, Snapshot } from 'xstate'
import { getErrorMessage } from '#actor-model/base/error-message'
import { SortedMap } from '#actor-model/base/sorted-map'
import { call, spawn } from '#actor-model/contract'
import { parseOptions } from '#actor-model/options/parse'
import { UsageError } from '#actor-model/options/usage-error'
import { type CustomResourceOptions, withCustomResources } from '#api/schema/custom-resource'
import { type ApiProfile, findResourceByName } from '#api/schema/schema'
import { getNewestApiProfile } from '#api/versions/profile'
import { closedObject, stringSchema } from '#base/schema'
import type { ApiDiscoverResponse } from '#protocol/api'
import { getChildReflectorAddress, type InformerCacheChanged, type InitialListFailed } from '#protocol/cache'
import type { ApiObject } from '#protocol/objects'
import { withLogicKind } from '#runtime/actor-system/engines/xstate/actor-kind'
import { freezePayload } from '#runtime/actor-system/handles/freeze'
import { findImpossibleField } from '#runtime/cluster-state/names/impossible-fields'
import { SELECTOR_CURES, type SelectorOptions, selectorEntries } from '#runtime/cluster-state/names/selection'
import type { ResourceTypes } from '#runtime/cluster-state/queries/resource-types'
import type { WatchEvent } from '#runtime/cluster-state/queries/watch'
import type { WatchProgress } from '#runtime/inspection/summaries/spawned-actors'
import { createRefusal, getConnection, hideSecrets } from '../commands/actor-connection.ts'
import { copyJson } from './client.ts'
import { resolveResourceName } from './resource-mapper.ts'
import type { CustomObject } from './types.ts'

/** Selects the objects of a `fromWatch` actor. */
export interface WatchInput extends SelectorOptions {
  /** Default: all namespaces. */
  readonly namespace?: string | undefined
}

/** What `onSnapshot` of a `fromWatch` actor gets as `event.snapshot`. Its lists and objects are frozen. */
export type WatchSnapshot<T> = Snapshot<undefined> & {
  /** All matching objects, in the order of `namespace/name`. */
  readonly objects: readonly T[]
  /** The difference from the previous snapshot. In the first one, every object is `ADDED`. */
  readonly changes: readonly WatchEvent<T>[]
}

/** The result of `fromWatch`. */
export interface WatchLogic<T> extends ActorLogic<WatchSnapshot<T>, EventObject, WatchInput | undefined> {}

type WatchState = WatchSnapshot<ApiObject> &
  WatchProgress & {
    readonly filter: WatchInput
    readonly byKey: SortedMap<ApiObject>
    /** Keeps this snapshot from the parent's `onSnapshot`. */
    readonly isSilent: boolean
  }

const inputSchema = closedObject({ namespace: v.optional(stringSchema), ...selectorEntries }, SELECTOR_CURES)

/**
 * Creates XState actor logic that lists and watches a resource, like an informer of client-go. Invoke it from a machine
 * that you start with `cluster.spawn`. `onSnapshot` first gets the complete list, even if it is empty, and then each
 * change. The watch retries forever, so `onDone` and `onError` are never called. Leaving the state ends the watch.
 *
 * @param resource A name such as `pods`, or `databases.example.com` for a custom resource.
 * @throws {UsageError} When the resource is unknown. `cluster.spawn`, or a call such as `cluster.run`, also throws a
 *   `UsageError` if the actor's `input` is invalid, or if the API server rejects a selector.
 * @example
 * invoke: {
 *   src: fromWatch('pods'),
 *   input: { labelSelector: 'app=web' },
 *   onSnapshot: { actions: assign({ pods: ({ event }) => event.snapshot.objects }) },
 * }
 */
export function fromWatch<R extends keyof ResourceTypes>(resource: R): WatchLogic<ResourceTypes[R]>
/** Creates XState actor logic that lists and watches a custom resource whose objects have the type `T`. */
export function fromWatch<T extends ApiObject = CustomObject>(resource: string): WatchLogic<T>
export function fromWatch(name: string, ...extra: unknown[]): WatchLogic<ApiObject> {
  if (extra.length > 0)
    throw new UsageError(
      "fromWatch takes only a resource. Give the namespace and the selectors to invoke, as in input: { labelSelector: 'app=web' }.",
    )
  const resource = resolveResourceName(getNewestApiProfile(), parseOptions(stringSchema, name, 'fromWatch: resource'))
  return withLogicKind<WatchLogic<ApiObject>>('watch', {
    getInitialSnapshot: (scope, input): WatchState => ({
      status: 'active',
      output: undefined,
      error: undefined,
      objects: [],
      changes: [],
      resource,
      filter: parseFilter(resource, input, scope),
      byKey: SortedMap.of(),
      hasListed: false,
      hasMatched: false,
      isSilent: true,
    }),
    start(snapshot, scope: AnyActorScope) {
      const { sessionId: self } = scope
      const { filter } = snapshot as WatchState
      const listeners = { subscribers: [{ to: self }], errorHandler: self }
      const input = { ...getConnection('fromWatch', scope), ...filter, ...listeners, resource, indexes: [] }
      scope.emit({ type: 'effects', effects: [spawn(getChildReflectorAddress(self), 'reflector', input)] })
    },
    transition(snapshot, event, scope): WatchState {
      const state = snapshot as WatchState
      if (event.type === 'cache.changed') return applyDeltas(state, event as InformerCacheChanged, scope)
      if (event.type === 'list.failed') return storeListError(state, event as InitialListFailed, scope)
      if (event.type === 'api.discovered') checkDiscoveredScope(state, event as ApiDiscoverResponse, scope)
      return { ...state, isSilent: true }
    },
    getPersistedSnapshot: (snapshot) => snapshot,
  })
}

function parseFilter(resource: string, input: unknown, scope: AnyActorScope): WatchInput {
  let filter: WatchInput
  try {
    filter = parseOptions(inputSchema, input ?? {}, 'input')
  } catch (cause) {
    throw createRefusal('fromWatch', scope, getErrorMessage(cause), { cause })
  }
  const problem = findImpossibleField(resource, filter.fieldSelector ?? '')
  if (problem !== undefined)
    throw createRefusal('fromWatch', scope, `the fieldSelector is not valid for ${resource}: ${problem}`)
  if (filter.namespace) assertNamespaced(getNewestApiProfile(), resource, scope)
  return filter
}

function assertNamespaced(profile: ApiProfile, resource: string, scope: AnyActorScope): void {
  if (findResourceByName(profile, resource)?.namespaced === false)
    throw createRefusal('fromWatch', scope, `${resource} are not namespaced; omit the namespace`)
}

/** Asks whether a custom resource has namespaces. Call it after the first list, before which the CRD may be missing. */
function discoverScope({ resource, filter }: WatchState, scope: AnyActorScope): void {
  if (!filter.namespace || findResourceByName(getNewestApiProfile(), resource) !== undefined) return
  const { apiserver } = getConnection('fromWatch', scope)
  scope.emit({ type: 'effects', effects: [call(apiserver, { type: 'api.discover' })] })
}

function checkDiscoveredScope({ resource }: WatchState, response: ApiDiscoverResponse, scope: AnyActorScope): void {
  const customResources = response.customResources as readonly CustomResourceOptions[]
  assertNamespaced(withCustomResources(getNewestApiProfile(), customResources), resource, scope)
}

/** No retry can cure a bad selector. After a 404, in contrast, the test may still install the CRD. */
function storeListError(state: WatchState, { code, message }: InitialListFailed, scope: AnyActorScope): WatchState {
  const { labelSelector, fieldSelector } = state.filter
  if (code === 400 && (labelSelector || fieldSelector))
    throw createRefusal('fromWatch', scope, `the API server rejects the selector for ${state.resource}: ${message}`)
  return { ...state, listError: message }
}

/** Compares with the actor's own copy, so that each object is added once, even if an event is repeated or a relist hides a deletion. */
function applyDeltas(state: WatchState, { deltas }: InformerCacheChanged, scope: AnyActorScope): WatchState {
  if (!state.hasListed && deltas.length === 0) discoverScope(state, scope)
  let { byKey } = state
  const changes: WatchEvent[] = []
  for (const { key, current } of deltas) {
    const known = byKey.get(key)
    const isSame = known?.metadata.uid === current?.metadata.uid
    hideSecrets(scope, [current])
    // The reflector shares its objects with etcd.
    const object = freezePayload(copyJson(current))
    if (known !== undefined && !isSame) changes.push({ type: 'DELETED', object: known })
    if (object !== undefined) changes.push({ type: isSame ? 'MODIFIED' : 'ADDED', object })
    byKey = object === undefined ? byKey.delete(key) : byKey.set(key, object)
  }
  const objects = Object.freeze([...byKey.values()])
  const isSilent = state.hasListed && changes.length === 0
  const progress = { hasListed: true, hasMatched: state.hasMatched || changes.length > 0, listError: undefined }
  return { ...state, ...progress, byKey, objects, changes: Object.freeze(changes), isSilent }
}
