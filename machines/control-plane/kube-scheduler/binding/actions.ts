/** The actions of the binding cycle machine. */

import { call, getMonotonicTime, send } from '#actor-model/contract'
import { getFeatures } from '#api/versions/features'
import { buildCreateRequest, buildUpdateRequest, toObjectRequestTarget } from '#client/requests'
import { toExtenderAddress } from '#protocol/extender'
import { objectKey } from '#protocol/objects'
import type { CachedPv, CachedPvc } from '../cache/storage.ts'
import {
  buildExtenderBindRequest,
  EXTENDER_PLUGIN_NAME,
  getExtenderBindError,
  type SchedulerExtender,
} from '../extenders/extender.ts'
import { formatPermitRejection, formatPermitTimeout } from '../framework/permits.ts'
import { buildSchedulingFailurePatch, createFailedSchedulingEvent, createScheduledEvent } from '../report.ts'
import type { PendingPermit } from '../scheduling-cycle.ts'
import {
  checkVolumeBindings,
  type VolumeBindingProgress,
  type VolumeBindingUpdates,
  type VolumeStatusRequest,
  type VolumeStatusResponse,
} from '../volumes/volume-binder.ts'
import { type BindingCycleContext, type BindingFinishedEvent, effect, update } from './types.ts'

export const bindingCycleActions = {
  'record granted permit': update('permit.allowed', ({ permits }, { plugin }) => ({
    permits: permits.filter((permit) => permit.plugin !== plugin),
  })),
  'record permit rejection': update('permit.rejected', (_, { message }) => createPermitRejection(message)),
  'record permit timeout': update(({ permits }, _, clock) =>
    createPermitRejection(
      formatPermitTimeout(permits.find(({ until }) => until <= getMonotonicTime(clock)) as PendingPermit),
    ),
  ),
  'send bind request to extender': effect(({ binder, pod, node }) =>
    call(
      toExtenderAddress((binder as SchedulerExtender).urlPrefix),
      buildExtenderBindRequest(binder as SchedulerExtender, pod, node),
      'extender',
    ),
  ),
  'record extender bind error': update('extender.response', ({ binder }, reply) => ({
    failure: { reason: 'SchedulerError', message: getExtenderBindError(binder as SchedulerExtender, reply) ?? '' },
  })),
  'update next PV or PVC': effect((context) => {
    const next = getNextVolumeUpdate(context.writes, context.written) as CachedPv | CachedPvc
    const resource = next.kind === 'PersistentVolume' ? 'persistentvolumes' : 'persistentvolumeclaims'
    return call(
      context.apiserver,
      buildUpdateRequest(context.user, toObjectRequestTarget(resource, next), next),
      'volume',
    )
  }),
  'record updated PV or PVC': update('api.response', ({ writes, written }, { object }) => ({
    written: appendWritten(writes, written, object as CachedPv | CachedPvc),
  })),
  'set volume binding deadline': update(({ bindTimeoutMs }, _, clock) => ({
    giveUpAt: getMonotonicTime(clock) + bindTimeoutMs,
  })),
  'request volume status': effect(({ scheduler, key, node, writes }) => {
    const claimed = writes.volumes.map(({ spec }) => `${spec.claimRef?.namespace}/${spec.claimRef?.name}`)
    const request: VolumeStatusRequest = {
      type: 'volumes.request',
      key,
      node,
      volumes: writes.volumes.map(({ metadata }) => metadata.name),
      claims: [...claimed, ...writes.claims.map(objectKey)],
    }
    return call(scheduler, request, 'volumes')
  }),
  'record volume update error': update('api.response', (_, { status, code }) =>
    createPreBindFailure(status?.message ?? `code ${code}`),
  ),
  'record PreBind connection error': update('call.lost', (_, { reason }) =>
    createPreBindFailure(`connection ${reason}`),
  ),
  'record volume update timeout': update(() => createPreBindFailure('context deadline exceeded')),
  'record volume binding failure': update('volumes.response', (context, response) => {
    const result = getVolumeBindingProgress(context, response)
    return createPreBindFailure(
      `binding volumes: ${typeof result === 'string' ? 'context deadline exceeded' : result.error}`,
    )
  }),
  'create pod Binding': effect((context) => call(context.apiserver, buildBindingRequest(context), 'binding')),
  'record API error': update('api.response', (_, { status, code }) =>
    createBindFailure(status?.message ?? `code ${code}`),
  ),
  'record connection error': update('call.lost', (_, { reason }) => createBindFailure(`connection ${reason}`)),
  'record request timeout': update(() => createBindFailure('context deadline exceeded')),
  'report binding success': effect((context) => [
    send(context.scheduler, createFinishedEvent(context, true)),
    send(context.recorder, createScheduledEvent(context.pod, context.node)),
  ]),
  'report binding failure': effect((context) => [
    send(context.scheduler, createFinishedEvent(context, false)),
    send(context.recorder, createFailedSchedulingEvent(context.pod, context.failure.message)),
  ]),
  'set PodScheduled condition': effect((context, _, { at, environment }) =>
    call(
      context.apiserver,
      buildSchedulingFailurePatch(context.user, context.pod, context.failure, '', at, getFeatures({ environment })),
      'condition',
    ),
  ),
}

/** Returns the next object to update: all PVs first, then the PVCs (`bindAPIUpdate`). */
export function getNextVolumeUpdate(
  writes: VolumeBindingUpdates,
  written: VolumeBindingUpdates,
): CachedPv | CachedPvc | undefined {
  return writes.volumes[written.volumes.length] ?? writes.claims[written.claims.length]
}
const appendWritten = (
  writes: VolumeBindingUpdates,
  { volumes, claims }: VolumeBindingUpdates,
  object: CachedPv | CachedPvc,
): VolumeBindingUpdates =>
  volumes.length < writes.volumes.length
    ? { volumes: [...volumes, object as CachedPv], claims }
    : { volumes, claims: [...claims, object as CachedPvc] }

export const getVolumeBindingProgress = (
  { written, key, node }: BindingCycleContext,
  response: VolumeStatusResponse,
): VolumeBindingProgress => checkVolumeBindings(written, key, node, response)

const createPreBindFailure = (reason: string) => ({
  failure: { reason: 'SchedulerError' as const, message: `running PreBind plugin "VolumeBinding": ${reason}` },
})

/** Builds DefaultBinder's `POST pods/<name>/binding`. The UID prevents binding another pod of the same name. */
function buildBindingRequest({ pod, node, user }: BindingCycleContext) {
  const { name, namespace, uid } = pod.metadata
  const metadata = { name, namespace, ...(uid === undefined ? {} : { uid }) }
  const body = { apiVersion: 'v1', kind: 'Binding', metadata, target: { apiVersion: 'v1', kind: 'Node', name: node } }
  return buildCreateRequest(user, toObjectRequestTarget('pods', pod, 'binding'), body)
}

/** Permit plugins are external and have no queueing hints, so their rejection is recorded like an extender's. */
const createPermitRejection = (message: string) => ({
  failure: { reason: 'Unschedulable' as const, message: formatPermitRejection(message) },
  rejectedBy: [EXTENDER_PLUGIN_NAME],
})

const createBindFailure = (reason: string) => ({
  failure: { reason: 'SchedulerError' as const, message: `running Bind plugin "DefaultBinder": ${reason}` },
})

const createFinishedEvent = ({ key, pod, rejectedBy }: BindingCycleContext, bound: boolean): BindingFinishedEvent => ({
  type: 'binding.finished',
  key,
  uid: pod.metadata.uid,
  bound,
  ...(rejectedBy.length === 0 ? {} : { rejectedBy }),
})
