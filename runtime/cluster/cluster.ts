/**
 * The `Cluster` class, which is the object that a test works with:
 *
 *     const cluster = createCluster({ manifests: 'k8s/' })
 *     cluster.kubectl.scale('deployment/web', 3)
 *     cluster.runUntil((c) => c.deployment('web').availableReplicas === 3)
 *
 * The class holds the public documentation and almost no logic. A method checks its arguments, because scripts run
 * without a type check, and calls a module of this folder or a query of `cluster-state`. A call that is wrapped in
 * `awaitPrecondition` is repeated if a random fault has made it fail, for example by powering off the host that it needs.
 */

import type { Observable, SchedulerLike } from 'rxjs'
import type { AnyActorLogic, AnyStateMachine, InputFrom } from 'xstate'
import { checkArguments, rejectExtraArguments } from '#actor-model/options/arguments'
import { type Duration } from '#actor-model/options/duration'
import { refuseUnknownMembers } from '#actor-model/options/members'
import { callbackSchema, optionsObjectSchema, stringSchema } from '#actor-model/options/schema'
import { type SimulatorAssumption } from '#api/assumptions/assumption'
import type { RequestResult } from '#machines/container/network/types'
import type { daemonSetMachine } from '#machines/control-plane/kube-controller-manager/controllers/daemonset/daemon-set'
import type { deploymentMachine } from '#machines/control-plane/kube-controller-manager/controllers/deployment/deployment'
import type { statefulSetMachine } from '#machines/control-plane/kube-controller-manager/controllers/statefulset/stateful-set'
import type { SchedulingExplanation } from '#machines/control-plane/kube-scheduler/explain'
import type { ManifestObject } from '#protocol/kubectl'
import type { ApiObject, DaemonSet, Deployment, Event, StatefulSet } from '#protocol/objects'
import type { ActorSystem, NoteTarget } from '#runtime/actor-system/actor-system'
import { createRxjsScheduler } from '#runtime/actor-system/drivers/rxjs-scheduler'
import { type ActorHandle } from '#runtime/actor-system/handles/actor-handle'
import { findListener, reportRead } from '#runtime/actor-system/handles/reads'
import type { SpawnOptions } from '#runtime/actor-system/handles/spawn-options'
import { trace$ } from '#runtime/actor-system/inspect/trace'
import type { TraceRecord } from '#runtime/actor-system/observation/trace'
import { type Recording } from '#runtime/actor-system/replay/record'
import { createExternalView } from '#runtime/cluster-state/external-systems/state'
import type { ExternalSystem } from '#runtime/cluster-state/external-systems/types'
import type { ComponentName } from '#runtime/cluster-state/names/component-name'
import { type WithHostReference, withHostName } from '#runtime/cluster-state/names/node-name'
import type { NamedSummary, NamespaceOptions, ObjectReference } from '#runtime/cluster-state/names/object-name'
import type { ListOptions } from '#runtime/cluster-state/names/selection'
import { listZones } from '#runtime/cluster-state/options/cloud-options'
import type { ResolvedClusterOptions } from '#runtime/cluster-state/options/options'
import { type ActorFilter, listActors } from '#runtime/cluster-state/queries/actors'
import { createWorkloadsView, type WorkloadsView } from '#runtime/cluster-state/queries/all-workloads-view'
import { listClusterAssumptions } from '#runtime/cluster-state/queries/assumptions'
import { registerViewSource } from '#runtime/cluster-state/queries/checked-view'
import { type CloudView, createCloudView } from '#runtime/cluster-state/queries/cloud-view'
import { explainPodScheduling } from '#runtime/cluster-state/queries/explain-scheduling'
import type { LogEntry, LogQuery } from '#runtime/cluster-state/queries/logs'
import { formatNodeProxyRules } from '#runtime/cluster-state/queries/node-network'
import { type ListedNodeView, listNodeViews, NODE_VIEW, type NodeView } from '#runtime/cluster-state/queries/node-view'
import { ObjectReader } from '#runtime/cluster-state/queries/object-reader'
import { queryView } from '#runtime/cluster-state/queries/object-view'
import { type ListedPodView, listPodViews, POD_VIEW, type PodView } from '#runtime/cluster-state/queries/pod-view'
import { toQueryResult, toWatchedResult } from '#runtime/cluster-state/queries/reads'
import { createReleaseView, type ReleaseView } from '#runtime/cluster-state/queries/release-view'
import type {
  Manifests,
  ManifestsOrPaths,
  NameWithKind,
  ObjectOfKind,
  ObjectOfName,
  ResourceTypes,
  UntypedManifest,
} from '#runtime/cluster-state/queries/resource-types'
import { SERVICE_VIEW, type ServiceView } from '#runtime/cluster-state/queries/service-view'
import { type WatchEvent } from '#runtime/cluster-state/queries/watch'
import {
  CRON_JOB_VIEW,
  type CronJobView,
  DAEMON_SET_VIEW,
  DEPLOYMENT_VIEW,
  JOB_VIEW,
  type JobView,
  type ReplicatedView,
  STATEFUL_SET_VIEW,
} from '#runtime/cluster-state/queries/workload-views'
import { type AddNodeOptions, createHostPlanner } from '#runtime/cluster-state/topology/node-membership'
import { StaticPodManifests } from '#runtime/cluster-state/topology/static-pod-manifests'
import { FaultInjector } from '#runtime/faults/injector'
import type { Explanation } from '#runtime/inspection/changes/types'
import { awaitPrecondition } from './commands/command-retry.ts'
import { EtcdMaintenance } from './commands/etcd.ts'
import { createKubectl, type Kubectl } from './commands/kubectl.ts'
import { KubectlRunner } from './commands/kubectl-runner.ts'
import { setLoad } from './commands/load-target.ts'
import { addNode, removeNode } from './commands/node-changes.ts'
import { type RemoveNodeOptions, resizeNodePool } from './commands/node-removal.ts'
import { addNote } from './commands/note.ts'
import {
  type ContainerOptions,
  type ExecResult,
  execInPod,
  type LogOptions,
  readPodLog,
} from './commands/pod-commands.ts'
import { awaitActor, awaitRestartsInHandles, spawnActor } from './commands/spawn.ts'
import { CLUSTER_CURES, INTERNAL_CLUSTER_MEMBERS } from './guessed-members.ts'
import { createHelm, type Helm } from './helm/helm.ts'
import { RunHistory } from './history.ts'
import { applyManifests, readObjects } from './install/apply.ts'
import { AssumedWrites } from './install/assumed-writes.ts'
import { type ApplyOptions } from './install/install.ts'
import type { RealServer } from './real-connection/connection.ts'
import { findRedirect } from './real-connection/redirect.ts'
import { ClusterClock } from './time/clock.ts'
import { createClockSource } from './time/clock-source.ts'
import { type RequestOptions, type Traffic, type TrafficOperation, type TrafficOptions } from './traffic/traffic.ts'
import { startTrafficForScript } from './traffic/transport.ts'
import { createSimulatedTransports, type Transports } from './transports.ts'
import { runFor, runUntil, waitForReady } from './waits/checked-waits.ts'
import { advanceForScript } from './waits/default-limits.ts'
import { TrackedQueries } from './waits/tracked-queries.ts'
import { type LimitOptions, type WaitOptions } from './waits/waiting.ts'

