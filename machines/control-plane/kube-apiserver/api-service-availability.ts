/**
 * Maintains the Available condition of APIServices (kube-aggregator, pkg/controllers/status). An API server starts this
 * controller when the first APIService with a Service appears. A ready endpoint is assumed to pass the discovery check.
 */

import type { SortedMap } from '#actor-model/base/sorted-map'
import { type Address, getAddressHost, type SpawnEffect, spawn } from '#actor-model/contract'
import {
  API_SERVICE_RESOURCE,
  findAvailableCondition,
  isRemoteApiService,
  type RegisteredApiService,
} from '#api/meta/api-service'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { formatRfc3339 } from '#base/time/time'
import { createReconcilerMachine } from '#client/controller/reconciler'
import { defineQueueController } from '#client/controller/registration'
import { buildUpdateRequest, toObjectRequestTarget } from '#client/requests'
import type { ApiServerAddress } from '#protocol/api'
import {
  getControllerAddress,
  getReflectorPrefix,
  getSharedReflectorAddress,
  type InformerCaches,
} from '#protocol/cache'
import type { ApiObject } from '#protocol/objects'
import { getResourceCache, type WatchCache } from './watch-cache/watch-cache.ts'

const RESOURCES = [API_SERVICE_RESOURCE, 'services', 'endpoints']
const PASSED = { status: 'True', reason: 'Passed', message: 'all checks passed' }
const unavailable = (reason: string, message: string) => ({ status: 'False', reason, message })

function computeAvailability({ spec }: RegisteredApiService, caches: InformerCaches): typeof PASSED {
  if (spec?.service === undefined)
    return { status: 'True', reason: 'Local', message: 'Local APIServices are always available' }
  const { namespace, name, port } = spec.service
  const subject = `service/${name} in "${namespace}"`
  const service = caches.services?.objects.get(`${namespace}/${name}`)
  if (service === undefined) return unavailable('ServiceNotFound', `${subject} is not present`)
  if (service.spec.type === 'ExternalName') return PASSED
  const servicePort = service.spec.ports?.find((each) => each.port === port)
  if (servicePort === undefined) return unavailable('ServicePortError', `${subject} is not listening on port ${port}`)
  const endpoints = caches.endpoints?.objects.get(`${namespace}/${name}`)
  if (endpoints === undefined) return unavailable('EndpointsNotFound', `cannot find endpoints for ${subject}`)
  const portName = servicePort.name ?? ''
  return endpoints.subsets?.some(
    ({ addresses, ports }) => addresses?.length && ports?.some((each) => (each.name ?? '') === portName),
  )
    ? PASSED
    : unavailable('MissingEndpoints', `endpoints for ${subject} have no addresses with port name "${portName}"`)
}

export const apiServiceAvailabilityMachine = createReconcilerMachine({
  id: 'api-service-availability',
  description:
    'Sets the Available condition of one APIService, by whether its Service has the port and a ready endpoint.',
  flow: {
    title: 'One sync of the APIService availability controller',
    trigger: 'an APIService, its Service or its endpoints change',
    compare: 'Check the extension API server: does its Service have the port and a ready endpoint?',
    difference: 'the answer has changed',
    act: 'Write the status: set the Available condition of the APIService',
  },
  decide: (caches, key, { user }, at) => {
    const apiService: RegisteredApiService | undefined = caches[API_SERVICE_RESOURCE]?.objects.get(key)
    if (apiService === undefined) return { stopsActor: true }
    const previous = findAvailableCondition(apiService)
    const next = computeAvailability(apiService, caches)
    if (previous?.status === next.status && previous.message === next.message) return {}
    const lastTransitionTime = previous?.status === next.status ? previous.lastTransitionTime : formatRfc3339(at)
    const others = (apiService.status?.conditions ?? []).filter((condition) => condition !== previous)
    const updated = {
      ...apiService,
      status: { conditions: [...others, { type: 'Available', lastTransitionTime, ...next }] },
    }
    const request = buildUpdateRequest(user, toObjectRequestTarget(API_SERVICE_RESOURCE, apiService, 'status'), updated)
    return { writes: [{ request, ignoreReasons: ['NotFound'] }] }
  },
})

const listRemoteApiServices = memoizeByIdentity((all: SortedMap<ApiObject>): readonly RegisteredApiService[] =>
  all.values().filter(isRemoteApiService),
)

export const hasRemoteApiServices = (cache: WatchCache): boolean =>
  listRemoteApiServices(getResourceCache(cache, API_SERVICE_RESOURCE).objects).length > 0

export const apiServiceRegistration = defineQueueController(
  {
    name: 'api-service',
    resource: API_SERVICE_RESOURCE,
    object: 'api-service-availability',
    workers: 5,
    caches: RESOURCES.map((resource) => ({ resource })),
    mapToKeys: (resource, { key }, caches) => {
      if (resource === API_SERVICE_RESOURCE) return [key]
      const all = caches[API_SERVICE_RESOURCE]?.objects
      return (all === undefined ? [] : listRemoteApiServices(all))
        .filter(({ spec }) => `${spec?.service?.namespace}/${spec?.service?.name}` === key)
        .map(({ metadata }) => metadata.name)
    },
  },
  apiServiceAvailabilityMachine,
)

/** Returns the effects that spawn one API server's controller and its reflectors. */
export function spawnApiServiceController(apiserver: ApiServerAddress): readonly SpawnEffect[] {
  const host = getAddressHost(apiserver)
  const [to, reflectors] = [
    getControllerAddress('api-service-controller', host),
    getReflectorPrefix(host, 'kube-apiserver'),
  ]
  // The controller records no Events, so its recorder is a placeholder.
  const recorder: Address = apiserver
  const client = { apiserver, user: { name: 'system:apiserver', groups: ['system:masters'] } }
  return [
    spawn(to, 'api-service-controller', { ...client, recorder, reflectors }),
    ...RESOURCES.map((resource) =>
      spawn(getSharedReflectorAddress(reflectors, resource), 'reflector', {
        ...client,
        resource,
        indexes: [],
        subscribers: [{ to }],
      }),
    ),
  ]
}
