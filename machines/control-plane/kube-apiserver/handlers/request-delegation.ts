/** Builds the addresses and inputs of the actors that handle individual requests. */

import type { SortedMap } from '#actor-model/base/sorted-map'
import {
  type Address,
  type CallEffect,
  call,
  defineActor,
  getAddressHost,
  type SpawnEffect,
  spawn,
} from '#actor-model/contract'
import type { ApiRequest } from '#protocol/api'
import type { EtcdAddress } from '#protocol/etcd'
import type { ApiserverFlags } from '../flags.ts'
import type { LocalApiServerAddress } from '../messages.ts'
import { isConnectRequest } from '../pod-subresources/connect-validation.ts'
import type { ExecHandlerInput } from '../pod-subresources/exec-handler.ts'
import { type PodExecOptions, resolveExecLocation } from '../pod-subresources/exec-location.ts'
import type { PodLogHandlerInput } from '../pod-subresources/log-handler.ts'
import type { ContainerLocation } from '../pod-subresources/log-location.ts'
import type { PodProxyHandlerInput } from '../pod-subresources/proxy-handler.ts'
import { type PodProxyOptions, type PodProxyTarget, resolveProxyTarget } from '../pod-subresources/proxy-location.ts'
import { needsQuotaCheck } from '../quota/claims.ts'
import { type QuotaEvaluatorInput, quotaEvaluatorActor } from '../quota/evaluator.ts'
import type { WriteRequestInput } from '../request/context.ts'
import { findServedResource, type ServedApi } from '../served-resources.ts'
import type { WatchCache } from '../watch-cache/watch-cache.ts'
import type { WebhookHandlerInput } from '../webhooks/types.ts'
import type { AggregatedRequestInput } from './aggregated-request.ts'
import type { DeleteCollectionInput } from './collection-deletion.ts'
import { normalizeBindingRequest } from './dispatch.ts'
import { type DisruptionBudgetRequest, disruptionClaimActor, type EvictionPdbCheckInput } from './disruption-claim.ts'
import { apiHealthCheckActor } from './health-check.ts'
import type { ReadHandlerInput } from './read.ts'

/** The part of the API server's context that request handlers need. */
export interface ApiRequestDispatchState {
  readonly flags: ApiserverFlags
  readonly etcd: readonly EtcdAddress[]
  readonly member: number
  /** How often in a row no etcd member could be reached. Zero while the server is connected. */
  readonly dialFailures: number
  readonly servedApi: ServedApi
  readonly cache: WatchCache
  /** Number of writes per `generateName` prefix and per Service. The count seeds the next suffix, IP or node port. */
  readonly drawCounts: SortedMap<number>
  readonly eventLease: EventTtlLease | undefined
  /** Namespaces that have a running quota evaluator. */
  readonly evaluators: SortedMap<true>
}
/** The etcd lease that expires Events, shared by those written within a minute (storage/etcd3/lease_manager.go). */
export interface EventTtlLease {
  readonly id: number
  readonly reuseUntil: number
  readonly remainingUses: number
}
export const EVENT_LEASE_REUSE_MS = 60_000
export const MAX_EVENTS_PER_LEASE = 1_000

/** The caller, the receiving server and the call ID of a request. */
interface CallInfo {
  readonly from: Address
  readonly self: Address
  readonly call: number
}

/** The input of each machine that handles one request. */
interface RequestHandlerInputs {
  readonly 'api-request': WriteRequestInput
  readonly 'api-read': ReadHandlerInput
  readonly 'api-log-reader': PodLogHandlerInput
  readonly 'api-command-runner': ExecHandlerInput
  readonly 'api-pod-request': PodProxyHandlerInput
  readonly 'api-aggregated-request': AggregatedRequestInput
  readonly 'api-collection-deletion': DeleteCollectionInput
  readonly 'api-connect-admission': WebhookHandlerInput
  readonly 'api-converting-read': WebhookHandlerInput
}
interface RequestHandlerProtocol {
  readonly machine: keyof RequestHandlerInputs
  readonly input: RequestHandlerInputs[keyof RequestHandlerInputs]
}
const requestHandlerActor = defineActor<RequestHandlerProtocol, [host: string, call: number]>('request')