/**
 * A simulated Kubernetes cluster, which `createCluster` returns. All methods are synchronous. The cluster has its own
 * clock, and simulated time advances only during calls such as `apply`, `run` and `runUntil`.
 *
 * Queries such as `get` and `deployment` take no simulated time. In a scenario or a model-based test, a query for an
 * object that never exists makes the test inconclusive, which means that it does not pass. To check that an object is
 * absent, use `exists`.
 */
export class Cluster {
  /** The cluster's options, with defaults filled in. */
  readonly options: ResolvedClusterOptions
  /** Runs kubectl commands as the cluster administrator. */
  readonly kubectl: Kubectl
  /** Runs Helm commands as the cluster administrator. See docs/reference/helm.md. */
  readonly helm: Helm = createHelm(this)
  /** Injects process, host, network and disk faults. */
  readonly faults: FaultInjector
  /** Inspects, compacts, backs up and restores etcd. */
  readonly etcd: EtcdMaintenance = new EtcdMaintenance(this)
  /** @internal */
  readonly reader: ObjectReader
  /** @internal */
  readonly clock: ClusterClock
  /** @internal */
  readonly queries: TrackedQueries<Cluster>
  /** @internal */
  readonly history: RunHistory<Cluster>
  /** @internal */
  readonly assumedWrites: AssumedWrites
  /** @internal */
  readonly transports: Transports
  /**
   * Where the cluster runs, and the names of the options that have no effect there. Undefined in a simulation.
   *
   * @internal
   */
  readonly real: { readonly server: RealServer; readonly ignored: readonly string[] } | undefined = undefined
  /**
   * The `within` and `stableFor` of the scenario that is running, which apply to `waitForReady`.
   *
   * @internal
   */
  waitDefaults: WaitOptions = {}
  private readonly actorSystem: ActorSystem

  static {
    refuseUnknownMembers(Cluster.prototype, 'cluster', { cures: CLUSTER_CURES, internal: INTERNAL_CLUSTER_MEMBERS })
  }

  /** @internal */
  constructor(system: ActorSystem, options: ResolvedClusterOptions, commands = 0) {
    this.actorSystem = system
    this.options = options
    system.hostPlanner ??= createHostPlanner(options)
    this.reader = new ObjectReader(system, options)
    this.clock = new ClusterClock(system, createClockSource(system, options, this.reader))
    this.queries = new TrackedQueries<Cluster>(this)
    registerViewSource(system, this)
    awaitRestartsInHandles(this, system)
    this.history = new RunHistory<Cluster>(this, (copy, commandCount) => new Cluster(copy, options, commandCount))
    this.assumedWrites = new AssumedWrites(this, system)
    this.transports = createSimulatedTransports(this)
    this.kubectl = createKubectl(new KubectlRunner(this, commands), this)
    this.faults = new FaultInjector(
      system,
      options,
      () => this.queries.listener,
      (call) => awaitPrecondition(this, call),
      (isDone, withinMs) => advanceForScript(this, isDone, withinMs),
    )
  }

  /** The low-level actor system that runs all components of this cluster. Most tests do not need it. */
  get system(): ActorSystem {
    findRedirect()?.checkUse(this)
    return reportRead(this.actorSystem)
  }

