/** How a container with declared memory usage becomes known to the OOM killer of its node. */
import { parseQuantityValue } from '#api/meta/quantity'
import { type OomCandidate, oomKillerActor } from '#protocol/node-pressure'
import type { ContainerInput } from '#protocol/workload'
import { type Effect, getAddressHost, send, spawnProcess } from '#runtime/contract'
import { describeContainer } from '../usage.ts'

type Container = Pick<ContainerInput, 'runtime' | 'config' | 'network'>

export function reportMemoryDemand(context: Container, neededBytes: number): Effect[] {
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
    send(killer, { type: 'memory.demandChanged', container, neededBytes }),
  ]
}
