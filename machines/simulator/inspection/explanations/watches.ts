/** Finds the watch event that a component is waiting for. A fault in any other watch is harmless. */
import type { Change } from '../changes/types.ts'
import {
  type AwaitedWrites,
  CONTROLLER_MANAGER,
  isWatchEvent,
  SCHEDULER,
  type TraceSnapshot,
} from './trace-snapshot.ts'

const BUILT_IN_WATCHERS = new Set([CONTROLLER_MANAGER, SCHEDULER, 'kubelet', 'kube-proxy'])

/** Returns whether an intercepted message, or the error or the list that replaced it, has reached its receiver. */
export function isDelivered(snapshot: TraceSnapshot, change: Change): boolean {
  const { step } = change
  for (let id = step + 1; id <= snapshot.step; id++) if (snapshot.trace.steps[id]?.cause === step) return true
  // A dropped watch event never arrives, but the watcher lists again when the fault ends.
  const fault = isWatchEvent(change) ? snapshot.findFault(change.faultId) : undefined
  if (fault === undefined) return false
  return snapshot.changes.slice(change.id).some(({ endsFault, label }) => endsFault && label.endsWith(fault.label))
}

const isAwaitingProgram = (program: AwaitedWrites['program'], name: string): boolean =>
  program === undefined ? !BUILT_IN_WATCHERS.has(name) : name === program

/** Finds the fault that has frozen a reflector of the waiting program since before an awaited write. */
export function findFrozenReflector(
  { trace, changes, step }: TraceSnapshot,
  awaited: readonly AwaitedWrites[],
): Change | undefined {
  const holds = new Map<string, Change>()
  for (const change of changes) {
    if (change.watcher === undefined) continue
    if (change.endsFault) holds.delete(change.watcher)
    else if (!holds.has(change.watcher)) holds.set(change.watcher, change)
  }
  for (const [address, hold] of holds) {
    const [machine, host, program = '', resource] = address.split('/')
    if (machine !== 'reflector') continue
    const waiting = awaited.filter((each) => isAwaitingProgram(each.program, program) && (each.host ?? host) === host)
    const isUnseen = (write: Change | undefined): boolean =>
      write !== undefined && write.id > hold.id && write.key.startsWith(`${resource}/`)
    const { stoppedAt = -1 } = trace.actors[trace.findActor(address, step)] ?? {}
    if (stoppedAt > step && waiting.some(({ writes }) => writes.some(isUnseen))) return hold
  }
  return undefined
}

/** Finds the latest interception that still keeps an awaited write from the program that has to act on it. */
export function findHeldWatchEvent(snapshot: TraceSnapshot, awaited: readonly AwaitedWrites[]): Change | undefined {
  const held = awaited.flatMap(({ program, host, writes }) => {
    const revisions = new Set(writes.map((write) => write?.revision?.revision))
    const isWatcher = (change: Change) =>
      isAwaitingProgram(program, change.component) && (host ?? change.host) === change.host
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
