/** The rows of the benchmark, with figures in docs/internals/performance.md. Each returns the milliseconds that its timed part took. */

import type { Duration } from '#actor-model/options/duration'
import { createFakeNode } from '#machines/addons/kwok/fake-node'
import type { ApiObject, Pod } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCommandLine } from '#runtime/cluster/commands/kubectl-line'
import { createCluster, createNodesReadyCondition } from '#runtime/cluster/create'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'
import { isReady } from '#runtime/cluster-state/queries/views'
import { formatDiagnostics } from '#runtime/testing/engine/verdict'
import { runScenario, scenario } from '#runtime/testing/scenario/scenario'
import { ingressPolicy, namespaces } from '#test/support/network-policies'
import { createCallChain, createDependentProbes, sendThroughChain } from './dependencies.ts'
import { measureFaultRuns } from './fault-search.ts'
import { measureFailingModel, measureSeeds, measureTours, measureWarmScenarios } from './five-services.ts'
import {
  generateApplication,
  measureChangeCheck,
  measureManifestCheck,
  measureRepositoryCheck,
} from './manifest-check.ts'
import {
  measureHelmModel,
  measureManySnapshots,
  measureRandomPaths,
  measureRandomPathsOnThreads,
  measureReadmeModel,
} from './models.ts'
import { measureOperatorSearch } from './operator-search.ts'
import { runPlatform } from './platform.ts'
import { measurePodFaults } from './pod-faults.ts'
import {
  measureProgramForks,
  measureProgramPods,
  measureProgramStarts,
  measureRequests,
  measureRolloutSeeds,
  measureShutdown,
} from './programs.ts'
import { measureStarterReruns, measureSuiteRerun } from './reruns.ts'
import { measureRolloutBehindRoutes, measureRouteCreation } from './routes.ts'
import {
  measureFailingStarter,
  measureScenarioTests,
  measureShopSuite,
  measureSmallFiles,
  measureStarter,
} from './scenario-tests.ts'
import type { Measurement } from './usage.ts'

/** The client rate limit and the number of concurrent clients with which the real control plane was measured. */
const RATE = { perSecond: 5_000, burst: 5_000 }
const CLIENTS = 24
const CAPACITY = { cpu: '32', memory: '256Gi', pods: '110', 'ephemeral-storage': '100Gi' }

/** Rows are matched across commits by name. Give a row a new name if, and only if, its work changes. */
export const WORKLOADS = new Map<string, () => Measurement | Promise<Measurement>>([
  ['boot', () => measure(() => createCluster({ nodes: 0, fakeNodes: 1 }))],
  ['pods-100', () => measureRollout(createCluster(), 100)],
  ['pods-5000', () => measureRollout(createLargeCluster({ fakeNodes: 1_000 }), 5_000)],
  ['pods-5000-kubelets', () => measureRollout(createLargeCluster({ nodes: 100 }), 5_000)],
  ['pods-5000-policy', () => measureRollout(withPolicy(createLargeCluster({ nodes: 100 })), 5_000)],
  ['pods-200-always', () => measureRolloutWithAlways(200)],
  ['pods-800-always', () => measureRolloutWithAlways(800)],
  ['pods-100-service', () => measureRolloutBehindService(100)],
  ['pods-250-service', () => measureRolloutBehindService(250)],
  ['pods-1000-service', () => measureRolloutBehindService(1_000)],
  ['ingresses-20', () => measureRolloutBehindRoutes('Ingress', 20)],
  ['ingresses-200', () => measureRolloutBehindRoutes('Ingress', 200)],
  ['ingresses-200-creation', () => measureRouteCreation('Ingress', 200)],
  ['httproutes-200', () => measureRolloutBehindRoutes('HTTPRoute', 200)],
  ['deployments-1000', () => measureManyDeployments(1_000)],
  ['platform-60', () => measureCpu(() => runPlatform(60))],
  ['nodes-5000', () => measureNodeRegistration(5_000)],
  ['idle-10', () => measureIdle({ nodes: 10 }, '1h')],
  ['idle-10-ha', () => measureIdle({ nodes: 10, controlPlanes: 3 }, '1h')],
  ['idle-100', () => measureIdle({ nodes: 100 }, '30m')],
  ['idle-day', () => measureIdleDay({})],
  ['idle-day-always', () => measureIdleDay({}, runWithAlways)],
  ['idle-day-ha', () => measureIdleDay({ controlPlanes: 3 })],
  ['idle-day-dependencies', measureDependentProbes],
  ['dependency-calls-2', () => measureCallChain(2)],
  ['dependency-calls-8', () => measureCallChain(8)],
  ['cronjob-year', () => measureDailyCronJob('365d')],
  ['cronjob-year-always', () => measureDailyCronJob('365d', runWithAlways)],
  ['fork', measureForks],
  ['starter', measureStarter],
  ['starter-failing', measureFailingStarter],
  ['warm-scenarios', () => measureWarmScenarios(6)],
  ['seeds-5', () => measureSeeds(5)],
  ['scenario-tests-1', () => measureScenarioTests(1)],
  ['scenario-tests-20', () => measureScenarioTests(20)],
  ['suite', () => measureShopSuite()],
  ['suite-isolated', () => measureShopSuite('--isolate')],
  ['starter-reruns', () => measureStarterReruns()],
  ['starter-reruns-cold', () => measureStarterReruns('forks')],
  ['suite-rerun', () => measureSuiteRerun()],
  ['suite-rerun-cold', () => measureSuiteRerun('forks')],
  ['test-files-20', () => measureSmallFiles(20)],
  ['test-files-100', () => measureSmallFiles(100)],
  ['faults-500', () => measureFaultRuns(500)],
  ['pod-faults-100', () => measurePodFaults(100)],
  ['program-start', () => measureProgramStarts(20)],
  ['program-requests-10000', () => measureRequests('repaired', 10_000)],
  ['profile-requests-10000', () => measureRequests('profile', 10_000)],
  ['program-shutdown', () => measureShutdown(['faulty', 'repaired'])],
  ['program-seeds-20', () => measureRolloutSeeds(20)],
  ['program-seeds-200', () => measureRolloutSeeds(200)],
  ['program-pods-50', () => measureProgramPods(50)],
  ['program-fork-10', () => measureProgramForks(10)],
  ['program-fork-10000', () => measureProgramForks(10_000)],
  ['operator-go', measureOperatorSearch],
  ['model-200', () => measureRandomPaths(200, 10)],
  ['model-200-threads-1', () => measureRandomPathsOnThreads(1)],
  ['model-200-threads-2', () => measureRandomPathsOnThreads(2)],
  ['model-readme', measureReadmeModel],
  ['model-tours', measureTours],
  ['model-failing', measureFailingModel],
  ['model-helm', measureHelmModel],
  ['model-64-snapshots', measureManySnapshots],
  ['check-shop', () => measureManifestCheck('docs/examples/shop')],
  ['check-12-services-base', () => measureChangeCheck(12)],
  ['check-50-services-base', () => measureChangeCheck(50)],
  ['check-repository-50', () => measureRepositoryCheck(50)],
  ['check-12-services', () => measureManifestCheck('-', generateApplication(12))],
  [
    'pods-150000',
    () => measureRollout(createLargeCluster({ fakeNodes: 5_000, maxObjects: 200_000, etcdQuota: '8Gi' }), 150_000),
  ],
])

