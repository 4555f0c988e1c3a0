/** The options of `createCluster`, with their defaults and validation. */

import type { AnyStateMachine } from 'xstate'
import type { CustomResourceOptions } from '#api/schema/custom-resource'
import type { ControllerRegistration } from '#client/controller/registration'
import type { RateLimit } from '#client/util/token-bucket'
import { INJECTABLE_ETCD_BUGS, type InjectableEtcdBug } from '#control-plane/etcd/injectable-bugs'
import { CONTROLLER_CLIENT_RATE_LIMIT } from '#control-plane/kube-controller-manager/process'
import { CONTAINER_RUNTIME_NAMES, type ContainerRuntimeName } from '#protocol/container-runtimes'
import type { ApiObject } from '#protocol/objects'
import type { WebhookFunctions } from '#protocol/webhook'
import type { ImageBehaviour } from '#protocol/workload'
import type { NetworkLatencies } from '#runtime/network'
import { DEFAULT_LATENCIES } from '#runtime/network'
import { findLatestCreationTime, getNodesFromClusterDump } from '../topology/dump.ts'
import { type AddonOptions, DEFAULT_ADDON_OPTIONS, resolveAddonOptions, withoutSystemObjects } from './addon-options.ts'
import {
  API_ONLY_DEFAULTS,
  type ApiserverOptions,
  DEFAULT_APISERVER_OPTIONS,
  validateApiserverOptions,
} from './apiserver-options.ts'
import type { CloudOptions } from './cloud-options.ts'
import { validateCloudOptions } from './cloud-validation.ts'
import { validateImageProfiles } from './image-options.ts'
import { InvalidOptionsError } from './invalid-options-error.ts'
import { DEFAULT_NETWORK_OPTIONS, type NetworkOptions, validateNetworkOptions } from './network-options.ts'
import { resolveSchedulerConfiguration, type SchedulerOptions } from './scheduler-options.ts'
import { validateWebhookFunctions } from './webhook-options.ts'

export { InvalidOptionsError }

