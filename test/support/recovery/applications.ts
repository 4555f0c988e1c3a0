/** Correct applications, which must recover from any generated faults and then pass the checks at rest. */
import assert from 'node:assert/strict'
import { deriveRandom } from '#actor-model/contract'
import type { Cluster } from '#runtime/cluster/cluster'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'
import type { ScenarioContext } from '#runtime/testing/scenario/context'
import { type Scenario, type ScenarioBody, scenario } from '#runtime/testing/scenario/scenario'
import { runToRest } from './at-rest.ts'
import {
  AGENT,
  createDatabase,
  createJob,
  createObject,
  createServer,
  createService,
  createSettings,
  createWorkload,
  IMAGES,
  POD_WITH_SIDECAR,
  SIDECAR,
  WEB_INGRESS,
} from './manifests.ts'

function defineApplication(name: string, options: ClusterOptions, body: ScenarioBody): Scenario {
  return {
    ...scenario(name, { nodes: 2, images: IMAGES, ...options }, body),
    // The checks take time, so they follow the whole script, after which no more faults start.
    guard({ cluster }, script) {
      script()
      const problems = runToRest(cluster.fork())
      assert(problems.length === 0, ['the cluster does not come to rest', ...problems].join('\n'))
    },
  }
}

const createWeb = (replicas: number, podSpec: object = { containers: [createServer('web')] }) => [
  createWorkload('Deployment', 'web', { replicas }, podSpec),
  createService('web', 'web'),
]

function hasWebPods(cluster: Cluster, count: number): boolean {
  const web = cluster.deployment('web')
  return web.rolledOut && web.activePods.length === count
}

function expectAnswers({ eventually }: ScenarioContext, url: string, from: 'outside' | `${string}/${string}`): void {
  eventually(`${url} answers`, (cluster) => cluster.request(url, { from }).status === 200, { stableFor: '10s' })
}

export const trafficApplication = defineApplication('traffic', {}, (context) => {
  const { apply, run, kubectl, traffic, eventually } = context
  apply([...createWeb(2), ...AGENT])
  run('30s')
  const requests = traffic('http://web', { perSecond: 1 })
  kubectl('set image deployment/web web=shop/web:2')
  run('2m')
  eventually('web serves again', (cluster) => hasWebPods(cluster, 2) && requests.last('10s').failed === 0)
  requests.stop()
  expectAnswers(context, 'http://web', 'daemonset/agent')
})

export const sidecarApplication = defineApplication('sidecars', {}, ({ apply, run, kubectl, eventually }) => {
  apply([createSettings('one'), ...createWeb(2, POD_WITH_SIDECAR)])
  run('1m')
  kubectl.rolloutRestart('deployment/web')
  run('1m')
  apply(createSettings('two'))
  run('30s')
  eventually('web rolls out', (cluster) => hasWebPods(cluster, 2))
  const readMode = (cluster: Cluster): string => cluster.exec('deployment/web', 'cat /etc/web/mode').stdout
  eventually('the settings reach the pod', (cluster) => readMode(cluster) === 'two', { stableFor: 0 })
})

export const volumeApplication = defineApplication('volumes', {}, ({ apply, run, kubectl, eventually }) => {
  apply(createDatabase(3))
  run('1m')
  kubectl.rolloutRestart('statefulset/db')
  run('1m')
  kubectl.scale('statefulset/db', 2)
  run('30s')
  eventually('db rolls out', (cluster) => cluster.statefulSet('db').rolledOut)
})

/**
 * The database's own node loses power for ten minutes. Its pod is evicted, but cannot end without its kubelet, so an
 * administrator deletes it by force. The disk then follows to the other node, with its data.
 */
export const cloudDiskApplication = defineApplication('cloud-disks', { cloud: 'aws', zones: 1 }, (context) => {
  const { cluster, apply, run, kubectl, faults, eventually } = context
  apply(createDatabase(1))
  eventually('db runs', (each) => each.statefulSet('db').rolledOut)
  cluster.exec('db-0', 'echo one > /data/row')
  const host = cluster.pod('db-0').nodeName as string
  faults.inject({ kind: 'power', host, duration: '10m' })
  run('7m')
  kubectl('delete pod db-0 --force --grace-period=0 --wait=false')
  run('3m')
  eventually('db runs again', (each) => each.statefulSet('db').rolledOut, { within: '10m' })
  eventually('db still has the row', (each) => each.exec('db-0', 'cat /data/row').stdout === 'one\n', { stableFor: 0 })
})

export const jobApplication = defineApplication('jobs', {}, ({ apply, run, eventually }) => {
  const jobs = [
    createJob('plain', { completions: 4, parallelism: 2 }),
    createJob('indexed', { completions: 3, completionMode: 'Indexed' }, { restartPolicy: 'OnFailure' }),
    // With `Never`, upstream's `computePodActions` gives no new sandbox to a pod that loses power after its sidecar starts.
    createJob('with-sidecar', { completions: 2 }, { initContainers: [SIDECAR], restartPolicy: 'OnFailure' }),
  ]
  for (const job of jobs) {
    apply(job)
    run('40s')
  }
  eventually('the Jobs complete', (cluster) => jobs.every(({ metadata }) => cluster.job(metadata.name).complete))
})

