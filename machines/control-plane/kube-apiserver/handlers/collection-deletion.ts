/**
 * Handles a deletecollection request: lists once, then deletes the objects sequentially (deleteCollectionWorkers is 1).
 */
import { setup } from 'xstate'
import type { SortedMap } from '#actor-model/base/sorted-map'
import { type CallLostEvent, call, contextFromInput, createActionHelpers, respond } from '#actor-model/contract'
import type { ApiRequest, ApiResponse } from '#protocol/api'
import type { ApiObject } from '#protocol/objects'
import type { LocalApiServerAddress } from '../messages.ts'
import { findRequestedResource, type ServedApi } from '../served-resources.ts'
import { type ClientCall, newInternalError, newWriteTimeoutError, toErrorResponse } from '../statuses.ts'
import { buildListResult, selectCachedObjects } from '../watch-cache/reads.ts'
import {
  isSelectionPredicate,
  MATCH_ALL_PREDICATE,
  parseSelectionPredicate,
} from '../watch-cache/selection-predicate.ts'
import { getResourceCache, type WatchCache } from '../watch-cache/watch-cache.ts'

export interface DeleteCollectionInput extends ClientCall {
  readonly request: ApiRequest
  readonly server: LocalApiServerAddress
  readonly servedApi: ServedApi
  readonly cache: WatchCache
}
interface Context extends Omit<DeleteCollectionInput, 'servedApi' | 'cache'> {
  readonly revision: number
  readonly objects: SortedMap<ApiObject>
  /** The objects still to be deleted, in order. */
  readonly remaining: readonly ApiObject[]
}
type Events = ApiResponse | CallLostEvent
const { update, effect, when } = createActionHelpers<Context, Events>()

export const apiCollectionDeletionMachine = setup({
  types: { context: {} as Context, events: {} as Events, input: {} as DeleteCollectionInput },
  delays: { 'request timeout': 34_000 },
  guards: {
    'no objects remain': when(({ remaining }) => remaining.length === 0),
    'object deleted or not found': when('api.response', (_, { code }) => code < 300 || code === 404),
  },
  actions: {
    'delete next object': effect(({ server, request, remaining }) =>
      call(server, buildDeleteRequest(request, remaining[0] as ApiObject), 'delete'),
    ),
    'dequeue object': update(({ remaining }) => ({ remaining: remaining.slice(1) })),
    'respond with deleted objects': effect(({ client, call: callId, request, objects, revision }) =>
      respond(client, callId, {
        type: 'api.response',
        code: 200,
        list: buildListResult(request.resource, objects, revision),
      }),
    ),
    'relay error response': effect('api.response', ({ client, call: callId }, response) =>
      respond(client, callId, response),
    ),
    'respond with EOF error': effect(({ client, call: callId }) =>
      respond(client, callId, toErrorResponse(newInternalError('EOF'))),
    ),
    'respond Timeout': effect(({ client, call: callId }) =>
      respond(client, callId, toErrorResponse(newWriteTimeoutError())),
    ),
  },
}).createMachine({
  id: 'api-collection-deletion',
  description:
    'Serves a request to delete all matching objects: the API server lists them once, and deletes them one at a time.',
  context: contextFromInput(
    ({ request, client, call: callId, server, servedApi, cache }: DeleteCollectionInput): Context => {
      const resourceInfo = findRequestedResource(servedApi, request)
      const selection =
        resourceInfo === undefined ? MATCH_ALL_PREDICATE : parseSelectionPredicate(request, resourceInfo)
      const objects = selectCachedObjects(
        getResourceCache(cache, request.resource),
        isSelectionPredicate(selection) ? selection : MATCH_ALL_PREDICATE,
      )
      return { request, client, call: callId, server, revision: cache.revision, objects, remaining: objects.values() }
    },
  ),
  initial: 'selectingNext',
  states: {
    selectingNext: {
      always: [
        { guard: 'no objects remain', target: 'done', actions: 'respond with deleted objects' },
        { target: 'deleting' },
      ],
    },
    deleting: {
      entry: 'delete next object',
      on: {
        'api.response': [
          { guard: 'object deleted or not found', target: 'selectingNext', actions: 'dequeue object' },
          { target: 'done', actions: 'relay error response' },
        ],
        'call.lost': { target: 'done', actions: 'respond with EOF error' },
      },
      after: { 'request timeout': { target: 'done', actions: 'respond Timeout' } },
    },
    done: { type: 'final' },
  },
})

function buildDeleteRequest({ user, resource, apiVersion, options }: ApiRequest, { metadata }: ApiObject): ApiRequest {
  const { labelSelector: _, fieldSelector: __, resourceVersion: ___, limit: ____, ...rest } = options ?? {}
  return {
    type: 'api.request',
    user,
    verb: 'delete',
    resource,
    ...(apiVersion === undefined ? {} : { apiVersion }),
    ...(metadata.namespace === undefined ? {} : { namespace: metadata.namespace }),
    name: metadata.name,
    options: {
      ...rest,
      preconditions: { ...(metadata.uid !== undefined && { uid: metadata.uid }), ...rest.preconditions },
    },
  }
}
