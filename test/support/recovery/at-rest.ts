/** What must hold in any cluster that runs correct applications, once its faults have ended and it has come to rest. */

import type { SortedMap } from '#actor-model/base/sorted-map'
import { isControlledBy } from '#client/controller/owner-references'
import { isPodActive } from '#client/controller/pod-utils'
import { type ApiObject, isTerminating, objectKey, type Pod, type Service } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { readContext } from '#runtime/cluster-state/queries/actor-context'
import { isReady } from '#runtime/cluster-state/queries/views'
import { forcePodSyncs } from './force-pod-syncs.ts'
import { forceResyncs } from './force-resyncs.ts'

/** Returns one sentence for each problem that it finds. */
type ClusterCheck = (cluster: Cluster) => Iterable<string>

/** Returns the problems of a cluster that should be at rest. It leaves the cluster unchanged. */
export function listProblemsAtRest(cluster: Cluster): string[] {
  const checks = [
    checkObjects,
    checkEndpoints,
    checkRuntimes,
    checkVolumes,
    checkInstances,
    checkLoadBalancers,
    checkActors,
  ]
  const problems = checks.flatMap((check) => [...check(cluster)])
  if (problems.length > 0) return problems
  // The requests come first, because a forced sync could repair what they would find.
  const fork = cluster.fork()
  return [...checkReachability(fork), ...checkForcedSync(fork)]
}

/** These add up to 20 minutes, which is more than any back-off or toleration. */
const WAITS = ['25s', '20s', '45s', '90s', '3m', '5m', '9m'] as const

/** Runs the cluster until it passes `check` and the checks at rest. Returns the problems that are left after 20 minutes. */
export function runToRest(cluster: Cluster, check: ClusterCheck = () => []): string[] {
  let problems: string[] = []
  for (const wait of WAITS) {
    cluster.run(wait)
    problems = [...check(cluster)]
    if (problems.length === 0) problems = listProblemsAtRest(cluster)
    if (problems.length === 0) break
  }
  return problems
}

/** Nodes, Leases, Events and autoscalers are missing, because they are also written at rest. */
const QUIET_RESOURCES = [
  'pods',
  'replicasets',
  'deployments',
  'statefulsets',
  'daemonsets',
  'jobs',
  'poddisruptionbudgets',
  'services',
  'endpoints',
  'endpointslices',
  'ingresses',
  'persistentvolumeclaims',
  'persistentvolumes',
  'volumeattachments',
  'namespaces',
]

const listQuietObjects = (cluster: Cluster): ApiObject[] => QUIET_RESOURCES.flatMap((resource) => cluster.get(resource))
const getName = ({ metadata }: ApiObject): string => metadata.name
const listNodeNames = (cluster: Cluster): string[] => cluster.get('nodes').map(getName)
const listPodsOn = (cluster: Cluster, node: string): Pod[] =>
  cluster.get('pods').filter(({ spec }) => spec.nodeName === node)
const listProxiedServices = (cluster: Cluster): Service[] =>
  cluster.get('services').filter(({ spec }) => spec.type !== 'ExternalName' && spec.clusterIP !== 'None')
const readProxyRules = ({ system }: Cluster, node: string) =>
  readContext<'netfilter'>(system, `netfilter/${node}`)?.rules.byService

/** Returns the rest of each address that starts with the prefix. */
const listActorsUnder = (cluster: Cluster, prefix: string): string[] =>
  cluster.system.addresses.filter((address) => address.startsWith(prefix)).map((each) => each.slice(prefix.length))

/** Compares two lists regardless of their order. */
function* compare(subject: string, actual: readonly unknown[], expected: readonly unknown[]): Iterable<string> {
  const format = (items: readonly unknown[]): string => `[${items.map(String).sort().join(', ')}]`
  if (format(actual) !== format(expected)) yield `${subject} are ${format(actual)}, but should be ${format(expected)}`
}

