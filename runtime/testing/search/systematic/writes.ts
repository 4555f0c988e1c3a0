/**
 * Records who sends which request during a run, so that fault-points.ts can aim the faults of later runs at them.
 *
 * For example, with `new WriteObserver(cluster, ['replicaset'])`, a test script runs `kubectl scale` on a Deployment.
 * The script's write is added to `scriptWrites`, and the pods that the ReplicaSet controller creates to `writes`,
 * because that controller is under test. `apiWrites` gets both, and also the writes of the Deployment controller, the
 * scheduler and the kubelets. Events, heartbeats and leader election are left out: see `isBookkeeping`.
 *
 * A "write" is also a call of an external system, or an outgoing request of a Node.js program. The observer reads the
 * trace of the actor system, which has a record for each event that an actor handles. Start with `recordStep`.
 */

import type { Address } from '#actor-model/contract'
import { findResourceByName } from '#api/schema/schema'
import {
  type ApiRequest,
  type ApiResponse,
  type ApiServerAddress,
  MUTATING_VERBS,
  type WatchEvents,
} from '#protocol/api'
import type { ReflectorInput } from '#protocol/cache'
import { isExternalRequest } from '#protocol/external-system'
import { ADMIN_USER, findActorOfUser } from '#protocol/kubectl'
import { hasLeaderRecord, LOCK_RELEASE_USER } from '#protocol/leader-election'
import type { ApiObject } from '#protocol/objects'
import { type AdmissionRequest, WEBHOOK_GATEWAY_ADDRESS, type WebhookHttpRequest } from '#protocol/webhook'
import { isSpawnedActor, isStandInActor, listSpawnedActors } from '#runtime/actor-system/handles/spawned'
import { ACTOR_START_EVENT, type ActorStepSnapshots, type TraceRecord } from '#runtime/actor-system/observation/trace'
import { listActorSubtree } from '#runtime/actor-system/processes/lifecycle'
import type { Cluster } from '#runtime/cluster/cluster'
import { getRole } from '#runtime/cluster-state/names/component-name'
import { findLatestEtcdStore } from '#runtime/cluster-state/queries/objects'
import { listCurrentEtcdMembers } from '#runtime/cluster-state/topology/control-planes'
import { findTimerName, listRemainingDelays } from '#runtime/faults/actor-timers'
import { getTrigger } from '#runtime/faults/kinds'
import { chooseApiServerToFreeze } from '#runtime/faults/kinds/caches'
import { listWatchedResources } from '#runtime/faults/kinds/clients'
import { getClusterObservers } from '#runtime/faults/observers'
import {
  API_ENDPOINTS,
  findOutgoingRequest,
  findProgramResponse,
  findSender,
  OPERATOR_CONTROLLER,
  type RequestSender,
  selectsSender,
} from '#runtime/faults/senders'
import { matchesRequest, type ServedRequest } from '#runtime/faults/targets'
import { EXTERNAL_SYSTEM_KIND } from '../normalized-state.ts'
import { nameInvocation } from './invocations.ts'

/** The kinds of fault that `exploreFaults` injects at each write. See docs/reference/fault-search.md. */
export const SYSTEMATIC_FAULT_KINDS = [
  'crash',
  'fail-request',
  'downtime',
  'lose-response',
  'delay-response',
  'conflict',
  'stale-cache',
  'missed-event',
  'stale-restart',
  'hold-request',
  'concurrent-write',
  'delay-request',
  'disconnect',
] as const
/** A kind of fault that `exploreFaults` can inject. */
export type SystematicFaultKind = (typeof SYSTEMATIC_FAULT_KINDS)[number]

/** A write by any client. */
export interface ObservedWrite<Request extends ServedRequest = ServedRequest> {
  readonly request: Request
  readonly client: Address
  /** The controller that sent the write. Undefined for the test script and other users. */
  readonly controller: string | undefined
  readonly atMs: number
  /** The API server's response, even if a fault kept it from reaching the client. */
  response?: ApiResponse
  /** Whether an external operator's webhook was called before the response. */
  needsWebhook?: boolean
  /** For a write of the script, the spawned actors that were running. */
  runningActors?: readonly Address[]
  /** For a write of the script, the contents of etcd before it. */
  store?: Write['store']
}