  /** Simulated time in milliseconds since power-on. */
  get now(): number {
    findListener(this.system)?.onClockRead?.()
    return this.system.now
  }

  /**
   * Lists what the simulator has assumed since power-on, such as that an image is healthy, and the features that it has
   * accepted without simulating them. Each assumption is listed once, and stays listed after its object is deleted. At
   * most 1,000 are kept for each feature.
   *
   * @example
   * cluster.assumptions.filter(({ category }) => category === 'unmodelled')
   */
  get assumptions(): readonly SimulatorAssumption[] {
    return listClusterAssumptions(this.system, this.options)
  }

  /**
   * Returns an independent copy of the cluster in its current state, so that you can try several things from one
   * starting point. Making a copy is cheap. Subscriptions to the original cluster do not see the copy.
   *
   * The two clusters share the current `context` objects of the XState machines that you have spawned. These objects
   * are therefore frozen.
   */
  fork(): Cluster {
    rejectExtraArguments('cluster.fork()', arguments)
    return this.history.fork()
  }

  /** Forks for a look-ahead or a report. The user has not asked for that, so mutable contexts keep working. @internal */
  forkUnfrozen(): Cluster {
    return this.history.forkUnfrozen()
  }

  /**
   * Returns an independent copy of the cluster as it was earlier. This cluster does not change.
   *
   * @param time The simulated time since power-on, such as `'12s'`, as failure reports print it. A negative value such
   *   as `'-30s'` counts back from now.
   * @throws {UsageError} When the time is in the future, or before `createCluster` returned.
   */
  rewind(time: Duration): Cluster {
    rejectExtraArguments('cluster.rewind(time)', arguments)
    return this.history.rewind(time)
  }

  /**
   * Applies manifests, as `kubectl apply` does. Namespaces and CRDs are applied first, and Helm hooks run before and
   * after the other objects. The call does not prune old objects, and does not wait for workloads to become ready. A
   * warning from the API server becomes a warning of the test. See docs/reference/inputs.md.
   *
   * @param manifests YAML text or objects. In Node.js, also one path or several, relative to the working directory:
   *   files, folders, Helm charts and kustomizations. Text is YAML if it has a line break or `: `, or starts with `{`.
   *   A list can have both paths and texts.
   * @throws {InvalidManifestError} When a path is missing or a manifest is malformed. The message gives the file, line
   *   and field. It is also thrown when `loadManifests` has rendered a chart for another namespace.
   * @throws {KubectlError} When the API server rejects an object or cannot be reached, or a hook fails.
   * @example
   * cluster.apply('k8s/', { namespace: 'shop' })
   */
  apply<V extends string = never>(manifests: ManifestsOrPaths | UntypedManifest<V>, options: ApplyOptions = {}): void {
    rejectExtraArguments('cluster.apply(manifests, options)', arguments)
    applyManifests(this, manifests, options)
  }

  /**
   * Parses manifests into the objects that `apply` would send, without applying them.
   *
   * @throws {InvalidManifestError} When a manifest is malformed.
   * @internal
   */
  read(manifests: Manifests, file = 'manifest'): readonly ManifestObject[] {
    return readObjects(this, manifests, file)
  }

  /**
   * Sets how much CPU and memory a workload uses in total, for example to test a HorizontalPodAutoscaler. The
   * workload's ready pods share that usage until you call `load` again. The cluster needs the option `metricsServer` to
   * report the usage.
   *
   * The load replaces the pods' idle usage of the resources that it names, such as the `cpu` of an image description.
   * Faults and `traffic` add to it. The usage stays within the limits of the container and of the pod.
   *
   * The load neither slows the pods down nor kills them. To overload pods, send `traffic` to an image that has a
   * `cpuPerRequest`. To exhaust their memory, inject the fault `consume-memory`.
   *
   * @param object A Deployment, StatefulSet, ReplicaSet or ReplicationController, such as `deployment/web`.
   * @param load Quantities such as `{ cpu: '2', memory: '1Gi' }`. Omit it to remove the load.
   * @throws {UsageError} For an object of another kind, and for a ReplicaSet that a Deployment has created.
   */
  load(object: ObjectReference, load: Readonly<Record<string, string>> = {}, options?: NamespaceOptions): void {
    rejectExtraArguments('cluster.load(name, load, options)', arguments)
    setLoad(this, object, load, options)
  }

  /**
   * Starts sending requests at a constant rate, and returns their counters. The requests are sent in the background
   * whenever simulated time advances. See docs/guides/networking.md.
   *
   * If an earlier `eventually` is still checking that its condition stays true, the traffic starts after that check has
   * finished.
   *
   * @param url Such as `http://web:8080/path`, or `tcp://db:5432` to only open connections.
   * @throws {UsageError} When the URL or an option is invalid, or the sender in `from` is not running.
   * @example
   * const traffic = cluster.traffic('http://web', { perSecond: 20 })
   * cluster.run('1m')
   * console.log(traffic.sent, traffic.failed, traffic.outages)
   */
  traffic<const O extends TrafficOperation>(url: string, options: TrafficOptions<O> = {}): Traffic<O['event']> {
    checkArguments('cluster.traffic(url, options)', arguments, [stringSchema, optionsObjectSchema])
    return startTrafficForScript(this, url, options)
  }

