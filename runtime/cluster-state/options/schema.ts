/**
 * The schema of the options of `createCluster`. The options are the entries of `clusterFieldsSchema`, in the second half
 * of this file. The schemas of their values come first, because they must exist when that object is built.
 *
 * To add an option, add an entry. For example, `controlPlanes: v.optional(wholeNumber(1, 100), 1)` gives that option
 * its type, its validation and its default of 1. The entry's doc comment becomes its description in editors, the API
 * reference and the JSON Schema.
 */

import * as v from 'valibot'
import type { AnyStateMachine } from 'xstate'
import { DEFAULT_SEED } from '#actor-model/base/random'
import { durationSchema, millisecondsSchema } from '#actor-model/options/parse'
import { type ImageBehaviour, imageBehaviourSchema } from '#api/meta/image-behaviour'
import { parseQuantityValue } from '#api/meta/quantity'
import { sizeSchema } from '#api/meta/quantity-schema'
import { DEFAULT_KUBERNETES_VERSION } from '#api/versions/releases'
import { parseCidr } from '#base/net/ipv4'
import {
  amountOf,
  booleanSchema,
  closedObject,
  expecting,
  functionSchema,
  listOf,
  mapOf,
  oneOf,
  openObject,
  stringOf,
  stringSchema,
  wholeNumber,
} from '#base/schema'
import { parseTime } from '#base/time/time'
import type { ControllerRegistration } from '#client/controller/registration'
import { ROUTE_CONTROLLER_IDS } from '#machines/addons/ingress/controllers/route-controller'
import { type CloudProviderName, cloudProviders } from '#machines/cloud/provider/providers'
import { OPTIONAL_ADMISSION_PLUGINS } from '#machines/control-plane/kube-apiserver/admission/index'
import { DEFAULT_APISERVER_FLAGS } from '#machines/control-plane/kube-apiserver/flags'
import { CONTROLLER_CLIENT_RATE_LIMIT } from '#machines/control-plane/kube-controller-manager/process'
import type { CustomSchedulerPlugin } from '#machines/control-plane/kube-scheduler/plugins/custom'
import { IPVS_SCHEDULERS, KUBE_PROXY_MODES, kubeProxySettingsSchema } from '#machines/node/kube-proxy/config'
import type { CloudProvider } from '#protocol/cloud'
import { autoscalerSettingsSchema } from '#protocol/cluster-autoscaler'
import { CONTAINER_RUNTIME_NAMES } from '#protocol/container-runtimes'
import type { WebhookFunctions } from '#protocol/webhook'
import { DEFAULT_LATENCIES, type Latency } from '#runtime/actor-system/state/network'
import { findOtherXStateVersion, formatOtherXStateVersion } from '#runtime/actor-system/statechart/xstate-version'
import type { ExternalSystem } from '../external-systems/types.ts'
import type { Manifest, ManifestsOrPaths } from '../queries/resource-types.ts'
import { apiObjectSchema, customResourceSchema } from './api-options.ts'
import {
  apiGroupsSchema,
  gatewayClassesSchema,
  ingressClassesSchema,
  priorityClassesSchema,
  storageClassesSchema,
} from './class-options.ts'
import { capacitySchema, labelsSchema, type NodePool, nodePoolSchema, type ResolvedNodePool } from './node-options.ts'
import { providedSchema } from './provided.ts'
import { featureGatesSchema, kubernetesVersionSchema } from './version-options.ts'

/** 9999-12-31T23:59:59Z. Kubernetes writes timestamps with a year of four digits. */
const LAST_RFC_3339_TIME_MS = 253_402_300_799_000

const toEpochMs = (time: string | number): number => (typeof time === 'number' ? time : parseTime(time))

const notEpoch = expecting('a time such as "2026-03-01T00:00:00Z", or milliseconds since 1970')
const epochSchema = v.pipe(
  v.union([v.string(), v.number()], notEpoch),
  v.check((time) => toEpochMs(time) >= 0 && toEpochMs(time) <= LAST_RFC_3339_TIME_MS, notEpoch),
  v.transform(toEpochMs),
)

