/** Reconciles the Endpoints object of one Service (pkg/controller/endpoint/endpoints_controller.go). */

import { setup } from 'xstate'
import { type CallLostEvent, call, closeChannel, createActionHelpers, initialContext } from '#actor-model/contract'
import { type Features, getFeatures } from '#api/versions/features'
import { finishSync, recordEvent } from '#client/controller/sync'
import { getObjectsInNamespace } from '#client/namespace-objects'
import {
  buildCreateRequest,
  buildDeleteRequest,
  buildUpdateRequest,
  isNamespaceTerminatingError,
  isSuccessOrNotFound,
  isSuccessResponse,
  keyToObjectRequestTarget,
  REQUEST_TIMEOUT_MS,
} from '#client/requests'
import type { ApiResponse } from '#protocol/api'
import type { InformerCaches, ObjectReconcilerInput, SyncRequested } from '#protocol/cache'
import type { Endpoints, Service } from '#protocol/objects'
import { selectObjectsByLabels } from '../../endpoint-tracking/selector-cache.ts'
import {
  computeLastChangeTriggerTime,
  EMPTY_ENDPOINT_TRIGGER_TIMES,
  type EndpointTriggerTimes,
} from '../../endpoint-tracking/trigger-time.ts'
import { computeDesiredEndpoints } from './desired-endpoints.ts'

interface Context extends ObjectReconcilerInput {
  readonly service: Service | undefined
  /** The Endpoints in the informer cache. */
  readonly current: Endpoints | undefined
  /** The Endpoints to write, or `undefined` if `current` is up to date. */
  readonly desired: Endpoints | undefined
  readonly triggerTimes: EndpointTriggerTimes
  /** The resourceVersion that the last update replaced. A cache that still shows it is stale. */
  readonly staleResourceVersion: string | undefined
}
type Events = SyncRequested | ApiResponse | CallLostEvent

const { update, effect, when } = createActionHelpers<Context, Events>()

