/** Reads what the cluster autoscaler has concluded, for explanations. */
import { clusterAutoscalerActor } from '#machines/cloud/cluster-autoscaler/context'
import { CLOUD_HOST } from '#protocol/cloud'
import { type AutoscalerFindings, CLUSTER_AUTOSCALER_ADDRESS } from '#protocol/cluster-autoscaler'
import { type ClusterHosts, listWorkers } from '../topology/node-membership.ts'
import { readContext } from './actor-context.ts'

export interface AutoscalerState {
  readonly status: 'running' | 'stopped' | 'paused'
  /** Those of the last scan. A process that has just started has none. */
  readonly findings: AutoscalerFindings
  /** The workers of the pools that have a `maxSize`. */
  readonly nodes: readonly string[]
  /** The time since the Unix epoch at which the run began. The findings count from that epoch, and a run from 0. */
  readonly epochMs: number
}

const NO_FINDINGS: AutoscalerFindings = { pods: {}, nodes: {} }

/** Returns undefined unless a pool has a `maxSize`. */
export function readAutoscalerState(cluster: ClusterHosts): AutoscalerState | undefined {
  const { system, options } = cluster
  if (options.nodePools.every(({ maxSize }) => maxSize === undefined)) return undefined
  const context = readContext(system, clusterAutoscalerActor.at(CLOUD_HOST))
  let status: AutoscalerState['status'] = 'running'
  if (context === undefined) status = 'stopped'
  else if (system.internals.paused.has(CLUSTER_AUTOSCALER_ADDRESS)) status = 'paused'
  const nodes = listWorkers(cluster).flatMap(({ name, pool }) => (pool.maxSize === undefined ? [] : name))
  return { status, findings: context?.findings ?? NO_FINDINGS, nodes, epochMs: options.epoch }
}