/** The configuration of a simulated cluster. `createCluster` accepts any subset. */
export interface ClusterOptions extends AddonOptions, ApiserverOptions, CloudOptions, NetworkOptions, SchedulerOptions {
  /** The number of worker nodes, named `node-1` and so on. Default 3. */
  readonly nodes: number
  /**
   * The number of kwok nodes, named `kwok-node-0` and so on. Their pods become Running without containers. Default 0.
   */
  readonly fakeNodes: number
  /** The number of hosts with an API server, scheduler and controller manager, named `cp-1` and so on. Default 1. */
  readonly controlPlanes: number
  /**
   * The number of etcd members: 1, 3 or 5. Default: the largest of these that fits on the control plane hosts.
   *
   * Alternatively, the client URLs of an external etcd. The cluster is then returned at power-on, and the caller must
   * forward its etcd requests and responses.
   */
  readonly etcd: number | readonly string[]
  /** Determines every random choice: the same seed and operations give the same run. Default 42. */
  readonly seed: number
  /** A known bug to inject into every etcd member, to verify that the checks detect it. Default: none. */
  readonly bug: InjectableEtcdBug | undefined
  /** The capacity of each worker node. Default: 4 CPUs, 8Gi of memory, 110 pods and 100Gi of ephemeral storage. */
  readonly capacity: Readonly<Record<string, string>>
  /** The capacity that each kwok node reports. Default: 32 CPUs, 256Gi of memory and 110 pods. */
  readonly fakeCapacity: Readonly<Record<string, string>>
  /** The cgroup version of the worker nodes. Default 2. */
  readonly cgroups: 1 | 2
  /** The container runtime of every node. Its process is named after it, as in `cri-o/node-1`. Default `'containerd'`. */
  readonly runtime: ContainerRuntimeName
  /** Extra node labels, by worker name. */
  readonly labels: Readonly<Record<string, Readonly<Record<string, string>>>>
  /** The simulated latencies of messages between actors. */
  readonly latencies: NetworkLatencies
  /** How long a disk sync (fsync) takes. Default 1. */
  readonly diskMs: number
  /** The wall-clock time at power-on, in milliseconds since the epoch. Default 2026-01-01T00:00:00Z. */
  readonly epochMs: number
  /** The time from a host's power-on to the start of its first process. Default 2,000. */
  readonly bootMs: number
  /**
   * Fails immediately when a machine throws, with seed, step and address. Default true. If false, an API request that
   * throws gets a 500 Status, and any other actor crashes its simulated process; see `system.onInternalError`.
   */
  readonly strict: boolean
  /**
   * What happens when the cluster meets a feature that is not modelled. `'report'` (default) lists it in
   * `cluster.assumptions`. With `'error'`, `apply`, `run` and `runUntil` also throw an `UnmodelledFeatureError`.
   */
  readonly unmodelled: 'report' | 'error'
  /**
   * Runs machines with XState's interpreter instead of compiling them. The trace is the same, but the run is slower.
   * Default false.
   */
  readonly interpreted: boolean
  /** Additional machines that can be spawned by id. A machine with the id of a built-in one replaces it. */
  readonly machines: readonly AnyStateMachine[]
  /**
   * Describes how containers behave, by image. Other images use a built-in profile or behave as their pod spec implies.
   */
  readonly images: readonly ImageBehaviour[]
  /** Functions that answer for admission webhooks, by webhook name, and for conversion webhooks, by CRD name. */
  readonly webhooks: WebhookFunctions | undefined
  /** Custom controllers, which the controller manager runs alongside the built-in ones. */
  readonly controllers: readonly ControllerRegistration[]
  /**
   * Adds the local-path provisioner and the default StorageClass `standard`, as in a kind cluster. A cluster restored
   * from a dump has only the dump's StorageClasses. Default true.
   */
  readonly localVolumes: boolean
  /**
   * Simulates the cloud's CSI driver and any other driver that a StorageClass or volume names. Turn it off to test your
   * own provisioner or attacher. Default true.
   */
  readonly csi: boolean
  /**
   * The `--kube-api-qps` and `--kube-api-burst` of each controller's client. An explicit undefined removes the limit.
   */
  readonly controllerRate: RateLimit | undefined
  /** The `--terminated-pod-gc-threshold`: how many terminated pods are kept. Default 12,500. */
  readonly terminatedPodThreshold: number
  /** Runs metrics-server on `cp-1`, which `kubectl top` and HorizontalPodAutoscalers need. Default false. */
  readonly metricsServer: boolean
  /** Installs an ingress controller for the default class `nginx`, in the namespace `ingress-nginx`. Default false. */
  readonly ingress: boolean
  /** Custom resources that the API serves from the start, without a CRD. */
  readonly resources: readonly CustomResourceOptions[]
  /** Whether `createCluster` waits until all nodes are Ready. If false, it returns at power-on. Default true. */
  readonly ready: boolean
  /**
   * Initial objects, applied once the cluster is ready. If they include Nodes, they are treated as a cluster dump
   * (`kubectl get nodes,pods,… -A -o yaml`): they are restored into etcd at boot, and those Nodes become the workers.
   */
  readonly objects: readonly ApiObject[]
}