const capacityWithDefaults = (defaults: Readonly<Record<string, string>>) =>
  v.optional(
    v.pipe(
      capacitySchema,
      v.transform((capacity): typeof defaults => ({ ...defaults, ...capacity })),
    ),
    defaults,
  )

const latencyWithDefaults = ({ baseMs, jitterMs }: Latency) =>
  closedObject({
    /** The shortest time that a message takes. */
    base: v.optional(millisecondsSchema, baseMs),
    /** The longest random delay that is added to `base`. */
    jitter: v.optional(millisecondsSchema, jitterMs),
  })

const hostPairSchema = stringOf('two hosts such as "node-1>cp-1"', (pair) => /^[^>\s]+>[^>\s]+$/.test(pair))

const latenciesSchema = closedObject({
  /** The latency of a message within one machine. The default is 0.05 ms, plus up to 0.02 ms at random. */
  loopback: v.optional(latencyWithDefaults(DEFAULT_LATENCIES.loopback), {}),
  /** The latency of a message between two machines. The default is 0.4 ms, plus up to 0.2 ms at random. */
  lan: v.optional(latencyWithDefaults(DEFAULT_LATENCIES.lan), {}),
  /** Overrides `lan` for particular pairs of machines, with keys such as `'node-1>cp-1'`. */
  pairs: v.exactOptional(mapOf(latencyWithDefaults(DEFAULT_LATENCIES.lan), hostPairSchema)),
  /** Multiplies the time for which a receiver is busy with a message. Default 1. */
  processingFactor: v.exactOptional(amountOf('times')),
})

const notRate = expecting('a number of requests above 0')
const rateLimitSchema = closedObject({
  /** The sustained number of requests per second. */
  perSecond: v.pipe(v.number(notRate), v.gtValue(0, notRate), v.maxValue(Number.MAX_SAFE_INTEGER, notRate)),
  /** How many requests may be sent at once. */
  burst: wholeNumber(1),
})

/** An explicit undefined becomes `'unlimited'`, which survives in the JSON of a recording. */
const rateLimitOr = <const T extends string = never>(...words: T[]) =>
  v.optional(
    v.union(
      [v.picklist(['unlimited', ...words]), rateLimitSchema],
      expecting(`a rate limit such as { perSecond: 20, burst: 30 }, or "${['unlimited', ...words].join('" or "')}"`),
    ),
    'unlimited',
  )

const ingressSettingsSchema = closedObject({
  /** The controller of every Ingress and HTTPRoute. Default: the one that each route's class or annotations name. */
  controller: v.exactOptional(oneOf(ROUTE_CONTROLLER_IDS)),
  /** How long a new endpoint gets no requests, such as `'20s'`. Default: the controller's delay. */
  addAfter: v.exactOptional(millisecondsSchema),
  /** How long a removed endpoint still gets requests, such as `'12s'`. Default: the controller's delay. */
  removeAfter: v.exactOptional(millisecondsSchema),
  /** How often a request is tried, unless the manifests configure retries. Default: the controller's number. */
  tries: v.exactOptional(wholeNumber(1, 100)),
})
const ingressSchema = v.union(
  [booleanSchema, ingressSettingsSchema],
  expecting('true, false, or settings such as { controller: "alb" }'),
)

const etcdQuotaSchema = v.pipe(
  sizeSchema,
  v.check((quota) => parseQuantityValue(quota) >= 2 ** 20, expecting('at least 1Mi, so that the cluster can start')),
)

const serviceCidrSchema = stringOf('an IPv4 range from /12 to /29, such as 10.0.0.0/24', (cidr) => {
  const bits = parseCidr(cidr)?.bits ?? 0
  return bits >= 12 && bits <= 29
})

const PROVIDER_NAMES = Object.keys(cloudProviders) as CloudProviderName[]
const spotSchema = closedObject({
  notice: durationSchema,
  onNotice: v.optional(oneOf(['drain', 'shutdown'])),
  labels: v.optional(labelsSchema),
  taints: v.optional(listOf(openObject())),
})
const cloudProviderSchema = openObject<CloudProvider>({
  name: stringOf('a name'),
  zones: v.pipe(listOf(stringOf('a zone')), v.minLength(1, expecting('at least one zone'))),
  instanceMetadata: functionSchema(),
  spot: v.optional(spotSchema),
})
const cloudSchema = v.union(
  [oneOf(PROVIDER_NAMES), cloudProviderSchema],
  expecting(`${PROVIDER_NAMES.join(', ')} or a CloudProvider`),
)

