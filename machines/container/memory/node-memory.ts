/** Who holds a node's memory, and whom the kernel kills when none is left (`select_bad_process` in mm/oom_kill.c). */

import type { Address } from '#actor-model/contract'
import type { OomCandidate } from '#protocol/node-pressure'

export interface MemoryConsumer {
  readonly address: Address
  /** Undefined for the processes outside pods, which are never killed. */
  readonly container?: OomCandidate
  readonly neededBytes: number
  /** Less than `neededBytes` only while the node has no free memory. */
  readonly heldBytes: number
}

export interface NodeMemory {
  readonly capacityBytes: number
  readonly consumers: readonly MemoryConsumer[]
}

type OomVictim = Required<MemoryConsumer>

export const isWaitingForMemory = ({ neededBytes, heldBytes }: MemoryConsumer): boolean => heldBytes < neededBytes

/** Changes what one consumer needs, and gives the free memory to those that have waited longest. */
export function setDemand(
  { capacityBytes, consumers }: NodeMemory,
  demand: Omit<MemoryConsumer, 'heldBytes'>,
): NodeMemory {
  const { address, neededBytes } = demand
  const previousBytes = consumers.find((each) => each.address === address)?.heldBytes ?? 0
  const updated = consumers.filter((each) => each.address !== address)
  if (neededBytes > 0) updated.push({ ...demand, heldBytes: Math.min(previousBytes, neededBytes) })
  let freeBytes = updated.reduce((rest, { heldBytes }) => rest - heldBytes, capacityBytes)
  const supplied = updated.map((consumer) => {
    const heldBytes = Math.min(consumer.neededBytes, consumer.heldBytes + freeBytes)
    freeBytes -= heldBytes - consumer.heldBytes
    return { ...consumer, heldBytes }
  })
  return { capacityBytes, consumers: supplied }
}

/** Models `oom_badness`, in bytes. What a process has yet to allocate does not count. */
export const getBadness = ({ capacityBytes }: NodeMemory, { heldBytes, container }: OomVictim): number =>
  heldBytes + (container.oomScoreAdj * capacityBytes) / 1_000

/**
 * Returns undefined if the memory suffices, or if no container is left. A tie goes against the one that allocated first,
 * because a real node has a little less memory left for the later one.
 */
export function selectVictim(memory: NodeMemory): OomVictim | undefined {
  if (!memory.consumers.some(isWaitingForMemory)) return undefined
  const candidates = memory.consumers.filter((each): each is OomVictim => each.container !== undefined)
  return candidates.sort((a, b) => getBadness(memory, b) - getBadness(memory, a))[0]
}

function formatMemory(bytes: number): string {
  const mebibytes = Math.round(bytes / 2 ** 20)
  return mebibytes % 1_024 === 0 ? `${mebibytes / 1_024}Gi` : `${mebibytes}Mi`
}

/** Names the neighbour that was allocating and the largest one, which are often the same. */
export function describeKill({ consumers }: NodeMemory, victim: OomVictim, node: string): string {
  const others = consumers.filter((each) => each !== victim).sort((a, b) => b.neededBytes - a.neededBytes)
  const neighbours = others
    .filter((each) => each === others[0] || each === others.find(isWaitingForMemory))
    .map(
      ({ container, neededBytes }) =>
        `${container?.name ?? 'processes outside pods'} needed ${formatMemory(neededBytes)}`,
    )
  const cause = neighbours.length === 0 ? '' : ` while ${neighbours.join(' and ')}`
  const score = `${formatMemory(victim.heldBytes)} in use, oom_score_adj ${victim.container.oomScoreAdj}`
  return `${node} ran out of memory${cause}, and this container had the highest OOM score (${score})`
}
