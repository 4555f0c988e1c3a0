/**
 * Finds the fault that keeps a component from seeing a write on which it has to act, for `cluster.why`. For example, a
 * pod stays Pending because the watch event of its creation is withheld from the scheduler. `awaited` lists such
 * writes, and a fault in any other watch is not blamed. An interception is a fault's action on one message.
 */

import type { Change } from '../changes/types.ts'
import { type AwaitedWrites, BUILT_IN_WATCHERS, isWatchEvent, type TraceSnapshot } from './trace-snapshot.ts'

/** Returns whether an intercepted message, or the error or the list that replaced it, has reached its receiver. */
export function isDelivered(snapshot: TraceSnapshot, change: Change): boolean {
  const { step } = change
  for (let id = step + 1; id <= snapshot.step; id++) if (snapshot.trace.steps[id]?.cause === step) return true
  if (!isWatchEvent(change)) return false
  // A dropped watch event never arrives, but the watcher lists again when it restarts or the fault ends.
  return (
    snapshot.hasLostReceiver(change) || snapshot.changes.some(({ endedFaultId }) => endedFaultId === change.faultId)
  )
}

/** Finds the fault that has frozen a reflector since before an awaited write. The waiting program must be known. */
export function findFrozenReflector(snapshot: TraceSnapshot, awaited: readonly AwaitedWrites[]): Change | undefined {
  const { trace, changes, step } = snapshot
  const holds = new Map<string, Change>()
  for (const change of changes) {
    if (change.affected?.part !== 'watches') continue
    const { address } = change.affected
    if (change.endsFault) holds.delete(address)
    else if (!holds.has(address)) holds.set(address, change)
  }
  for (const [address, hold] of holds) {
    const [machine, host, program = '', resource] = address.split('/')
    const reflector = trace.actors[trace.findActor(address, step)]
    if (machine !== 'reflector' || reflector === undefined || reflector.stoppedAt <= step) continue
    const activeHost = snapshot.findLeaderHost(program) ?? host
    const waiting = awaited.filter((each) => each.program === program && (each.host ?? activeHost) === host)
    // A reflector that has started under the fault has listed the earlier writes.
    const frozenSince = Math.max(hold.step, reflector.firstStep)
    const isUnseen = (write: Change | undefined): boolean =>
      write !== undefined && write.step > frozenSince && write.key.startsWith(`${resource}/`)
    if (waiting.some(({ writes }) => writes.some(isUnseen))) return hold
  }
  return undefined
}

/** Finds the latest interception that still keeps an awaited write from the program that has to act on it. */
export function findHeldWatchEvent(snapshot: TraceSnapshot, awaited: readonly AwaitedWrites[]): Change | undefined {
  const held = awaited.flatMap(({ program, host, writes }) => {
    const revisions = new Set(writes.map((write) => write?.revision?.revision))
    const isProgram = (name: string) => (program === undefined ? !BUILT_IN_WATCHERS.has(name) : name === program)
    const isWatcher = (change: Change) => isProgram(change.component) && (host ?? change.host) === change.host
    const events = snapshot.changes.filter(({ watchedRevisions }) =>
      watchedRevisions?.some((each) => revisions.has(each)),
    )
    const own = events.filter(isWatcher)
    // The trace does not know the host of a watcher behind a load balancer.
    const candidates = own.length > 0 ? own : events.filter((change) => change.host === '')
    return candidates.at(-1) ?? []
  })
  return held.findLast((change) => !isDelivered(snapshot, change))
}