const yamlOrObject = <T extends object>(kind: string) =>
  v.union([stringSchema, openObject<T>()], expecting(`a ${kind}, as YAML or an object`))

/** Adds the refusal of another version of XState to a schema, which would only miss a field. */
const requireXState5 = <T>(schema: v.GenericSchema<T>): v.GenericSchema<T> =>
  v.pipe(
    v.custom<T>(
      (input) => findOtherXStateVersion(input) === undefined,
      ({ input }) => formatOtherXStateVersion('the machine', Number(findOtherXStateVersion(input))),
    ),
    schema,
  )

const machineSchema = requireXState5(
  openObject<AnyStateMachine>({ id: stringSchema, getInitialSnapshot: functionSchema() }),
)

const controllerSchema = requireXState5(
  openObject<ControllerRegistration>({
    descriptor: openObject({ name: stringOf('a name') }),
    machines: listOf(machineSchema),
    resources: v.optional(listOf(customResourceSchema)),
  }),
)

const hasUniqueNames = (items: readonly { readonly name: string }[]): boolean =>
  new Set(items.map(({ name }) => name)).size === items.length

const externalSystemsSchema = v.pipe(
  listOf(
    v.custom<ExternalSystem>(
      (system) => v.is(machineSchema, (system as Partial<ExternalSystem> | undefined)?.machine),
      expecting('the result of defineExternalSystem'),
    ),
  ),
  v.check((systems) => hasUniqueNames(systems), 'two systems have the same name'),
)

const schedulerPluginSchema = v.pipe(
  closedObject({
    name: stringOf('a name such as "MyPlugin"', (name) => /^[a-z][\w./-]*$/i.test(name)),
    filter: v.optional(functionSchema()),
    score: v.optional(functionSchema()),
    normalizeScore: v.optional(functionSchema()),
    weight: v.optional(wholeNumber(1, 1e9)),
  }),
  v.check(({ filter, score }) => (filter ?? score) !== undefined, 'needs filter or score'),
  v.check(
    ({ score, normalizeScore, weight }) => score !== undefined || (normalizeScore ?? weight) === undefined,
    'normalizeScore and weight need score',
  ),
) as v.GenericSchema<CustomSchedulerPlugin>

type WebhookFunction<Kind extends keyof WebhookFunctions> = NonNullable<WebhookFunctions[Kind]>[string]
const webhooksSchema: v.GenericSchema<WebhookFunctions> = closedObject({
  admission: v.exactOptional(mapOf(functionSchema<WebhookFunction<'admission'>>())),
  conversion: v.exactOptional(mapOf(functionSchema<WebhookFunction<'conversion'>>())),
})

const namespaceSchema = stringOf(
  'a name of at most 63 lowercase letters, digits and "-" that starts and ends with a letter or digit, such as "shop"',
  (name) => /^[a-z\d]([a-z\d-]{0,61}[a-z\d])?$/.test(name),
)

/** `apply` checks the rest, when it is known which resources the cluster serves. */
const manifestsSchema = v.custom<ManifestsOrPaths>(
  (value) => typeof value === 'string' || (typeof value === 'object' && value !== null),
  expecting("a path such as 'k8s/', a list of paths, YAML text or objects"),
)