/** A write by a controller under test. */
export interface Write extends ObservedWrite, RequestSender {
  readonly controller: string
  /** The API server whose cache a `stale-restart` fault would freeze before it restarts the sender. */
  readonly apiserver: ApiServerAddress | undefined
  /** The user name and the watches of the sender, if the sender is an external operator. */
  readonly operator: { readonly user: string; readonly watchedResources: readonly string[] } | undefined
  /** The number of writes that the test script had sent before this write. */
  readonly scriptPosition: number
  /** If the sender is a spawned actor, its descendants at this time. Its watches come and go with its states. */
  readonly descendants?: readonly Address[]
  /** If the sender is a spawned actor, the place in its statechart that has made the call. */
  readonly invocation?: string
  /** If the sender is a spawned actor, the milliseconds until each pending timer of it and its descendants fires. */
  readonly remainingDelaysMs?: readonly number[]
  readonly store: ReturnType<typeof findLatestEtcdStore>
}

/** A timer of a spawned actor under test that has fired. */
export interface TimerFiring {
  readonly process: Address
  /** The name by which a trigger selects the timer. */
  readonly name: string
  /** Counts the firings with this process and name, from 1. */
  readonly nth: number
  /** The timer and its place in the statechart, which replicas share. */
  readonly site: string
  /** The number of digits of the delay in milliseconds. A named delay may be 0 at first, and an hour the next time. */
  readonly magnitude: number
  readonly atMs: number
}

interface InformerActivity {
  readonly process: Address | undefined
  readonly subscribers: ReflectorInput['subscribers']
  readonly resource: string
  readonly changeTimesMs: number[]
}

/** Observes a cluster from its construction until `stop` or `unsubscribe`. Its public lists are the result. */
export class WriteObserver {
  readonly cluster: Cluster
  /** The writes of the controllers under test. */
  readonly writes: Write[] = []
  /** The gets, lists and watches of the controllers under test. */
  readonly reads: (Write & ObservedWrite<ApiRequest>)[] = []
  /**
   * The timers of the spawned actors under test. A firing is left out if neither the actor nor the script has written
   * since the previous one: a crash would find the same cluster, and an actor that polls would have thousands.
   */
  readonly timers: TimerFiring[] = []
  /** The requests that the spawned actors under test have sent after `stop`, which is in the look-ahead. */
  readonly late: Pick<WriteObserver, 'writes' | 'reads'> = { writes: [], reads: [] }
  /** The responses of the programs under test. */
  readonly responses: Write[] = []
  /** The API writes of all clients. */
  readonly apiWrites: ObservedWrite<ApiRequest>[] = []
  /** The API writes of the test script, which acts as the cluster administrator. */
  readonly scriptWrites: ObservedWrite<ApiRequest>[] = []
  /** When each kubectl command started. */
  readonly commandStartsMs = new Map<Address, number>()
  /** Every controller that has written. */
  readonly writers = new Set<string>()
  /** The simulated reflectors that have received a change. */
  readonly informers = new Map<Address, InformerActivity>()
  /** The time of the last write by anyone, including users. */
  lastWriteAtMs = 0
  /** The names of the controllers under test, as the user has spelt them, that have selected a writer. */
  readonly matchedNames = new Set<string>()
  /** A fork of the cluster taken by `stop`. Before `stop` is called, this is the live cluster. */
  finalCluster: Cluster
  /** When `stop` was called. */
  stoppedAtMs: number | undefined
  /** For each process and timer, the number of firings. */
  private readonly firingCounts = new Map<string, number>()
  /** For each process, site and magnitude of a timer, the number of writes before its last firing. */
  private readonly writeCountsAtFiring = new Map<string, number>()
  /** The last get of each command of the script, unless the command has gone on to write. */
  private readonly lastScriptGets = new Map<Address, ObservedWrite<ApiRequest>>()
  private readonly stopObserving: () => void
  private readonly stopObservingFaults: () => void
  private readonly controllers: readonly string[] | 'user code' | undefined
  private readonly operatorUser: string | undefined
  /** The writes that are waiting for a response, keyed by call number. */
  private readonly unanswered = new Map<number, ObservedWrite>()
  /** Maps a request object to its latest write, to recognize the request when the load balancer forwards it. */
  private readonly byRequest = new WeakMap<ServedRequest, ObservedWrite>()

  /**
   * @param controllers The controllers under test, or undefined for all. `'user code'` includes spawned actors.
   * @param operatorUser The user name of the external client that counts as the controller `operator`.
   */
  constructor(cluster: Cluster, controllers: readonly string[] | 'user code' | undefined, operatorUser?: string) {
    this.cluster = cluster
    this.controllers = controllers
    this.operatorUser = operatorUser
    this.finalCluster = cluster
    // A request that a fault rejects never reaches its server, so it is not traced.
    const { interceptions } = getClusterObservers(cluster.system)
    this.stopObservingFaults = interceptions.subscribe(({ outcome, client, item, effects = [] }) => {
      if (outcome !== 'rejected' || item.event.type !== 'api.request') return
      this.recordRequest({ event: item.event, from: client, at: cluster.now }, item.number)
      this.recordResponses({ effects })
    })
    this.stopObserving = cluster.system.observers.trace.subscribe((record, snapshots) =>
      this.recordStep(record, snapshots),
    )
  }