const DEFAULTS: ClusterOptions = {
  nodes: 3,
  cloud: undefined,
  zones: 0,
  nodePools: [],
  fakeNodes: 0,
  ...DEFAULT_NETWORK_OPTIONS,
  controlPlanes: 1,
  etcd: 1,
  seed: 42,
  bug: undefined,
  capacity: { cpu: '4', memory: '8Gi', pods: '110', 'ephemeral-storage': '100Gi' },
  fakeCapacity: { cpu: '32', memory: '256Gi', pods: '110' },
  cgroups: 2,
  runtime: 'containerd',
  ...DEFAULT_ADDON_OPTIONS,
  ...DEFAULT_APISERVER_OPTIONS,
  labels: {},
  latencies: DEFAULT_LATENCIES,
  diskMs: 1,
  epochMs: 1_767_225_600_000,
  bootMs: 2_000,
  strict: true,
  unmodelled: 'report',
  interpreted: false,
  machines: [],
  images: [],
  controllers: [],
  webhooks: undefined,
  localVolumes: true,
  csi: true,
  controllerRate: CONTROLLER_CLIENT_RATE_LIMIT,
  schedulerConfiguration: undefined,
  permitPlugins: [],
  schedulerRate: 'as configured',
  terminatedPodThreshold: 12_500,
  metricsServer: false,
  ingress: false,
  resources: [],
  ready: true,
  objects: [],
}

/**
 * Fills in the defaults and validates the options.
 *
 * @throws {InvalidOptionsError} When an option is unknown or invalid.
 */
export function resolveClusterOptions(given: Partial<ClusterOptions>): ClusterOptions {
  const options = given.apiOnly ? { ...API_ONLY_DEFAULTS, ...given } : given
  const unknown = Object.keys(options).find((name) => !Object.hasOwn(DEFAULTS, name))
  if (unknown !== undefined)
    throw new InvalidOptionsError(`unknown option "${unknown}"; choose from ${Object.keys(DEFAULTS).join(', ')}`)
  const controlPlanes = options.controlPlanes ?? DEFAULTS.controlPlanes
  const etcd = options.etcd ?? (controlPlanes >= 5 ? 5 : controlPlanes >= 3 ? 3 : 1)
  const copied = { ...options, ...copyLists(options), ...resolveAddonOptions(options), ...deriveCloudDefaults(options) }
  const resolved = { ...DEFAULTS, ...copied, controlPlanes, etcd, ...deriveOptionsFromDump(copied) }
  validateInteger('nodes', resolved.nodes, 0, 10_000)
  validateInteger('fakeNodes', resolved.fakeNodes, 0, 100_000)
  if (![1, 2].includes(resolved.cgroups))
    throw new InvalidOptionsError(`cgroups: ${JSON.stringify(resolved.cgroups)} is not valid; use 1 or 2`)
  validateInteger('controlPlanes', controlPlanes, 1, 100)
  validateRateLimit('controllerRate', resolved.controllerRate)
  if (resolved.schedulerRate !== 'as configured') validateRateLimit('schedulerRate', resolved.schedulerRate)
  validateCloudOptions(resolved, getNodesFromClusterDump(resolved.objects).size > 0)
  validateNetworkOptions(resolved)
  validateWebhookFunctions(resolved.webhooks)
  validateApiserverOptions(resolved)
  validateImageProfiles(resolved.images)
  resolveSchedulerConfiguration(resolved)
  if (typeof resolved.csi !== 'boolean')
    throw new InvalidOptionsError(`csi: "${resolved.csi}" is not valid; use true or false`)
  if (typeof resolved.ingress !== 'boolean')
    throw new InvalidOptionsError(`ingress: "${resolved.ingress}" is not valid; use true or false`)
  if (!['report', 'error'].includes(resolved.unmodelled))
    throw new InvalidOptionsError(`unmodelled: "${resolved.unmodelled}" is not valid; use "report" or "error"`)
  if (!CONTAINER_RUNTIME_NAMES.includes(resolved.runtime))
    throw new InvalidOptionsError(
      `runtime: unknown value "${resolved.runtime}"; choose from ${CONTAINER_RUNTIME_NAMES.join(', ')}`,
    )
  if (resolved.bug !== undefined && !INJECTABLE_ETCD_BUGS.includes(resolved.bug))
    throw new InvalidOptionsError(
      `bug: unknown value "${resolved.bug}"; choose from ${INJECTABLE_ETCD_BUGS.join(', ')}`,
    )
  if (typeof etcd !== 'number') return resolveExternalEtcdOptions(resolved, etcd)
  if (![1, 3, 5].includes(etcd)) throw new InvalidOptionsError(`etcd: ${etcd} members are not supported; use 1, 3 or 5`)
  if (etcd > controlPlanes)
    throw new InvalidOptionsError(`etcd: ${etcd} members need as many control planes; there are ${controlPlanes}`)
  return resolved
}

