/** A sequence diagram as data: messages between named lanes. The folder `sequence` renders it. */

export interface SequenceMessage {
  /** Identifies the message to the caller; the SVG has it as `data-step`. */
  readonly step: number
  /** The simulated time of delivery. */
  readonly atMs: number
  readonly from: string
  /** If this equals `from`, the label is drawn as a note on that lane. */
  readonly to: string
  readonly label: string
  /** A detail that follows the label in grey, such as `on node-1`. */
  readonly sublabel?: string
  /**
   * A `watch` is the recorded delivery of a watch event, and is dashed. The other kinds span all lanes: a `wait` marks
   * a time in which nothing is drawn, and a `fold` stands for the rows in `folded`. A `cursor` marks the moment that
   * the inspector showed when the picture was saved.
   */
  readonly kind?: 'command' | 'fault' | 'recovery' | 'note' | 'skip' | 'watch' | 'wait' | 'fold' | 'cursor'
  readonly isFailure?: boolean
  /** @internal Set for the last of many like messages, which is drawn only because no other follows it. */
  readonly isLastOfRoutine?: true
  /** The lane whose request a note belongs to. */
  readonly onBehalfOf?: string
  /** The row's number, from 1. Rows that span all lanes, and folded rows, have none. */
  readonly number?: number
  /** The lane in which the receiver stored this write. It is drawn as a second arrow, with the label `store`. */
  readonly storedIn?: string
  /** The steps of all messages that the row stands for, if there are several, as for three pods that are created. */
  readonly steps?: readonly number[]
  /** The rows that a fold hides, in their order. */
  readonly folded?: readonly SequenceMessage[]
  /** The numbers of the first and the last row that a fold repeats. */
  readonly repeats?: readonly [first: number, last: number]
  /** @internal The numbers within `repeats` of the rows that nothing in the fold resembles. */
  readonly unrepeated?: readonly number[]
}

/** @internal Lists the ranges of numbers of the rows that a fold repeats. */
export function listRepeatedRanges(fold: Pick<SequenceMessage, 'repeats' | 'unrepeated'>): [number, number][] {
  if (fold.repeats === undefined) return []
  const [first, last] = fold.repeats
  const gaps = fold.unrepeated ?? []
  return [first - 1, ...gaps]
    .map((gap, i): [number, number] => [gap + 1, (gaps[i] ?? last + 1) - 1])
    .filter(([from, to]) => from <= to)
}

/** The name by which labels refer to an object, such as `web-A1` for the pod `web-5f5794754f-xhhqg`. */
export interface ShortName {
  readonly short: string
  readonly full: string
  /** Names with the same index share a colour. Without one, the name is plain text. */
  readonly colourIndex?: number
}

/** A heading above adjacent lanes, such as `control plane`. */
export interface LaneGroup {
  readonly title: string
  readonly lanes: readonly string[]
}

export interface SequenceDiagram {
  /** The IDs of the lanes, from left to right. */
  readonly lanes: readonly string[]
  readonly messages: readonly SequenceMessage[]
  /** The number of matching messages that were left out because of a limit. */
  readonly omitted: number
  /** The heading of each lane whose ID is not its heading. */
  readonly laneTitles?: Readonly<Record<string, string>>
  readonly groups?: readonly LaneGroup[]
  /** Each is coloured where it is a whole word of a label, and the key below the picture gives its full name. */
  readonly names?: readonly ShortName[]
  /** Says what the picture leaves out. */
  readonly caption?: string
  /** The simulated time from which the printed times count. Default: they are those of the run. */
  readonly originMs?: number
}

/** Returns whether a row spans all lanes. */
export const isBanner = ({ kind }: SequenceMessage): boolean => kind !== undefined && kind !== 'watch'
