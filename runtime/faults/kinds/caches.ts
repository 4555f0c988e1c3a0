/** Faults that give a component an outdated or repeated view of the cluster. */

import { type Address, getAddressHost } from '#actor-model/contract'
import { UsageError } from '#actor-model/options/usage-error'
import { kubeControllerManagerActor, type leadingProcessMachine } from '#client/leader-election/leader-elected-process'
import type { AssignClients } from '#machines/control-plane/apiserver-load-balancer/load-balancer'
import { newFailureStatus } from '#machines/control-plane/kube-apiserver/statuses'
import type { WatchFailed } from '#protocol/api'
import type { InformerCacheChanged } from '#protocol/cache'
import { isInState } from '#protocol/states'
import type { EventQueueItem } from '#runtime/actor-system/actor-system'
import { listInstances } from '#runtime/cluster-state/names/component-instances'
import { getRole, getWorkingActor, selectsInstance } from '#runtime/cluster-state/names/component-name'
import { readContext } from '#runtime/cluster-state/queries/actor-context'
import { listCurrentApiServers, listCurrentControlPlanes } from '#runtime/cluster-state/topology/control-planes'
import type { ClusterHosts } from '#runtime/cluster-state/topology/node-membership'
import { LOAD_BALANCER_ADDRESS } from '#runtime/cluster-state/topology/topology'
import { reportStaleController } from '../assumptions.ts'
import {
  defineFault,
  type FaultContext,
  type FaultEffect,
  injectNested,
  isWatchChange,
  nameSchema,
  type RandomChoices,
  tellActor,
} from '../definition.ts'
import {
  isRunning,
  listPlannedActors,
  requireActor,
  requireName,
  requireOwnProcess,
  requireProcess,
} from '../targets.ts'

/** Covers a process's restart delay, a leader election, and time to act on the stale state. */
export const THAW_AFTER_RESTART_MS = 40_000
const LEADER_ELECTED_ROLES = ['kube-controller-manager', 'kube-scheduler']
const WATCH_EXPIRED: WatchFailed = {
  type: 'watch.failed',
  status: newFailureStatus(410, 'Expired', 'too old resource version'),
}

const listReflectors = (cluster: ClusterHosts): readonly Address[] =>
  cluster.system.addresses.filter((address) => cluster.system.machineId(address) === 'reflector')
const pickAddress = ({ pick }: RandomChoices, addresses: readonly Address[]) =>
  addresses.length === 0 ? undefined : { address: pick('reflector', addresses) }
const pickReflector = (random: RandomChoices) => pickAddress(random, listReflectors(random.cluster))

const isChangeFor = (address: Address, { kind, to, event }: EventQueueItem): boolean =>
  to === address && ((kind === 'push' && isWatchChange(event)) || event.type === 'stream.ended')

/** Holds the watches of an actor, and counts as injected once it keeps a change from that actor. */
const holdWatches = (address: Address) =>
  ({
    target: `watches ${address}`,
    isShownBy: (item) => isChangeFor(address, item),
    apply(cluster: ClusterHosts) {
      reportStaleController(cluster, address)
      cluster.system.operate({ op: 'hold', to: address })
    },
    revert({ system }, remaining) {
      if (remaining.length === 0) return void system.operate({ op: 'release', to: address })
      // Only the other faults keep the held changes back from now on.
      const holdsChange = system.internals.heldStreams.get(address)?.some((item) => isChangeFor(address, item))
      if (holdsChange) for (const effect of remaining) effect.markInjected()
    },
  }) satisfies FaultEffect

export const listInformers = (cluster: ClusterHosts) =>
  listReflectors(cluster).flatMap((address) => {
    const context = readContext<'reflector'>(cluster.system, address)
    return context === undefined ? [] : { address, ...context }
  })

/** Of the components, only an API server watches by itself. Any other name must be the address of an actor. */
function listWatchers({ system }: ClusterHosts, name: string): readonly Address[] {
  const servers = listInstances(system, name).filter((instance) => selectsInstance('apiserver', instance))
  return servers.length > 0 ? servers : [name]
}

/** Lists the actors that a name selects, and that get events from an informer. */
function selectSubscribers(cluster: ClusterHosts, name: string): readonly Address[] {
  const actors = listInstances(cluster.system, name).map(getWorkingActor)
  return listSubscribers(cluster).filter((subscriber) => actors.includes(subscriber))
}

const withHost = (process: Address, host: string): Address => `${getRole(process)}/${host}`

/** Lists the running processes of the same program on all hosts. */
const listReplicas = (cluster: ClusterHosts, process: Address): readonly Address[] =>
  cluster.system.hosts.map((host) => withHost(process, host)).filter((replica) => isRunning(cluster, replica))

