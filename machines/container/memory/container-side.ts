/** How a container that uses memory becomes known to the OOM killer of its node. */

import { type Effect, getAddressHost, send, spawnProcess } from '#actor-model/contract'
import { parseQuantityValue } from '#api/meta/quantity'
import { type OomCandidate, oomKillerActor } from '#protocol/node-pressure'
import type { ContainerInput } from '#protocol/workload'
import { describeContainer } from '../usage.ts'

type Container = Pick<ContainerInput, 'runtime' | 'config' | 'network' | 'siblingMemoryBytes'>

export const reportMemoryDemand = (context: Container, neededBytes: number): Effect[] =>
  reportToOomKiller(context, 'memory.demandChanged', neededBytes)

/** Returns the memory at which a process exceeds its container's limit, its pod's limit or its node. */
export function getMemoryLimitBytes(context: Pick<Container, 'config' | 'siblingMemoryBytes'>): number {
  const { resources, nodeMemory } = context.config
  const toLimitBytes = (limit: string | undefined) => parseQuantityValue(limit) || Infinity
  return Math.min(
    toLimitBytes(resources.limits?.['memory']),
    toLimitBytes(resources.podMemoryLimit) - (context.siblingMemoryBytes ?? 0),
    toLimitBytes(nodeMemory) + 1,
  )
}

/** Reports a process that has taken all the memory that its limits and the node allow. */
export const reportMemoryPeak = (context: Container): Effect[] =>
  reportToOomKiller(context, 'memory.peaked', getMemoryLimitBytes(context))

function reportToOomKiller(
  context: Container,
  type: 'memory.demandChanged' | 'memory.peaked',
  neededBytes: number,
): Effect[] {
  const { config, runtime } = context
  const capacityBytes = parseQuantityValue(config.nodeMemory)
  if (capacityBytes === 0) return []
  const killer = oomKillerActor.at(getAddressHost(runtime))
  // Without a `command`, the name of the image's entry point is unknown.
  const container: OomCandidate = {
    name: describeContainer(context),
    processName: config.command?.[0]?.split('/').at(-1) ?? config.metadata.name,
    oomScoreAdj: config.oomScoreAdj ?? 0,
    origin: config.origin,
  }
  return [
    { ...spawnProcess(killer, 'oom-killer', { capacityBytes }), unlessRunning: true },
    send(killer, { type, container, neededBytes }),
  ]
}
