/**
 * A short scenario whose log is compared across environments: Node and browser, original and replay, interpreted and
 * compiled. The library is passed in so that this file runs unchanged in a browser.
 */

import type { TraceRecord } from '#runtime/actor-system/observation/trace'
import type { Cluster, ClusterOptions, createCluster } from '#runtime/public-api/index'

export interface SimulatorLibrary {
  readonly createCluster: typeof createCluster
  readonly formatTraceRecord: (record: TraceRecord) => string
}
export interface ShopScenarioOptions {
  readonly options?: ClusterOptions
  /** The number of steps into which each wait is divided. Default 1. */
  readonly timeSlices?: number
  /** Receives each log line. */
  readonly line: (line: string) => void
}

export const SHOP_CLUSTER_OPTIONS: ClusterOptions = { nodes: 2, controlPlanes: 1, seed: 7, ready: false }
const DEPLOYMENTS = ['cart', 'api', 'web']

/** Deploys the shop manifests, crashes a kubelet, scales one Deployment and rolls out another. */
export function runShopScenario(
  { createCluster, formatTraceRecord }: SimulatorLibrary,
  manifests: readonly string[],
  scenarioOptions: ShopScenarioOptions,
): Cluster {
  const { options = {}, timeSlices = 1, line } = scenarioOptions
  const cluster = createCluster({ ...SHOP_CLUSTER_OPTIONS, ...options })
  cluster.system.observers.trace.subscribe((record) => line(formatTraceRecord(record)))
  const advance = (seconds: number): void => {
    const { now } = cluster
    for (let i = 1; i <= timeSlices; i++) cluster.system.run(now + (seconds * 1_000 * i) / timeSlices)
  }
  advance(12)
  for (const manifest of manifests) cluster.apply(manifest)
  cluster.runUntil(isShopAvailable, { within: '5m' })
  cluster.faults.crash('kubelet/node-1')
  cluster.kubectl.scale('deployment/web', 4, { namespace: 'shop' })
  advance(30)
  cluster.runUntil(isShopAvailable, { within: '5m' })
  cluster.kubectl.setImage('deployment/api', { api: 'registry.example.com/shop/api:1.5.0' }, { namespace: 'shop' })
  advance(32)
  return cluster
}

export const isShopAvailable = (cluster: Cluster): boolean =>
  DEPLOYMENTS.every((name) => cluster.deployment(name, { namespace: 'shop' }).available)