/** Rows that run only when `--only` names them. */
export const OPTIONAL_WORKLOADS: readonly string[] = [
  'starter-reruns-cold',
  'suite-rerun-cold',
  'model-200-threads-1',
  'model-200-threads-2',
  'operator-go',
  'pods-150000',
  'program-seeds-200',
  'suite-isolated',
  'test-files-20',
  'test-files-100',
]

function measure(work: () => unknown): number {
  const startedAt = performance.now()
  work()
  return performance.now() - startedAt
}

function measureCpu(work: () => unknown): number {
  const before = process.cpuUsage()
  work()
  const { user, system } = process.cpuUsage(before)
  return (user + system) / 1_000
}

export const createLargeCluster = (options: ClusterOptions): Cluster =>
  createCluster({ nodes: 0, capacity: CAPACITY, controllerRate: RATE, schedulerRate: RATE, ...options })

export function withPolicy(cluster: Cluster): Cluster {
  cluster.apply(ingressPolicy({ from: [namespaces('default'), namespaces('traefik')] }))
  return cluster
}

/** Times one Deployment from its creation until it is available. */
export function measureRollout(cluster: Cluster, replicas: number): number {
  const objects = cluster.read(deployment('web', replicas, { requests: { cpu: '100m', memory: '64Mi' } }))
  return measure(() => {
    cluster.kubectl.runner.start({ command: 'apply', objects })
    cluster.runUntil(() => cluster.deployment('web').available, { within: '1h' })
  })
}

/** Returns the CPU time of a rollout during which a condition lists the pods after every write. */
export function measureRolloutWithAlways(replicas: number): number {
  const cluster = createLargeCluster({ fakeNodes: 10 })
  const rollout = scenario('web starts', {}, ({ always, apply, eventually }) => {
    always('no pod fails', hasNoFailedPod)
    apply(deployment('web', replicas))
    eventually('web is available', (c) => c.deployment('web').available)
  })
  return measureCpu(() => {
    const verdict = runScenario(rollout, { cluster })
    if (!verdict.ok) throw new Error(formatDiagnostics(verdict))
  })
}

const hasNoFailedPod = (cluster: Pick<Cluster, 'get'>): boolean =>
  cluster.get('pods').every(({ status }) => status?.phase !== 'Failed')