export const getHandlerAddress = ({ self, call }: CallInfo) => requestHandlerActor.at(getAddressHost(self), call)
export const isRequestActor = requestHandlerActor.matches

const spawnHandler = <Machine extends keyof RequestHandlerInputs>(
  callInfo: CallInfo,
  machine: Machine,
  input: RequestHandlerInputs[Machine],
): SpawnEffect => spawn(getHandlerAddress(callInfo), machine, input)

/** Returns the etcd members, starting with the one that the server is connected to. */
export const getOrderedEtcdMembers = ({ etcd, member }: ApiRequestDispatchState): readonly EtcdAddress[] =>
  member === 0 ? etcd : [...etcd.slice(member), ...etcd.slice(0, member)]

const getConnectedEtcdMembers = (server: ApiRequestDispatchState): readonly EtcdAddress[] =>
  server.dialFailures > 0 ? [] : getOrderedEtcdMembers(server)

export function spawnReadHandler(
  server: ApiRequestDispatchState,
  request: ApiRequest,
  callInfo: CallInfo,
): SpawnEffect {
  const input: ReadHandlerInput = {
    request,
    client: callInfo.from,
    call: callInfo.call,
    server: callInfo.self,
    etcd: getConnectedEtcdMembers(server),
    servedApi: server.servedApi,
    revision: server.cache.revision,
  }
  return spawnHandler(callInfo, 'api-read', input)
}

export const spawnHealthCheck = (member: EtcdAddress, { self, from: client, call }: CallInfo): SpawnEffect =>
  spawn(apiHealthCheckActor.at(getAddressHost(self), call), 'api-health-check', {
    client,
    call,
    member,
  })

export function spawnLogHandler(server: ApiRequestDispatchState, request: ApiRequest, callInfo: CallInfo): SpawnEffect {
  const { servedApi, cache } = server
  const input: PodLogHandlerInput = {
    request,
    client: callInfo.from,
    call: callInfo.call,
    etcd: getOrderedEtcdMembers(server),
    servedApi,
    cache,
  }
  return spawnHandler(callInfo, 'api-log-reader', input)
}

/** `checkApiRequest` has already verified that the container can be located. */
export function spawnExecHandler(
  { cache }: ApiRequestDispatchState,
  request: ApiRequest,
  { from: client, call, self }: CallInfo,
): SpawnEffect {
  const location = resolveExecLocation(cache, request) as ContainerLocation
  const pod = `${request.namespace}/${request.name}`
  const input: ExecHandlerInput = { client, call, pod, location, options: request.body as PodExecOptions }
  return spawnHandler({ from: client, call, self }, 'api-command-runner', input)
}

/** The call ID seeds the choice among a Service's endpoints. */
export function spawnPodProxyHandler(
  { cache }: ApiRequestDispatchState,
  request: ApiRequest,
  { from: client, call, self }: CallInfo,
): SpawnEffect {
  const location = resolveProxyTarget(cache, request, call) as PodProxyTarget
  const { path, message } = request.body as PodProxyOptions
  const input: PodProxyHandlerInput = { client, call, location, path, message }
  return spawnHandler({ from: client, call, self }, 'api-pod-request', input)
}

export function spawnAggregatorProxy(
  { servedApi }: ApiRequestDispatchState,
  request: ApiRequest,
  callInfo: CallInfo,
): SpawnEffect {
  const servedBy = findServedResource(servedApi, request.resource)?.servedBy ?? ''
  const input: AggregatedRequestInput = { request, client: callInfo.from, call: callInfo.call, servedBy }
  return spawnHandler(callInfo, 'api-aggregated-request', input)
}

export function spawnWebhookHandler(
  { servedApi, cache, flags }: ApiRequestDispatchState,
  request: ApiRequest,
  callInfo: CallInfo,
): SpawnEffect {
  const { from: client, call, self: server } = callInfo
  const input: WebhookHandlerInput = { request, client, call, server, servedApi, cache, flags }
  return spawnHandler(callInfo, isConnectRequest(request) ? 'api-connect-admission' : 'api-converting-read', input)
}

