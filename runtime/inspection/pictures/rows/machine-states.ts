/** The states through which a spawned machine came to a write explain that write, and any wait before it. */
import type { ClusterTrace, TraceStep } from '../../trace/trace.ts'
import type { LaneResolver } from './lanes.ts'
import type { Row, SequenceEvent } from './types.ts'

/** These are the state that writes, and the one before it. */
const MAX_STATES = 2
/** The causes of a periodic loop reach back to the start of the run. */
const MAX_CAUSES = 20

function listLeadingStates(trace: ClusterTrace, event: SequenceEvent, lane: string): Row[] {
  const writer = trace.actors[trace.steps[event.decisionStep]?.actor ?? -1]
  if (!writer?.isSpawned) return []
  const rows: Row[] = []
  let count = 0
  for (const step of trace.walkCauses(event.decisionStep)) {
    if (++count > MAX_CAUSES || rows.length === MAX_STATES) break
    const { actor, atMs, states } = trace.steps[step] as TraceStep
    const { address, firstStep } = trace.actors[actor] ?? {}
    if (address !== writer.process || step === firstStep) continue
    const previous = trace.getStates(actor, step - 1)
    const entered = states.filter((state) => !previous.includes(state))
    if (entered.length > 0) rows.push({ step, atMs, from: lane, to: lane, label: `enter state ${entered.join(', ')}` })
  }
  return rows
}

export function listMachineStateRows(
  trace: ClusterTrace,
  events: readonly SequenceEvent[],
  getLane: LaneResolver,
): Row[] {
  const rows = events.flatMap((event) => listLeadingStates(trace, event, getLane(event)))
  return [...new Map(rows.map((row) => [row.step, row])).values()]
}