function* checkObjects(cluster: Cluster): Iterable<string> {
  for (const object of listQuietObjects(cluster).filter(isTerminating))
    yield `${object.kind} ${objectKey(object)} is terminating`
  for (const node of cluster.get('nodes')) {
    if (!isReady(node)) yield `Node ${getName(node)} is not ready`
    // The API shows a dead kubelet only after 50 s, and a dead kube-proxy never.
    for (const process of [`kubelet/${getName(node)}`, `kube-proxy/${getName(node)}`])
      if (cluster.system.peek(process) === undefined) yield `${process} is down`
    for (const { key } of node.spec?.taints ?? [])
      if (!key.startsWith('node-role.')) yield `Node ${getName(node)} has the taint ${key}`
  }
  const pods = cluster.get('pods')
  for (const pod of pods) {
    if (isPodActive(pod) && !isReady(pod)) yield `Pod ${objectKey(pod)} is not ready`
    if (!isPodActive(pod) && pod.metadata.finalizers?.length) yield `Pod ${objectKey(pod)} keeps a finalizer`
  }
  for (const set of [...cluster.get('replicasets'), ...cluster.get('statefulsets')]) {
    const ready = pods.filter((pod) => isControlledBy(pod, set) && isPodActive(pod) && isReady(pod))
    yield* compare(`the ready replicas of ${objectKey(set)}`, [set.status?.readyReplicas ?? 0], [ready.length])
  }
}

function listReadyEndpoints(cluster: Cluster, { metadata }: Service): { ip: string; port: number | undefined }[] {
  return cluster
    .get('endpointslices', { namespace: metadata.namespace })
    .filter((slice) => slice.metadata.labels?.['kubernetes.io/service-name'] === metadata.name)
    .flatMap(({ endpoints, ports }) =>
      (endpoints ?? [])
        .filter(({ conditions }) => conditions?.ready)
        .flatMap(({ addresses }) => addresses.map((ip) => ({ ip, port: ports?.[0]?.port }))),
    )
}

/** Kubernetes allows an endpoint to be in two slices. */
const listEndpointIps = (cluster: Cluster, service: Service): string[] => [
  ...new Set(listReadyEndpoints(cluster, service).map(({ ip }) => ip)),
]

/** Endpoints match the ready pods, and the proxy rules of each node match the endpoints. */
function* checkEndpoints(cluster: Cluster): Iterable<string> {
  for (const service of cluster.get('services')) {
    const { name, namespace } = service.metadata
    const selector = Object.entries(service.spec.selector ?? {})
    if (selector.length === 0) continue
    const podIps = cluster
      .get('pods', { namespace })
      .filter((pod) => isReady(pod) && selector.every(([key, value]) => pod.metadata.labels?.[key] === value))
      .map(({ status }) => status?.podIP)
    const subsets = cluster.get('endpoints', name, { namespace })?.subsets ?? []
    const subsetIps = subsets.flatMap(({ addresses = [] }) => addresses.map(({ ip }) => ip))
    yield* compare(`the Endpoints of ${objectKey(service)}`, subsetIps, podIps)
    yield* compare(`the EndpointSlices of ${objectKey(service)}`, listEndpointIps(cluster, service), podIps)
  }
  const services = listProxiedServices(cluster)
  for (const node of listNodeNames(cluster)) {
    const rules = readProxyRules(cluster, node)
    yield* compare(`the proxied Services of ${node}`, rules?.keys() ?? [], services.map(objectKey))
    for (const service of services) {
      const ruleIps = rules?.get(objectKey(service))?.[0]?.cluster.map(({ ip }) => ip) ?? []
      yield* compare(`the rules of ${node} for ${objectKey(service)}`, ruleIps, listEndpointIps(cluster, service))
    }
  }
}

