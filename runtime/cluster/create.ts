/**
 * Creates and boots simulated clusters. `createCluster({ nodes: 3, manifests: 'k8s/' })` takes three steps:
 *
 * 1. `powerOn` builds the actor system and starts the hosts `cp-1` and `node-1` to `node-3`.
 * 2. `awaitBoot` advances simulated time until the nodes can take pods.
 * 3. `setUpCluster` applies the manifests.
 *
 * The first two steps give the same result for the same options, so `forkSharedBoot` keeps the booted cluster and
 * hands out copies of it.
 */

import * as v from 'valibot'
import type { AnyStateMachine } from 'xstate'
import { DEFAULT_SEED } from '#actor-model/base/random'
import { describeActor } from '#actor-model/contract'
import { checkArguments } from '#actor-model/options/arguments'
import { formatElapsedTime } from '#actor-model/options/duration'
import { callbackSchema, expecting, openObject } from '#actor-model/options/schema'
import { withCustomResources } from '#api/schema/custom-resource'
import { type ApiProfile, findResourceByName } from '#api/schema/schema'
import { resolveFeatures } from '#api/versions/features'
import { getApiProfile } from '#api/versions/profile'
import { MemoCache } from '#base/collections/memoize'
import { INGRESS_CONTROLLER_NAME, INGRESS_NAMESPACE } from '#machines/addons/ingress/manifests'
import { isSystemWorkload } from '#machines/addons/kubeadm/manifests'
import { machineCatalog, builtInMachines as machines } from '#machines/catalogue'
import { createCloudApiMachine } from '#machines/cloud/provider/cloud-api'
import { respondToRequestAfterException } from '#machines/control-plane/kube-apiserver/handlers/recovery'
import { notifyOfRepeatedWrites } from '#machines/control-plane/kube-apiserver/storage/write-listeners'
import { createWebhookCallMachine } from '#machines/control-plane/kube-apiserver/webhooks/call'
import { NOT_READY_TAINT_KEY } from '#machines/control-plane/kube-controller-manager/controllers/node-lifecycle/taints'
import { toExternalSystemAddress, toExternalSystemId } from '#protocol/external-system'
import { hostActor } from '#protocol/host'
import { CONTROL_PLANE_SYSTEM_ID } from '#protocol/kubectl'
import { requireProgram } from '#protocol/program-registry'
import { ActorSystem, type ActorSystemOptions } from '#runtime/actor-system/actor-system'
import { offerScriptClock } from '#runtime/actor-system/drivers/rxjs-scheduler'
import { createCompiledLogic, createInterpretedLogic, type MachineLogic } from '#runtime/actor-system/engines/logic'
import { StepCache } from '#runtime/actor-system/engines/step-cache'
import { addSimulatedGlobals, createMachineLogic } from '#runtime/actor-system/engines/xstate/logic'
import { Emitter } from '#runtime/actor-system/observation/observers'
import type { TraceSink } from '#runtime/actor-system/observation/trace'
import { replayRecording } from '#runtime/actor-system/replay/record'
import type { NamespaceOptions, ObjectReference } from '#runtime/cluster-state/names/object-name'
import {
  type ClusterOptions,
  InvalidOptionsError,
  type ResolvedClusterOptions,
  toSystemTimes,
} from '#runtime/cluster-state/options/options'
import { toOptionsKey } from '#runtime/cluster-state/options/options-key'
import {
  type PodSchedulingAttempt,
  parsePodName,
  SchedulingAttemptRecorder,
} from '#runtime/cluster-state/queries/explain-scheduling'
import { isReady } from '#runtime/cluster-state/queries/views'
import { isControlPlaneHost } from '#runtime/cluster-state/topology/control-planes'
import { listClusterControllers } from '#runtime/cluster-state/topology/controllers'
import { getNodesFromClusterDump, toEtcdRestoreEntries } from '#runtime/cluster-state/topology/dump'
import { createProcessInputFactories } from '#runtime/cluster-state/topology/processes'
import { restoreEtcdEntries } from '#runtime/cluster-state/topology/restore'
import {
  getControlPlaneEndpoint,
  type HostBootPlan,
  listFakeNodeNames,
  listWorkerHosts,
  planClusterHosts,
} from '#runtime/cluster-state/topology/topology'
import { emitInspectionEvents, type InspectionObserver } from '#runtime/inspection/recording/xstate-events'
import { Cluster } from './cluster.ts'
import { noteConfiguredWarnings } from './config/warnings.ts'
import { resolveWithAddOns } from './install/add-ons.ts'
import { setUpCluster } from './install/set-up.ts'
import { findRedirect, simulationStarts } from './real-connection/redirect.ts'
import { assertKnownImplementations } from './statecharts/machine-variant.ts'
import { WaitTimeoutError } from './waits/checked-waits.ts'
import { describeBlockers } from './waits/readiness.ts'