const AUTOSCALER = createObject('autoscaling/v2', 'HorizontalPodAutoscaler', 'web', {
  spec: {
    minReplicas: 1,
    maxReplicas: 4,
    scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' },
    metrics: [{ type: 'Resource', resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization: 60 } } }],
    behavior: { scaleDown: { stabilizationWindowSeconds: 30 } },
  },
})

/**
 * An eviction or a shutdown leaves pods that have succeeded, which keep a real autoscaler from scaling too
 * (kubernetes/kubernetes#141298). This deletes them, as an administrator must.
 */
function hasScaledTo(cluster: Cluster, replicas: number): boolean {
  if (cluster.deployment('web').pods.some(({ phase }) => phase === 'Succeeded'))
    cluster.kubectl('delete pods --field-selector status.phase=Succeeded --wait=false --ignore-not-found')
  return hasWebPods(cluster, replicas)
}

export const autoscaledApplication = defineApplication('autoscaling', { metricsServer: true }, (context) => {
  const { apply, run, load, eventually } = context
  apply([...createWeb(1), AUTOSCALER])
  load('deployment/web', { cpu: '400m' })
  run('90s')
  eventually('web scales up', (cluster) => hasScaledTo(cluster, 4), { stableFor: 0 })
  load('deployment/web')
  run('1m')
  eventually('web scales down', (cluster) => hasScaledTo(cluster, 1))
})

const BUDGET = createObject('policy/v1', 'PodDisruptionBudget', 'web', {
  spec: { maxUnavailable: 1, selector: { matchLabels: { app: 'web' } } },
})

const NODE_POOL_OPTIONS = {
  cloud: 'gcp',
  nodePools: [{ name: 'burst', size: 0, maxSize: 3 }],
  // Shorter waits bring the removals into the time in which random faults start.
  autoscalerSettings: {
    scaleDownUnneededTime: '40s',
    scaleDownDelayAfterAdd: '40s',
    unremovableNodeRecheckTimeout: '30s',
    initialNodeGroupBackoffDuration: '30s',
    // A fault can move CoreDNS to a node of the pool, which upstream would then keep for an hour.
    blockingSystemPodDisruptionTimeout: '2m',
  },
} as const satisfies ClusterOptions

/** Crashes the cluster autoscaler and fails calls to the cloud, at times in the next two minutes that the seed chooses. */
function disturbAutoscaler({ cluster, faults }: ScenarioContext): void {
  const { now } = cluster
  const drawStart = (label: string): number => now + (deriveRandom(cluster.system.seed, `${label} ${now}`) % 120_000)
  const options = { owner: 'generated' } as const
  for (const label of ['first crash', 'second crash'])
    faults.inject({ kind: 'crash', process: 'cluster-autoscaler', start: drawStart(label) }, options)
  faults.inject({ kind: 'fail-cloud-api', start: drawStart('cloud'), duration: '30s' }, options)
}

/** Each replica needs a node of its own, and two nodes exist. */
export const nodePoolApplication = defineApplication('node-pools', NODE_POOL_OPTIONS, (context) => {
  const { apply, run, kubectl, eventually } = context
  const resources = { requests: { cpu: '2500m', memory: '64Mi' } }
  apply([...createWeb(4, { containers: [createServer('web', { resources })] }), ...AGENT, BUDGET])
  disturbAutoscaler(context)
  run('2m')
  eventually('the pool grows', (cluster) => hasWebPods(cluster, 4), { within: '20m' })
  kubectl('set resources deployment/web --requests=cpu=100m')
  disturbAutoscaler(context)
  run('4m')
  const hasShrunk = (cluster: Cluster): boolean =>
    hasWebPods(cluster, 4) && cluster.cloud.instances.every(({ pool }) => pool !== 'burst')
  eventually('the pool shrinks', hasShrunk, { within: '30m' })
})

export const drainedApplication = defineApplication('drains', {}, ({ apply, run, kubectl, addNode, eventually }) => {
  apply([...createWeb(3), ...AGENT, BUDGET])
  run('30s')
  addNode()
  run('30s')
  kubectl('drain node-1 --ignore-daemonsets --delete-emptydir-data')
  run('30s')
  kubectl.uncordon('node-1')
  run('30s')
  eventually('web recovers', (cluster) => hasWebPods(cluster, 3) && cluster.daemonSet('agent').readyReplicas === 3)
})

export const balancedApplication = defineApplication('load-balancers', { cloud: 'aws', ingress: true }, (context) => {
  const { apply, run, kubectl, eventually } = context
  apply([...createWeb(2), WEB_INGRESS, createService('old', 'web', { type: 'LoadBalancer' })])
  run('45s')
  apply(createService('public', 'web', { type: 'LoadBalancer', externalTrafficPolicy: 'Local' }))
  run('45s')
  kubectl('delete service old --wait=false')
  kubectl.scale('deployment/web', 1)
  run('45s')
  const hasAddress = (cluster: Cluster) =>
    cluster.get('services', 'public')?.status?.loadBalancer?.ingress !== undefined
  eventually('web has an external address', (cluster) => hasWebPods(cluster, 1) && hasAddress(cluster))
  expectAnswers(context, 'http://public', 'outside')
  expectAnswers(context, 'http://shop.example.com', 'outside')
})
