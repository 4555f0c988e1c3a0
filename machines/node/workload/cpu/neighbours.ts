/**
 * A container that uses CPU outside of requests takes none from the queues of its node. Neither container knows of the
 * other, so each leaves a note, and the assumption is reported where both notes meet.
 */
import { getSimulatorAssumptionKey, type SimulationGapOccurrence } from '#api/assumptions/assumption'
import type { RecordDiagnosticNoteEffect } from '#runtime/contract'
import type { SortedMap } from '#runtime/sorted-map'

const QUEUE_TOPIC = 'cpu-queue'
const NEIGHBOUR_TOPIC = 'busy-neighbour'

interface BusyNeighbour {
  readonly node: string
  readonly use: SimulationGapOccurrence
}

export const noteCpuQueue = (node: string): RecordDiagnosticNoteEffect => ({
  do: 'note',
  topic: QUEUE_TOPIC,
  key: node,
  value: {},
})

export function noteBusyNeighbour(
  node: string,
  { object, field }: Pick<SimulationGapOccurrence, 'object' | 'field'>,
): RecordDiagnosticNoteEffect {
  const use = { feature: 'cpu-throttling', object, field, detail: `it competes with requests on ${node}` } as const
  const value: BusyNeighbour = { node, use }
  return { do: 'note', topic: NEIGHBOUR_TOPIC, key: getSimulatorAssumptionKey(use), value }
}

/** Lists the assumptions about busy containers on the nodes that have a queue. */
export function listBusyNeighbours(notes: {
  get(topic: string): SortedMap<object> | undefined
}): SimulationGapOccurrence[] {
  const neighbours = (notes.get(NEIGHBOUR_TOPIC)?.values() ?? []) as readonly BusyNeighbour[]
  return neighbours.filter(({ node }) => notes.get(QUEUE_TOPIC)?.has(node)).map(({ use }) => use)
}