  /**
   * Sends one request, and advances simulated time until the request ends. A failed request does not throw. Its result
   * has a `failure`, which says where and why it failed. A test is inconclusive if the host is a name in the cluster that
   * never exists.
   *
   * If a random fault keeps the request from reaching any server, the request is sent again, unless you set `timeout`
   * or `within`. See docs/reference/faults.md#time-limits.
   *
   * @throws {UsageError} When the URL or an option is invalid, or the sender in `from` is not running. In the
   *   condition of `eventually`, `runUntil` or a model's state, such a sender only makes the wait continue.
   * @throws {WaitTimeoutError} When the request has not ended within the timeout `within`, because its sender has
   *   stopped running.
   * @example
   * cluster.request('http://web', { from: 'deployment/frontend' }).failure
   */
  request(url: string, options: RequestOptions & LimitOptions = {}): RequestResult {
    checkArguments('cluster.request(url, options)', arguments, [stringSchema, optionsObjectSchema])
    return this.transports.traffic.request(url, options)
  }

  /**
   * Adds a note to the record of what has happened in the cluster. The note does not affect the simulation. Reports
   * list the note, and a playground shows it as a caption.
   *
   * @param target What the note is about. By default, it is about the command or fault that directly follows it, or
   *   else about the present moment.
   * @throws {InvalidOptionsError} When the text is not a string, or the target has an unknown field.
   * @example
   * cluster.note('The scheduler chooses a node.', { change: 'bound Pod' })
   */
  note(text: string, target: NoteTarget = {}): void {
    rejectExtraArguments('cluster.note(text, target)', arguments)
    addNote(this.system, text, target)
  }

  /**
   * Advances simulated time by `duration`.
   *
   * @param duration Milliseconds, or text such as `'10m'` or `'30d'`.
   * @param options.skipIdle Set it to false to simulate every heartbeat during this call. By default, the cluster option
   *   `skipIdle` decides, and true does not override that option.
   * @throws {UsageError} When it is called inside a condition, such as the function that you pass to `runUntil`.
   * @example
   * cluster.run('12s', { skipIdle: false })
   */
  run(duration: Duration, options?: { readonly skipIdle?: boolean | undefined }): void {
    rejectExtraArguments('cluster.run(duration, options)', arguments)
    runFor(this, duration, options)
  }

  /**
   * Advances simulated time until `condition` returns true, even if it is true only for a moment. To check that a
   * condition also stays true, use a scenario's `eventually`.
   *
   * The condition is called at once, after every write to the Kubernetes API, and about every 50 ms. It is also called
   * whenever an actor that you have spawned, or an actor that the condition reads, handles an event.
   *
   * @param condition A function that returns a boolean. To use assertions that throw, wrap them in `passes`.
   * @param options.within The timeout in simulated time: milliseconds, or text such as `'90s'`. Default `'10m'`.
   * @throws {WaitTimeoutError} When the timeout expires. The message shows what the condition read, and what is holding
   *   those objects up.
   * @throws {UsageError} When the condition is async, waits, or returns neither a boolean nor undefined.
   * @example
   * cluster.runUntil((c) => c.deployment('web').available, { within: '2m' })
   */
  runUntil(condition: (cluster: Cluster) => boolean | undefined, options?: Pick<WaitOptions, 'within'>): void {
    checkArguments('cluster.runUntil(condition, options)', arguments, [callbackSchema])
    runUntil<Cluster>(this, condition, options)
  }

  /**
   * Advances simulated time until every Deployment, StatefulSet, DaemonSet, ReplicaSet and Pod is ready, and every Job
   * is complete. They must then stay ready for `stableFor`, by default at least a minute, so that a crash-looping pod
   * cannot pass. See docs/reference/queries.md#readiness.
   *
   * A suspended Job need not be complete, nor need a CronJob's Job that runs without failures. A rollout that is paused,
   * or has the strategy `OnDelete`, need not finish.
   *
   * @throws {WaitTimeoutError} When the timeout expires. The message says why each workload is not ready. This error is
   *   also thrown for a workload whose operator does not run, such as an Argo Rollout. In that case, a test is
   *   inconclusive.
   * @throws {UsageError} When the cluster has no workload.
   * @example
   * cluster.apply(manifests)
   * cluster.waitForReady({ within: '2m' })
   */
  waitForReady(options?: WaitOptions): void {
    rejectExtraArguments('cluster.waitForReady(options)', arguments)
    awaitPrecondition(this, () => waitForReady(this, options, this.waitDefaults))
  }

  /** The last revision that etcd has committed, even if etcd is down now. It is 0 before etcd has started. */
  get revision(): number {
    this.system.idle.noteTimeRead()
    return this.reader.revision
  }