  /**
   * Stops recording writes, and saves the current state in `finalCluster`. Spawned actors are followed until
   * `unsubscribe`, because some of their timers and calls occur only in the look-ahead.
   */
  stop(): void {
    this.stoppedAtMs = this.cluster.system.now
    this.stopObservingFaults()
    if (listSpawnedActors(this.cluster.system).length === 0) this.stopObserving()
    this.finalCluster = this.cluster.forkUnfrozen()
  }

  unsubscribe(): void {
    this.stopObserving()
    this.stopObservingFaults()
  }

  /** The gets at which a command of the script stopped, as `kubectl patch` does if its object does not exist. */
  get scriptMisses(): readonly ObservedWrite<ApiRequest>[] {
    return [...this.lastScriptGets.values()].filter(({ response }) => response?.code === 404)
  }

  /** The sorted kinds of object that the controllers under test have written, plus `ExternalSystem` if any exists. */
  get writtenKinds(): readonly string[] {
    const { options } = this.cluster
    const { profile } = this.cluster.reader
    const resources = new Set(
      this.writes.flatMap(({ request }) => (isExternalRequest(request) ? [] : request.resource)),
    )
    const kinds = [...resources].flatMap((resource) => findResourceByName(profile, resource)?.kind ?? [])
    return [...kinds, ...(options.externalSystems.length > 0 ? [EXTERNAL_SYSTEM_KIND] : [])].sort()
  }

  /** Is called after each step of an actor. `record.to` is that actor, and `record.machine` is its kind. */
  private recordStep(record: TraceRecord, snapshots: ActorStepSnapshots): void {
    const { call = 0 } = snapshots
    const { machine, event } = record
    if (snapshots.delivery?.kind === 'timer') this.recordTimer(record, snapshots)
    const isApiRequest = event.type === 'api.request' && API_ENDPOINTS.has(machine)
    if (this.stoppedAtMs !== undefined) {
      if (isApiRequest) this.recordLateRequest(record)
      return
    }
    if (isApiRequest || isExternalRequest(event)) this.recordRequest(record, call)
    if (machine === 'node-process' || machine === 'network-client') this.recordProgramMessages(record)
    const isCommandStart = event.type === ACTOR_START_EVENT && getRole(record.to) === 'kubectl'
    if (isCommandStart) this.commandStartsMs.set(record.to, record.at)
    if (this.unanswered.size > 0) this.recordResponses(record)
    if (machine === 'reflector' && event.type === 'watch.events') this.recordInformerChange(record, snapshots)
  }

  /**
   * Adds a request to the lists to which it belongs.
   *
   * @param call The number by which `recordResponses` recognizes the response.
   */
  private recordRequest(
    { event, from: client, at: atMs }: Pick<TraceRecord, 'event' | 'from' | 'at'>,
    call: number,
  ): void {
    const request = event as ServedRequest
    if (!isExternalRequest(request) && isBookkeeping(request)) return
    const process = this.cluster.system.incarnation(client)?.process
    const role = getRole(process ?? client)
    // A request from the load balancer has been seen on its way there, and one from an API server is its own.
    const isFromEndpoint = API_ENDPOINTS.has(role)
    if (!isExternalRequest(request) && !MUTATING_VERBS.has(request.verb)) {
      const sender = isFromEndpoint ? undefined : this.identifySender(client, request, atMs)
      if (this.isUnderTest(sender)) this.reads.push(this.addContext({ request, client, atMs, ...sender }))
      const isScriptGet = !isFromEndpoint && request.verb === 'get' && request.user.name === ADMIN_USER.name
      if (!isScriptGet) return
      const get = { request, client, atMs, controller: undefined }
      this.lastScriptGets.set(client, get)
      this.unanswered.set(call, get)
      return
    }
    if (role !== 'kube-apiserver') this.lastWriteAtMs = atMs
    // If a fault resets the connection to the load balancer, only the API server has a response.
    const forwarded = role === 'load-balancer' ? this.byRequest.get(request) : undefined
    if (forwarded !== undefined) this.unanswered.set(call, forwarded)
    if (isFromEndpoint) return
    const sender = this.identifySender(client, request, atMs)
    const observed = { request, client, controller: sender?.controller, atMs }
    const chosen = this.isUnderTest(sender) ? this.addContext({ ...observed, ...sender }) : undefined
    if (chosen !== undefined) this.writes.push(chosen)
    const write = chosen ?? observed
    if (sender !== undefined) this.addWriter(sender)
    if (!isApiWrite(write)) return
    this.lastScriptGets.delete(client)
    this.apiWrites.push(write)
    this.unanswered.set(call, write)
    this.byRequest.set(request, write)
    const isScriptWrite = sender === undefined && write.request.user.name === ADMIN_USER.name
    if (!isScriptWrite) return
    write.runningActors = listSpawnedActors(this.cluster.system, 'active')
    write.store = this.findStore()
    this.scriptWrites.push(write)
  }