/** Defaults that depend on other options are in `options.ts`, and rules that involve several in `conflicts.ts`. */
const clusterFieldsSchema = closedObject({
  /**
   * A namespace to create, which becomes the default for queries by name, `apply`, `kubectl`, Helm, faults and
   * `traffic`, like the namespace of a kubeconfig's context. Default `'default'`.
   */
  namespace: v.optional(namespaceSchema),
  /**
   * Manifests to apply as soon as the cluster has booted, such as `'k8s/'`, a list of paths, or anything else that
   * `cluster.apply` takes. The simulator does not wait for the workloads to become ready. A config file cannot set this
   * option. Default: none.
   */
  manifests: v.optional(manifestsSchema),
  /**
   * The objects that your cluster has and your manifests lack, each with the keys of a Secret or a ConfigMap, such as
   * `{ 'namespace/books': [], 'books/secret/ledger-database': ['url'] }`. The simulator creates a placeholder for each.
   * A map in place of the list gives the keys stand-in values, such as `{ url: 'postgres://postgres:5432/app' }`.
   * With this option, even if it is empty, the set-up fails if the manifests refer to any other missing object or key.
   * Default: none, and a test only warns about a missing object.
   */
  provided: v.optional(providedSchema),

  /** The Kubernetes release, from `'1.32'` to `'1.38'`. A patch number is ignored. Default `'1.36'`. */
  kubernetesVersion: v.optional(kubernetesVersionSchema, DEFAULT_KUBERNETES_VERSION),
  /** The `--feature-gates` of all components, such as `{ ImageVolume: true }`. Default: those of the release. */
  featureGates: v.optional(featureGatesSchema, {}),
  /** The number of worker nodes, named `node-1` and so on. Default 3, or 0 with `nodePools` or `apiOnly`. */
  nodes: v.optional(wholeNumber(0, 10_000), 3),
  /** Runs the nodes on a simulated cloud, with a cloud-controller-manager. Default: none. */
  cloud: v.optional(cloudSchema),
  /**
   * The number of zones that the nodes are spread over. Without a cloud they are named `zone-a` and so on. Default: 1
   * with a cloud; otherwise 0, and nodes have no zone label.
   */
  zones: v.optional(wholeNumber(0), 0),
  /**
   * Groups of additional worker nodes, each with its own size, capacity, labels and taints. Their nodes are numbered
   * after those of the option `nodes`. Default: none.
   */
  nodePools: v.optional(listOf<NodePool, ResolvedNodePool>(nodePoolSchema), []),
  /**
   * The number of lightweight fake nodes, like those of kwok, named `kwok-node-0` and so on. Their pods become Running
   * without any containers. Default 0.
   */
  fakeNodes: v.optional(wholeNumber(0, 100_000), 0),
  /**
   * The number of control plane machines, named `cp-1` and so on. Each runs an API server, a scheduler and a controller
   * manager. Default 1.
   */
  controlPlanes: v.optional(wholeNumber(1, 100), 1),
  /**
   * The number of etcd members: 1, 3 or 5. The default is the largest of these that does not exceed `controlPlanes`.
   */
  etcd: v.optional(oneOf<number>([1, 3, 5]), 1),
  /**
   * The maximum size of etcd's database (`--quota-backend-bytes`), at least `'1Mi'`. At this size, etcd raises the
   * alarm NOSPACE and refuses writes. Default `'2Gi'`.
   */
  etcdQuota: v.optional(etcdQuotaSchema, '2Gi'),
  /**
   * Decides every random choice, so the same seed and the same operations always give the same run. The seed takes
   * effect after the boot, so all seeds start with the same leaders, unless `ready` is false. Default 42.
   */
  seed: v.optional(wholeNumber(0), DEFAULT_SEED),
  /**
   * The capacity of each worker node, such as `{ cpu: '8' }`. An omitted resource keeps its default: 4 CPUs, 8Gi of
   * memory, 110 pods and 100Gi of ephemeral storage.
   */
  capacity: capacityWithDefaults({ cpu: '4', memory: '8Gi', pods: '110', 'ephemeral-storage': '100Gi' }),
  /**
   * The capacity of each of the `fakeNodes`. An omitted resource keeps its default: 32 CPUs, 256Gi of memory and 110
   * pods.
   */
  fakeCapacity: capacityWithDefaults({ cpu: '32', memory: '256Gi', pods: '110' }),
  /** Extra labels for worker nodes, by node name, such as `{ 'node-1': { disk: 'ssd' } }`. Default: none. */
  labels: v.optional(mapOf(labelsSchema), {}),
  /** The cgroup version of the worker nodes. Default 2. */
  cgroups: v.optional(oneOf([1, 2]), 2),
  /**
   * The container runtime of every node. Faults name the runtime's process accordingly, as in `cri-o/node-1`. Default
   * `'containerd'`.
   */
  runtime: v.optional(oneOf(CONTAINER_RUNTIME_NAMES), 'containerd'),
  /**
   * Describes how the containers of your images behave, because the simulator does not run images. Well-known images
   * such as nginx have built-in descriptions. Any other image is assumed to be healthy, and to exit with 0 in a Job or
   * an init container.
   */
  images: v.optional(listOf<ImageBehaviour, ImageBehaviour>(imageBehaviourSchema), []),

  /** The pod network. Flannel ignores NetworkPolicies, and the others enforce them. Default `'kindnet'`. */
  cni: v.optional(oneOf(['kindnet', 'flannel', 'calico']), 'kindnet'),
  /** How kube-proxy implements Services. Default `'iptables'`. */
  proxyMode: v.optional(oneOf(KUBE_PROXY_MODES), 'iptables'),
  /** With `proxyMode: 'ipvs'`: round robin (`'rr'`, the default), least connection (`'lc'`) or source hashing (`'sh'`). */
  ipvsScheduler: v.optional(oneOf(IPVS_SCHEDULERS), 'rr'),
  /** Further fields of the KubeProxyConfiguration. Default: none. */
  proxySettings: v.optional(kubeProxySettingsSchema, {}),
  /**
   * The timers and the utilization threshold of the cluster autoscaler. The autoscaler runs only if a node pool has a
   * `maxSize`.
   */
  autoscalerSettings: v.optional(autoscalerSettingsSchema, {}),

  /**
   * Runs the cluster's components as pods in `kube-system`, as kubeadm does, and registers the control plane machines
   * as Nodes. This cannot be combined with Nodes that were exported from a real cluster. The default is false, but true
   * for `orrery serve`.
   */
  systemPods: v.optional(booleanSchema, false),
  /** Runs a logging agent on each node, and the store that `cluster.searchLogs` queries. Default: the value of `systemPods`. */
  logging: v.optional(booleanSchema, false),
  /** The Pod manifests, as YAML or objects, in each node's /etc/kubernetes/manifests, by node name. Default: none. */
  staticPods: v.optional(mapOf(listOf(yamlOrObject<Manifest>('Pod'))), {}),
  /**
   * Runs metrics-server, which `kubectl top` and HorizontalPodAutoscalers need. Default: whether the option
   * `manifests` has a HorizontalPodAutoscaler.
   */
  metricsServer: v.optional(booleanSchema, false),
  /**
   * Host names outside the cluster that pods can resolve and that answer requests, such as `['payments']`. A Service
   * with the same name takes precedence. Default: none.
   */
  externalHosts: v.optional(listOf(stringSchema), []),
  /**
   * Installs an ingress controller in the namespace `ingress-nginx`. It serves every Ingress and HTTPRoute with the
   * delays and retries of the route's own controller. `{ controller, addAfter, removeAfter, tries }` overrides those.
   * Default: whether the option `manifests` has a route or a Gateway, and no IngressClass other than a cloud's.
   */
  ingress: v.optional(ingressSchema, false),
  /**
   * Adds the local-path provisioner and the default StorageClass `standard`, as in a kind cluster. A cluster that is
   * restored from a real cluster's exported objects has only the StorageClasses among those objects. Default true.
   */
  localVolumes: v.optional(booleanSchema, true),
  /**
   * Simulates the cloud's CSI driver and any other driver that a StorageClass or volume names. Turn it off to test your
   * own provisioner or attacher. Default true.
   */
  csi: v.optional(booleanSchema, true),

  /**
   * All StorageClasses of your cluster that your manifests do not define, such as
   * `[{ name: 'gp3', provisioner: 'ebs.csi.aws.com', default: true }]`. Default: `standard`, or those of the cloud.
   */
  storageClasses: v.optional(storageClassesSchema),
  /**
   * All IngressClasses of your cluster that your manifests do not define, such as
   * `[{ name: 'alb', controller: 'ingress.k8s.aws/alb' }]`. Default: `nginx`, if the option `ingress` is on.
   */
  ingressClasses: v.optional(ingressClassesSchema),
  /** The PriorityClasses of your cluster, such as `[{ name: 'batch', value: 100 }]`. Default: only Kubernetes' own. */
  priorityClasses: v.optional(priorityClassesSchema),
  /**
   * All GatewayClasses of your cluster, such as `[{ name: 'istio', controller: 'istio.io/gateway-controller' }]`. With
   * the option `provided`, the set-up fails if a Gateway names a class that neither this list nor the manifests have.
   * Default: any class is accepted.
   */
  gatewayClasses: v.optional(gatewayClassesSchema),
  /**
   * The API groups of all CRDs of your cluster, such as `['cert-manager.io']`. With the option `provided`, the set-up
   * fails on a custom resource of another group, unless the manifests have its CRD. Default: any group is accepted.
   */
  apiGroups: v.optional(apiGroupsSchema),

  /**
   * Runs only etcd and kube-apiserver, like envtest: no controllers, scheduler or nodes. Requests take no simulated
   * time unless `latencies` or `diskTime` is set. Default false.
   */
  apiOnly: v.optional(booleanSchema, false),
  /** kube-apiserver's `--disable-admission-plugins`. Default: none, or `['ServiceAccount']` with `apiOnly`. */
  disabledAdmissionPlugins: v.optional(
    listOf(oneOf(OPTIONAL_ADMISSION_PLUGINS)),
    DEFAULT_APISERVER_FLAGS.disabledAdmissionPlugins,
  ),
  /** The IPv4 range of cluster IPs. It can be changed only with `apiOnly`. Default `'10.96.0.0/16'`. */
  serviceCidr: v.optional(serviceCidrSchema, DEFAULT_APISERVER_FLAGS.serviceCidr),
  /** Custom resources that the API serves from the start, without a CRD. */
  resources: v.optional(listOf(customResourceSchema), []),
  /**
   * The `--kube-api-qps` and `--kube-api-burst` of each controller's client. `'unlimited'` or an explicit undefined
   * removes the limit. The namespace controller and the garbage collector get upstream's multiples of it.
   * Default `{ perSecond: 20, burst: 30 }`.
   */
  controllerRate: v.exactOptional(rateLimitOr(), CONTROLLER_CLIENT_RATE_LIMIT),
  /** The `--terminated-pod-gc-threshold`: how many terminated pods are kept. Default 12,500. */
  terminatedPodThreshold: v.optional(wholeNumber(0), 12_500),
  /** A KubeSchedulerConfiguration, as YAML or an object. Default: kube-scheduler's default configuration. */
  schedulerConfiguration: v.optional(yamlOrObject<object>('KubeSchedulerConfiguration')),
  /**
   * Overrides the client rate limit of `schedulerConfiguration`. `'unlimited'` or an explicit undefined removes the
   * limit. Default `'as configured'`.
   */
  schedulerRate: v.exactOptional(rateLimitOr('as configured'), 'as configured'),

  /** How long messages between the cluster's components take in one direction. An omitted field keeps its default. */
  latencies: v.optional(latenciesSchema, {}),
  /** How long a disk sync (fsync) takes. Default `'1ms'`. */
  diskTime: v.optional(millisecondsSchema, 1),
  /** The wall-clock time at power-on, as RFC 3339 text or in milliseconds since 1970. Default `'2026-01-01T00:00:00Z'`. */
  epoch: v.optional(epochSchema, 1_767_225_600_000),
  /** The time from a host's power-on to the start of its first process. Default `'2s'`. */
  bootTime: v.optional(millisecondsSchema, 2_000),
  /**
   * Whether an exception in a component's state machine ends the simulation at once. If false, the API server answers
   * such a request with status 500, and any other component crashes and restarts. The exceptions are then listed in
   * `cluster.system.observers.internalErrors`. Default true.
   */
  strict: v.optional(booleanSchema, true),
  /**
   * Whether simulated time jumps ahead while the cluster does nothing but send heartbeats. With false, every Lease
   * renewal and probe runs. See docs/concepts/simulated-time.md. Default true.
   */
  skipIdle: v.optional(booleanSchema, true),
  /**
   * How the components' state machines are executed: by tables that are compiled from them (`'compiled'`, the default),
   * or by XState itself (`'xstate'`), which is slower. Both give the same results.
   */
  engine: v.optional(oneOf(['compiled', 'xstate']), 'compiled'),
  /**
   * The maximum number of objects of one kind, which keeps the simulation within memory. Creating more, or asking for
   * more replicas, throws a `UsageError`. If `strict` is false, as in `orrery serve`, the request is Forbidden instead.
   * Default 50,000. The limit for Events is ten times this number. For Nodes it is a fifth, and for Nodes with a
   * kubelet a hundredth, so raise this option for more than 500 workers.
   */
  maxObjects: v.optional(wholeNumber(500), DEFAULT_APISERVER_FLAGS.maxObjects),
  /**
   * What happens when your manifests use a feature that is not simulated. With `'report'`, the default, the feature is
   * listed in `cluster.assumptions`. With `'error'`, `apply`, `run` and `runUntil` also throw an
   * `UnmodelledFeatureError`, and so does the end of a scenario or of a model's path.
   */
  unmodelled: v.optional(oneOf(['report', 'error']), 'report'),
  /** Whether `createCluster` waits until all nodes are Ready. If false, it returns at power-on. Default true. */
  ready: v.optional(booleanSchema, true),
  /**
   * Objects to apply once the cluster is ready. If they include Nodes, they are treated as the exported objects of a
   * real cluster (`kubectl get nodes,pods,… -A -o yaml`). They are then restored into etcd at boot, and those Nodes
   * become the workers.
   */
  objects: v.optional(listOf(apiObjectSchema), []),

  /**
   * Additional XState machines that can be spawned by their id. A machine with the id of a built-in machine replaces
   * the built-in one.
   */
  machines: v.optional(listOf(machineSchema), []),
  /** Custom controllers, which the controller manager runs alongside the built-in ones. */
  controllers: v.optional(listOf(controllerSchema), []),
  /** Systems outside Kubernetes that the controllers call, made by `defineExternalSystem`. Default: none. */
  externalSystems: v.optional(externalSystemsSchema, []),
  /**
   * Functions that answer in place of your webhook servers. Admission webhooks are keyed by the webhook's name, and
   * conversion webhooks by the CRD's name.
   */
  webhooks: v.optional(webhooksSchema),
  /**
   * Your own Filter and Score plugins for the scheduler. They run after the default plugins in each scheduler profile
   * that does not disable them. Default: none.
   */
  schedulerPlugins: v.optional(listOf(schedulerPluginSchema), []),
  /**
   * Your own Permit plugins for the scheduler, as XState machines that respond to the event `permit.request`. Enable a
   * plugin by its machine's id in `schedulerConfiguration`.
   */
  permitPlugins: v.optional(listOf(machineSchema), []),
})