/** Returns CPU time. At the default rate limits the pods become ready one by one, and each changes the endpoints. */
export function measureRolloutBehindService(replicas: number): number {
  const cluster = createCluster({ nodes: 0, fakeNodes: 10, capacity: CAPACITY })
  cluster.apply({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'web' },
    spec: { selector: { app: 'web' }, ports: [{ port: 80 }] },
  })
  return measureCpu(() => measureRollout(cluster, replicas))
}

export function measureManyDeployments(count: number): number {
  const cluster = createLargeCluster({ fakeNodes: count })
  const deployments = Array.from({ length: count }, (_, i) => deployment(`web-${i}`, 1))
  let checkedAt = 0
  return measureCreation(cluster, deployments, () => {
    // Listing all pods after every write would take longer than the workload.
    if (cluster.now - checkedAt < 100) return false
    checkedAt = cluster.now
    const pods = cluster.get<Pod>('pods')
    return pods.length === deployments.length && pods.every(isReady)
  })
}

export function measureNodeRegistration(count: number): number {
  const cluster = createLargeCluster({ fakeNodes: 1 })
  const register = (from: number, to: number): number => {
    const nodes = Array.from({ length: to - from }, (_, i) =>
      createFakeNode('kwok-node', from + i, cluster.options.fakeCapacity),
    )
    const names = nodes.map(({ metadata }) => metadata.name)
    return measureCreation(cluster, nodes, createNodesReadyCondition(cluster, names))
  }
  // The real control plane was measured in the same two batches.
  return register(1, count / 5) + register(count / 5, count)
}

function measureCreation(cluster: Cluster, objects: readonly ApiObject[], isDone: () => boolean): number {
  for (let client = 0; client < CLIENTS; client++) {
    const share = objects.filter((_, i) => i % CLIENTS === client)
    cluster.kubectl.runner.start(createCommandLine('create -f -', share))
  }
  // The rows measure the control plane. By the first write, the clients have parsed their manifests.
  const { kind, metadata } = objects[0] as ApiObject
  cluster.runUntil(() => cluster.exists(kind.toLowerCase(), metadata.name))
  return measure(() => cluster.runUntil(isDone, { within: '1h' }))
}

export function measureIdle(options: ClusterOptions, duration: Duration): number {
  const cluster = createCluster(options)
  return measure(() => cluster.run(duration))
}

/** Returns a cluster with ten available pods that have readiness and liveness probes. */
export function createProbedCluster(options: ClusterOptions): Cluster {
  const cluster = createCluster(options)
  const probe = { httpGet: { path: '/', port: 80 } }
  cluster.apply(deployment('web', 10, {}, { readinessProbe: probe, livenessProbe: probe }))
  cluster.runUntil(() => cluster.deployment('web').available)
  return cluster
}

const runUnchecked = (cluster: Cluster, duration: Duration): void => cluster.run(duration)

/** Runs the cluster inside a scenario, which also checks the invariants and tracks names. */
export function runWithAlways(cluster: Cluster, duration: Duration): void {
  const waiting = scenario('time passes', {}, ({ always, run }) => {
    always('no pod fails', hasNoFailedPod)
    run(duration)
  })
  const verdict = runScenario(waiting, { cluster })
  if (!verdict.ok) throw new Error(formatDiagnostics(verdict))
}

function measureIdleDay(options: ClusterOptions, run = runUnchecked): number {
  const cluster = createProbedCluster(options)
  return measure(() => run(cluster, '24h'))
}

/** Returns CPU time. */
export function measureDailyCronJob(duration: Duration, run = runUnchecked): number {
  const cluster = createCluster()
  const containers = [{ name: 'backup', image: 'busybox', command: ['sleep', '10'] }]
  cluster.apply({
    apiVersion: 'batch/v1',
    kind: 'CronJob',
    metadata: { name: 'backup' },
    spec: {
      schedule: '0 3 * * *',
      jobTemplate: { spec: { template: { spec: { containers, restartPolicy: 'Never' } } } },
    },
  })
  return measureCpu(() => run(cluster, duration))
}

function measureDependentProbes(): number {
  const cluster = createDependentProbes()
  return measureCpu(() => cluster.run('24h'))
}

function measureCallChain(calls: number): number {
  const cluster = createCallChain(calls)
  return measureCpu(() => sendThroughChain(cluster, 2_000))
}

function measureForks(): number {
  const cluster = createLargeCluster({ nodes: 20 })
  measureRollout(cluster, 1_000)
  return measure(() => Array.from({ length: 100 }, () => cluster.fork()))
}

const deployment = (name: string, replicas: number, resources = {}, probes = {}) => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name, namespace: 'default' },
  spec: {
    replicas,
    selector: { matchLabels: { app: name } },
    template: {
      metadata: { labels: { app: name } },
      spec: { containers: [{ name: 'web', image: 'nginx', resources, ...probes }] },
    },
  },
})