export function spawnDeleteCollectionHandler(
  { servedApi, cache }: ApiRequestDispatchState,
  request: ApiRequest,
  callInfo: CallInfo,
): SpawnEffect {
  const input: DeleteCollectionInput = {
    request,
    client: callInfo.from,
    call: callInfo.call,
    server: callInfo.self,
    servedApi,
    cache,
  }
  return spawnHandler(callInfo, 'api-collection-deletion', input)
}

/**
 * Returns the updated server state (counts of random draws, Event lease usage, quota evaluators) and the spawn effects.
 */
export function spawnWriteHandler(
  server: ApiRequestDispatchState,
  rawRequest: ApiRequest,
  callInfo: CallInfo,
  seed: number,
  at: number,
): readonly [Partial<ApiRequestDispatchState>, readonly SpawnEffect[]] {
  const { servedApi, cache, drawCounts, eventLease, evaluators } = server
  const request = normalizeBindingRequest(rawRequest)
  const drawKey = getGenerateNameKey(request) ?? getServiceKey(request)
  const ordinal = drawKey === undefined ? 0 : (drawCounts.get(drawKey) ?? 0)
  const lease = request.resource === 'events' && isLeaseUsable(eventLease, at) ? eventLease : undefined
  const namespace = needsQuotaCheck(cache, request) ? (request.namespace ?? '') : undefined
  const needsEvaluator = namespace !== undefined && !evaluators.has(namespace)
  const input: WriteRequestInput = {
    request,
    client: callInfo.from,
    call: callInfo.call,
    server: callInfo.self,
    etcd: getConnectedEtcdMembers(server),
    servedApi,
    cache,
    seed,
    ordinal,
    lease: lease?.id,
    flags: server.flags,
  }
  const actor = spawnHandler(callInfo, 'api-request', input)
  return [
    {
      drawCounts: drawKey === undefined ? drawCounts : drawCounts.set(drawKey, ordinal + 1),
      eventLease:
        lease === undefined
          ? eventLease
          : { id: lease.id, reuseUntil: lease.reuseUntil, remainingUses: lease.remainingUses - 1 },
      evaluators: needsEvaluator ? evaluators.set(namespace, true) : evaluators,
    },
    needsEvaluator ? [spawnQuotaEvaluator(callInfo.self, namespace), actor] : [actor],
  ]
}

function spawnQuotaEvaluator(server: LocalApiServerAddress, namespace: string): SpawnEffect {
  const input: QuotaEvaluatorInput = { server, namespace }
  return spawn(quotaEvaluatorActor.beside(server, namespace), 'quota-evaluator', input)
}

/** Spawns and calls the actor that checks an eviction against PodDisruptionBudgets. */
export function startDisruptionBudgetCheck(
  request: Address,
  server: LocalApiServerAddress,
  claim: DisruptionBudgetRequest,
): readonly [SpawnEffect, CallEffect] {
  const claimAddress = disruptionClaimActor.beside(request)
  const input: EvictionPdbCheckInput = { server }
  return [spawn(claimAddress, 'disruption-claim', input), call(claimAddress, claim, 'budget')]
}

const isLeaseUsable = (lease: EventTtlLease | undefined, at: number): boolean =>
  lease !== undefined && lease.remainingUses > 0 && at < lease.reuseUntil

/** Returns the counter key for a create that uses `generateName`, such as `pods default web-`. */
function getGenerateNameKey({ verb, resource, namespace, body }: ApiRequest): string | undefined {
  if (verb !== 'create') return undefined
  const { metadata } = (body ?? {}) as Body
  return typeof metadata?.generateName !== 'string' || (metadata.name ?? '') !== ''
    ? undefined
    : [resource, namespace ?? '', metadata.generateName].join(' ')
}

/** Returns the counter key for a write to a Service, so that one that is created again gets other addresses. */
function getServiceKey({ resource, subresource, namespace = '', name, body, options }: ApiRequest): string | undefined {
  if (resource !== 'services' || subresource !== undefined) return undefined
  // An operator may make a dry run in every reconcile, and a fault changes the number of those.
  if (options?.dryRun) return undefined
  const serviceName = name || (body as Body | undefined)?.metadata?.name
  return typeof serviceName === 'string' ? [resource, namespace, serviceName].join(' ') : undefined
}

interface Body {
  readonly metadata?: { readonly name?: string; readonly generateName?: string }
}
