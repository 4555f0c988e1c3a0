/** What a diagram of a run is drawn from. */
import { DiagramOptionsError } from '#runtime/diagrams/errors'
import type { ClusterTrace } from '../trace/trace.ts'
import type { RecordedCluster } from './recorder.ts'

/** The part of a `Cluster` that a diagram needs. */
type DrawableCluster = RecordedCluster & {
  /** @internal */
  readonly history: { traceForDiagrams(): ClusterTrace }
}

/**
 * A cluster, for all that has happened since `createCluster`, or the result of `recordTrace`. A cluster's run is
 * replayed on a copy, so drawing takes somewhat longer than the run did. Only the last 300,000 steps are drawn.
 */
export type RunSource = DrawableCluster | ClusterTrace

/** @throws {DiagramOptionsError} When `source` is neither a cluster nor a trace. */
export function toTrace(source: RunSource, call: string): ClusterTrace {
  if (typeof source === 'object' && source !== null) {
    if ('history' in source) return source.history.traceForDiagrams()
    if ('steps' in source) return source
  }
  throw new DiagramOptionsError(
    `${call}: the first argument must be a cluster, or the result of recordTrace. Write ${call}(cluster, …).`,
  )
}
