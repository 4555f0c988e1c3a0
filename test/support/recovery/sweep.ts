/**
 * Interrupts a node at each moment of an activity. After each fault, the application must recover, roll out a change
 * and be deleted without a trace, and the cluster must pass the checks at rest after each of those stages.
 */
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'
import type { Fault } from '#runtime/faults/kinds'
import { IS_SOAK } from '../soak.ts'
import { runToRest } from './at-rest.ts'
import {
  AGENT,
  createDatabase,
  createJob,
  createObject,
  createService,
  createSettings,
  createWorkload,
  IMAGES,
  POD_WITH_SIDECAR,
  WEB_INGRESS,
} from './manifests.ts'

/** The cluster in which each runtime is tested. Together they have every cloud, network plugin and proxy mode. */
const CLUSTERS = {
  containerd: { cloud: 'aws' },
  'cri-o': { cloud: 'gcp', cni: 'calico', proxyMode: 'ipvs' },
  docker: { cloud: 'azure', cni: 'flannel', proxyMode: 'nftables', systemPods: true, logging: false },
} satisfies Record<string, ClusterOptions>
type Runtime = keyof typeof CLUSTERS

const BUSY_NODE = 'node-2'
const NEW_NODE = 'node-3'
const preference = { matchFields: [{ key: 'metadata.name', operator: 'In', values: [BUSY_NODE] }] }
const affinity = { nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, preference }] } }

const APPLICATION = [
  createSettings('one'),
  createWorkload('Deployment', 'web', { replicas: 1 }, { ...POD_WITH_SIDECAR, affinity }),
  ...createDatabase(1, { affinity }),
  createJob('task', {}, { affinity }),
  createService('web', 'web'),
  createService('public', 'web', { type: 'LoadBalancer', externalTrafficPolicy: 'Local' }),
  WEB_INGRESS,
  createObject('networking.k8s.io/v1', 'NetworkPolicy', 'db', {
    spec: {
      podSelector: { matchLabels: { app: 'db' } },
      ingress: [{ from: [{ podSelector: { matchLabels: { app: 'web' } } }] }],
    },
  }),
]

/** Each function begins its activity in a cluster to which the application has just been applied. */
const ACTIVITIES = {
  start: () => {},
  deletion(cluster) {
    cluster.run('1m')
    cluster.kubectl(`delete pods --field-selector spec.nodeName=${BUSY_NODE} --wait=false`)
  },
  join(cluster) {
    cluster.run('1m')
    cluster.addNode()
    cluster.runUntil(({ system }) => system.snapshot(`kubelet/${NEW_NODE}`) !== undefined)
  },
} satisfies Record<string, (cluster: Cluster) => void>
type Activity = keyof typeof ACTIVITIES

/** A connection fails after 45 s, a node is declared lost after 50 s, and a call to the runtime times out after 2 min. */
const INTERRUPTIONS = {
  'the kubelet crashes': (node) => ({ kind: 'crash', process: `kubelet/${node}` }),
  'the kubelet is down': (node) => ({ kind: 'stop', process: `kubelet/${node}`, duration: '70s' }),
  'the runtime crashes': (node, runtime) => ({ kind: 'crash', process: `${runtime}/${node}` }),
  'the runtime hangs': (node, runtime) => ({ kind: 'pause', process: `${runtime}/${node}`, duration: '150s' }),
  'the host loses power': (host) => ({ kind: 'power', host, duration: '5s' }),
  'the disk is full': (host) => ({ kind: 'fill-disk', host, duration: '70s' }),
  'the node is cut off': (from) => ({ kind: 'partition', from, duration: '70s' }),
  'the network is cut off': () => ({ kind: 'partition', from: 'network', duration: '70s' }),
} satisfies Record<string, (node: string, runtime: Runtime) => Fault>

/** One interruption of one activity, which is tried at each of its moments. */
export interface Sweep {
  readonly runtime: Runtime
  readonly activity: Activity
  readonly interruption: keyof typeof INTERRUPTIONS
}

const listKeys = <T extends object>(table: T) => Object.keys(table) as (keyof T)[]

const RUNTIMES = listKeys(CLUSTERS)

/**
 * The soak has every combination. In CI, each runtime has one activity, and these pairs share out the interruptions.
 */
export const SWEEPS: readonly Sweep[] = RUNTIMES.flatMap((runtime, runtimeIndex) =>
  listKeys(ACTIVITIES).flatMap((activity, activityIndex) =>
    listKeys(INTERRUPTIONS)
      .filter((_, index) => IS_SOAK || (activityIndex === runtimeIndex && index % RUNTIMES.length === runtimeIndex))
      .map((interruption) => ({ runtime, activity, interruption })),
  ),
)

const getNode = ({ activity }: Sweep): string => (activity === 'join' ? NEW_NODE : BUSY_NODE)

interface Beginning {
  readonly key: string
  /** A cluster in which the activity has just begun. */
  readonly cluster: Cluster
  readonly momentsMs: readonly number[]
}
/** The sweeps of one activity follow each other, so only the last beginning is kept. */
let lastBeginning: Beginning | undefined