  /**
   * Returns one Kubernetes object, or undefined if it does not exist. Like all queries, `get` takes no simulated time,
   * and returns what etcd last stored even while the control plane is down. A test is inconclusive if the object does
   * not exist at any time during the test.
   *
   * @param kind Any spelling that kubectl accepts, such as `pod`, `deploy` or `deployments.apps`.
   * @throws {UsageError} When the API does not serve the kind, or the name is undefined.
   * @example
   * cluster.get('pvc', 'data', { namespace: 'shop' })?.status.phase
   */
  get<R extends keyof ResourceTypes>(
    kind: R,
    name: string | NamedSummary | ApiObject,
    options?: NamespaceOptions,
  ): ObjectOfKind<R> | undefined
  /** Returns one object of a custom resource, or undefined: `cluster.get<Website>('website', 'blog')`. */
  get<T extends ApiObject = ApiObject>(
    kind: string,
    name: string | NamedSummary | ApiObject,
    options?: NamespaceOptions,
  ): T | undefined
  /**
   * Returns the object with a name such as `'pvc/data'` or `'shop/pvc/data'`, or undefined. If the name is in a
   * variable of the type `string`, pass the kind separately, as in `cluster.get('pod', name)`, so that TypeScript
   * infers the right result.
   */
  get<Name extends NameWithKind>(name: Name, options?: NamespaceOptions): ObjectOfName<Name> | undefined
  /**
   * Takes the result of a query such as `cluster.pod(name)`, and returns the current version of its Kubernetes object,
   * or undefined.
   */
  get<T extends ApiObject = ApiObject>(
    summary: NamedSummary & { readonly object?: T | undefined },
    options?: NamespaceOptions,
  ): T | undefined
  /** Returns the present version of an object, or undefined. */
  get<T extends ApiObject = ApiObject>(object: T | NameWithKind, options?: NamespaceOptions): T | undefined
  /**
   * Lists Kubernetes objects, in all namespaces unless `options` names one. A test is inconclusive if that namespace
   * never exists, or if the label selector never matches.
   *
   * @throws {UsageError} When the API does not serve the kind, or would refuse a selector.
   * @example
   * cluster.get('configmaps', { namespace: 'shop', labelSelector: 'app=web' })
   */
  get<R extends keyof ResourceTypes>(kind: R, options?: ListOptions): ObjectOfKind<R>[]
  /** Lists the objects of a custom resource: `cluster.get<Website>('websites')`. */
  get<T extends ApiObject = ApiObject>(kind: string, options?: ListOptions): T[]
  get(...args: unknown[]): unknown {
    return toWatchedResult(this.system, this.queries.get(args))
  }

  /**
   * Returns whether `get`, with the same arguments, finds an object. Use it to check that something is absent. Other
   * queries make a test inconclusive if their name or label selector never matches, but `exists` does so only if the
   * namespace never exists, or if a wait uses a name or label selector that looks like a misspelling of one that matched.
   *
   * @throws {UsageError} As `get` does.
   * @example
   * cluster.exists('secret', 'token')
   * cluster.exists('pods', { labelSelector: 'track=canary' })
   */
  exists(kind: string, name: string | NamedSummary | ApiObject, options?: NamespaceOptions): boolean
  exists(kindOrName: ObjectReference, options?: ListOptions): boolean
  exists(...args: unknown[]): boolean {
    return this.queries.exists(args)
  }