function assignClients(cluster: ClusterHosts, hosts: readonly string[], backend: Address): void {
  const event: AssignClients = { type: 'clients.assign', hosts, backend }
  tellActor(cluster, LOAD_BALANCER_ADDRESS, event)
}

/** Moves the load balancer's clients to an API server that is not frozen. */
function avoidFrozenApiServers(cluster: ClusterHosts, frozen: Address): void {
  const { hosts, internals } = cluster.system
  const current = listReplicas(cluster, frozen).find((server) => !internals.heldStreams.has(server))
  if (current !== undefined) assignClients(cluster, hosts, current)
}

/** A leader-elected process uses the API server on its own host, so the replica there must be the only one. */
function planRestartAgainst(cluster: ClusterHosts, process: Address, apiserver: Address) {
  const replicas = listReplicas(cluster, process).filter((each) => cluster.system.machineId(each) === 'leading-process')
  const restarted = replicas.length === 0 ? process : withHost(process, getAddressHost(apiserver))
  return { restarted, stopped: replicas.filter((replica) => replica !== restarted) }
}

function restartAgainst(context: FaultContext, name: string, apiserver: Address): void {
  const inject = (fault: object): void => injectNested(context, fault)
  const plans = listInstances(context.system, name).map((process) => planRestartAgainst(context, process, apiserver))
  const restarted = [...new Set(plans.map((plan) => plan.restarted))]
  const stopped = new Set(plans.flatMap((plan) => plan.stopped))
  context.markInjected()
  inject({ kind: 'stale-cache', address: apiserver, duration: THAW_AFTER_RESTART_MS })
  for (const replica of stopped) inject({ kind: 'stop', process: replica, duration: THAW_AFTER_RESTART_MS })
  for (const process of restarted) inject({ kind: 'crash', process })
  assignClients(context, restarted.map(getAddressHost), apiserver)
}

const findLoadBalancerSkipReason = ({ system }: ClusterHosts): string | undefined =>
  system.hosts.includes(getAddressHost(LOAD_BALANCER_ADDRESS))
    ? undefined
    : 'stale-restart needs a second API server, from which the restarted process reads outdated objects; set controlPlanes: 3'

/**
 * Chooses the API server to freeze for a `stale-restart` of `process`: the one that the fewest leaders depend on, so
 * that the rest of the cluster moves on. Returns undefined if the process cannot switch servers.
 */
export function chooseApiServerToFreeze(cluster: ClusterHosts, process: Address): Address | undefined {
  if (findLoadBalancerSkipReason(cluster) !== undefined) return undefined
  const { system, options } = cluster
  const ownHost = getAddressHost(process)
  // All clients on a host use one server, and the script's commands must not read a stale cache.
  if (ownHost === 'workstation') return undefined
  const isOnControlPlane = listCurrentControlPlanes(system, options).includes(ownHost)
  const countLeaders = (server: Address): number =>
    LEADER_ELECTED_ROLES.filter((name) =>
      isInState<typeof leadingProcessMachine>(system.peek(`${name}/${getAddressHost(server)}`)?.value, 'leading'),
    ).length
  return listCurrentApiServers(system, options)
    .filter((server) => getAddressHost(server) !== ownHost && isRunning(cluster, server))
    .filter((server) => !isOnControlPlane || isRunning(cluster, withHost(process, getAddressHost(server))))
    .sort((a, b) => countLeaders(b) - countLeaders(a))
    .at(-1)
}

const planResync = (cluster: ClusterHosts, address: Address): FaultEffect[] =>
  listInformers(cluster)
    .filter(({ subscribers, cache }) => cache.resourceVersion && subscribers.some(({ to }) => to === address))
    .map(({ address: reflector, resource, cache }) => {
      const deltas = cache.objects.entries().map(([key, object]) => ({ key, previous: object, current: object }))
      const event: InformerCacheChanged = { type: 'cache.changed', resource, cache, deltas, isInitialList: false }
      return {
        target: `resync ${reflector}`,
        // From any other sender, the event would have a latency, and could put an old cache after a newer one.
        apply: ({ system }: ClusterHosts) => system.send(address, event, system.incarnation(reflector)?.process),
      }
    })