/** How long a cluster may take from power-on until all its nodes are ready. */
const READY_TIMEOUT_MS = 300_000
/** Extra start-up time per node, because large clusters create their nodes one after another. */
const READY_TIMEOUT_PER_NODE_MS = 100
const INGRESS_TIMEOUT_MS = 10_000
/** The node lifecycle controller removes a NoExecute taint in its next pass, and it makes one every five seconds. */
const UNTAINT_TIMEOUT_MS = 10_000

/** The latest boots, by their options apart from the seed. Large clusters would hold too much memory to be kept. */
export const bootedClusters = new MemoCache<string, Cluster | undefined>(8)
const MAX_SHARED_NODES = 100

/** For the public functions that take a cluster. */
export const clusterSchema = v.instance(Cluster, expecting('a cluster'))

const inspectOptionSchema = v.optional(
  openObject({ inspect: v.optional(v.union([callbackSchema, openObject()], expecting('a function or an observer'))) }),
)

/**
 * Creates a simulated cluster and boots it. The call returns once all nodes are Ready, the option `namespace` has been
 * created, and the option `manifests` has been applied. It does not wait for your workloads, so call `waitForReady()`
 * next.
 *
 * The option `seed` takes effect only after the boot. Later calls with the same options are therefore faster, because
 * they copy the cluster that has already booted, unless your own code takes part in the boot.
 *
 * @param options By default, the cluster has one control plane and three worker nodes.
 * @param sink Receives a record of every event that an actor handles, including the events of the boot.
 * @param beforeBoot Called with the actor system before any host is added.
 * @throws {InvalidOptionsError} When an option is unknown or invalid.
 * @throws {WaitTimeoutError} When the nodes do not become Ready.
 * @throws {InvalidManifestError} When a path in the option `manifests` is missing, or a manifest is malformed.
 * @throws {UsageError} With the option `provided`, when the manifests need an object or a key that nothing has.
 * @throws {KubectlError} When the API server rejects an object of the option `manifests`.
 * @example
 * const cluster = createCluster({ nodes: 3, manifests: 'k8s/' })
 * cluster.waitForReady()
 */
export function createCluster(
  options: ClusterOptions & { readonly inspect?: InspectionObserver } = {},
  sink?: TraceSink,
  beforeBoot?: (system: ActorSystem) => void,
): Cluster {
  checkArguments('createCluster(options, sink, beforeBoot)', arguments, [
    inspectOptionSchema,
    v.optional(callbackSchema),
    v.optional(callbackSchema),
  ])
  const { inspect, ...clusterOptions } = options
  const cluster = bootCluster(clusterOptions, { inspect, sink, beforeBoot })
  noteConfiguredWarnings(cluster, options)
  setUpCluster(cluster, clusterOptions)
  return cluster
}

interface BootObservers {
  readonly inspect?: InspectionObserver | undefined
  readonly sink?: TraceSink | undefined
  readonly beforeBoot?: ((system: ActorSystem) => void) | undefined
}

/**
 * Like `createCluster`, but only validates `namespace` and `manifests`. A scenario carries them out in its run, where the
 * monitors see them and a failure gets a verdict. A replay has them among its operations.
 *
 * @internal
 */
export function bootCluster(options: ClusterOptions, { inspect, sink, beforeBoot }: BootObservers = {}): Cluster {
  const resolved = resolveWithAddOns(options)
  const redirect = findRedirect()
  if (redirect !== undefined) return redirect.createCluster(options) as Cluster
  simulationStarts.emit()
  for (const { program } of resolved.images) if (program !== undefined) requireProgram(program)
  const boot = (): Cluster => {
    const cluster = powerOn(resolved, sink, beforeBoot)
    if (resolved.ready) awaitBoot(cluster)
    return cluster
  }
  const isObserved = sink !== undefined || beforeBoot !== undefined
  const cluster = isObserved || !mayShareBoot(resolved) ? boot() : forkSharedBoot(resolved, boot)
  cluster.system.reseed(resolved.seed)
  cluster.history.start()
  if (inspect !== undefined) emitInspectionEvents(cluster.system, inspect)
  offerScriptClock(cluster.system)
  createdClusters.emit(cluster)
  return cluster
}