  /**
   * Returns a summary of a Deployment, with its replica counts and rollout status. If the Deployment does not exist,
   * the counts are 0 and the flags are false. A test is inconclusive if the Deployment does not exist at any time
   * during the test.
   *
   * @param name A name such as `'web'`, `'deployment/web'` or `'shop/deployment/web'`, the result of an earlier query,
   *   or a Kubernetes object. Queries such as `statefulSet` and `pod` take the same forms.
   * @throws {UsageError} When the name is malformed or of another kind.
   * @example
   * cluster.deployment('web', { namespace: 'shop' }).availableReplicas
   */
  deployment(name: ObjectReference, options?: NamespaceOptions): ReplicatedView<Deployment, typeof deploymentMachine> {
    rejectExtraArguments('cluster.deployment(name, options)', arguments)
    return queryView(this, DEPLOYMENT_VIEW, name, options)
  }
  /**
   * Returns a summary of a StatefulSet, with its replica counts and rollout status. If the StatefulSet does not exist,
   * the counts are 0 and the flags are false.
   */
  statefulSet(
    name: ObjectReference,
    options?: NamespaceOptions,
  ): ReplicatedView<StatefulSet, typeof statefulSetMachine> {
    rejectExtraArguments('cluster.statefulSet(name, options)', arguments)
    return queryView(this, STATEFUL_SET_VIEW, name, options)
  }
  /**
   * Returns a summary of a DaemonSet, with its pod counts and rollout status. If the DaemonSet does not exist, the
   * counts are 0 and the flags are false.
   */
  daemonSet(name: ObjectReference, options?: NamespaceOptions): ReplicatedView<DaemonSet, typeof daemonSetMachine> {
    rejectExtraArguments('cluster.daemonSet(name, options)', arguments)
    return queryView(this, DAEMON_SET_VIEW, name, options)
  }
  /**
   * Returns a summary of a Job, with its pod counts and its outcome. You can still read these after
   * `ttlSecondsAfterFinished` or a CronJob's history limit has deleted the Job.
   */
  job(name: ObjectReference, options?: NamespaceOptions): JobView {
    rejectExtraArguments('cluster.job(name, options)', arguments)
    return queryView(this, JOB_VIEW, name, options)
  }
  /** Returns a CronJob with its Jobs and their pods. */
  cronJob(name: ObjectReference, options?: NamespaceOptions): CronJobView {
    rejectExtraArguments('cluster.cronJob(name, options)', arguments)
    return queryView(this, CRON_JOB_VIEW, name, options)
  }
  /** Returns a Pod with its readiness, status, node, IP address and restart count. */
  pod(name: ObjectReference, options?: NamespaceOptions): PodView {
    rejectExtraArguments('cluster.pod(name, options)', arguments)
    return queryView(this, POD_VIEW, name, options)
  }
  /**
   * Lists the summaries of pods, including finished and terminating ones, sorted by namespace and name. A test is
   * inconclusive if the namespace never exists, or the label selector never matches.
   *
   * @param options.namespace Default: all namespaces.
   * @throws {UsageError} When a selector is invalid.
   * @example
   * cluster.pods({ labelSelector: 'app=web' }).every((pod) => pod.restarts === 0)
   */
  pods(options?: ListOptions): ListedPodView[] {
    rejectExtraArguments('cluster.pods(options)', arguments)
    return listPodViews(this, options)
  }
  /** Returns a Node with its readiness, zone, taints and pods. */
  node(name: ObjectReference, options?: NamespaceOptions): NodeView {
    rejectExtraArguments('cluster.node(name, options)', arguments)
    return queryView(this, NODE_VIEW, name, options)
  }
  /**
   * Lists the summaries of the worker nodes, sorted by name. A test is inconclusive if the label selector never
   * matches.
   *
   * @throws {UsageError} When a selector is invalid, or selects only control plane nodes by their labels or name.
   */
  nodes(options?: ListOptions): ListedNodeView[] {
    rejectExtraArguments('cluster.nodes(options)', arguments)
    return listNodeViews(this, options)
  }
  /** Returns a Service with its address, its ready endpoints and the pods that it selects. */
  service(name: ObjectReference, options?: NamespaceOptions): ServiceView {
    rejectExtraArguments('cluster.service(name, options)', arguments)
    return queryView(this, SERVICE_VIEW, name, options)
  }
  /**
   * Returns a Helm release with its status, revision, readiness and pods. A test is inconclusive if it never exists.
   *
   * @example
   * cluster.runUntil((c) => c.release('shop').ready)
   */
  release(name: string, options?: NamespaceOptions): ReleaseView {
    rejectExtraArguments('cluster.release(name, options)', arguments)
    return createReleaseView(this, name, options)
  }
  /**
   * Returns whether all workloads are ready right now. It uses the same definition of ready as `waitForReady`, but does
   * not wait.
   *
   * @param options.namespace Default: all namespaces. A test is inconclusive if the namespace never exists.
   * @example
   * cluster.runUntil((c) => c.workloads({ namespace: 'shop' }).ready)
   */
  workloads(options?: Pick<ListOptions, 'namespace'>): WorkloadsView {
    rejectExtraArguments('cluster.workloads(options)', arguments)
    return createWorkloadsView(this, options)
  }

  /**
   * Lists Events, least recently updated first, in all namespaces unless the name or `options` gives one.
   *
   * @param name The object that the Events are about, such as `pod/web-0`. A test is inconclusive if it never exists.
   * @param options Its selectors apply to the Events, and not to their object.
   * @throws {UsageError} When the name is undefined or has no known kind, or the API server would refuse a selector.
   * @example
   * cluster.events('deployment/web')
   * cluster.events({ fieldSelector: 'type=Warning' })
   */
  events(name: ObjectReference, options?: ListOptions): readonly Event[]
  events(options?: ListOptions): readonly Event[]
  events(...args: unknown[]): readonly Event[] {
    return toQueryResult(this.queries.listEvents(args))
  }

  /**
   * Runs a command in a container's simulated shell, as `kubectl exec` does. A non-zero exit code is not an error.
   *
   * @param pod A pod's name, or a workload such as `deployment/web` for one of its pods.
   * @param command The command and its arguments as a list, or a shell script as text.
   * @throws {KubectlError} When the container is not running or cannot be reached.
   * @throws {UsageError} When the command uses an executable or a shell feature that is not simulated.
   */
  exec(pod: ObjectReference, command: string | readonly string[], options: ContainerOptions = {}): ExecResult {
    rejectExtraArguments('cluster.exec(pod, command, options)', arguments)
    return execInPod(this, pod, command, options)
  }

  /**
   * Returns a container's output, as `kubectl logs` does.
   *
   * @param pod A pod's name, or a workload such as `job/migrate` for one of its pods.
   * @throws {KubectlError} When the container has not started or cannot be reached.
   */
  logs(pod: ObjectReference, options: LogOptions = {}): string {
    rejectExtraArguments('cluster.logs(pod, options)', arguments)
    return readPodLog(this, pod, options)
  }

  /**
   * Returns handles to the running XState actors that implement the cluster's components. The handle of the scheduler
   * or of a controller always refers to the current leader, unless you select by `host`.
   *
   * @param filter The name of a component, such as `'kubelet'` for all kubelets, or `{ machine, host }`. Default: all
   *   actors.
   * @throws {UsageError} When the component, the host or the machine's id is unknown.
   * @example
   * cluster.actors({ machine: kubeletMachine }).map((kubelet) => kubelet.getSnapshot().value)
   */
  actors<M extends AnyStateMachine = AnyStateMachine>(
    filter: ComponentName | WithHostReference<ActorFilter<M>> = {},
  ): ActorHandle<M>[] {
    rejectExtraArguments('cluster.actors(filter)', arguments)
    const selection = typeof filter === 'string' ? filter : withHostName<ActorFilter<M>>(filter, this, 'cluster.actors')
    return awaitPrecondition(this, () => listActors(this.system, selection))
  }

