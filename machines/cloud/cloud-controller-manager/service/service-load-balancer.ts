/** Syncs the load balancer of one Service (`syncService` in k8s.io/cloud-provider/controllers/service). */
import { setup } from 'xstate'
import {
  call,
  closeChannel,
  createActionHelpers,
  type Effects,
  initialContext,
  type Recipient,
  send,
} from '#actor-model/contract'
import { semanticEqual } from '#base/collections/equality'
import { type CloudCallOutcome, callCloud, getCallErrorMessage } from '#client/cloud-requests'
import { finishSync, recordEvent } from '#client/controller/sync'
import { buildPatchRequest, isSuccessResponse, REQUEST_TIMEOUT_MS, toObjectRequestTarget } from '#client/requests'
import type { ApiResponse } from '#protocol/api'
import type { ObjectReconcilerInput, SyncFinished, SyncRequested } from '#protocol/cache'
import { IMPLEMENTED_ELSEWHERE } from '#protocol/cloud'
import type { core, Service } from '#protocol/objects'
import { type HostsListed, type HostsRequested, recordNoAvailableNodes } from './messages.ts'
import { CLEANUP_FINALIZER, hasCleanupFinalizer, needsCleanup, wantsLoadBalancer } from './predicates.ts'

export interface ServiceLoadBalancerInput extends ObjectReconcilerInput {
  readonly supervisor: Recipient<SyncFinished | HostsRequested>
}
interface Context extends ServiceLoadBalancerInput {
  /** The Service in the informer cache. */
  readonly cached: Service | undefined
  /** The Service that the load balancer belongs to. It outlives the cached one until the load balancer is deleted. */
  readonly service: Service | undefined
  readonly ingress: readonly core.LoadBalancerIngress[]
  /** The step in progress, as it is named in the Event if it fails. */
  readonly step: string
}
type Events = SyncRequested | HostsListed | ApiResponse | CloudCallOutcome

const { update, updateWithEffects, effect, when } = createActionHelpers<Context, Events>()
const getService = ({ service }: Context) => service as Service
/** The API server defaults `ipMode`. */
const isStatusCurrent = ({ service, ingress }: Context) =>
  semanticEqual(
    service?.status?.loadBalancer?.ingress ?? [],
    ingress.map((entry) => (entry.ip ? { ipMode: 'VIP', ...entry } : entry)),
  )

const startStep = (step: string, createEffects: (context: Context) => Effects) =>
  updateWithEffects((context) => [{ step }, createEffects(context)])
const recordProgress = (reason: string, message: string) =>
  effect((context) => recordEvent(context, getService(context), 'Normal', reason, message))

/** Finalizers are also written through the status subresource, as upstream does. */
function patchService(context: Context, patch: object) {
  const target = toObjectRequestTarget('services', getService(context), 'status')
  return call(context.apiserver, buildPatchRequest(context.user, target, 'strategic', patch))
}

const FAILED = { target: '#service-load-balancer.idle', actions: 'report failed sync' } as const
const ORPHAN_DELETION_FAILED = { target: 'idle', actions: 'report failed deletion' } as const