/** The statuses of pods match the runtime's records, and those match its processes and addresses. */
function* checkRuntimes(cluster: Cluster): Iterable<string> {
  for (const node of listNodeNames(cluster)) {
    const runtime = readContext<'containerd'>(cluster.system, `${cluster.options.runtime}/${node}`)
    if (runtime === undefined) {
      yield `the runtime of ${node} is down`
      continue
    }
    const pods = listPodsOn(cluster, node)
    const activePods = pods.filter(isPodActive)
    const reportedIds = pods
      .flatMap(({ status }) => [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])])
      .filter(({ state }) => state?.running)
      .map(({ containerID }) => containerID?.split('://')[1])
    // An interrupted start leaves a container that was only created, as on a real node.
    const containers = runtime.containers.values().filter(({ exit }) => exit === undefined)
    const runningIds = containers.filter(({ startedAt }) => startedAt > 0).map(({ id }) => id)
    yield* compare(`the running containers in the statuses of ${node}`, reportedIds, runningIds)

    const sandboxes = runtime.sandboxes.values().filter(({ state }) => state !== 'NOTREADY')
    const sandboxNames = sandboxes.map(({ config }) => config.metadata.name)
    yield* compare(`the sandboxes of ${node}`, sandboxNames, activePods.map(getName))
    const podIps = activePods.filter(({ spec }) => !spec.hostNetwork).map(({ status }) => status?.podIP)
    yield* compare(`the allocated addresses of ${node}`, runtime.allocations.byAddress.keys(), podIps)

    const actorIds = ['container', 'pod-sandbox'].flatMap((role) => listActorsUnder(cluster, `${role}/${node}/`))
    const recordIds = [...containers, ...sandboxes].map(({ id }) => id)
    yield* compare(`the actors of containers and sandboxes on ${node}`, actorIds, recordIds)
  }
}

/** Each volume has a claim, and is attached exactly where a pod uses it. */
function* checkVolumes(cluster: Cluster): Iterable<string> {
  const volumes = cluster.get('persistentvolumes')
  const claimed = cluster.get('persistentvolumeclaims').flatMap(({ spec }) => spec.volumeName ?? [])
  yield* compare('the PersistentVolumes', volumes.map(getName), claimed)

  const attachments = cluster.get('volumeattachments')
  const storage = cluster.system.peek('storage/network')?.context as { attachments: SortedMap<unknown> } | undefined
  yield* compare('the attached disks', storage?.attachments.keys() ?? [], attachments.map(getName))
  for (const { metadata, status } of cluster.get('nodes')) {
    const node = metadata.name
    const claims = listPodsOn(cluster, node)
      .filter(isPodActive)
      .flatMap(({ spec }) => spec.volumes ?? [])
      .flatMap(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName ?? [])
    const disks = volumes.filter(({ spec }) => spec.csi && claims.includes(spec.claimRef?.name ?? ''))
    const attached = attachments.filter(({ spec }) => spec.nodeName === node)
    const attachedNames = attached.map(({ spec }) => spec.source.persistentVolumeName)
    yield* compare(`the VolumeAttachments of ${node}`, attachedNames, disks.map(getName))

    const diskNames = disks.map(({ spec }) => `kubernetes.io/csi/${spec.csi?.driver}^${spec.csi?.volumeHandle}`)
    yield* compare(`the volumesInUse of ${node}`, status?.volumesInUse ?? [], diskNames)
    yield* compare(`the volumesAttached of ${node}`, status?.volumesAttached?.map(({ name }) => name) ?? [], diskNames)
    yield* compare(`the mounted disks of ${node}`, listActorsUnder(cluster, `remote-filesystem/${node}/`), diskNames)
  }
}

/** No instance is left without a Node, and no Node without an instance. */
function* checkInstances(cluster: Cluster): Iterable<string> {
  if (cluster.options.cloud === undefined) return
  const isWorker = (name: string): boolean => !name.startsWith('cp-')
  const instances = cluster.cloud.instances.map(({ name }) => name)
  yield* compare('the instances', instances, listNodeNames(cluster).filter(isWorker))
}

