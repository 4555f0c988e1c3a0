/** The steps after node selection: reserving the node, starting the binding cycle and handling its result. */
import { type Address, type Effect, getAddressHost, type HostClock, spawn, stop } from '#actor-model/contract'
import { assumePod, forgetAssumedPod } from '../cache/cache.ts'
import type { ExistingNodeInfo } from '../cache/node-info.ts'
import { moveAllToActiveOrBackoffQueue } from '../event-handlers.ts'
import { findBindingExtender } from '../extenders/extender.ts'
import { addUnschedulablePod, deleteQueuedPod } from '../queue/queue.ts'
import { reserveRateLimitToken } from '../rate-limiter.ts'
import { type SchedulerContext, type SchedulingAttempt } from '../scheduling-cycle.ts'
import { assumePodVolumes, computeVolumeBindingUpdates, revertAssumedPodVolumes } from '../volumes/volume-binder.ts'
import { type BindingCycleInput, type BindingFinishedEvent, bindingCycleActor } from './types.ts'

/** Assumes the pod on its node and its volumes as bound (the Reserve phase). */
export function reserveSelectedNode({ cache, attempt }: SchedulerContext): Partial<SchedulerContext> {
  const { pod, node, snapshot } = attempt as SchedulingAttempt
  const writes = computeVolumeBindingUpdates(
    pod.pod,
    snapshot.nodes.get(node as string) as ExistingNodeInfo,
    snapshot.storage,
  )
  const assumed = assumePod(cache, pod, node as string)
  const storage = assumePodVolumes(assumed.storage, writes)
  return {
    cache: storage === assumed.storage ? assumed : { ...assumed, storage },
    attempt: { ...(attempt as SchedulingAttempt), writes },
  }
}

/**
 * Spawns the pod's binding cycle. It replaces any stale cycle from a failed attempt or an earlier pod of the same name.
 */
export function startBindingCycle(
  { apiserver, user, recorder, attempt, client, extenders }: SchedulerContext,
  self: Address,
  clock: HostClock,
): readonly [Partial<SchedulerContext>, readonly Effect[]] {
  const { key, pod, node, writes, profile, permits } = attempt as SchedulingAttempt
  const binder = findBindingExtender(extenders, pod.pod)
  const [waitMs, limiter] = binder === undefined ? reserveRateLimitToken(client, clock) : [0, client]
  const address = bindingCycleActor.at(getAddressHost(self), key)
  const input: BindingCycleInput = {
    pod: pod.pod,
    key,
    node: node as string,
    scheduler: self,
    apiserver,
    user,
    recorder,
    waitMs,
    ...(permits.length === 0 ? {} : { permits }),
    ...(binder === undefined ? {} : { binder }),
    ...(writes.volumes.length + writes.claims.length === 0
      ? {}
      : { writes, bindTimeoutMs: profile.args.VolumeBinding.bindTimeoutSeconds * 1_000 }),
  }
  return [{ client: limiter }, [stop(address), spawn(address, 'binding-cycle', input)]]
}

/** On success, removes the pod from the queue. On failure, unreserves and requeues it, which may unblock other pods. */
export function handleBindingResult(
  context: SchedulerContext,
  { key, uid, bound, rejectedBy = [] }: BindingFinishedEvent,
  at: number,
): Partial<SchedulerContext> {
  const queued = context.queue.pods.get(key)
  const isInFlight = queued?.subQueue === 'inFlight' && queued.pod.metadata.uid === uid
  if (bound) return isInFlight ? { queue: deleteQueuedPod(context.queue, key) } : {}
  const podState = context.cache.podStates.get(key)
  if (podState?.info.pod.metadata.uid !== uid || !podState?.assumed) return {}
  const withoutPod = forgetAssumedPod(context.cache, key)
  const cache = { ...withoutPod, storage: revertAssumedPodVolumes(withoutPod.storage, podState.info.pod) }
  const freed = moveAllToActiveOrBackoffQueue(
    { cache, queue: context.queue },
    [{ event: 'AssignedPodDelete', previous: podState.info.pod }],
    at,
  )
  return { cache, queue: isInFlight ? addUnschedulablePod(freed.queue, key, rejectedBy, at) : freed.queue }
}
