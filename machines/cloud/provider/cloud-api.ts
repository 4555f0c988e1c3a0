/** The API of the simulated cloud. It owns the instances, node pools, load balancers and routes, and applies injected faults. */
import { setup } from 'xstate'
import { SortedMap } from '#actor-model/base/sorted-map'
import {
  type ActionResult,
  type Address,
  type CallId,
  type CallLostEvent,
  call,
  contextFromInput,
  createActionHelpers,
  getMonotonicTime,
  type ProtocolEvent,
  type RequestDelivery,
  type RespondEffect,
  respond,
  send,
  sendRetained,
  setTimer,
  spawn,
  writeDiskDurably,
} from '#actor-model/contract'
import { createTokenBucket, type RateLimit, type TokenBucket, tryTakeToken } from '#client/util/token-bucket'
import { declareWaits } from '#protocol/causes'
import {
  CLOUD_DISK_CALLS,
  CLOUD_DISKS_ADDRESS,
  CLOUD_POOL_CALLS,
  type CloudError,
  type CloudErrorResponse,
  type CloudInstance,
  type CloudProvider,
  type CloudRequest,
  type CloudResponse,
} from '#protocol/cloud'
import { type CloudResources, executeCloudCall, startLoadBalancer } from './calls.ts'
import { type CloudApiInput, type CloudApiProtocol, DEFAULT_LAUNCH_TIME_MS, getInstanceAddress } from './messages.ts'
import { getMembersDiskKey, getNodePoolAddress, type PoolMember } from './node-pool/messages.ts'
import {
  findPoolOf,
  followsInstances,
  type PoolsContext,
  sendToPool,
  spawnPool,
  startPool,
  toPoolCall,
} from './pools.ts'
import { type CloudProviderName, cloudProviders } from './providers.ts'