function beginActivity(sweep: Sweep): Beginning {
  const { runtime, activity } = sweep
  const key = `${runtime}/${activity}`
  if (lastBeginning?.key === key) return lastBeginning
  const cluster = createCluster({ nodes: 2, ingress: true, images: IMAGES, runtime, ...CLUSTERS[runtime] })
  cluster.apply(AGENT)
  cluster.run('1m')
  cluster.apply(APPLICATION)
  ACTIVITIES[activity](cluster)
  lastBeginning = { key, cluster, momentsMs: observeMoments(cluster.fork(), getNode(sweep)) }
  return lastBeginning
}

/** Azure alone takes 15 s to attach a disk. */
const ACTIVITY_MS = 30_000
/** The roles of the node's actors whose work is not periodic. */
const OBSERVED_ROLES = /^(pod-|container|cri-o|docker|kubelet|kube-proxy|flanneld|calico|felix|bird|cloud-|image-)/

function observeMoments({ system }: Cluster, node: string): number[] {
  const startMs = system.now
  const momentsMs = new Set([0])
  let previous = ''
  system.run(startMs + ACTIVITY_MS, () => {
    const observed = system.addresses.filter((address) => address.includes(node) && OBSERVED_ROLES.test(address))
    const states = JSON.stringify(observed.map((address) => system.peek(address)?.value))
    if (states !== previous) momentsMs.add(Math.ceil(system.now - startMs))
    previous = states
  })
  return [...momentsMs]
}

/** Returns the milliseconds into an undisturbed activity at which an actor of the node changes its state. */
export const listMoments = (sweep: Sweep): readonly number[] => beginActivity(sweep).momentsMs

/** Returns a cluster in which the interruption has begun at `atMs`, and has just ended. */
function interrupt(sweep: Sweep, atMs: number): Cluster {
  const cluster = beginActivity(sweep).cluster.fork()
  const fault: Fault = INTERRUPTIONS[sweep.interruption](getNode(sweep), sweep.runtime)
  cluster.run(atMs)
  cluster.faults.inject(fault)
  cluster.run(fault.duration ?? 0)
  return cluster
}

const STAGES: Record<string, (cluster: Cluster) => string[]> = {
  recovery: (cluster) => runToRest(cluster, checkApplication),
  rollout(cluster) {
    cluster.apply(createSettings('two'))
    cluster.kubectl('rollout restart deployment/web statefulset/db daemonset/agent')
    return runToRest(cluster, checkApplication)
  },
  deletion(cluster) {
    const names = [...AGENT, ...APPLICATION].map(({ kind, metadata }) => `${kind}/${metadata.name}`)
    cluster.kubectl(`delete ${names.join(' ')} --wait=false`)
    return runToRest(cluster, checkNothingIsLeft)
  },
}

/** Returns the problems of the first stage that has any. */
export function listProblemsAfter(sweep: Sweep, atMs: number): string[] {
  const cluster = interrupt(sweep, atMs)
  for (const [stage, run] of Object.entries(STAGES)) {
    const problems = run(cluster)
    if (problems.length > 0) return problems.map((problem) => `after the ${stage}, ${problem}`)
  }
  return []
}

function* checkApplication(cluster: Cluster): Iterable<string> {
  const unready = Object.entries({
    web: cluster.deployment('web').rolledOut,
    db: cluster.statefulSet('db').rolledOut,
    agent: cluster.daemonSet('agent').rolledOut,
    task: cluster.job('task').complete,
  }).filter(([, isDone]) => !isDone)
  for (const [name] of unready) yield `the workload ${name} is not ready`
  if (unready.length > 0) return

  for (const host of cluster.system.hosts)
    if (host.startsWith('node-') && !cluster.exists('nodes', host)) yield `${host} has not joined`
  const answers = (url: string, from: 'outside' | `${string}/${string}`) =>
    cluster.request(url, { from }).status === 200
  if (!answers('http://shop.example.com', 'outside')) yield 'the Ingress does not answer'
  if (!answers('http://db-0.db', 'deployment/web')) yield 'web does not reach the database'
  const enforcesPolicies = cluster.options.cni !== 'flannel'
  if (enforcesPolicies && answers('http://db-0.db', 'daemonset/agent')) yield 'the NetworkPolicy is not enforced'
  const mode = cluster.get('configmaps', 'settings')?.data?.['mode']
  if (cluster.exec('deployment/web', 'cat /etc/web/mode').stdout !== mode) yield 'the mounted settings are stale'
}

function* checkNothingIsLeft(cluster: Cluster): Iterable<string> {
  for (const resource of ['pods', 'replicasets', 'controllerrevisions', 'pvc', 'endpoints', 'endpointslices'])
    for (const { kind, metadata } of cluster.get(resource, { namespace: 'default' }))
      if (metadata.name !== 'kubernetes') yield `${kind} ${metadata.name} is left`
}
