/** How the cloud API starts its node pools and passes events to them. */

import { type ActionResult, atOnce, type Effect, send, spawn } from '#actor-model/contract'
import type { CloudInstance, CloudRequest } from '#protocol/cloud'
import type { DeleteNodesArgs, IncreaseSizeArgs } from '#protocol/node-pool'
import type { CloudResources } from './calls.ts'
import {
  type CloudCaller,
  getNodePoolAddress,
  type NodePoolEvent,
  type NodePoolSettings,
  type PoolMember,
} from './node-pool/messages.ts'

export interface PoolsContext {
  readonly pools: readonly NodePoolSettings[]
  /** A pool without `maxSize` starts with its first change, so that a cluster of fixed size takes no step for it. */
  readonly startedPools: readonly string[]
  readonly resources: CloudResources
}

/** Returns undefined for the instance of a control plane, even if a pool has the name `control-plane`. */
export function findPoolOf(
  { pools }: Pick<PoolsContext, 'pools'>,
  instance: CloudInstance | undefined,
): NodePoolSettings | undefined {
  if (instance === undefined || instance.name.startsWith('cp-')) return undefined
  return pools.find(({ name }) => name === instance.pool)
}

/** Workers are numbered in the order of their creation, so a shorter name is older. */
function listMembers({ resources }: PoolsContext, pool: NodePoolSettings): PoolMember[] {
  return resources.instances
    .values()
    .filter((instance) => instance.state !== 'deleted' && findPoolOf({ pools: [pool] }, instance) !== undefined)
    .toSorted((a, b) => a.name.length - b.name.length)
    .map(({ name, zone }) => ({ name, zone }))
}

/** @param members Those that the pool has saved. Default: its instances, which are the initial ones until it starts. */
export const spawnPool = (
  context: PoolsContext,
  settings: NodePoolSettings,
  members: readonly PoolMember[] = listMembers(context, settings),
): Effect => spawn(getNodePoolAddress(settings.name, true), 'node-pool', { settings, members })

/** Starts a pool unless it is running. */
export function startPool(context: PoolsContext, pool: NodePoolSettings): [Partial<PoolsContext>, Effect[]] {
  if (context.startedPools.includes(pool.name)) return [{}, []]
  return [{ startedPools: [...context.startedPools, pool.name] }, [spawnPool(context, pool)]]
}

/**
 * A pool's members and the cloud's instances are one piece of state in a real cloud. The event is therefore sent at once,
 * so that a command for a new instance cannot overtake its creation.
 */
export function sendToPool(
  context: PoolsContext,
  pool: NodePoolSettings | undefined,
  event: NodePoolEvent,
): ActionResult<PoolsContext> {
  if (pool === undefined) return [{}, []]
  const [change, effects] = startPool(context, pool)
  return [change, [...effects, atOnce(send(getNodePoolAddress(pool.name, true), event))]]
}

/** Whether the pool must hear that it is losing an instance. One that has not started finds out when it does. */
export const followsInstances = ({ startedPools }: PoolsContext, pool: NodePoolSettings): boolean =>
  pool.autoReplace || startedPools.includes(pool.name)

export function toPoolCall({ call, args }: CloudRequest, caller: CloudCaller): NodePoolEvent {
  if (call === 'IncreaseSize') return { type: 'pool.increaseSize', delta: (args as IncreaseSizeArgs).delta, caller }
  return { type: 'pool.deleteNodes', names: (args as DeleteNodesArgs).names, caller }
}
