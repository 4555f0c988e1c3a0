/** Finds the round in which a replay of a sequence departs from its recording. */
import { diffClusterStates, type StateDifference } from '#runtime/testing/search/normalized-state'
import { normalizeObject, normalizeRefusal } from './normalize.ts'
import type { RecordedObject, Recording, Round, Sequence } from './types.ts'

const MAX_PRINTED_DIFFERENCES = 6

export interface Divergence {
  readonly sequence: Sequence
  readonly round: number
  /** Each message gives the simulated value first. */
  readonly differences: readonly StateDifference[]
}

const isSameDifference = (a: StateDifference, b: StateDifference): boolean =>
  a.object === b.object && a.difference === b.difference

export function isSameDivergence(a: Divergence, b: Divergence): boolean {
  if (a.sequence.id !== b.sequence.id || a.round !== b.round) return false
  return a.differences.some((difference) => b.differences.some((other) => isSameDifference(difference, other)))
}

/**
 * Returns the first round with another answer, or with a difference that the next round still has. A difference in a
 * single snapshot is usually a retry that ran just before it on one side and just after it on the other.
 */
export function findDivergence(sequence: Sequence, simulated: Recording, real: Recording): Divergence | undefined {
  const { id } = sequence
  const byRound = real.times.map((_, round) =>
    diffClusterStates(readState(simulated, id, round), readState(real, id, round)),
  )
  for (const [round, current] of byRound.entries()) {
    const next = byRound[round + 1] ?? current
    const lasting = current.filter((difference) => next.some((other) => isSameDifference(difference, other)))
    const differences = [...diffAnswers(getRound(simulated, id, round), getRound(real, id, round)), ...lasting]
    if (differences.length > 0) return { sequence, round, differences }
  }
  return undefined
}

export function formatDivergence({ sequence, round, differences }: Divergence): string {
  const operation = JSON.stringify(sequence.ops[round]) ?? 'its last operation'
  const lines = differences.slice(0, MAX_PRINTED_DIFFERENCES).map(({ message }) => message)
  if (differences.length > lines.length) lines.push(`and ${differences.length - lines.length} more`)
  return [`${sequence.id} differs in round ${round}, after ${operation}`, ...lines].join('\n  ')
}

function diffAnswers(simulated: Round, real: Round): readonly StateDifference[] {
  const format = ({ answer }: Round): string => normalizeRefusal(`${answer?.code} ${answer?.message ?? ''}`).trim()
  if (format(simulated) === format(real)) return []
  return [{ object: null, message: `the answer is ${format(simulated)}, not ${format(real)}` }]
}

function getRound(recording: Recording, id: string, round: number): Round {
  const found = recording.sequences[id]?.[round]
  if (found === undefined) throw new Error(`the recording has no round ${round} of the sequence ${id}`)
  return found
}

const normalizedObjects = new WeakMap<RecordedObject, string>()

function readState(recording: Recording, id: string, round: number): readonly string[] {
  const state = getRound(recording, id, round).objects.map((index) => {
    const object = recording.objects[index] as RecordedObject
    const text = normalizedObjects.get(object) ?? normalizeObject(object)
    normalizedObjects.set(object, text)
    return text
  })
  return state.sort()
}