  /**
   * Returns a handle to the XState actor that does a component's work, so that you can read or subscribe to its state.
   * While the component is down or is not the leader, the handle's snapshot has the status `'stopped'`. The handle
   * works again once the component restarts.
   *
   * A name without a node, such as `'scheduler'`, selects the leader or the only instance. If the leader changes, the
   * handle of the scheduler or of a controller moves to the new leader. The handle of etcd or of the controller manager
   * stays with the instance that was leading when you called `actor`.
   *
   * A controller's own actor only queues work. Each object is reconciled by a separate actor, such as
   * `cluster.deployment('web').actor`.
   *
   * @param name Such as `'scheduler'`, `'kubelet/node-1'`, the id of a spawned machine, or the address of any actor.
   * @throws {UsageError} When the name is unknown, or has several instances and no single leader. The message lists the
   *   choices.
   * @example
   * cluster.actor('scheduler').subscribe((snapshot) => console.log(snapshot.value))
   */
  actor<M extends AnyStateMachine = AnyStateMachine>(name: ComponentName): ActorHandle<M> {
    rejectExtraArguments('cluster.actor(name)', arguments)
    return awaitActor<M>(this, name)
  }

  /**
   * Starts your own XState machine as a process in the simulated cluster, and returns a handle to it. The machine's id
   * becomes its name in faults and diagrams. Its delays run in simulated time.
   *
   * The machine's promise, callback and observable actors do not run their real code. Say what each of them does in the
   * option `stubs`.
   *
   * If the process crashes, the machine starts again from its input one second later. It also starts again whenever its
   * host boots, unless it has reached a final state or you have called `stop()` on the handle. Random faults target the
   * process, unless you set `standIn`.
   *
   * @throws {UnsupportedActorError} When an actor has no logic, or a stub names no actor or does not fit it.
   * @throws {UsageError} When the host is unknown or powered off, or the id is the name of a built-in component.
   * @example
   * cluster.spawn(machine, { stubs: { fetchUser: { after: '200ms', output: (input) => ({ name: 'a' }) } } })
   */
  spawn<M extends AnyActorLogic>(
    machine: M,
    ...[options = {}]: undefined extends InputFrom<M>
      ? [options?: WithHostReference<SpawnOptions<M>>]
      : [options: WithHostReference<SpawnOptions<M>> & { readonly input: unknown }]
  ): ActorHandle<M> {
    rejectExtraArguments('cluster.spawn(machine, options)', arguments)
    const spawnOptions = withHostName<SpawnOptions<M>>(options as WithHostReference<SpawnOptions<M>>, this, 'spawn')
    return awaitPrecondition(this, () => spawnActor(this.system, machine, spawnOptions))
  }

  /**
   * An observable that synchronously emits a record for every event that any actor handles from now on. When the
   * simulator skips idle time, it emits one record with the event `{ type: 'time.skipped', toMs }`.
   */
  get trace$(): Observable<TraceRecord> {
    return trace$(this.system)
  }

  /**
   * An RxJS scheduler that runs time-based operators in simulated time. Its `now()` returns `cluster.now`, and its
   * timers fire while the cluster's time advances. A copy of the cluster from `fork()` does not inherit these timers.
   *
   * You need this scheduler only in a plain test. In scenarios, in models and in a pipe on `watch$`, RxJS already uses
   * simulated time.
   *
   * @example
   * interval(5_000, cluster.rxjsScheduler)
   */
  get rxjsScheduler(): SchedulerLike {
    return createRxjsScheduler(this.system)
  }

  /**
   * Watches the objects that `get` would return for the same arguments. The observable emits `ADDED` for each existing
   * object, and then an event for every change that etcd stores. An object that begins to match the selectors is
   * `ADDED`, and an object that stops matching is `DELETED`. Faults do not affect this watch.
   *
   * @throws {UsageError} As `get` does.
   * @example
   * cluster.watch$('pods', { labelSelector: 'app=web' })
   */
  watch$<R extends keyof ResourceTypes>(
    kind: R,
    name: string | NamedSummary | ApiObject,
    options?: NamespaceOptions,
  ): Observable<WatchEvent<ObjectOfKind<R>>>
  watch$<T extends ApiObject = ApiObject>(
    kind: string,
    name: string | NamedSummary | ApiObject,
    options?: NamespaceOptions,
  ): Observable<WatchEvent<T>>
  watch$<Name extends NameWithKind>(name: Name, options?: NamespaceOptions): Observable<WatchEvent<ObjectOfName<Name>>>
  watch$<R extends keyof ResourceTypes>(kind: R, options?: ListOptions): Observable<WatchEvent<ObjectOfKind<R>>>
  watch$<T extends ApiObject = ApiObject>(kindOrName: ObjectReference, options?: ListOptions): Observable<WatchEvent<T>>
  watch$(...args: unknown[]): Observable<WatchEvent> {
    return this.queries.watch(args)
  }

