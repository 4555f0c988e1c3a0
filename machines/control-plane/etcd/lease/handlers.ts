/** Lease renewal and expiry, which only the leader performs (etcdserver's lease functions). */

import { toSortableKey } from '#actor-model/base/sorted-map'
import {
  call,
  type Effect,
  type EventDeliveryMetadata,
  getMonotonicTime,
  type RequestDelivery,
  respond,
} from '#actor-model/contract'
import type {
  EtcdCallResponse,
  EtcdErrorResponse,
  EtcdResponse,
  LeaseKeepAliveRequest,
  LeaseTimeToLiveRequest,
} from '#protocol/etcd'
import { buildEtcdResponse } from '../apply.ts'
import type { EtcdContextUpdate, EtcdMemberContext } from '../context.ts'
import { ERR_TIMEOUT } from '../errors.ts'
import { getMemberAddress } from '../membership/identity.ts'
import { createRaftProposal, scheduleLeaseExpiryCheck } from '../proposals.ts'
import { lookupLease } from './leases.ts'
import { findExpiredLeases, getRemainingTtlSeconds, renewLease } from './lessor.ts'

/** Proposes a revocation for each expired lease. No client waits for the result. */
export function revokeExpiredLeases(
  context: EtcdMemberContext,
  _: unknown,
  clock: EventDeliveryMetadata,
): readonly [EtcdContextUpdate, readonly Effect[]] {
  const at = getMonotonicTime(clock)
  const [ids, lessor] = findExpiredLeases(context.lessor, at)
  const revocations = ids.map((id, i) =>
    createRaftProposal(context, context.nextNumber + i, { type: 'etcd.LeaseRevoke', id }),
  )
  const change: EtcdContextUpdate = {
    lessor,
    nextNumber: context.nextNumber + ids.length,
    proposals: [...context.proposals, ...revocations],
  }
  return [change, scheduleLeaseExpiryCheck(lessor, context, at)]
}
export const startLeaseExpiryChecks = (
  context: EtcdMemberContext,
  _: unknown,
  clock: EventDeliveryMetadata,
): readonly Effect[] => scheduleLeaseExpiryCheck(context.lessor, context, getMonotonicTime(clock))

/** Renews a lease. A TTL of 0 in the reply means the lease is unknown or expired. */
export function handleLeaseKeepAlive(
  context: EtcdMemberContext,
  { id }: LeaseKeepAliveRequest,
  delivery: RequestDelivery<EtcdCallResponse>,
) {
  const { from, call: callId } = delivery
  const at = getMonotonicTime(delivery)
  const lease = lookupLease(context.replica.leases, id)
  const isExpired = lease === undefined || getRemainingTtlSeconds(context.lessor, id, at) < 0
  const lessor = isExpired ? context.lessor : renewLease(context.lessor, lease, at)
  const reply = { id, ttlSeconds: isExpired ? 0 : lease.ttlSeconds }
  return [{ lessor }, respond(from, callId, buildEtcdResponse(context.replica.store, reply))] as const
}
export function handleLeaseTimeToLive(
  context: EtcdMemberContext,
  request: LeaseTimeToLiveRequest,
  delivery: RequestDelivery<EtcdCallResponse>,
) {
  const { from, call: callId } = delivery
  const at = getMonotonicTime(delivery)
  const { id, keys = false } = request
  const lease = lookupLease(context.replica.leases, id)
  const remaining = lease === undefined ? -1 : getRemainingTtlSeconds(context.lessor, id, at)
  const reply =
    lease === undefined || remaining < 0
      ? { id, ttlSeconds: -1, grantedTtlSeconds: 0, keys: [] }
      : { id, ttlSeconds: remaining, grantedTtlSeconds: lease.ttlSeconds, keys: keys ? lease.keys.keys() : [] }
  return respond(from, callId, buildEtcdResponse(context.replica.store, reply))
}
export const listEtcdLeases = (
  context: EtcdMemberContext,
  _: unknown,
  { from, call: callId }: RequestDelivery<EtcdCallResponse>,
): Effect =>
  respond(
    from,
    callId,
    buildEtcdResponse(context.replica.store, { leases: context.replica.leases.values().map(({ id }) => id) }),
  )

/** Forwards a client's request to the leader, as etcd does through the peer `/leases` endpoint. */
export function forwardRequestToLeader(
  context: EtcdMemberContext,
  request: LeaseKeepAliveRequest | LeaseTimeToLiveRequest,
  delivery: EventDeliveryMetadata,
) {
  const { nextNumber, forwardedRequests, lead } = context
  const channel = toSortableKey(nextNumber)
  const caller = { from: delivery.from, call: delivery.call, since: getMonotonicTime(delivery) }
  const change: EtcdContextUpdate = {
    nextNumber: nextNumber + 1,
    forwardedRequests: forwardedRequests.set(channel, caller),
  }
  return [change, call(getMemberAddress(lead), request, channel)] as const
}
export const rejectWithoutLeader = (
  _: EtcdMemberContext,
  __: unknown,
  { from, call: callId }: RequestDelivery<EtcdCallResponse>,
): Effect => respond(from, callId, ERR_TIMEOUT)

export const relayLeaderResponse = (
  context: EtcdMemberContext,
  reply: EtcdResponse | EtcdErrorResponse,
  { channel }: EventDeliveryMetadata,
) => finishForwardedRequest(context, channel, reply)
export const failForwardedRequest = (context: EtcdMemberContext, { channel }: { readonly channel: string }) =>
  finishForwardedRequest(context, channel, ERR_TIMEOUT)

function finishForwardedRequest(
  { forwardedRequests }: EtcdMemberContext,
  channel: string,
  reply: EtcdResponse | EtcdErrorResponse,
) {
  const caller = forwardedRequests.get(channel)
  const change: EtcdContextUpdate = { forwardedRequests: forwardedRequests.delete(channel) }
  return [change, caller === undefined ? [] : [respond(caller.from, caller.call, reply)]] as const
}
