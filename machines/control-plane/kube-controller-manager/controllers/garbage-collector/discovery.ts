/**
 * Discovers custom resources for the garbage collector (`GarbageCollector.Sync`): every 30 s, starts watches for new
 * resources and stops those for removed ones.
 *
 * Upstream polls discovery. This model watches CRDs and sets a timer only for the poll at which upstream would see a
 * change.
 */

import {
  type Address,
  type Effect,
  getAddressHost,
  type SetTimerEffect,
  setTimer,
  spawn,
  stop,
} from '#actor-model/contract'
import { type DiscoveredResource, mergeDiscoveredResources } from '#client/discovery'
import {
  type CacheSubscriber,
  getControllerAddress,
  type InformerInput,
  type ReflectorInput,
  reflectorActor,
} from '#protocol/cache'
import type { ResourceName } from '#protocol/objects'

/** The timer for the next discovery poll has fired. */
export interface GcDiscoveryDueEvent {
  readonly type: 'discovery.due'
}
export interface GcDiscoveryState {
  /** The time of the first discovery poll, in ms since the epoch. */
  readonly since: number
  /** The kinds that the CRDs in the informer cache currently serve. */
  readonly served: readonly DiscoveredResource[]
  /** The custom resource kinds as of the last poll. These are watched and can be resolved as owners. */
  readonly monitored: readonly DiscoveredResource[]
}

const DISCOVERY_PERIOD_MS = 30_000

export const scheduleNextDiscovery = (since: number, at: number): SetTimerEffect =>
  setTimer('discovery', DISCOVERY_PERIOD_MS - ((at - since) % DISCOVERY_PERIOD_MS), {
    type: 'discovery.due',
  } satisfies GcDiscoveryDueEvent)

/** @param staticKinds Custom resource kinds that the process already watches, independently of CRDs. */
export function resyncResourceMonitors(
  { served, monitored: before, informers }: GcDiscoveryState & InformerInput,
  staticKinds: readonly DiscoveredResource[],
  self: Address,
): readonly [Pick<GcDiscoveryState, 'monitored'>, readonly Effect[]] {
  const monitored = mergeDiscoveredResources(staticKinds, served)
  const starts = without(monitored, before).map(({ resource, namespaced }) => {
    const subscribers: CacheSubscriber[] = [{ to: self, only: 'ownership' }]
    // As upstream, the quota controller shares these informers, and discovers resources with the same period.
    if (namespaced)
      subscribers.push({
        to: getControllerAddress('resourcequota-controller', getAddressHost(self)),
        only: 'existence',
      })
    const input: ReflectorInput = {
      ...informers,
      resource,
      indexes: [],
      subscribers,
    }
    return spawn(getReflectorAddress(self, resource), 'reflector', input)
  })
  const stops = without(before, monitored).map(({ resource }) => stop(getReflectorAddress(self, resource)))
  return [{ monitored }, [...starts, ...stops]]
}

const getReflectorAddress = (self: Address, resource: ResourceName) =>
  reflectorActor.at(getAddressHost(self), 'garbage-collector', resource)
const without = (
  kinds: readonly DiscoveredResource[],
  others: readonly DiscoveredResource[],
): readonly DiscoveredResource[] => kinds.filter(({ resource }) => !others.some((other) => other.resource === resource))
