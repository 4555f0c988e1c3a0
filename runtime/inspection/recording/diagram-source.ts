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
 * What a diagram is drawn from: a cluster, or the result of `recordTrace`. For a cluster, the diagram covers what has
 * happened since `createCluster`, up to the last 300,000 events that its actors handled. That history is replayed on a
 * copy, so the first diagram takes longer than the simulation did. Further diagrams of the same moment share that replay.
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