function* checkLoadBalancers(cluster: Cluster): Iterable<string> {
  if (cluster.options.cloud === undefined) return
  const { loadBalancers } = cluster.cloud
  const services = cluster.get('services').filter(({ spec }) => spec.type === 'LoadBalancer')
  const balanced = loadBalancers.map(({ service }) => service)
  yield* compare('the load balancers', balanced, services.map(objectKey))
  for (const service of services)
    if (!service.status?.loadBalancer?.ingress?.length) yield `Service ${objectKey(service)} has no external address`
  const workers = listNodeNames(cluster).filter((name) => !name.startsWith('cp-'))
  for (const { service, nodes } of loadBalancers)
    yield* compare(`the nodes behind the load balancer of ${service}`, Object.keys(nodes), workers)
}

/** An actor that works for one object has the address `role/host/namespace/name`, and must end with that object. */
function* checkActors(cluster: Cluster): Iterable<string> {
  const namespaces = cluster.get('namespaces').map(getName)
  const keys = new Set([...listQuietObjects(cluster), ...cluster.get('hpa'), ...cluster.get('cronjobs')].map(objectKey))
  for (const address of cluster.system.addresses) {
    const [, host = '', namespace = '', name] = address.split('/')
    if (name === undefined || !namespaces.includes(namespace)) continue
    const isOnWorker = host.startsWith('node-')
    const hasMoved = isOnWorker && cluster.get('pods', name, { namespace })?.spec.nodeName !== host
    if (hasMoved || !keys.has(`${namespace}/${name}`)) yield `the actor ${address} has outlived its object`
  }
}

/** Each node resolves and reaches every Service and each of its endpoints, and each load balancer answers. */
function* checkReachability(cluster: Cluster): Iterable<string> {
  function* connect(target: string, from: 'outside' | `node/${string}`): Iterable<string> {
    const { failure } = cluster.request(`tcp://${target}`, { from, timeout: '1s' })
    if (failure !== undefined) yield `${from} does not reach ${target}: ${failure.reason}`
  }
  for (const service of listProxiedServices(cluster)) {
    const { metadata, spec } = service
    const endpoints = listReadyEndpoints(cluster, service)
    const [first] = spec.ports ?? []
    // The names test the DNS Service, whose first port has UDP.
    if (endpoints.length === 0 || first?.protocol !== 'TCP') continue
    const target = `${metadata.name}.${metadata.namespace}.svc.cluster.local:${first.port}`
    for (const node of listNodeNames(cluster)) {
      yield* connect(target, `node/${node}`)
      for (const { ip, port } of endpoints) yield* connect(`${ip}:${port}`, `node/${node}`)
    }
    for (const { ip, hostname } of service.status?.loadBalancer?.ingress ?? [])
      yield* connect(`${ip ?? hostname}:${first.port}`, 'outside')
  }
}

/** The simulator skips upstream's periodic syncs, which is only right if they would find nothing to do. */
function* checkForcedSync(cluster: Cluster): Iterable<string> {
  const before = readQuietState(cluster)
  forcePodSyncs(cluster)
  forceResyncs(cluster)
  cluster.run('5s')
  const after = readQuietState(cluster)
  for (const name of new Set([...before.keys(), ...after.keys()]))
    if (before.get(name) !== after.get(name)) yield `a forced sync has changed ${name}`
}

function readQuietState(cluster: Cluster): Map<string, string | undefined> {
  const state = new Map<string, string | undefined>()
  for (const object of listQuietObjects(cluster))
    state.set(`${object.kind} ${objectKey(object)}`, object.metadata.resourceVersion)
  for (const { metadata, spec } of cluster.get('nodes')) {
    const node = metadata.name
    const rules = readProxyRules(cluster, node)
    state.set(`Node ${node}`, JSON.stringify([metadata.labels, spec]))
    state.set(`the containers of ${node}`, listActorsUnder(cluster, `container/${node}/`).join())
    state.set(`the proxy rules of ${node}`, JSON.stringify(rules?.values()))
  }
  return state
}
