/**
 * Runs custom Permit plugins, which are actors (`RunPermitPlugins`). After a node is reserved, each plugin allows the
 * pod, rejects it or makes it wait. The default profile has none.
 */

import { type Address, call, type Effect, getAddressHost, toMilliseconds } from '#actor-model/contract'
import { formatDuration } from '#base/time/duration'
import { type PermitRequest, type PermitResponse, permitPluginActor } from '#protocol/extender'
import { bindingCycleActor } from '../binding/types.ts'
import { forgetAssumedPod } from '../cache/cache.ts'
import { EXTENDER_PLUGIN_NAME } from '../extenders/extender.ts'
import type { PendingPermit, SchedulerContext, SchedulingAttempt } from '../scheduling-cycle.ts'
import { revertAssumedPodVolumes } from '../volumes/volume-binder.ts'

/** maxTimeout in framework/runtime. */
const MAX_PERMIT_TIMEOUT_MS = 900_000

/** Returns the profile's Permit plugins that have not been called yet. */
export const getRemainingPermitPlugins = ({ profile, permitPluginsRun }: SchedulingAttempt): readonly string[] =>
  profile.plugins.permit.map(({ name }) => name).slice(permitPluginsRun)

export function callNextPermitPlugin({ attempt }: SchedulerContext, self: Address): readonly Effect[] {
  const { key, pod, node } = attempt as SchedulingAttempt
  const waiter = bindingCycleActor.at(getAddressHost(self), key)
  const request: PermitRequest = { type: 'permit.request', pod: pod.pod, node: node as string, waiter }
  return getRemainingPermitPlugins(attempt as SchedulingAttempt)
    .slice(0, 1)
    .map((name) => call(permitPluginActor.at(getAddressHost(self), name), request, 'permit'))
}

export function recordPermitResponse(
  attempt: SchedulingAttempt,
  response: PermitResponse,
  at: number,
): SchedulingAttempt {
  const [plugin = ''] = getRemainingPermitPlugins(attempt)
  const { verdict, message = '', timeout = MAX_PERMIT_TIMEOUT_MS } = response
  const next = { ...attempt, permitPluginsRun: attempt.permitPluginsRun + 1 }
  if (verdict === 'allow') return next
  const cappedTimeoutMs = Math.min(toMilliseconds(timeout), MAX_PERMIT_TIMEOUT_MS)
  const permit: PendingPermit = { plugin, timeoutMs: cappedTimeoutMs, until: at + cappedTimeoutMs }
  if (verdict === 'wait') return { ...next, permits: [...attempt.permits, permit] }
  return {
    ...next,
    rejectedBy: [EXTENDER_PLUGIN_NAME],
    nominate: '',
    failure: { reason: 'Unschedulable', message: formatPermitRejection(message) },
  }
}

/** Fails the attempt because a Permit plugin did not respond. */
export function recordPermitError(attempt: SchedulingAttempt, reason: string): SchedulingAttempt {
  const [plugin] = getRemainingPermitPlugins(attempt)
  const message = `running Permit plugin "${plugin}": ${reason}`
  return { ...attempt, rejectedBy: [], nominate: '', failure: { reason: 'SchedulerError', message } }
}

/** Formats a Permit rejection as a FitError for the selected node. */
export const formatPermitRejection = (message: string): string => `0/1 nodes are available: 1 ${message}.`

export const formatPermitTimeout = ({ plugin, timeoutMs }: PendingPermit): string =>
  `rejected due to timeout after waiting ${formatDuration(timeoutMs)} at plugin ${plugin}`

/** Removes the assumed pod and its assumed volume bindings from the cache (`Unreserve`, `ForgetPod`). */
export function unreservePod({ cache, attempt }: SchedulerContext): Partial<SchedulerContext> {
  const { key, pod } = attempt as SchedulingAttempt
  const withoutPod = forgetAssumedPod(cache, key)
  return { cache: { ...withoutPod, storage: revertAssumedPodVolumes(withoutPod.storage, pod.pod) } }
}
