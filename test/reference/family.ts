/** A family is a set of recordings in one format, with the code that replays them. */

export interface UnmatchedRecording {
  /** The name of the trace, case or line. */
  readonly name: string
  /** How the replay differs from the recording, earliest difference first. */
  readonly differences: readonly string[]
}
/** By the name of a recording, the parameters of a run that has matched it. Their shape depends on the family. */
export type MatchingRuns = Readonly<Record<string, unknown>>
export interface FamilyResult {
  readonly area: string
  /** The folder or file below the area: `traces/deployment`, `template-hash`. */
  readonly family: string
  readonly matched: number
  /** How many matched in the first run, without a search over seeds, phases or latencies. */
  readonly firstRun: number
  /** All recordings, including those that cannot be replayed. */
  readonly total: number
  readonly misses: readonly UnmatchedRecording[]
  /** The runs that searches have found. */
  readonly matchingRuns: MatchingRuns
}
/** A set of recordings in one format. No file is read until `replay` is called. */
export interface RecordingFamily {
  readonly area: string
  readonly family: string
  /** Set if the replay takes minutes and depends on machine load. The test suite skips such families. */
  readonly isSlow?: true
  /** Replays the family's recordings. Returns undefined if the folder contains none. */
  replay(folder: string, options: ReplayOptions): FamilyResult | undefined | Promise<FamilyResult | undefined>
}
export interface ReplayOptions {
  /** Names of recordings that get only their first run. Tests pass the known failures, whose search would be in vain. */
  readonly skipSearch: readonly string[]
  /** Runs to try before a search, from an earlier result. */
  readonly matchingRuns?: MatchingRuns | undefined
  /** Says whether to replay a recording, in the families that can replay a part. Default: all are replayed. */
  readonly isSelected?: ((name: string, index: number) => boolean) | undefined
}

/** The outcome for one recording. It matches if there are no differences. */
export interface ReplayOutcome extends UnmatchedRecording {
  /** True if the first run differed and others were tried. */
  readonly searched?: boolean
  /** The parameters of the run that a search has found. Only the families with long searches give them. */
  readonly matchingRun?: unknown
}

/** The outcome for a recording that cannot be replayed, which counts as unmatched. */
export const createUnreplayableOutcome = (name: string, reason: unknown): ReplayOutcome => ({
  name,
  differences: [`cannot be replayed: ${String(reason)}`],
})

/** Returns a record's `name`, or its position (from 1) if it has none. */
export function getRecordName(record: unknown, index: number): string {
  const name = (record as { readonly name?: unknown } | null)?.name
  return typeof name === 'string' ? name : `record ${index + 1}`
}

/** A family of independent cases. A case whose replay throws is unmatched. */
export function createCaseFamily<C>(
  area: string,
  family: string,
  read: (folder: string) => readonly C[] | undefined,
  replayCase: (record: C, options: ReplayOptions) => ReplayOutcome,
): RecordingFamily {
  return {
    area,
    family,
    replay(folder, options) {
      const outcomes = (read(folder) ?? []).flatMap((record, index) => {
        if (options.isSelected?.(getRecordName(record, index), index) === false) return []
        try {
          return replayCase(record, options)
        } catch (error) {
          return createUnreplayableOutcome(getRecordName(record, index), error)
        }
      })
      return outcomes.length === 0 ? undefined : summarizeOutcomes(area, family, outcomes)
    },
  }
}

/** Sums up a family. Repeated names are numbered, so that one known failure never excuses two recordings. */
export function summarizeOutcomes(area: string, family: string, outcomes: readonly ReplayOutcome[]): FamilyResult {
  const occurrences = new Map<string, number>()
  const misses = outcomes.flatMap(({ name, differences }) => {
    const occurrence = (occurrences.get(name) ?? 0) + 1
    occurrences.set(name, occurrence)
    return differences.length === 0 ? [] : [{ name: occurrence === 1 ? name : `${name} #${occurrence}`, differences }]
  })
  const firstRun = outcomes.filter(({ differences, searched }) => differences.length === 0 && searched !== true).length
  const found = outcomes.filter(({ matchingRun }) => matchingRun !== undefined)
  const matchingRuns = Object.fromEntries(found.map(({ name, matchingRun }) => [name, matchingRun]))
  const total = outcomes.length
  return { area, family, matched: total - misses.length, firstRun, total, misses, matchingRuns }
}
