/** The API of the simulated cloud. It owns the instances, load balancers and routes, and applies injected faults. */
import { setup } from 'xstate'
import { createTokenBucket, type RateLimit, type TokenBucket, tryTakeToken } from '#client/util/token-bucket'
import {
  CLOUD_DISK_CALLS,
  CLOUD_DISKS_ADDRESS,
  type CloudError,
  type CloudErrorResponse,
  type CloudInstance,
  type CloudProvider,
  type CloudResponse,
} from '#protocol/cloud'
import {
  type ActionResult,
  type Address,
  type CallId,
  type CallLostEvent,
  call,
  contextFromInput,
  createActionHelpers,
  type ProtocolEvent,
  type RequestDelivery,
  type RespondEffect,
  respond,
  send,
  sendRetained,
  setTimer,
  spawn,
  writeDiskDurably,
} from '#runtime/actor/contract'
import { SortedMap } from '#runtime/base/sorted-map'
import { type CloudResources, executeCloudCall, startLoadBalancer } from './calls.ts'
import { type CloudApiInput, type CloudApiProtocol, getInstanceAddress } from './messages.ts'
import { type CloudProviderName, cloudProviders } from './providers.ts'

export interface CloudApiContext extends Omit<CloudApiInput, 'initialInstances'> {
  readonly resources: CloudResources
  readonly failedZones: readonly string[]
  readonly throttle: { readonly rate: RateLimit; readonly bucket: TokenBucket } | undefined
}
interface SlowCallFinished {
  readonly type: 'call.finished'
  readonly response: RespondEffect
}
type Events = ProtocolEvent<CloudApiProtocol> | SlowCallFinished | CloudResponse | CloudErrorResponse | CallLostEvent

const { update, updateWithEffects, effect, when } = createActionHelpers<CloudApiContext, Events, CloudApiProtocol>()

const respondWithError = (
  caller: Pick<RequestDelivery<CloudErrorResponse>, 'from' | 'call'>,
  { error, retryAfterMs }: CloudError,
) =>
  respond(caller.from, caller.call, {
    type: 'cloud.error',
    error,
    ...(retryAfterMs !== undefined && { retryAfterMs }),
  })

const spawnInstance = ({ spot, apiserver, failedZones }: CloudApiContext, instance: CloudInstance) =>
  spawn(getInstanceAddress(instance.name), 'cloud-instance', {
    instance,
    spot,
    apiserver,
    isZoneDown: failedZones.includes(instance.zone),
  })

const withInstance = (resources: CloudResources, instance: CloudInstance): CloudResources => ({
  ...resources,
  instances: resources.instances.set(instance.name, instance),
})

function setZoneStatus(
  { failedZones, resources }: CloudApiContext,
  zone: string,
  isZoneDown: boolean,
): ActionResult<CloudApiContext> {
  const others = failedZones.filter((other) => other !== zone)
  const instances = resources.instances
    .values()
    .filter((instance) => instance.zone === zone && instance.state !== 'deleted')
  return [
    { failedZones: isZoneDown ? [...others, zone] : others },
    instances.map(({ name }) => send(getInstanceAddress(name), { type: 'zone.changed', isZoneDown })),
  ]
}

/** Resources are kept on disk, so they outlive a crash of the API. */
const saveResources = (resources: CloudResources) => writeDiskDurably('resources', resources)

/** The channel of a forwarded call names its caller, so no state is needed to relay the response. */
function parseCaller(channel: string): { from: Address; call: CallId<CloudResponse | CloudErrorResponse> } {
  const [id, from = ''] = channel.split(' ')
  return { from, call: Number(id) }
}

const executeCall = (getProvider: (name: string) => CloudProvider) =>
  updateWithEffects('cloud.request', (context, request, caller): ActionResult<CloudApiContext> => {
    const outcome = executeCloudCall(getProvider(context.provider), context.resources, request)
    if ('error' in outcome) return [{}, respondWithError(caller, outcome)]
    const { result, change, effects = [], durationMs = 0 } = outcome
    const response = respond<CloudResponse>(caller.from, caller.call, { type: 'cloud.response', result })
    if (change === undefined) return [{}, response]
    const resources = { ...context.resources, ...change }
    const timer = setTimer<SlowCallFinished>(`call ${caller.call}`, durationMs, { type: 'call.finished', response })
    return [{ resources }, [...effects, saveResources(resources), durationMs > 0 ? timer : response]]
  })

