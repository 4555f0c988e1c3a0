/** The stages between a trace and a sequence diagram: events, groups of like events, and rows. */
import type { SequenceMessage } from '#runtime/diagrams/sequence'
import type { Change } from '../../changes/types.ts'
import type { TracedActivity } from '../../trace/trace.ts'

/** A change, an activity, or a request whose outcome is drawn separately. */
export interface SequenceEvent
  extends Omit<Change, 'topic'>,
    Pick<TracedActivity, 'call' | 'isBelowThreshold' | 'isStillUnready' | 'endpointIps' | 'node' | 'scheduledAtMs'> {
  readonly topic: Change['topic'] | TracedActivity['type'] | 'request'
  /** Whether the API server made the write while it served a request of `component`. */
  readonly isSideEffect?: boolean
}

/** The events of one row. */
export type EventGroup = [SequenceEvent, ...SequenceEvent[]]

/** A row before it is filtered by actor, numbered and folded. */
export interface Row extends SequenceMessage {
  readonly facts?: {
    /** Identifies the owner of the row's objects, or the object if it has none. */
    readonly family: string
    /** Identifies the workload whose replicas or runs fail alike. Undefined unless the row is about pods, or a CronJob's Job. */
    readonly workload: string | undefined
    /** Equal for rows that differ only in their pods, nodes and counts. */
    readonly shape: string
    /** The names of the pods, claims or volumes that the row is about. Others may take their place in a repetition. */
    readonly subjects: readonly string[]
    /** The count that the row leaves behind, such as `ReplicaSet web-B scaled to 3`. */
    readonly result: string | undefined
    readonly isAboutPod: boolean
    /** Whether the row says that its pods have become ready. */
    readonly isPodReady: boolean
    readonly isPull: boolean
    readonly isAboutContainer: boolean
  }
}