  private findStore(): Write['store'] {
    const { system, options } = this.cluster
    return findLatestEtcdStore(system, listCurrentEtcdMembers(system, options))
  }

  private recordInformerChange({ to, event, at }: TraceRecord, { process, after }: ActorStepSnapshots): void {
    if (after === undefined || (event as WatchEvents).changes.length === 0) return
    const { subscribers, resource } = after.context as ReflectorInput
    if (!this.informers.has(to)) this.informers.set(to, { process, subscribers, resource, changeTimesMs: [] })
    this.informers.get(to)?.changeTimesMs.push(at)
  }

  private recordTimer({ to, event, at: atMs }: TraceRecord, snapshots: ActorStepSnapshots): void {
    const { before, process = '', ordinaryTimer } = snapshots
    const name = findTimerName(before, event)
    if (name === undefined) return
    const { system } = this.cluster
    const sender = { process, controller: process, isSpawned: true, isStandIn: isStandInActor(system, process) }
    if (!this.isUnderTest(sender)) return
    const nth = (this.firingCounts.get(`${process} ${name}`) ?? 0) + 1
    this.firingCounts.set(`${process} ${name}`, nth)
    const site = `${nameInvocation(system, to)} ${name}`
    const writeCount = this.scriptWrites.length + this.writes.filter((write) => write.process === process).length
    const magnitude = String(Math.round(ordinaryTimer?.upTo ?? 0)).length
    const key = `${process} ${site} ${magnitude}`
    if (this.writeCountsAtFiring.get(key) === writeCount) return
    this.writeCountsAtFiring.set(key, writeCount)
    this.timers.push({ process, name, nth, site, magnitude, atMs })
  }

  /** An actor that writes only in the look-ahead, as when it renews a certificate, is under test all the same. */
  private recordLateRequest({ event, from: client, at: atMs }: TraceRecord): void {
    const request = event as ApiRequest
    if (findActorOfUser(request.user) === undefined || isBookkeeping(request)) return
    const isForwarded = API_ENDPOINTS.has(getRole(this.cluster.system.incarnation(client)?.process ?? client))
    const sender = isForwarded ? undefined : this.identifySender(client, request, atMs)
    if (sender === undefined) return
    const isWrite = MUTATING_VERBS.has(request.verb)
    if (isWrite) this.addWriter(sender)
    if (!this.isUnderTest(sender)) return
    const observed = this.addContext({ request, client, atMs, ...sender })
    if (isWrite) this.late.writes.push(observed)
    else this.late.reads.push(observed)
  }

  private recordProgramMessages({ to: from, at, effects }: TraceRecord): void {
    for (const effect of effects) {
      if (effect.do !== 'send') continue
      const event = findOutgoingRequest(this.cluster, from, effect.event)
      if (event !== undefined) this.recordRequest({ event, from, at }, 0)
      const request = findProgramResponse(this.cluster, from, effect.event)
      const sender = request && findSender(this.cluster, from, request)
      if (request && this.isUnderTest(sender))
        this.responses.push(this.addContext({ request, client: from, atMs: at, ...sender }))
    }
  }

  private addWriter(sender: RequestSender): void {
    this.writers.add(sender.controller)
    for (const name of this.listNamesOf(sender)) this.matchedNames.add(name)
  }

  /** Lists the names of the controllers under test that select a sender. */
  private listNamesOf(sender: RequestSender): readonly string[] {
    if (typeof this.controllers !== 'object') return []
    return this.controllers.filter((name) => selectsSender(this.cluster, name, sender))
  }

  private isUnderTest(sender: RequestSender | undefined): sender is RequestSender {
    if (sender === undefined) return false
    const { controller, target, isStandIn, isSpawned } = sender
    if (this.controllers === undefined) return !isStandIn && !isSpawned
    if (this.controllers !== 'user code') return this.listNamesOf(sender).length > 0
    if (target !== undefined || isSpawned) return !isStandIn
    return this.cluster.options.controllers.some(({ descriptor }) => descriptor.name === controller)
  }

