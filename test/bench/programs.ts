/** The `program-…` rows: the Express service of the shutdown example. Each returns milliseconds of CPU time. */
import { readFileSync } from 'node:fs'
import { setImmediate } from 'node:timers/promises'
import { loadProgram } from '#cli/public-api/node'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { scenario } from '#runtime/testing/scenario/scenario'
import { checkScenario } from '#runtime/testing/search/seeds'

const EXAMPLE = 'docs/examples/programs/shutdown'

/** With `profile`, the same pods have no program, for comparison. */
type Version = 'faulty' | 'repaired' | 'profile'

async function deploy(version: Version): Promise<Cluster> {
  const program = version === 'profile' ? {} : { program: await loadProgram(`${EXAMPLE}/${version}.mjs`) }
  const cluster = createCluster({ nodes: 2, images: [{ image: 'shop/api', ...program }] })
  cluster.apply(readFileSync(`${EXAMPLE}/app.yaml`, 'utf8'))
  cluster.waitForReady()
  return cluster
}

async function measureCpu(work: () => unknown): Promise<number> {
  const start = process.cpuUsage()
  await work()
  const { user, system } = process.cpuUsage(start)
  return (user + system) / 1_000
}

function sendRequests(cluster: Cluster, requests: number): void {
  const traffic = cluster.traffic('http://api/healthz', { perSecond: 200, requests })
  cluster.runUntil(() => traffic.succeeded + traffic.failed === requests)
  if (traffic.failed > 0) throw new Error(`${traffic.failed} requests failed`)
}

/** Returns the cost of each further pod, which includes the work of Kubernetes. */
export async function measureProgramStarts(count: number): Promise<[cpuMs: number, megabytes: number]> {
  const cluster = await deploy('repaired')
  const replicas = cluster.deployment('api').pods.length + count
  const bytesBefore = process.memoryUsage.rss()
  const cpuMs = await measureCpu(() => {
    cluster.kubectl.scale('deployment/api', replicas)
    cluster.runUntil((c) => c.deployment('api').readyReplicas === replicas)
  })
  return [cpuMs / count, (process.memoryUsage.rss() - bytesBefore) / 2 ** 20 / count]
}

export async function measureRequests(version: Version, requests: number): Promise<number> {
  const cluster = await deploy(version)
  return measureCpu(() => sendRequests(cluster, requests))
}

/** Includes loading the programs and booting the clusters. */
export const measureShutdown = (versions: readonly Version[]): Promise<number> =>
  measureCpu(async () => {
    for (const version of versions) {
      const cluster = await deploy(version)
      const traffic = cluster.traffic('http://api/report', { perSecond: 5, timeout: '10s' })
      cluster.run('10s')
      cluster.kubectl.rolloutRestart('deployment/api')
      cluster.run('1m')
      const hasLostRequests = traffic.failed > 0
      if (hasLostRequests !== (version === 'faulty')) throw new Error(`${version} lost ${traffic.failed} requests`)
    }
  })

/** Searches a rollout under traffic. The peak memory must not depend on the number of seeds. */
export const measureRolloutSeeds = (seeds: number): Promise<number> =>
  measureCpu(async () => {
    const images = [{ image: 'shop/api', program: await loadProgram(`${EXAMPLE}/repaired.mjs`) }]
    const rollout = scenario('rollout', { nodes: 2, images }, ({ cluster, assert }) => {
      cluster.apply(readFileSync(`${EXAMPLE}/app.yaml`, 'utf8'))
      cluster.waitForReady()
      const traffic = cluster.traffic('http://api/report', { perSecond: 5, timeout: '10s' })
      cluster.kubectl.rolloutRestart('deployment/api')
      cluster.run('1m')
      assert(traffic.failed === 0)
    })
    const { status } = checkScenario(rollout, { seeds, faults: 'none' })
    if (status !== 'passed') throw new Error(`the search is ${status}`)
  })

/** Sends 20 requests for each pod. It fails if an instance has had to be rebuilt. */
export async function measureProgramPods(replicas: number): Promise<number> {
  const cluster = await deploy('repaired')
  const addedPods = replicas - cluster.deployment('api').pods.length
  let threadCount = 0
  const countThread = () => threadCount++
  // Node.js announces each thread in the next tick.
  await setImmediate()
  process.on('worker', countThread)
  const cpuMs = await measureCpu(() => {
    cluster.kubectl.scale('deployment/api', replicas)
    cluster.runUntil((c) => c.deployment('api').readyReplicas === replicas)
    sendRequests(cluster, 20 * replicas)
  })
  await setImmediate()
  process.off('worker', countThread)
  if (threadCount > addedPods) throw new Error(`${threadCount - addedPods} instances were rebuilt`)
  return cpuMs
}

/** Forks a cluster 100 times after its programs have logged this many requests. */
export async function measureProgramForks(requests: number): Promise<number> {
  const cluster = await deploy('repaired')
  sendRequests(cluster, requests)
  return measureCpu(() => Array.from({ length: 100 }, () => cluster.fork()))
}
