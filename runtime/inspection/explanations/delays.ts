/** Tells the faults that only put off a change from those that brought it about. */
import type { Change } from '../changes/types.ts'
import { isAboutSameObject, isIntent, isWatchEvent, type TraceSnapshot } from './trace-snapshot.ts'

/** For as long as a delay has lasted, but at most for this long, it may be why an object is not further along. */
const CATCH_UP_MS = 30_000

/** If a fault has only delayed a change, and there has been time to catch up, returns what called for the change. */
export function findCauseBeforeDelay(snapshot: TraceSnapshot, change: Change): Change | undefined {
  const firstRequestCause = findFirstRequestCause(snapshot, change)
  // A retry that the API server itself rejects has nothing to catch up with, however recent it is.
  if (firstRequestCause !== undefined && change.topic === 'rejection') return firstRequestCause
  const original = snapshot.findWaitingWrite(change) ?? firstRequestCause ?? findUnseenWrite(snapshot, change)
  const elapsedMs = snapshot.trace.getTimeMs(snapshot.step) - change.atMs
  return original && elapsedMs > Math.min(change.atMs - original.atMs, CATCH_UP_MS) ? original : undefined
}

/** For the retry of a request that a fault kept from the API server, finds the cause of the first attempt. */
function findFirstRequestCause({ changes }: TraceSnapshot, retry: Change): Change | undefined {
  let first: Change | undefined
  for (
    let each: Change | undefined = changes[retry.cause];
    each?.component === retry.component;
    each = changes[each.cause]
  )
    if (each.isLostRequest && isAboutSameObject(each, retry)) first = each
  return changes[first?.cause ?? -1]
}

/** Finds the write that a built-in component saw late, because its watch was held or the pod's kubelet was down. */
function findUnseenWrite(snapshot: TraceSnapshot, change: Change): Change | undefined {
  const { changes, trace } = snapshot
  const cause = changes[change.cause]
  const actor = trace.actors[trace.steps[change.decisionStep]?.actor ?? -1]
  if (cause && isWatchEvent(cause)) return actor?.process.startsWith('kube') ? changes[cause.cause] : undefined
  if (!cause?.outage?.isOver || change.component !== 'kubelet' || !change.key.startsWith('pods/')) return undefined
  const previous = snapshot.findChange(change.key, ({ id }) => id < cause.id)
  return previous && isIntent(previous) ? previous : undefined
}