  /** Adds what the faults at this request need to know of the present moment, which is gone when the run has ended. */
  private addContext<W extends ObservedWrite & RequestSender>(observed: W): W & Write {
    const { cluster, operatorUser: user } = this
    const { system } = cluster
    const isOperator = user !== undefined && 'userAgent' in observed.request
    const isOfActor = isSpawnedActor(system, observed.process)
    const descendants = isOfActor ? listActorSubtree(system.internals, observed.process) : []
    return {
      ...observed,
      apiserver: isOperator || observed.target ? undefined : chooseApiServerToFreeze(cluster, observed.process),
      operator: isOperator ? { user, watchedResources: [...new Set(listWatchedResources(system, user))] } : undefined,
      ...(isOfActor && {
        descendants,
        invocation: nameInvocation(system, observed.client),
        remainingDelaysMs: descendants.flatMap((address) => listRemainingDelays(system, address)),
      }),
      scriptPosition: this.scriptWrites.length,
      store: this.findStore(),
    }
  }

  private recordResponses({ effects }: Pick<TraceRecord, 'effects'>): void {
    for (const effect of effects) {
      if (effect.do === 'call' && effect.to === WEBHOOK_GATEWAY_ADDRESS)
        this.recordWebhookCall(effect.event as WebhookHttpRequest)
      if (effect.do !== 'respond' || effect.event.type !== 'api.response') continue
      const write = this.unanswered.get(effect.call)
      if (write !== undefined) write.response = effect.event as ApiResponse
      this.unanswered.delete(effect.call)
    }
  }

  /** An admission review names the user whose write it is about. A conversion review may belong to any open write. */
  private recordWebhookCall({ body }: WebhookHttpRequest): void {
    const user = (body as { readonly request: Partial<AdmissionRequest> }).request.userInfo?.username
    for (const write of this.unanswered.values())
      if (user === undefined || user === write.request.user.name) write.needsWebhook = true
  }

  private identifySender(client: Address, request: ServedRequest, atMs: number): RequestSender | undefined {
    if (isExternalRequest(request) || request.userAgent === undefined)
      return findSender(this.cluster, client, request) ?? this.findCrashedSender(request, atMs)
    return request.user.name === this.operatorUser ? { process: client, controller: OPERATOR_CONTROLLER } : undefined
  }

  /** Identifies the sender of a write from the crash fault that it triggered, since the sender no longer exists. */
  private findCrashedSender(request: ServedRequest, atMs: number): RequestSender | undefined {
    for (const { fault, startedAtMs } of this.cluster.faults.list()) {
      const trigger = getTrigger(fault)
      if (fault.kind !== 'crash' || !('process' in fault)) continue
      if (startedAtMs !== atMs || trigger?.controller === undefined) continue
      if (matchesRequest(trigger.request, request)) return { process: fault.process, controller: trigger.controller }
    }
    return undefined
  }
}

export const isApiWrite = <W extends ObservedWrite>(write: W): write is W & ObservedWrite<ApiRequest> =>
  !isExternalRequest(write.request)

export const hasSucceeded = ({ response }: ObservedWrite): boolean => response !== undefined && response.code < 300

/** The API groups of TokenReview and SubjectAccessReview, whose objects are created but never stored. */
const REVIEW_GROUPS = /\.(authentication|authorization)\.k8s\.io$/
const RBAC_GROUP = '.rbac.authorization.k8s.io'

/** Whether a request is unrelated to reconciling: an Event, heartbeat, leader election, token, review or dry run. */
function isBookkeeping({ resource, subresource, namespace, user, userAgent, options, body }: ApiRequest): boolean {
  if (user.name === LOCK_RELEASE_USER.name) return true
  const isUsersProcess = userAgent !== undefined || user.extra?.['authentication.kubernetes.io/pod-name'] !== undefined
  if (isUsersProcess && hasLeaderRecord(body as Partial<ApiObject> | undefined)) return true
  // A statechart gets no leader election from a library, so its Lease is code under test.
  if (resource === 'leases.coordination.k8s.io' && findActorOfUser(user) === undefined)
    return namespace === 'kube-system' || namespace === 'kube-node-lease' || isUsersProcess
  const isEvent = resource === 'events' || resource === 'events.events.k8s.io'
  const isReview = REVIEW_GROUPS.test(resource) && !resource.endsWith(RBAC_GROUP)
  return isEvent || isReview || subresource === 'token' || options?.dryRun === true
}