/**
 * Each result of `createCluster`, so that the inspector can trace what a model's `setup` does with it.
 *
 * @internal
 */
export const createdClusters = new Emitter<[Cluster]>()

/** Builds the actor system and starts its hosts. No simulated time passes. */
function powerOn(
  options: ResolvedClusterOptions,
  sink?: TraceSink,
  beforeBoot?: (system: ActorSystem) => void,
): Cluster {
  const { strict, skipIdle } = options
  const features = resolveFeatures(options)
  const profile: ApiProfile = withCustomResources(getApiProfile(features), options.resources)
  const system = new ActorSystem(buildMachineRegistry(options), {
    // Every seed boots alike, so that the boot can be shared. `bootCluster` sets the user's seed afterwards.
    seed: options.ready ? DEFAULT_SEED : options.seed,
    ...toSystemTimes(options),
    healthCheckMsByRole: CONNECTION_HEALTH_CHECKS,
    backoffRoles: ['kube-apiserver', 'load-balancer'],
    recover: respondToRequestAfterException,
    strict,
    skipIdle,
    environment: features,
    systemIds: new Map<string, string>([
      [CONTROL_PLANE_SYSTEM_ID, getControlPlaneEndpoint(options)],
      ...options.externalSystems.map(({ name }) => [toExternalSystemId(name), toExternalSystemAddress(name)] as const),
    ]),
    movesBetweenHosts: (address, machineId) => movesBetweenHosts(options, address, machineId),
    ...(options.controlPlanes > 1 && { isElectionHost: isControlPlaneHost }),
  })
  if (sink !== undefined) system.observers.trace.subscribe(sink)
  beforeBoot?.(system)
  const planHosts = () => planClusterHosts(options, createProcessInputFactories(options, system.now))
  const addHost = ({ name, input }: HostBootPlan) =>
    system.addHost(name, describeActor(hostActor.at(name), 'host', input))
  const hosts = planHosts()
  for (const host of hosts) addHost(host)
  const dumpedNodes = getNodesFromClusterDump(options.objects)
  for (const { name } of hosts) if (!dumpedNodes.has(name)) system.boot(name)
  // Nodes from a dump boot only after its objects have been restored, so they are planned again for that time.
  if (dumpedNodes.size > 0) {
    restoreEtcdEntries(system, toEtcdRestoreEntries(options.objects, profile, options.epoch))
    for (const host of planHosts()) if (dumpedNodes.has(host.name)) addHost(host)
  }
  for (const name of dumpedNodes.keys()) system.boot(name)
  return new Cluster(system, options)
}

/** etcd clients use gRPC keepalive (30 s interval, 10 s timeout). The kubelet's local CRI socket has none. */
const CONNECTION_HEALTH_CHECKS: ActorSystemOptions['healthCheckMsByRole'] = {
  etcd: 40_000,
  containerd: null,
  'cri-o': null,
  docker: null,
}

const ELECTED_COMPONENTS = ['kube-scheduler', 'kube-controller-manager', 'cloud-controller-manager']

/**
 * The scheduler and the controllers run on whichever control plane host holds their Lease. A pod's worker runs on the
 * node that the scheduler has chosen for the latest pod of that name.
 */
function movesBetweenHosts(options: ResolvedClusterOptions, address: string, machineId: string): boolean {
  if (machineId === 'pod-worker') return true
  const component = machineCatalog.find(({ machine }) => machine.id === machineId)?.component
  const isOwnController = options.controllers.some((each) => each.machines.some(({ id }) => id === machineId))
  const isElected = isOwnController || ELECTED_COMPONENTS.includes(component ?? '')
  const [, host = ''] = address.split('/')
  return isElected && isControlPlaneHost(host)
}

const listNodeNames = (options: ResolvedClusterOptions): readonly string[] => [
  ...listWorkerHosts(options),
  ...listFakeNodeNames(options),
]

