/** Lists the actors of a kube-scheduler process. The `leading-process` machine starts them. */

import { type ActorSpec, type Address, describeActor, getAddressHost } from '#actor-model/contract'
import type { Features } from '#api/versions/features'
import type { ApiServerAddress, UserInfo } from '#protocol/api'
import { type EventRecorderInput, eventRecorderActor, type ReflectorInput, reflectorActor } from '#protocol/cache'
import { permitPluginActor } from '#protocol/extender'
import type { ResourceName } from '#protocol/objects'
import { listWatchedResources, type SchedulerInput } from './scheduling-cycle.ts'
import { schedulerActor } from './states/events.ts'

export interface SchedulerProcessActors {
  /** The actors that run for the lifetime of the process. */
  readonly always: readonly ActorSpec[]
  /** The actors that run only on the leader. The scheduler starts before the reflectors that send events to it. */
  readonly leading: readonly ActorSpec[]
}
/** The configurable scheduler settings. `parseSchedulerConfiguration` reads them from a KubeSchedulerConfiguration. */
export type SchedulerSettings = Pick<SchedulerInput, 'profile' | 'profiles' | 'client' | 'backOff' | 'extenders'>

export const SCHEDULER_USER: UserInfo = {
  name: 'system:kube-scheduler',
  groups: ['system:authenticated'],
}

/** @param permitPlugins The machine ids of custom Permit plugins. */
export function createSchedulerActorSpecs(
  host: string,
  apiserver: ApiServerAddress,
  settings: SchedulerSettings = {},
  permitPlugins: readonly string[] = [],
  features?: Features,
): SchedulerProcessActors {
  const scheduler = schedulerActor.at(host)
  const input: SchedulerInput = {
    apiserver,
    user: SCHEDULER_USER,
    recorder: getSchedulerRecorderAddress(host),
    ...settings,
  }
  return {
    always: [createRecorderSpec(host, apiserver)],
    leading: [
      ...permitPlugins.map((machine) =>
        describeActor(permitPluginActor.at(host, machine), machine, { apiserver, user: SCHEDULER_USER }),
      ),
      describeActor(scheduler, 'scheduler', input),
      ...listWatchedResources(features).map((resource) => createReflectorSpec(resource, apiserver, scheduler)),
    ],
  }
}

function createRecorderSpec(host: string, apiserver: ApiServerAddress): ActorSpec {
  const component = 'default-scheduler'
  const instance = `${component}-${host}`
  const input: EventRecorderInput = { apiserver, user: SCHEDULER_USER, component, instance }
  return describeActor(getSchedulerRecorderAddress(host), 'event-recorder', input)
}

export const getSchedulerRecorderAddress = (host: string) => eventRecorderActor.at(host, 'kube-scheduler')

function createReflectorSpec(resource: ResourceName, apiserver: ApiServerAddress, scheduler: Address): ActorSpec {
  const input: ReflectorInput = {
    apiserver,
    user: SCHEDULER_USER,
    resource,
    indexes: [],
    subscribers: [{ to: scheduler }],
    // Terminal pods use no resources, so the scheduler treats them as deleted.
    ...(resource === 'pods' ? { fieldSelector: 'status.phase!=Succeeded,status.phase!=Failed' } : {}),
  }
  return describeActor(reflectorActor.at(getAddressHost(scheduler), 'kube-scheduler', resource), 'reflector', input)
}