export const serviceLoadBalancerMachine = setup({
  types: { context: {} as Context, events: {} as Events, input: {} as ServiceLoadBalancerInput },
  delays: { 'request timeout': REQUEST_TIMEOUT_MS },
  guards: {
    'load balancer is orphaned': when(
      ({ service, cached }) => wantsLoadBalancer(service) && service?.metadata.uid !== cached?.metadata.uid,
    ),
    'service no longer exists': when(({ cached }) => cached === undefined),
    'service needs a load balancer': when(
      ({ cached }) => wantsLoadBalancer(cached) && !needsCleanup(cached as Service),
    ),
    'finalizer is present': when((context) => hasCleanupFinalizer(getService(context))),
    'finalizer is absent': when((context) => !hasCleanupFinalizer(getService(context))),
    'request succeeded': when('api.response', (_, response) => isSuccessResponse(response)),
    'status was written or service is gone': when(
      'api.response',
      (_, response) => isSuccessResponse(response) || response.code === 404,
    ),
    'load balancer exists': when('cloud.response', (_, { result }) => result === true),
    'service is implemented elsewhere': when('cloud.error', (_, { error }) => error === IMPLEMENTED_ELSEWHERE),
    'status is current': when(isStatusCurrent),
  },
  actions: {
    'read cached service': update('sync.requested', ({ key }, { view }) => ({
      cached: view.services?.objects.get(key),
    })),
    'adopt cached service': update(({ cached }) => ({ service: cached, ingress: [] })),
    'forget previous service': update(() => ({ service: undefined })),
    'add finalizer': startStep('add load balancer cleanup finalizer', (context) =>
      hasCleanupFinalizer(getService(context))
        ? []
        : patchService(context, { metadata: { finalizers: [CLEANUP_FINALIZER] } }),
    ),
    'request hosts': startStep('ensure load balancer', (context) =>
      send(context.supervisor, {
        type: 'hosts.requested',
        key: context.key,
        service: getService(context),
      }),
    ),
    'ensure load balancer': effect('hosts.listed', (context, { nodes }) => [
      ...(nodes.length === 0 ? [recordNoAvailableNodes(context, getService(context))] : []),
      callCloud('EnsureLoadBalancer', context.key, { service: context.service, nodes }),
    ]),
    'store ingress': update('cloud.response', (_, { result }) => ({
      ingress: (result as core.LoadBalancerStatus).ingress ?? [],
    })),
    'get load balancer': startStep('check if load balancer exists before cleanup', ({ key }) =>
      callCloud('GetLoadBalancer', key),
    ),
    'delete load balancer': startStep('delete load balancer', ({ key }) => callCloud('EnsureLoadBalancerDeleted', key)),
    'remove finalizer': startStep('remove load balancer cleanup finalizer', (context) =>
      hasCleanupFinalizer(getService(context))
        ? patchService(context, { metadata: { '$deleteFromPrimitiveList/finalizers': [CLEANUP_FINALIZER] } })
        : [],
    ),
    'patch status': startStep('update load balancer status', (context) => {
      const ingress = context.ingress.length === 0 ? null : context.ingress
      return isStatusCurrent(context) ? [] : patchService(context, { status: { loadBalancer: { ingress } } })
    }),
    'record Ensuring event': recordProgress('EnsuringLoadBalancer', 'Ensuring load balancer'),
    'record Ensured event': recordProgress('EnsuredLoadBalancer', 'Ensured load balancer'),
    'record Deleting event': recordProgress('DeletingLoadBalancer', 'Deleting load balancer'),
    'record Deleted event': recordProgress('DeletedLoadBalancer', 'Deleted load balancer'),
    'report failed sync': effect((context, event) => {
      const message = `Error syncing load balancer: failed to ${context.step}: ${getCallErrorMessage(event)}`
      // Upstream preserves a RetryError only from EnsureLoadBalancer.
      const isRetryError = event.type === 'cloud.error' && context.step === 'ensure load balancer'
      return [
        closeChannel(''),
        recordEvent(context, getService(context), 'Warning', 'SyncLoadBalancerFailed', message),
        finishSync(context, 'failed', isRetryError ? event.retryAfterMs : undefined),
      ]
    }),
    'report failed deletion': effect((context, event) => {
      const message = `Error deleting load balancer: ${getCallErrorMessage(event)}`
      return [
        recordEvent(context, getService(context), 'Warning', 'DeleteLoadBalancerFailed', message),
        finishSync(context, 'failed'),
      ]
    }),
    'finish sync': effect((context) => finishSync(context, 'done')),
    'report actor stopped': effect((context) => finishSync(context, 'gone')),
  },
}).createMachine({
  id: 'service-load-balancer',
  description: 'Creates, updates and deletes the cloud load balancer of one Service.',
  context: initialContext((input: ServiceLoadBalancerInput) => ({
    ...input,
    cached: undefined,
    service: undefined,
    ingress: [],
    step: '',
  })),
  initial: 'idle',
  states: {
    idle: {
      description: 'Waits for a relevant change or a retry. Nothing checks the load balancer periodically.',
      on: { 'sync.requested': { target: 'deciding', actions: 'read cached service' } },
    },
    deciding: {
      description: 'Compares the cached Service with the one that was last synced.',
      always: [
        { guard: 'load balancer is orphaned', target: 'deletingOrphan' },
        { guard: 'service no longer exists', target: 'gone' },
        { guard: 'service needs a load balancer', target: 'syncing', actions: 'adopt cached service' },
        { target: 'syncing.checkingExistence', actions: 'adopt cached service' },
      ],
    },
    deletingOrphan: {
      description: 'The Service was removed or replaced without a cleanup.',
      entry: ['record Deleting event', 'delete load balancer'],
      on: {
        'cloud.response': { target: 'deciding', actions: ['record Deleted event', 'forget previous service'] },
        'cloud.error': ORPHAN_DELETION_FAILED,
        'call.lost': ORPHAN_DELETION_FAILED,
      },
    },
    syncing: {
      description: 'A failed step records an Event, and the sync is retried after 5 s to 5 min.',
      initial: 'addingFinalizer',
      on: { 'api.response': FAILED, 'cloud.error': FAILED, 'call.lost': FAILED },
      onDone: [{ guard: 'service needs a load balancer', target: 'idle', actions: 'finish sync' }, { target: 'gone' }],
      states: {
        addingFinalizer: {
          description: 'The finalizer comes first, so that a crash cannot leak a load balancer.',
          entry: ['record Ensuring event', 'add finalizer'],
          always: { guard: 'finalizer is present', target: 'ensuring' },
          on: { 'api.response': { guard: 'request succeeded', target: 'ensuring' } },
          after: { 'request timeout': FAILED },
        },
        ensuring: {
          description: 'Other Services wait for as long as the cloud takes.',
          entry: 'request hosts',
          on: {
            'hosts.listed': { actions: 'ensure load balancer' },
            'cloud.response': { target: 'updatingStatus', actions: ['store ingress', 'record Ensured event'] },
            'cloud.error': { guard: 'service is implemented elsewhere', target: 'synced' },
          },
        },
        checkingExistence: {
          description: 'The Service is being deleted or has changed its type.',
          entry: 'get load balancer',
          on: {
            'cloud.response': [{ guard: 'load balancer exists', target: 'deleting' }, { target: 'removingFinalizer' }],
          },
        },
        deleting: {
          description: 'The finalizer keeps the Service until this succeeds.',
          entry: ['record Deleting event', 'delete load balancer'],
          on: { 'cloud.response': 'removingFinalizer' },
        },
        removingFinalizer: {
          description: 'The load balancer no longer exists.',
          entry: 'remove finalizer',
          always: { guard: 'finalizer is absent', target: 'updatingStatus', actions: 'record Deleted event' },
          on: {
            'api.response': { guard: 'request succeeded', target: 'updatingStatus', actions: 'record Deleted event' },
          },
          after: { 'request timeout': FAILED },
        },
        updatingStatus: {
          description: 'Publishes or clears the address of the load balancer.',
          entry: 'patch status',
          always: { guard: 'status is current', target: 'synced' },
          on: { 'api.response': { guard: 'status was written or service is gone', target: 'synced' } },
          after: { 'request timeout': FAILED },
        },
        synced: { description: 'The cloud and the Service agree.', type: 'final' },
      },
    },
    gone: { description: 'The Service has no load balancer.', entry: 'report actor stopped', type: 'final' },
  },
  meta: {
    slide: {
      title: 'One sync of the Service load balancer controller',
      states: {
        idle: 'Idle',
        addingFinalizer: 'Add a finalizer: to the Service',
        ensuring: 'Set up the load balancer: in the cloud, with the nodes as its targets',
        deleting: 'Delete the load balancer: if the cloud has one',
        removingFinalizer: 'Remove the finalizer',
        updatingStatus: 'Write status: publish or clear the external address',
      },
      owns: { idle: ['gone'], deleting: ['checkingExistence'] },
      arrows: {
        'idle > addingFinalizer': 'a Service has the type LoadBalancer',
        'idle > deleting': 'it is deleted, or changes its type',
        'addingFinalizer > ensuring > updatingStatus > idle': '',
        'deleting > removingFinalizer > updatingStatus': '',
      },
      sidePaths: ['deletingOrphan', 'call.lost', 'request timeout'],
    },
  },
})