/** Advances simulated time until the cluster can take pods, and then applies the option `objects` unless it was restored. */
function awaitBoot(cluster: Cluster): void {
  const { systemPods, objects, apiOnly } = cluster.options
  const nodes = listNodeNames(cluster.options)
  const within = READY_TIMEOUT_MS + READY_TIMEOUT_PER_NODE_MS * nodes.length
  try {
    cluster.runUntil(createNodesReadyCondition(cluster, nodes), { within })
  } catch (error) {
    if (!(error instanceof WaitTimeoutError)) throw error
    // The error of `runUntil` quotes the condition, which is not the user's code here.
    const details = describeUnreadyNodes(cluster, nodes)
    throw new WaitTimeoutError(`the cluster did not boot within ${formatElapsedTime(within)}`, cluster, { details })
  }
  if (cluster.options.ingress) waitForIngress(cluster)
  if (systemPods) waitForSystemPods(cluster)
  waitForUntaintedNodes(cluster, nodes)
  if (nodes.length === 0) waitForApiServer(cluster)
  if (nodes.length === 0 && !apiOnly) waitForServiceAccount(cluster)
  // Objects that include Nodes are the dump of a real cluster, which `powerOn` has already restored into etcd.
  if (objects.length > 0 && getNodesFromClusterDump(objects).size === 0) cluster.apply(objects)
}

function describeUnreadyNodes(cluster: Cluster, names: readonly string[]): string[] {
  const unready = names.filter((name) => !createNodesReadyCondition(cluster, [name])())
  const registered = unready.flatMap((name) => cluster.node(name).object ?? [])
  const missingCount = unready.length - registered.length
  return [
    `${unready.length} of ${names.length} nodes are not ready, starting with ${unready[0]}; ${missingCount} have not registered.`,
    ...describeBlockers(cluster, registered),
    'To inspect the boot, create the cluster with `ready: false`.',
  ]
}

/**
 * Returns a condition that is true once each node has been seen Ready. It resumes at the first unready node, because
 * checking all nodes on every call would dominate start-up time.
 */
export function createNodesReadyCondition(cluster: Cluster, nodes: readonly string[]): () => boolean {
  let readyCount = 0
  const dumpedNodes = getNodesFromClusterDump(cluster.options.objects)
  const isUsable = (name: string): boolean => {
    // A restored Node is Ready before any component runs. Its Lease is not restored, so that shows a live kubelet.
    if (dumpedNodes.has(name) && cluster.get('leases', name, { namespace: 'kube-node-lease' }) === undefined)
      return false
    const { ready, object } = cluster.node(name)
    return ready && (cluster.options.cloud === undefined || object?.spec?.providerID !== undefined)
  }
  return () => {
    if (cluster.revision === 0) return false
    while (readyCount < nodes.length && isUsable(nodes[readyCount] as string)) readyCount++
    return readyCount === nodes.length
  }
}

/**
 * A Ready node takes no pods until the node lifecycle controller has removed its `not-ready` taint. A taint that stays,
 * for example because the option `machines` replaces that controller, is left for the user to inspect.
 */
function waitForUntaintedNodes(cluster: Cluster, nodes: readonly string[]): void {
  const hasStaleTaint = (name: string): boolean => {
    const { ready, taints } = cluster.node(name)
    return ready && taints.some(({ key }) => key === NOT_READY_TAINT_KEY)
  }
  let untaintedCount = 0
  const areAllUntainted = (): boolean => {
    while (untaintedCount < nodes.length && !hasStaleTaint(nodes[untaintedCount] as string)) untaintedCount++
    return untaintedCount === nodes.length
  }
  cluster.clock.advance(areAllUntainted, { withinMs: UNTAINT_TIMEOUT_MS + READY_TIMEOUT_PER_NODE_MS * nodes.length })
}

/** Whether CoreDNS is available, and every node and system pod is ready. */
const areSystemPodsReady = (cluster: Cluster): boolean =>
  cluster.deployment('coredns', { namespace: 'kube-system' }).available &&
  cluster.get('pods', { namespace: 'kube-system' }).filter(isSystemWorkload).every(isReady) &&
  cluster.get('nodes').every(isReady)