export const serviceEndpointsMachine = setup({
  types: { context: {} as Context, events: {} as Events, input: {} as ObjectReconcilerInput },
  delays: { 'request timeout': REQUEST_TIMEOUT_MS },
  guards: {
    'service not found': when(({ service }) => service === undefined),
    'no selector or ExternalName': when(
      ({ service }) => service?.spec.selector === undefined || isExternalName(service),
    ),
    'informer cache is stale': when(
      ({ staleResourceVersion, current }) =>
        staleResourceVersion !== undefined && current?.metadata.resourceVersion === staleResourceVersion,
    ),
    'Endpoints are up to date': when(({ desired }) => desired === undefined),
    'Endpoints do not exist': when(({ current }) => current === undefined),
    'request succeeded': when('api.response', (_, reply) => isSuccessResponse(reply)),
    'Endpoints deleted': when('api.response', (_, reply) => isSuccessOrNotFound(reply)),
    'namespace is terminating': when('api.response', (_, reply) => isNamespaceTerminatingError(reply)),
  },
  actions: {
    'read state from caches': update('sync.requested', ({ key }, { view }) => ({
      service: view.services?.objects.get(key),
      current: view.endpoints?.objects.get(key),
    })),
    'compute desired Endpoints': update('sync.requested', (context, { view }, delivery) =>
      computeDesiredState(context, view, getFeatures(delivery)),
    ),
    'create the Endpoints': effect(({ apiserver, user, key, desired }) =>
      call(apiserver, buildCreateRequest(user, keyToObjectRequestTarget('endpoints', key), desired)),
    ),
    'update the Endpoints': effect(({ apiserver, user, key, desired }) =>
      call(apiserver, buildUpdateRequest(user, keyToObjectRequestTarget('endpoints', key), desired)),
    ),
    'delete the Endpoints': effect(({ apiserver, user, key }) =>
      call(apiserver, buildDeleteRequest(user, keyToObjectRequestTarget('endpoints', key))),
    ),
    'record stale resourceVersion': update('api.response', ({ current }, { object }) => {
      const version = current?.metadata.resourceVersion
      return { staleResourceVersion: object?.metadata.resourceVersion === version ? undefined : version }
    }),
    'cancel request': effect(() => closeChannel('')),
    'record FailedToCreateEndpoint event': effect('api.response', (context, { status }) =>
      context.desired === undefined
        ? []
        : recordEvent(
            context,
            context.desired,
            'Warning',
            'FailedToCreateEndpoint',
            `Failed to create endpoint for service ${context.key}: ${status?.message}`,
          ),
    ),
    'record FailedToUpdateEndpoint event': effect('api.response', (context, { status }) =>
      context.desired === undefined
        ? []
        : recordEvent(
            context,
            context.desired,
            'Warning',
            'FailedToUpdateEndpoint',
            `Failed to update endpoint ${context.key}: ${status?.message}`,
          ),
    ),
    'finish sync': effect((context) => finishSync(context, 'done')),
    'requeue with backoff': effect((context) => finishSync(context, 'failed')),
    'report object deleted': effect((context) => finishSync(context, 'gone')),
    'clear sync state': update(() => ({ service: undefined, current: undefined, desired: undefined })),
  },
}).createMachine({
  id: 'service-endpoints',
  description: 'Maintains the Endpoints of one Service.',
  context: initialContext((input: ObjectReconcilerInput) => ({
    ...input,
    service: undefined,
    current: undefined,
    desired: undefined,
    triggerTimes: EMPTY_ENDPOINT_TRIGGER_TIMES,
    staleResourceVersion: undefined,
  })),
  initial: 'idle',
  states: {
    idle: {
      entry: 'clear sync state',
      on: {
        'sync.requested': { target: 'deciding', actions: ['read state from caches', 'compute desired Endpoints'] },
      },
    },
    deciding: {
      always: [
        { guard: 'service not found', target: 'deleting' },
        { guard: 'no selector or ExternalName', target: 'idle', actions: 'finish sync' },
        { guard: 'informer cache is stale', target: 'idle', actions: 'requeue with backoff' },
        { guard: 'Endpoints are up to date', target: 'idle', actions: 'finish sync' },
        { guard: 'Endpoints do not exist', target: 'creating' },
        { target: 'updating' },
      ],
    },
    creating: {
      entry: 'create the Endpoints',
      on: {
        'api.response': [
          { guard: 'request succeeded', target: 'idle', actions: 'finish sync' },
          {
            guard: 'namespace is terminating',
            target: 'idle',
            actions: 'finish sync',
            description: 'Not retried: creation cannot succeed in a terminating namespace.',
          },
          { target: 'idle', actions: ['record FailedToCreateEndpoint event', 'requeue with backoff'] },
        ],
        'call.lost': { target: 'idle', actions: 'requeue with backoff' },
      },
      after: { 'request timeout': { target: 'idle', actions: ['cancel request', 'requeue with backoff'] } },
    },
    updating: {
      entry: 'update the Endpoints',
      on: {
        'api.response': [
          {
            guard: 'request succeeded',
            target: 'idle',
            actions: ['record stale resourceVersion', 'finish sync'],
          },
          { target: 'idle', actions: ['record FailedToUpdateEndpoint event', 'requeue with backoff'] },
        ],
        'call.lost': { target: 'idle', actions: 'requeue with backoff' },
      },
      after: { 'request timeout': { target: 'idle', actions: ['cancel request', 'requeue with backoff'] } },
    },
    deleting: {
      description:
        'Deletes the Endpoints even if they are not cached. The API server has usually deleted them with the Service.',
      entry: 'delete the Endpoints',
      on: {
        'api.response': [
          { guard: 'Endpoints deleted', target: 'notFound' },
          { target: 'idle', actions: 'requeue with backoff' },
        ],
        'call.lost': { target: 'idle', actions: 'requeue with backoff' },
      },
      after: { 'request timeout': { target: 'idle', actions: ['cancel request', 'requeue with backoff'] } },
    },
    notFound: { entry: 'report object deleted', type: 'final' },
  },
  meta: {
    slide: {
      title: 'One sync of the Endpoints controller',
      states: {
        idle: 'Idle',
        deciding: "Compare: do the Endpoints list the Service's pods?",
        creating: 'Create Endpoints: with the addresses of the pods',
        updating: 'Update Endpoints: the addresses, and which are ready',
        deleting: 'Delete Endpoints',
      },
      arrows: {
        'idle > deciding': 'a Service or its pods change',
        'deciding > creating': 'missing',
        'deciding > updating': 'outdated',
        'deciding > deleting': 'the Service is gone',
        'deciding > idle': 'nothing to write',
        'creating > idle': '',
        'updating > idle': '',
      },
      sidePaths: ['call.lost', 'request timeout'],
    },
  },
})

const isExternalName = ({ spec }: Service): boolean => spec.type === 'ExternalName'

function computeDesiredState(
  { key, service, current, triggerTimes: previousTimes }: Context,
  view: InformerCaches,
  features: Features,
): Partial<Context> {
  if (service?.spec.selector === undefined || isExternalName(service)) return {}
  const pods = selectObjectsByLabels(
    getObjectsInNamespace(view.pods, keyToObjectRequestTarget('', key).namespace),
    service.spec.selector,
  )
  const [times, trigger] = computeLastChangeTriggerTime(previousTimes, service, pods)
  return { triggerTimes: times, desired: computeDesiredEndpoints(service, pods, current, trigger, features) }
}