const deriveCloudDefaults = ({ cloud, zones, nodes, nodePools = [] }: Partial<ClusterOptions>) => ({
  zones: zones ?? (cloud === undefined ? 0 : 1),
  nodes: nodes ?? (nodePools?.length > 0 ? 0 : DEFAULTS.nodes),
  nodePools: structuredClone(nodePools),
})

/** Values derived from these lists are cached by object identity, so a cluster must not share them with the caller. */
function copyLists({ objects = [], images = [], resources: declared = [], controllers = [] }: Partial<ClusterOptions>) {
  const all = [...controllers.flatMap((controller) => controller.resources ?? []), ...declared]
  const resources = [...new Map(all.map((each) => [`${each.plural}.${each.version}.${each.group}`, each])).values()]
  return {
    objects: structuredClone(withoutSystemObjects(objects)),
    images: structuredClone(images),
    resources: resources.length === 0 ? DEFAULTS.resources : structuredClone(resources),
  }
}

/**
 * An external etcd cannot respond during `createCluster`, so the cluster cannot become ready or apply objects there.
 */
function resolveExternalEtcdOptions(options: ClusterOptions, urls: readonly string[]): ClusterOptions {
  const invalidUrl = urls.find((url) => !/^http:\/\/[^/?#@\s]+\/?$/.test(url))
  if (invalidUrl !== undefined || urls.length === 0)
    throw new InvalidOptionsError(
      `etcd: "${invalidUrl ?? ''}" is not a valid etcd client URL; use for example http://127.0.0.1:2379`,
    )
  if (options.objects.length > 0)
    throw new InvalidOptionsError(
      'objects: cannot be used with an external etcd; apply the objects once the cluster is ready',
    )
  if (options.bug !== undefined)
    throw new InvalidOptionsError('bug: requires the simulated etcd and cannot be used with an external etcd')
  return { ...options, ready: false }
}

/** Takes the node count from a dump, and starts the clock no earlier than the creation of its newest object. */
function deriveOptionsFromDump({
  objects = [],
  epochMs = DEFAULTS.epochMs,
}: Partial<ClusterOptions>): Partial<ClusterOptions> {
  const nodes = getNodesFromClusterDump(objects)
  if (nodes.size === 0) return {}
  const reservedName = [...nodes.keys()].find((name) => /^(cp-\d+|lb|network|workstation)$/.test(name))
  if (reservedName !== undefined)
    throw new InvalidOptionsError(`objects: the node "${reservedName}" has a reserved host name`)
  return { nodes: nodes.size, epochMs: Math.max(epochMs, findLatestCreationTime(objects) ?? 0) }
}

function validateInteger(name: string, value: number, min: number, max: number): void {
  if (value > max) throw new InvalidOptionsError(`${name}: ${value} is too many; use at most ${max}`)
  if (!Number.isInteger(value) || value < min)
    throw new InvalidOptionsError(`${name}: ${value} is not a whole number from ${min} up`)
}

/** Options may come from plain JavaScript. */
function validateRateLimit(name: string, value: Partial<RateLimit> | undefined): void {
  if (value === undefined || [value?.perSecond, value?.burst].every((part) => typeof part === 'number' && part > 0))
    return
  const json = JSON.stringify(value)
  throw new InvalidOptionsError(
    `${name}: ${json} is not a valid rate limit; use for example { perSecond: 20, burst: 30 }, or undefined for no limit`,
  )
}
