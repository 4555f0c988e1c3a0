/**
 * Describes the actors of one kube-controller-manager process: the shared reflectors, and each controller with its
 * event recorder and rate-limited client.
 */

import type { ControllerDescriptor, InformerSubscription } from '#client/controller/definition'
import { toControllerUser } from '#client/controller/service-account'
import type { ChildActorSpec, LeaderElectedProcessInput } from '#client/leader-election/leader-elected-process'
import type { RateLimit } from '#client/util/token-bucket'
import type { UserInfo } from '#protocol/api'
import type {
  CacheIndexName,
  CacheSubscriber,
  EventRecorderInput,
  InformerInput,
  ReflectorInput,
} from '#protocol/cache'
import type { ResourceName } from '#protocol/objects'
import type { Address } from '#runtime/contract'
import type { ControllerServiceAccountsInput } from './service-accounts.ts'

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
  apiserver: Address,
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

const describeAccountsActor = (host: string, apiserver: Address): ChildActorSpec => ({
  address: `controller-accounts/${host}`,
  machine: 'controller-accounts',
  input: { apiserver, user: CONTROLLER_MANAGER_USER } satisfies ControllerServiceAccountsInput,
})

/**
 * Returns the actors that run while the process is the leader. Controllers come first, so that they exist before
 * reflectors notify them.
 */
export const describeControllerManagerActors = (
  host: string,
  apiserver: Address,
  controllers: readonly ControllerDescriptor[],
  options: ControllerManagerOptions = { rate: CONTROLLER_CLIENT_RATE_LIMIT },
): readonly ChildActorSpec[] => [
  ...dedupeByAddress(
    controllers.flatMap((controller) => describeControllerActors(host, apiserver, controller, options)),
  ),
  ...describeReflectors(host, apiserver, controllers, options),
]

/** Controllers with the same component name share an event recorder. */
const dedupeByAddress = (actors: readonly ChildActorSpec[]): readonly ChildActorSpec[] => [
  ...new Map(actors.map((part) => [part.address, part])).values(),
]

function describeControllerActors(
  host: string,
  apiserver: Address,
  controller: ControllerDescriptor,
  { rate, flags, process: manager = KUBE_CONTROLLER_MANAGER }: ControllerManagerOptions,
): readonly ChildActorSpec[] {
  const {
    name,
    component = `${name}-controller`,
    serviceAccount: account = `${name}-controller`,
    usesProcessCredentials,
  } = controller
  const user = usesProcessCredentials === true ? manager.user : toControllerUser(account)
  const client = rate === 'unlimited' ? apiserver : `api-client/${host}/${name}-controller`
  const input: InformerInput = {
    apiserver: client,
    user,
    recorder: getRecorderAddress(host, component),
    reflectors: `reflector/${host}/${manager.name}`,
    informers: { apiserver, user: manager.user },
    ...flags?.[name],
  }
  return [
    describeRecorder(host, apiserver, component, user),
    ...(rate === 'unlimited' ? [] : [{ address: client, machine: 'api-client', input: { ...rate, apiserver } }]),
    { address: `${name}-controller/${host}`, machine: `${name}-controller`, input },
  ]
}

const getRecorderAddress = (host: string, component: string): Address => `event-recorder/${host}/${component}`

function describeRecorder(host: string, apiserver: Address, component: string, user: UserInfo): ChildActorSpec {
  const input: EventRecorderInput = { apiserver, user, component }
  return { address: getRecorderAddress(host, component), machine: 'event-recorder', input }
}

/** Returns one reflector per resource, with the indexes of all its subscribers. */
function describeReflectors(
  host: string,
  apiserver: Address,
  controllers: readonly ControllerDescriptor[],
  { process: manager = KUBE_CONTROLLER_MANAGER }: ControllerManagerOptions,
): readonly ChildActorSpec[] {
  const subscriptionsByResource = new Map<
    ResourceName,
    { readonly to: Address; readonly need: InformerSubscription }[]
  >()
  for (const { name, caches } of controllers)
    for (const need of caches) {
      const others = subscriptionsByResource.get(need.resource) ?? []
      subscriptionsByResource.set(need.resource, [...others, { to: `${name}-controller/${host}`, need }])
    }
  return [...subscriptionsByResource].map(([resource, subscriptions]) => {
    const indexes = [...new Set<CacheIndexName>(subscriptions.flatMap(({ need }) => need.indexes ?? []))].sort()
    const subscribers = subscriptions.map(
      ({ to, need: { only } }): CacheSubscriber => (only === undefined ? { to } : { to, only }),
    )
    const input: ReflectorInput = { apiserver, user: manager.user, resource, indexes, subscribers }
    return { address: `reflector/${host}/${manager.name}/${resource}`, machine: 'reflector', input }
  })
}
