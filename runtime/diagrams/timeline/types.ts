/** A timeline diagram as plain data. Times are simulated, in milliseconds. */

import type { ShortName } from '../sequence.ts'

/** What a colour says about a state. `median` and `tail` are the percentiles of a latency. */
export type TimelineTone =
  | 'healthy'
  | 'standby'
  | 'starting'
  | 'waiting'
  | 'failed'
  | 'ending'
  | 'completed'
  | 'answered'
  | 'unanswered'
  | 'impossible'
  | 'median'
  | 'tail'

export interface TimelineSegment {
  readonly startMs: number
  readonly endMs: number
  /** Identifies the beginning of the segment to the caller; the SVG has it as `data-step`. */
  readonly step: number
  readonly label: string
  readonly tone: TimelineTone
  /** The letter of a pod's template, which gives a `healthy` segment its colour. */
  readonly version?: string | undefined
}

/** The successive states of one thing. */
export interface TimelineLane {
  readonly label: string
  /** Set if all segments have this version. */
  readonly version?: string | undefined
  /** Shown beside the label, such as the node of a pod. */
  readonly detail?: string | undefined
  /** Identifies the lane to the caller; the SVG has it as `data-object` and as the tooltip of the label. */
  readonly object?: string | undefined
  /** The address of the actor whose states the lane shows. */
  readonly actor?: string | undefined
  readonly segments: readonly TimelineSegment[]
}

/** Quantities over time, stacked by tone. */
export interface TimelinePlot {
  readonly label: string
  /** From the bottom up. */
  readonly tones: readonly TimelineTone[]
  /** For each tone, the letter of the pod template that it counts, or an empty string. */
  readonly versions?: readonly string[]
  /** Each sample has one value per tone, and lasts until the next. */
  readonly samples: readonly (readonly [atMs: number, values: readonly number[]])[]
  /** The intervals that can be clicked. The SVG has the step of each as `data-link`. */
  readonly links?: readonly Omit<TimelineSegment, 'tone'>[]
}

export interface TimelineSection {
  readonly title: string
  readonly plots: readonly TimelinePlot[]
  readonly lanes: readonly TimelineLane[]
}

/** An instant, drawn as a line across all sections. A `cursor` is the moment that the inspector shows. */
export interface TimelineMark {
  readonly atMs: number
  readonly step: number
  readonly kind: 'command' | 'fault' | 'recovery' | 'failure' | 'warning' | 'note' | 'cursor'
  readonly label: string
}

export interface TimelineDiagram {
  readonly startMs: number
  readonly endMs: number
  /** The times at which something changed, in ascending order. A long period without one may be drawn shorter. */
  readonly changesMs: readonly number[]
  /** For a diagram of order rather than duration: each longer period without a change is drawn at this length. */
  readonly maxGapMs?: number
  readonly marks: readonly TimelineMark[]
  readonly sections: readonly TimelineSection[]
  /** A key below the picture gives the full name for each of these short names that a lane or a mark uses. */
  readonly names?: readonly ShortName[]
}
