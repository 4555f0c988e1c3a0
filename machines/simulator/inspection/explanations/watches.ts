/** Finds the watch event that a component is waiting for. A fault in any other watch is harmless. */
import type { Change } from '../changes/types.ts'
import { type AwaitedWrites, CONTROLLER_MANAGER, SCHEDULER, type TraceSnapshot } from './trace-snapshot.ts'

const BUILT_IN_WATCHERS = new Set([CONTROLLER_MANAGER, SCHEDULER, 'kubelet', 'kube-proxy'])

/** Returns whether an intercepted watch event, or the error that replaced it, has reached its watcher. */
export function isDelivered({ trace, step: lastStep }: TraceSnapshot, { step }: Change): boolean {
  for (let id = step + 1; id <= lastStep; id++) if (trace.steps[id]?.cause === step) return true
  return false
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
