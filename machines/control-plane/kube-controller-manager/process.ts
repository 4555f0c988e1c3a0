/**
 * Describes the actors of one kube-controller-manager process: the shared reflectors, and each controller with its
 * event recorder and rate-limited client.
 */

import { type ActorSpec, type Address, describeActor } from '#actor-model/contract'
import { rateLimitedClientActor } from '#client/api-client'
import type { ControllerDescriptor, InformerSubscription } from '#client/controller/definition'
import { toControllerUser } from '#client/controller/service-account'
import type { LeaderElectedProcessInput } from '#client/leader-election/leader-elected-process'
import type { RateLimit } from '#client/util/token-bucket'
import type { ApiServerAddress, UserInfo } from '#protocol/api'
import {
  type CacheIndexName,
  type CacheSubscriber,
  type EventRecorderInput,
  eventRecorderActor,
  getControllerAddress,
  getReflectorPrefix,
  type InformerInput,
  type ReflectorInput,
  reflectorActor,
} from '#protocol/cache'
import type { ResourceName } from '#protocol/objects'
import { controllerAccountsActor, getAccountName } from './service-accounts.ts'

const CONTROLLER_MANAGER_USER: UserInfo = {
  name: 'system:kube-controller-manager',
  groups: ['system:authenticated'],
}
const KUBE_CONTROLLER_MANAGER = { name: 'kube-controller-manager', user: CONTROLLER_MANAGER_USER }
/** The defaults of `--kube-api-qps` and `--kube-api-burst`, which apply to each controller's client. */
export const CONTROLLER_CLIENT_RATE_LIMIT: RateLimit = { perSecond: 20, burst: 30 }

export interface ControllerManagerOptions {
  /** The rate limit of each controller's client. */
  readonly rate: RateLimit | 'unlimited'
  /** Runs the controllers in another program, such as cloud-controller-manager. Its name is also that of its Lease. */
  readonly process?: { readonly name: string; readonly user: UserInfo }
  /** Additional input for individual controllers, by controller name. */
  readonly flags?: Readonly<Record<string, Readonly<Record<string, unknown>>>>
}

/** Builds the input of the `leading-process` machine that runs kube-controller-manager on `host`. */
export function buildControllerManagerInput(
  host: string,
  apiserver: ApiServerAddress,
  controllers: readonly ControllerDescriptor[],
  options: ControllerManagerOptions = { rate: CONTROLLER_CLIENT_RATE_LIMIT },
): LeaderElectedProcessInput {
  const { name, user } = options.process ?? KUBE_CONTROLLER_MANAGER
  return {
    lease: name,
    apiserver,
    user,
    recorder: getRecorderAddress(host, name),
    always: [describeRecorder(host, apiserver, name, user)],
    leading: [
      ...describeControllerManagerActors(host, apiserver, controllers, options),
      ...(options.process === undefined ? [describeAccountsActor(host, apiserver)] : []),
    ],
  }
}

const describeAccountsActor = (host: string, apiserver: ApiServerAddress): ActorSpec =>
  describeActor(controllerAccountsActor.at(host), 'controller-accounts', { apiserver, user: CONTROLLER_MANAGER_USER })

/**
 * Returns the actors that run while the process is the leader. Controllers come first, so that they exist before
 * reflectors notify them.
 */
export const describeControllerManagerActors = (
  host: string,
  apiserver: ApiServerAddress,
  controllers: readonly ControllerDescriptor[],
  options: ControllerManagerOptions = { rate: CONTROLLER_CLIENT_RATE_LIMIT },
): readonly ActorSpec[] => [
  ...dedupeByAddress(
    controllers.flatMap((controller) => describeControllerActors(host, apiserver, controller, options)),
  ),
  ...describeReflectors(host, apiserver, controllers, options),
]

/** Controllers with the same component name share an event recorder. */
const dedupeByAddress = (actors: readonly ActorSpec[]): readonly ActorSpec[] => [
  ...new Map(actors.map((part) => [part.address, part])).values(),
]

function describeControllerActors(
  host: string,
  apiserver: ApiServerAddress,
  controller: ControllerDescriptor,
  { rate, flags, process: manager = KUBE_CONTROLLER_MANAGER }: ControllerManagerOptions,
): readonly ActorSpec[] {
  const { name, component = `${name}-controller` } = controller
  const account = getAccountName(controller)
  const user = account === undefined ? manager.user : toControllerUser(account)
  const client = rateLimitedClientActor.at(host, `${name}-controller`)
  const input: InformerInput = {
    apiserver: rate === 'unlimited' ? apiserver : client,
    user,
    recorder: getRecorderAddress(host, component),
    reflectors: getReflectorPrefix(host, manager.name),
    informers: { apiserver, user: manager.user },
    ...flags?.[name],
  }
  return [
    describeRecorder(host, apiserver, component, user),
    ...(rate === 'unlimited'
      ? []
      : [describeActor(client, 'api-client', { ...scaleRate(rate, controller), apiserver })]),
    describeActor(getControllerAddress(`${name}-controller`, host), `${name}-controller`, input),
  ]
}

const scaleRate = ({ perSecond, burst }: RateLimit, { rateFactors }: ControllerDescriptor): RateLimit => ({
  perSecond: perSecond * (rateFactors?.perSecond ?? 1),
  burst: burst * (rateFactors?.burst ?? 1),
})

const getRecorderAddress = (host: string, component: string) => eventRecorderActor.at(host, component)

function describeRecorder(host: string, apiserver: ApiServerAddress, component: string, user: UserInfo): ActorSpec {
  const input: EventRecorderInput = { apiserver, user, component }
  return describeActor(getRecorderAddress(host, component), 'event-recorder', input)
}

/** Returns one reflector per resource, with the indexes of all its subscribers. */
function describeReflectors(
  host: string,
  apiserver: ApiServerAddress,
  controllers: readonly ControllerDescriptor[],
  { process: manager = KUBE_CONTROLLER_MANAGER }: ControllerManagerOptions,
): readonly ActorSpec[] {
  const subscriptionsByResource = new Map<
    ResourceName,
    { readonly to: Address; readonly need: InformerSubscription }[]
  >()
  for (const { name, caches } of controllers)
    for (const need of caches) {
      const others = subscriptionsByResource.get(need.resource) ?? []
      subscriptionsByResource.set(need.resource, [
        ...others,
        { to: getControllerAddress(`${name}-controller`, host), need },
      ])
    }
  return [...subscriptionsByResource].map(([resource, subscriptions]) => {
    const indexes = [...new Set<CacheIndexName>(subscriptions.flatMap(({ need }) => need.indexes ?? []))].sort()
    const subscribers = subscriptions.map(
      ({ to, need: { only } }): CacheSubscriber => (only === undefined ? { to } : { to, only }),
    )
    const input: ReflectorInput = { apiserver, user: manager.user, resource, indexes, subscribers }
    return describeActor(reflectorActor.at(host, manager.name, resource), 'reflector', input)
  })
}