export const clusterOptionsSchema = closedObject(clusterFieldsSchema.entries)

/**
 * The object that has called for each add-on that the simulator turned on. It is no option, but it travels with the
 * options, so that workers and replays list the assumption.
 *
 * @internal
 */
export const inferredAddOnsSchema = v.optional(
  closedObject({ ingress: v.exactOptional(stringSchema), metricsServer: v.exactOptional(stringSchema) }),
)

/** @internal */
type InferredAddOns = v.InferOutput<typeof inferredAddOnsSchema>

/** The options of `createCluster`, and of the cluster of a scenario. All of them are optional. */
export interface ClusterOptions extends Readonly<v.InferInput<typeof clusterOptionsSchema>> {
  /** @internal */
  readonly inferredAddOns?: InferredAddOns | undefined
}

/** The options that say what to do after the boot. A cluster records them as operations, and does not store them. */
export type SetupOptions = Pick<ClusterOptions, 'namespace' | 'manifests' | 'provided'>

/**
 * The options of a cluster with the defaults filled in, as in `cluster.options`. You can pass them to `createCluster`
 * again. `diskTime`, `bootTime`, `epoch` and `latencies` are in milliseconds. `namespace`, `manifests` and
 * `provided` are left out.
 */
export interface ResolvedClusterOptions
  extends Omit<Readonly<v.InferOutput<typeof clusterOptionsSchema>>, keyof SetupOptions> {
  /** @internal */
  readonly inferredAddOns?: InferredAddOns | undefined
}