/** A system pod that cannot start, for example on a node that is too small, is left for the user to inspect. */
function waitForSystemPods(cluster: Cluster): void {
  cluster.clock.advance(() => areSystemPodsReady(cluster), { withinMs: READY_TIMEOUT_MS, every: 500 })
  // kube-proxy needs up to its minimum sync period to program the DNS endpoints.
  cluster.run(1_000)
}

/** The controller is installed once the nodes are ready. Pods that cannot start are left for the user to inspect. */
function waitForIngress(cluster: Cluster): void {
  const isAvailable = () => cluster.deployment(INGRESS_CONTROLLER_NAME, { namespace: INGRESS_NAMESPACE }).available
  cluster.clock.advance(isAvailable, { withinMs: INGRESS_TIMEOUT_MS, every: 500 })
}

/** Waits until the API server responds. */
export function waitForApiServer(cluster: Cluster): void {
  const command = 'get namespace default'
  cluster.clock.advance(() => cluster.kubectl.attempt(command).exitCode === 0, {
    withinMs: READY_TIMEOUT_MS,
    every: 500,
  })
}

/** Pods are refused until the default ServiceAccount exists. In a cluster with nodes, the nodes take longer anyway. */
function waitForServiceAccount(cluster: Cluster): void {
  const exists = () => cluster.exists('serviceaccounts', 'default', { namespace: 'default' })
  cluster.clock.advance(exists, { withinMs: READY_TIMEOUT_MS, every: 500 })
}

/** The user's functions may read variables that have changed, so a boot in which they could run is not shared. */
const mayShareBoot = (options: ResolvedClusterOptions): boolean =>
  options.ready &&
  listNodeNames(options).length <= MAX_SHARED_NODES &&
  typeof options.cloud !== 'object' &&
  [options.objects, options.machines, options.schedulerPlugins, options.permitPlugins].every(
    ({ length }) => length === 0,
  )

const haveControllersSeenObjects = ({ options, reader }: Cluster): boolean =>
  options.controllers
    .flatMap(({ descriptor }) => descriptor.caches)
    .some(({ resource }) => findResourceByName(reader.profile, resource) && reader.list(resource).length > 0)

/**
 * Returns a copy of the cluster that has booted with these options, and boots that cluster on the first call. If the
 * user's controllers may have reconciled an object during the boot, the cache holds undefined and each call boots anew.
 */
function forkSharedBoot(options: ResolvedClusterOptions, boot: () => Cluster): Cluster {
  let own: Cluster | undefined
  const shared = bootedClusters.getOrCompute(toOptionsKey({ ...options, seed: DEFAULT_SEED }), () => {
    own = boot()
    return haveControllersSeenObjects(own) ? undefined : own
  })
  if (shared === undefined) return own ?? boot()
  const copy = new Cluster(shared.system.fork(), options, shared.kubectl.runner.commandCount)
  copy.clock.continueFrom(shared.clock)
  if (options.images.every(({ program }) => program === undefined)) shareSteps(copy, shared)
  return copy
}

/** Only the latest boot and seed keep their steps, which bounds the memory. */
let latest: { readonly boot: Cluster; readonly seed: number; readonly cache: StepCache } | undefined
/** Tests share their installation, and paths their first events. Few runs pass along any one branch. */
const MAX_BRANCH_STEPS = 3_000

/** Lets a copy reuse the steps that earlier copies of the same boot have computed with the same seed. */
function shareSteps({ system, options }: Cluster, boot: Cluster): void {
  const { seed } = options
  if (latest?.boot !== boot || latest.seed !== seed || latest.cache.isClosed) {
    latest?.cache.close()
    latest = { boot, seed, cache: createStepCache(options, 'tests') }
    // A search uses most of its seeds only once.
    if (seed !== DEFAULT_SEED) return
  }
  system.useStepCache(latest.cache)
}

/**
 * Creates a cache for the steps of built-in machines. The user's machines and scheduler plugins always run, because they
 * may read variables that have changed.
 *
 * @param users The runs of a `search` share only the steps of its run without faults, because no two have the same faults.
 * @internal
 */