export const CACHE_FAULTS = {
  'stale-cache': defineFault(
    { address: nameSchema },
    {
      summary:
        "Holds back all watch events for one actor, such as a controller's reflector or an API server, so that its cache is out of date.",
      positional: ['address'],
      describe: ({ address }) => `hold the watch events for ${address}`,
      check({ address }, cluster) {
        for (const watcher of listWatchers(cluster, address)) requireActor(cluster, watcher)
      },
      plan: ({ address }, context) => listWatchers(context, address).map(holdWatches),
      pickRandom: pickReflector,
    },
  ),

  'missed-event': defineFault(
    { address: nameSchema },
    {
      summary:
        "Drops the watch events for one reflector, which fills a controller's cache. When the fault ends, the reflector lists again, so it never sees the states in between.",
      positional: ['address'],
      describe: ({ address }) => `drop the watch events for ${address}`,
      check({ address }, cluster) {
        const planned = listPlannedActors(cluster).filter(({ machine }) => machine === 'reflector')
        requireName('reflector', address, [...listReflectors(cluster), ...planned.map((actor) => actor.address)])
      },
      plan({ address }) {
        const hold = holdWatches(address)
        const revert: FaultEffect['revert'] = (context, remaining) => {
          const process = context.system.incarnation(address)?.process
          // The failure closes the watch, so the held events that follow it are dropped.
          if (process !== undefined) context.system.send(address, WATCH_EXPIRED, process)
          hold.revert(context, remaining)
        }
        return [{ ...hold, revert }]
      },
      pickRandom: pickReflector,
    },
  ),

  'stale-restart': defineFault(
    { process: nameSchema, apiserver: nameSchema },
    {
      summary:
        "Freezes an API server's cache. When the duration ends, `process` restarts and reads outdated objects from that server, which catches up 40 s later.",
      positional: ['process', 'apiserver'],
      describe: ({ process, apiserver }) => `restart ${process} against ${apiserver} after freezing that server`,
      findSkipReason: findLoadBalancerSkipReason,
      getRequiredProcess: ({ apiserver }) => apiserver,
      check(fault, cluster) {
        const { process, apiserver } = fault
        requireOwnProcess(cluster, process, 'stale-restart')
        requireName('API server', apiserver, listCurrentApiServers(cluster.system, cluster.options))
        if (selectsInstance(process, apiserver))
          throw new UsageError(
            `stale-restart: ${process} cannot be both the process that restarts and the API server that it reads from`,
          )
        if ((fault as { readonly duration?: unknown }).duration === undefined)
          throw new UsageError('stale-restart needs a duration, because the process restarts when the duration ends')
      },
      plan({ process, apiserver }) {
        const hold = holdWatches(apiserver)
        const apply: FaultEffect['apply'] = (context) => {
          hold.apply(context)
          avoidFrozenApiServers(context, apiserver)
        }
        const revert: FaultEffect['revert'] = (context, remaining) =>
          context.hasExpired && isRunning(context, apiserver)
            ? restartAgainst(context, process, apiserver)
            : hold.revert(context, remaining)
        return [{ ...hold, apply, revert }]
      },
      pickRandom({ cluster, host, workers, pick }) {
        const process = `${workers.includes(host) ? 'kubelet' : pick('process', LEADER_ELECTED_ROLES)}/${host}`
        const apiserver = chooseApiServerToFreeze(cluster, process)
        return apiserver === undefined ? undefined : { process, apiserver }
      },
    },
  ),

  'duplicate-events': defineFault(
    { process: nameSchema },
    {
      summary: 'Delivers every informer event in a process twice.',
      positional: ['process'],
      isAnnounced: true,
      describe: ({ process }) => `duplicate the informer events in ${process}`,
      check: ({ process }, cluster) => requireProcess(cluster, process),
      onLocalMessage({ process }, item, cluster) {
        const isInformerEvent =
          item.event.type === 'cache.changed' && cluster.system.machineId(item.from) === 'reflector'
        const receiver = isInformerEvent ? cluster.system.incarnation(item.to)?.process : undefined
        if (receiver === undefined) return false
        if (!selectsInstance(process, receiver) && !selectsInstance(process, item.to)) return false
        const event: InformerCacheChanged = { ...(item.event as InformerCacheChanged), isInitialList: false }
        // The copy takes the original's place in the queue, so no newer event comes between the two.
        cluster.system.internals.eventQueue.add({ ...item, from: receiver, event })
        return true
      },
      pickRandom: ({ cluster, pick }) => ({
        process: kubeControllerManagerActor.at(pick('host', listCurrentControlPlanes(cluster.system, cluster.options))),
      }),
    },
  ),

  resync: defineFault(
    { address: nameSchema },
    {
      summary: 'Sends a controller an update event for every object in its informers, although nothing has changed.',
      positional: ['address'],
      isInstant: true,
      isAnnounced: true,
      describe: ({ address }) => `resync the informers of ${address}`,
      check({ address }, cluster) {
        if (selectSubscribers(cluster, address).length === 0)
          requireName('informer subscriber', address, listSubscribers(cluster))
      },
      plan: ({ address }, cluster) =>
        selectSubscribers(cluster, address).flatMap((subscriber) => planResync(cluster, subscriber)),
      pickRandom: (random) => pickAddress(random, listSubscribers(random.cluster)),
    },
  ),
}

const listSubscribers = (cluster: ClusterHosts): readonly Address[] => [
  ...new Set(listInformers(cluster).flatMap(({ subscribers }) => subscribers.map(({ to }) => to))),
]
