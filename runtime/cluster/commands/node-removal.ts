/** Removes workers as an administrator does, with kubectl. */
import * as v from 'valibot'
import { booleanSchema, closedObject } from '#actor-model/options/schema'
import { UsageError } from '#actor-model/options/usage-error'
import { isNotFound } from '#client/errors'
import { toForcedDrain } from '#protocol/kubectl'
import { MAX_NODE_POOL_SIZE } from '#runtime/cluster-state/options/node-options'
import {
  addWorker,
  type ClusterHosts,
  listPoolMembers,
  removeFromPool,
  requireNamed,
  requireRoomForWorkers,
  requireWorker,
} from '#runtime/cluster-state/topology/node-membership'
import { listNodePools } from '#runtime/cluster-state/topology/node-placement'
import { type LimitOptions, resolveLimit, waitEntries } from '../waits/waiting.ts'
import type { Kubectl } from './kubectl.ts'

type ClusterWithKubectl = ClusterHosts & { readonly kubectl: Kubectl }

export interface RemoveNodeOptions extends LimitOptions {
  /** Whether the pods are evicted first. Default true. */
  readonly drain?: boolean
}

export const removeNodeSchema = closedObject({ drain: v.optional(booleanSchema), within: waitEntries.within })

export function removeWorker(
  cluster: ClusterWithKubectl,
  name: string,
  { drain = true, ...limit }: RemoveNodeOptions,
): void {
  const worker = requireWorker(cluster, name)
  if (drain) drainNode(cluster, name, limit)
  removeFromPool(cluster, worker)
  deleteNode(cluster, name, limit)
}

const isRegistered = (kubectl: Kubectl, name: string, limit: LimitOptions): boolean =>
  !isNotFound(kubectl.attempt(['get', 'node', name], limit))

export function drainNode({ system, kubectl }: ClusterWithKubectl, name: string, limit: LimitOptions): void {
  // Pods on a host without power never finish terminating.
  if (system.isUp(name) && isRegistered(kubectl, name, limit)) kubectl.runner.run(toForcedDrain(name), limit)
}

export function deleteNode({ kubectl }: ClusterWithKubectl, name: string, limit: LimitOptions): void {
  if (isRegistered(kubectl, name, limit)) kubectl.delete(`node/${name}`, { wait: false, ...limit })
}

export function resizeNodePool(
  cluster: ClusterWithKubectl,
  pool: string,
  size: number,
  limit: LimitOptions,
): readonly string[] {
  resolveLimit('scaleNodePool', limit)
  requireNamed('node pool', pool, listNodePools(cluster.options))
  if (!Number.isInteger(size) || size < 0 || size > MAX_NODE_POOL_SIZE)
    throw new UsageError(`the size of a node pool must be a whole number from 0 to ${MAX_NODE_POOL_SIZE}, not ${size}`)
  const listMembers = () => listPoolMembers(cluster, pool)
  const members = listMembers()
  requireRoomForWorkers(cluster, size - members.length)
  // Each drain takes time, in which the cluster autoscaler may remove one of the other nodes.
  for (const name of members.slice(size).reverse())
    if (!cluster.system.host(name)?.removed) removeWorker(cluster, name, limit)
  for (let count = members.length; count < size; count++) addWorker(cluster, { pool })
  return listMembers()
}