export interface CloudApiContext extends Omit<CloudApiInput, 'initialInstances'>, PoolsContext {
  /** The members that each pool had saved before this process started, by the pool's position in `pools`. */
  readonly savedMembers: readonly (readonly PoolMember[] | undefined)[]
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

const spawnInstance = (context: CloudApiContext, instance: CloudInstance) =>
  spawn(getInstanceAddress(instance.name), 'cloud-instance', {
    instance,
    spot: context.spot,
    apiserver: context.apiserver,
    isZoneDown: context.failedZones.includes(instance.zone),
    launchTimeMs: findPoolOf(context, instance)?.launchTimeMs ?? DEFAULT_LAUNCH_TIME_MS,
  })

const findPool = ({ pools }: CloudApiContext, name: string) => pools.find((pool) => pool.name === name)
const findPoolOfName = (context: CloudApiContext, name: string) =>
  findPoolOf(context, context.resources.instances.get(name))
const isPoolCall = ({ call: name }: CloudRequest): boolean => CLOUD_POOL_CALLS.some((each) => each === name)

const createInstance = (context: CloudApiContext, instance: CloudInstance): ActionResult<CloudApiContext> => [
  { resources: withInstance(context.resources, instance) },
  spawnInstance(context, instance),
]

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
      ({ throttle }, _, clock) =>
        throttle !== undefined && !tryTakeToken(throttle.bucket, throttle.rate, getMonotonicTime(clock)),
    ),
    'zone of the call is down': when('cloud.request', ({ failedZones }, { zone }) => failedZones.includes(zone ?? '')),
    'instance is new': when(
      'cloud.createInstance',
      ({ resources }, { instance }) => !resources.instances.has(instance.name),
    ),
    'instance is a new worker': when(
      'cloud.createInstance',
      (context, { instance }) =>
        !context.resources.instances.has(instance.name) && findPoolOf(context, instance) !== undefined,
    ),
    'command shrinks a pool': when(
      'cloud.controlInstance',
      (context, { name, shrinksPool }) => shrinksPool === true && findPoolOfName(context, name) !== undefined,
    ),
    'call is for a pool': when(
      'cloud.request',
      (context, request) => isPoolCall(request) && findPool(context, request.target) !== undefined,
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
    'start pools': updateWithEffects((context) => {
      const started = context.pools.flatMap((pool, i) => {
        const members = context.savedMembers[i]
        return pool.maxSize === undefined && members === undefined ? [] : [{ pool, members }]
      })
      return [
        { startedPools: started.map(({ pool }) => pool.name), savedMembers: [] },
        started.map(({ pool, members }) => spawnPool(context, pool, members)),
      ]
    }),
    'forward call to pool': updateWithEffects('cloud.request', (context, request, caller) =>
      sendToPool(
        context,
        findPool(context, request.target),
        toPoolCall(request, { from: caller.from, call: caller.call }),
      ),
    ),
    'add host to pool': updateWithEffects('cloud.createInstance', (context, { instance }) => {
      const member = { name: instance.name, zone: instance.zone }
      return sendToPool(context, findPoolOf(context, instance), { type: 'pool.hostAdded', member, instance })
    }),
    'remove host from pool': updateWithEffects('cloud.controlInstance', (context, { name }) =>
      sendToPool(context, findPoolOfName(context, name), { type: 'pool.hostRemoved', name }),
    ),
    'report interruption to pool': updateWithEffects('cloud.controlInstance', (context, { name, command }) => {
      const pool = findPoolOfName(context, name)
      if (command !== 'instance.interrupt' || pool === undefined || !followsInstances(context, pool)) return [{}, []]
      return sendToPool(context, pool, { type: 'pool.instanceInterrupted', name })
    }),
    'report instance state to pool': updateWithEffects('cloud.instanceChanged', (context, { instance }) => {
      const pool = findPoolOf(context, instance)
      const isNews = context.resources.instances.get(instance.name)?.state !== instance.state
      if (!isNews || pool === undefined || !followsInstances(context, pool)) return [{}, []]
      // The report is retained, because a deleted instance does not repeat it after a crash of this process.
      const report = sendRetained(getNodePoolAddress(pool.name, true), instance.name, {
        type: 'pool.instanceChanged',
        instance,
      })
      const [change, effects] = startPool(context, pool)
      return [change, [...effects, report]]
    }),
    'fail launches': updateWithEffects('cloud.failLaunches', (context, { pool, error }) =>
      sendToPool(context, findPool(context, pool), {
        type: 'pool.launchesChanged',
        failure: error === undefined ? {} : { error },
      }),
    ),
    'restore launches': updateWithEffects('cloud.restoreLaunches', (context, { pool }) =>
      sendToPool(context, findPool(context, pool), { type: 'pool.launchesChanged', failure: undefined }),
    ),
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
    'count call': update(({ throttle }, _, clock) =>
      throttle === undefined
        ? {}
        : {
            throttle: {
              ...throttle,
              bucket: tryTakeToken(throttle.bucket, throttle.rate, getMonotonicTime(clock)) ?? throttle.bucket,
            },
          },
    ),
    'create instance': updateWithEffects('cloud.createInstance', (context, { instance }) =>
      createInstance(context, instance),
    ),
    'launch instance': updateWithEffects('cloud.launchInstance', (context, { instance }) =>
      createInstance(context, instance),
    ),
    'forward to instance': effect('cloud.controlInstance', (_, { name, command }) =>
      send(getInstanceAddress(name), { type: command }),
    ),
    'store instance state': updateWithEffects('cloud.instanceChanged', (context, event) => {
      const resources = withInstance(context.resources, event.instance)
      return [{ resources }, [saveResources(resources), sendRetained(CLOUD_DISKS_ADDRESS, event.instance.name, event)]]
    }),
    'mark zone down': updateWithEffects('cloud.failZone', (context, { zone }) => setZoneStatus(context, zone, true)),
    'mark zone up': updateWithEffects('cloud.restoreZone', (context, { zone }) => setZoneStatus(context, zone, false)),
    'set rate limit': update('cloud.throttleApi', (_, { perSecond }, clock) => {
      const rate = { perSecond, burst: Math.ceil(perSecond) }
      return { throttle: { rate, bucket: createTokenBucket(rate, getMonotonicTime(clock)) } }
    }),
    'remove rate limit': update(() => ({ throttle: undefined })),
  },
}).createMachine({
  id: 'cloud-api',
  description: 'Serves the calls of cloud-controller-manager, the CSI driver and the cluster autoscaler.',
  context: contextFromInput(({ initialInstances, ...input }: CloudApiInput, { disk }) => ({
    ...input,
    resources: (disk?.get('resources') as CloudResources | undefined) ?? {
      instances: SortedMap.of(initialInstances.map((instance) => [instance.name, instance])),
      loadBalancers: SortedMap.of(),
      createdLoadBalancers: 0,
      routes: SortedMap.of(),
    },
    savedMembers: input.pools.map(({ name }) => disk?.get(getMembersDiskKey(name)) as PoolMember[] | undefined),
    startedPools: [],
    failedZones: [],
    throttle: undefined,
  })),
  entry: ['start instances and load balancers', 'start pools'],
  initial: 'healthy',
  on: {
    'cloud.request': [
      { guard: 'zone of the call is down', actions: 'report zone unavailable' },
      { guard: 'call is for a disk', actions: ['count call', 'forward to block storage'] },
      { guard: 'call is for a pool', actions: ['count call', 'forward call to pool'] },
      { actions: ['count call', 'execute call'] },
    ],
    'call.finished': { actions: 'send delayed response' },
    'cloud.response': { actions: 'relay response' },
    'cloud.error': { actions: 'relay response' },
    'call.lost': { actions: 'report block storage unavailable' },
    'cloud.createInstance': [
      { guard: 'instance is a new worker', actions: 'add host to pool' },
      { guard: 'instance is new', actions: 'create instance' },
    ],
    'cloud.launchInstance': { actions: 'launch instance' },
    'cloud.controlInstance': [
      { guard: 'command shrinks a pool', actions: 'remove host from pool' },
      { actions: ['forward to instance', 'report interruption to pool'] },
    ],
    'cloud.instanceChanged': { actions: ['report instance state to pool', 'store instance state'] },
    'cloud.failLaunches': { actions: 'fail launches' },
    'cloud.restoreLaunches': { actions: 'restore launches' },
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
  meta: {
    // Of the calls that the API executes itself, only the creation of a load balancer takes time.
    ...declareWaits({ 'call.finished': "the cloud's provisioning of the load balancer" }),
    slide: {
      title: 'How the cloud API serves calls',
      states: {
        healthy: 'Serve calls: for instances, node pools, load balancers, routes and disks',
        degraded: 'Throttle calls: reject those above the rate limit, and serve the others',
      },
      arrows: { 'healthy > degraded': 'a fault sets a rate limit', 'degraded > healthy': 'the fault ends' },
    },
  },
})

/** Returns the cloud API for a user's provider, whose functions cannot travel in an actor's input. */
export const createCloudApiMachine = (provider: CloudProvider) =>
  cloudApiMachine.provide({ actions: { 'execute call': executeCall(() => provider) } })