export const createStepCache = ({ schedulerPlugins }: ResolvedClusterOptions, users: 'tests' | 'search'): StepCache =>
  new StepCache({
    isCacheable: ({ machine }) => schedulerPlugins.length === 0 && BUILT_IN_MACHINES.has(machine),
    spansTests: users === 'tests',
    maxBranchSteps: users === 'tests' ? MAX_BRANCH_STEPS : 0,
    // Each test has its own list of the Secret values to redact, so it must learn of those that it did not compute.
    onReuse: ({ effects }) => notifyOfRepeatedWrites(effects),
  })

const logicCaches = {
  compiled: new WeakMap<AnyStateMachine, MachineLogic>(),
  xstate: new WeakMap<AnyStateMachine, MachineLogic>(),
}

/**
 * Maps each machine id to its logic. A user's machine replaces a built-in one with the same id.
 */
export function buildMachineRegistry(options: ResolvedClusterOptions): ReadonlyMap<string, MachineLogic> {
  const { machines: userMachines, permitPlugins } = options
  for (const machine of userMachines) assertKnownImplementations(machine)
  const externalNames = options.externalSystems.map(({ name }) => name)
  const withUserCode = [
    ...options.controllers.flatMap(({ bindExternalSystems }) => bindExternalSystems?.(externalNames) ?? []),
    ...options.externalSystems.map(({ machine }) => machine),
    ...(typeof options.cloud === 'object' ? [createCloudApiMachine(options.cloud)] : []),
    ...(options.webhooks === undefined ? [] : [createWebhookCallMachine(options.webhooks)]),
    ...permitPlugins,
    ...userMachines,
  ]
  const allMachines = [
    ...machines,
    ...listClusterControllers(options).flatMap(({ machines }) => machines),
    ...withUserCode,
  ]
  const names = listClusterControllers(options).map(({ descriptor }) => descriptor.name)
  const duplicate = names.find((name, i) => names.indexOf(name) !== i)
  if (duplicate !== undefined)
    throw new InvalidOptionsError(
      `controllers: there is already a controller named "${duplicate}"; give yours another name`,
    )
  const handWritten = [...withUserCode, ...options.controllers.flatMap(({ machines }) => machines)]
  const toLogic = (machine: AnyStateMachine): MachineLogic => {
    const logic = getLogic(machine, options.engine)
    if (machine.id === 'scheduler' && options.schedulerPlugins.length > 0) return addSimulatedGlobals(logic)
    const isUserCode = handWritten.includes(machine) && !BUILT_IN_MACHINES.has(machine)
    return isUserCode ? addSimulatedGlobals(logic) : logic
  }
  return new Map(allMachines.map((machine) => [machine.id, toLogic(machine)]))
}

/** These run none of the user's code, except for `schedulerPlugins`. */
const BUILT_IN_MACHINES: ReadonlySet<AnyStateMachine> = new Set(machines)

/** @internal */
export const isBuiltInMachine = (machine: AnyStateMachine): boolean => BUILT_IN_MACHINES.has(machine)

/** Only users' machines are validated here; the test suite validates the built-in ones. */
function getLogic(machine: AnyStateMachine, engine: ResolvedClusterOptions['engine']): MachineLogic {
  const cached = logicCaches[engine].get(machine)
  if (cached !== undefined) return cached
  const createLogic = engine === 'xstate' ? createInterpretedLogic : createCompiledLogic
  const logic = BUILT_IN_MACHINES.has(machine) ? createLogic(machine) : createMachineLogic(machine, createLogic)
  logicCaches[engine].set(machine, logic)
  return logic
}

/**
 * Replays the cluster's run and returns every attempt to schedule a pod, with the results of all plugins.
 *
 * @param pod A pod, such as `'web-1'` or `'shop/pod/web-1'`.
 */
export function listSchedulingAttempts(
  cluster: Cluster,
  pod: ObjectReference,
  options?: NamespaceOptions,
): readonly PodSchedulingAttempt[] {
  checkArguments('listSchedulingAttempts(cluster, pod, options)', arguments, [clusterSchema])
  const { namespace, name } = parsePodName('listSchedulingAttempts', cluster, pod, options)
  const { recording } = cluster
  let recorder: SchedulingAttemptRecorder | undefined
  const replayCluster = createCluster(recording.setting, undefined, (system) => {
    recorder = new SchedulingAttemptRecorder(system, (key) => key === `${namespace}/${name}`)
  })
  replayRecording(replayCluster.system, recording)
  return recorder?.attempts ?? []
}
