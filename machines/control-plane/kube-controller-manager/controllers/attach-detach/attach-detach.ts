/** The attach/detach controller's loop. Upstream reconciles every 100 ms; this model skips the passes without work. */
import { setup } from 'xstate'
import { SortedMap } from '#actor-model/base/sorted-map'
import { type CallLostEvent, createActionHelpers, getMonotonicTime, initialContext } from '#actor-model/contract'
import { CSI_DRIVERS, VOLUME_ATTACHMENTS } from '#api/storage/attachment'
import type { InformerSubscription } from '#client/controller/definition'
import { isSuccessOrNotFound } from '#client/requests'
import type { ApiResponse } from '#protocol/api'
import type { ControllerInput, InformerCacheChanged } from '#protocol/cache'
import { declareWaits } from '#protocol/causes'
import {
  type AttachDetachContext,
  applyCacheChange,
  completeOperation,
  type OperationFinished,
  populateActualState,
  withReportedVolumes,
} from './actual-state.ts'
import { reconcile } from './reconcile.ts'

export const ATTACH_DETACH_CACHES: readonly InformerSubscription[] = [
  { resource: 'pods', only: 'pods-with-claims' },
  { resource: 'nodes', only: 'nodes-with-volumes' },
  { resource: 'persistentvolumeclaims' },
  { resource: 'persistentvolumes' },
  { resource: CSI_DRIVERS },
  { resource: VOLUME_ATTACHMENTS },
]
const LOOP_PERIOD_MS = 100

type Events =
  InformerCacheChanged | OperationFinished | ApiResponse | CallLostEvent | { readonly type: 'deadline.reached' }
const { update, updateWithEffects, when, delay } = createActionHelpers<AttachDetachContext, Events>()

export const attachDetachControllerMachine = setup({
  types: { context: {} as AttachDetachContext, events: {} as Events, input: {} as ControllerInput },
  delays: {
    'next pass': delay(
      ({ startedAt }, _, clock) => LOOP_PERIOD_MS - (Math.floor(getMonotonicTime(clock) - startedAt) % LOOP_PERIOD_MS),
    ),
  },
  guards: {
    'all caches synced': when(({ view }) => ATTACH_DETACH_CACHES.every(({ resource }) => view[resource] !== undefined)),
    'no volumes are in use': when(({ pods, attached, reported }) => pods.size + attached.size + reported.size === 0),
    'node status is written': when('api.response', (_, reply) => isSuccessOrNotFound(reply)),
  },
  actions: {
    'store updated cache': update('cache.changed', applyCacheChange),
    'populate actual state': update(populateActualState),
    'reconcile volumes': updateWithEffects((context, _, delivery) =>
      reconcile(context, delivery.self, getMonotonicTime(delivery)),
    ),
    'store operation result': update('operation.finished', (context, event, clock) =>
      completeOperation(context, event, getMonotonicTime(clock)),
    ),
    'store reported volumes': update(({ reported, reporting }, _, { channel }) => ({
      reported: withReportedVolumes(reported, channel, reporting.get(channel)),
    })),
    'finish node status update': update(({ reporting }, event, { channel }) => ({
      reporting: reporting.delete(event.type === 'call.lost' ? event.channel : channel),
    })),
  },
}).createMachine({
  id: 'attachdetach-controller',
  description:
    'Compares the volumes that pods need with those that are attached, and starts an operation per difference.',
  meta: declareWaits<AttachDetachContext>({
    'next pass': "the attach-detach controller's next pass",
    'deadline.reached': ({ before }) => {
      const isUnmountAwaited = before.attached
        .values()
        .some(({ isMounted, detachRequestedAt }) => isMounted && detachRequestedAt)
      return isUnmountAwaited
        ? 'the time limit for a node to unmount a volume'
        : "the attach-detach controller's next attempt"
    },
  }),
  context: initialContext(
    (input: ControllerInput, clock): AttachDetachContext => ({
      ...input,
      view: {},
      startedAt: getMonotonicTime(clock),
      pods: SortedMap.of(),
      attached: SortedMap.of(),
      operations: SortedMap.of(),
      multiAttachErrors: [],
      reported: SortedMap.of(),
      reporting: SortedMap.of(),
    }),
  ),
  initial: 'waitingForCaches',
  states: {
    waitingForCaches: {
      on: { 'cache.changed': { actions: 'store updated cache' } },
      always: { guard: 'all caches synced', target: 'running', actions: 'populate actual state' },
    },
    running: {
      initial: 'changed',
      on: {
        'cache.changed': { target: '.changed', actions: 'store updated cache' },
        'operation.finished': { target: '.changed', actions: 'store operation result' },
        'deadline.reached': {
          target: '.changed',
          description: 'A backoff or the six-minute wait for an unmount ended.',
        },
        'api.response': [
          {
            guard: 'node status is written',
            actions: ['store reported volumes', 'finish node status update', 'reconcile volumes'],
          },
          { target: '.changed', actions: 'finish node status update' },
        ],
        'call.lost': { target: '.changed', actions: 'finish node status update' },
      },
      states: {
        changed: {
          description: 'Something changed since the last pass.',
          always: { guard: 'no volumes are in use', target: 'reconciled' },
          after: { 'next pass': { target: 'reconciled', actions: 'reconcile volumes' } },
        },
        reconciled: { description: 'Every operation that is possible now has been started.' },
      },
    },
  },
})