export const cloudApiMachine = setup({
  types: { context: {} as CloudApiContext, events: {} as Events, input: {} as CloudApiInput },
  guards: {
    'rate limit is exceeded': when(
      ({ throttle }, _, { at }) => throttle !== undefined && !tryTakeToken(throttle.bucket, throttle.rate, at),
    ),
    'zone of the call is down': when('cloud.request', ({ failedZones }, { zone }) => failedZones.includes(zone ?? '')),
    'instance is new': when(
      'cloud.createInstance',
      ({ resources }, { instance }) => !resources.instances.has(instance.name),
    ),
    'call is for a disk': when('cloud.request', (_, request) => CLOUD_DISK_CALLS.some((name) => name === request.call)),
  },
  actions: {
    'start instances and load balancers': effect((context) => [
      ...context.resources.instances
        .values()
        .flatMap((instance) => (instance.state === 'deleted' ? [] : [spawnInstance(context, instance)])),
      ...context.resources.loadBalancers.entries().flatMap(([key, spec]) => startLoadBalancer(key, spec)),
    ]),
    'execute call': executeCall((name) => cloudProviders[name as CloudProviderName]),
    'send delayed response': effect('call.finished', (_, { response }) => response),
    'forward to block storage': effect('cloud.request', (_, request, caller) =>
      call(CLOUD_DISKS_ADDRESS, request, `${caller.call} ${caller.from}`),
    ),
    'relay response': effect((_, response, { channel }) => {
      const caller = parseCaller(channel)
      if (response.type !== 'cloud.response' && response.type !== 'cloud.error')
        throw new Error(`"${response.type}" is not a response of block storage`)
      return respond(caller.from, caller.call, response)
    }),
    'report block storage unavailable': effect((_, __, { channel }) =>
      respondWithError(parseCaller(channel), { error: 'block storage is unavailable' }),
    ),
    'report zone unavailable': effect('cloud.request', (_, { zone }, caller) =>
      respondWithError(caller, { error: `zone ${zone} is unavailable` }),
    ),
    'report throttling': effect(({ throttlingError }, _, caller) =>
      respondWithError(caller, { error: throttlingError }),
    ),
    'count call': update(({ throttle }, _, { at }) =>
      throttle === undefined
        ? {}
        : { throttle: { ...throttle, bucket: tryTakeToken(throttle.bucket, throttle.rate, at) ?? throttle.bucket } },
    ),
    'create instance': updateWithEffects('cloud.createInstance', (context, { instance }) => [
      { resources: withInstance(context.resources, instance) },
      spawnInstance(context, instance),
    ]),
    'forward to instance': effect('cloud.controlInstance', (_, { name, command }) =>
      send(getInstanceAddress(name), { type: command }),
    ),
    'store instance state': updateWithEffects('cloud.instanceChanged', (context, event) => {
      const resources = withInstance(context.resources, event.instance)
      return [{ resources }, [saveResources(resources), sendRetained(CLOUD_DISKS_ADDRESS, event.instance.name, event)]]
    }),
    'mark zone down': updateWithEffects('cloud.failZone', (context, { zone }) => setZoneStatus(context, zone, true)),
    'mark zone up': updateWithEffects('cloud.restoreZone', (context, { zone }) => setZoneStatus(context, zone, false)),
    'set rate limit': update('cloud.throttleApi', (_, { perSecond }, { at }) => {
      const rate = { perSecond, burst: Math.ceil(perSecond) }
      return { throttle: { rate, bucket: createTokenBucket(rate, at) } }
    }),
    'remove rate limit': update(() => ({ throttle: undefined })),
  },
}).createMachine({
  id: 'cloud-api',
  description: 'Serves the calls of cloud-controller-manager and the CSI driver.',
  context: contextFromInput(({ initialInstances, ...input }: CloudApiInput, { disk }) => ({
    ...input,
    resources: (disk?.get('resources') as CloudResources | undefined) ?? {
      instances: SortedMap.of(initialInstances.map((instance) => [instance.name, instance])),
      loadBalancers: SortedMap.of(),
      createdLoadBalancers: 0,
      routes: SortedMap.of(),
    },
    failedZones: [],
    throttle: undefined,
  })),
  entry: 'start instances and load balancers',
  initial: 'healthy',
  on: {
    'cloud.request': [
      { guard: 'zone of the call is down', actions: 'report zone unavailable' },
      { guard: 'call is for a disk', actions: ['count call', 'forward to block storage'] },
      { actions: ['count call', 'execute call'] },
    ],
    'call.finished': { actions: 'send delayed response' },
    'cloud.response': { actions: 'relay response' },
    'cloud.error': { actions: 'relay response' },
    'call.lost': { actions: 'report block storage unavailable' },
    'cloud.createInstance': { guard: 'instance is new', actions: 'create instance' },
    'cloud.controlInstance': { actions: 'forward to instance' },
    'cloud.instanceChanged': { actions: 'store instance state' },
    'cloud.failZone': { actions: 'mark zone down' },
    'cloud.restoreZone': { actions: 'mark zone up' },
    'cloud.throttleApi': { target: '.degraded', actions: 'set rate limit' },
  },
  states: {
    healthy: { description: 'Every call is executed, unless its zone is down.' },
    degraded: {
      description: 'Calls are throttled. Instances and load balancers keep working.',
      on: {
        'cloud.request': { guard: 'rate limit is exceeded', actions: 'report throttling' },
        'cloud.restoreApi': { target: 'healthy', actions: 'remove rate limit' },
      },
    },
  },
})

/** Returns the cloud API for a user's provider, whose functions cannot travel in an actor's input. */
export const createCloudApiMachine = (provider: CloudProvider) =>
  cloudApiMachine.provide({ actions: { 'execute call': executeCall(() => provider) } })