  /**
   * Reads the state of a simulated system outside Kubernetes, which you made with `defineExternalSystem`. The result's
   * `state` is a copy of the current state, and is available even while that system is down.
   *
   * @throws {UsageError} When the system is not in the option `externalSystems`.
   */
  external<State>(external: ExternalSystem<State, unknown>): { readonly state: State } {
    rejectExtraArguments('cluster.external(system)', arguments)
    return createExternalView(this.system, this.options, external)
  }

  /** The names of the zones that the cluster's nodes are spread over. */
  get zones(): readonly string[] {
    return listZones(this.options)
  }
  /** The instances, load balancers and routes of the cloud. The lists are empty without the `cloud` option. */
  get cloud(): CloudView {
    return createCloudView(this)
  }
  /**
   * Starts a new worker or control plane and returns its name, without waiting for its Node to become Ready.
   *
   * @throws {UsageError} When the role, pool or zone is unknown, control plane nodes cannot be added to this cluster,
   *   or etcd still refuses the new member after two minutes.
   */
  addNode(options: AddNodeOptions = {}): string {
    rejectExtraArguments('cluster.addNode(options)', arguments)
    return addNode(this, options)
  }
  /**
   * Drains a worker or control plane, removes its etcd member and its host, and deletes its Node.
   *
   * @throws {KubectlError} When the drain times out. The node then stays, cordoned.
   * @throws {UsageError} When control plane nodes cannot be removed from this cluster, or etcd refuses to remove the
   *   node's member.
   */
  removeNode(node: ObjectReference, options: RemoveNodeOptions = {}): void {
    rejectExtraArguments('cluster.removeNode(node, options)', arguments)
    removeNode(this, node, options)
  }
  /**
   * Adds nodes to a pool, or removes its newest nodes, until the pool has `size` nodes. Returns the names of all nodes
   * that the pool then has. A pool's `minSize` and `maxSize` limit only the cluster autoscaler, so `size` may lie
   * outside them.
   */
  scaleNodePool(pool: string, size: number, limit: LimitOptions = {}): readonly string[] {
    checkArguments('cluster.scaleNodePool(pool, size, options)', arguments, [stringSchema])
    return resizeNodePool(this, pool, size, limit)
  }

  /**
   * Returns kube-proxy's current rules on a node, in the format of `iptables-save`, `ipvsadm -Ln` or `nft list table`.
   *
   * @throws {UsageError} When the node does not exist, is powered off or has not started kube-proxy.
   */
  proxyRules(node: ObjectReference): string {
    rejectExtraArguments('cluster.proxyRules(node)', arguments)
    return awaitPrecondition(this, () => formatNodeProxyRules(this, node))
  }

  /**
   * Explains where the scheduler would place a pod now, with each plugin's result for each node. A bound pod is treated
   * as if it had to be scheduled again.
   *
   * @param pod A pod, such as `'web-1'` or `'shop/pod/web-1'`.
   * @throws {UsageError} When the pod does not exist.
   */
  explainScheduling(pod: ObjectReference, options?: NamespaceOptions): SchedulingExplanation {
    rejectExtraArguments('cluster.explainScheduling(pod, options)', arguments)
    return explainPodScheduling(this, pod, options)
  }

  /**
   * Explains in at most twelve lines what is holding an object up, such as why a Deployment is not available. If
   * nothing is holding it up, the result explains how the object reached its state. Print the result with
   * `formatExplanation`.
   *
   * The first call replays the whole simulation on a copy of the cluster, so it takes somewhat longer than the
   * simulation did.
   *
   * @param target An object, such as `'deployment/web'` or `'node-1'`, a component such as `'scheduler'`, or the
   *   address of an actor.
   * @throws {UsageError} When the object has never existed. The message suggests a similar name.
   * @example
   * console.log(formatExplanation(cluster.why('deployment/web')))
   */
  why(target: ObjectReference, options?: NamespaceOptions): Explanation {
    rejectExtraArguments('cluster.why(name, options)', arguments)
    return this.history.explain(target, options)
  }

  /** Edits the static pod manifests in each node's /etc/kubernetes/manifests. */
  get staticPods(): StaticPodManifests {
    return new StaticPodManifests(this.system, this.reader.profile, (call) => awaitPrecondition(this, call))
  }

  /**
   * Searches the logs that the cluster has collected from all containers, oldest line first. This needs the cluster
   * option `logging`. A line arrives about a second after it is written, and is kept after its pod is deleted. A test
   * is inconclusive if a pod, node or namespace that you name without wildcards never exists.
   *
   * @throws {UsageError} When the option `logging` is off, or the store is down.
   * @example
   * cluster.searchLogs({ pod: 'web-*', contains: 'error', since: '10m' })
   */
  searchLogs(query?: LogQuery): readonly LogEntry[]
  searchLogs(...args: unknown[]): readonly LogEntry[] {
    return awaitPrecondition(this, () => this.queries.searchLogs(args))
  }

  /**
   * The options and all operations since the cluster was created, from which this run can be replayed.
   *
   * @internal
   */
  get recording(): Recording<ResolvedClusterOptions> {
    return this.history.recording
  }
}

/** @internal */
export const isClusterInstance = (value: unknown): value is Cluster => value instanceof Cluster
