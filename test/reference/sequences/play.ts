/** Plays sequences side by side, in rounds: one operation of each sequence, a wait, and a snapshot of every object. */
import { Agents } from './agents.ts'
import { type ControlPlane, getSequenceId } from './control-plane.ts'
import { COMPARED_KINDS } from './kinds.ts'
import { WAIT } from './operations.ts'
import { perform } from './perform.ts'
import { setUp } from './setup.ts'
import type { Operation, Recording, Sequence } from './types.ts'

const AGENT_PERIOD_MS = 200

export interface RoundProgress {
  readonly round: number
  /** The time since the start of this round. */
  readonly roundMs: number
  /** The time since the start of the first round. */
  readonly totalMs: number
}

export async function play(
  controlPlane: ControlPlane,
  sequences: readonly Sequence[],
  roundCount: number,
  isRoundOver: (progress: RoundProgress) => boolean,
): Promise<Recording> {
  await setUp(controlPlane, sequences)
  const { now } = controlPlane
  const agents = new Agents(controlPlane)
  const recording: Recording = {
    times: [],
    objects: [],
    sequences: Object.fromEntries(sequences.map(({ id }) => [id, []])),
  }
  const takeSnapshot = createSnapshotter(controlPlane, recording)
  const startedAt = now()
  for (let round = 0; round < roundCount; round++) {
    const roundStartedAt = now()
    await controlPlane.forEach(sequences, async ({ id, ops }) => {
      const operation = JSON.parse(JSON.stringify(ops[round] ?? WAIT).replaceAll('$NS', id)) as Operation
      const answer = await perform({ controlPlane, agents, namespace: id }, operation)
      recording.sequences[id]?.push({ answer, objects: [] })
    })
    do {
      await controlPlane.sleep(AGENT_PERIOD_MS)
      await agents.sync()
    } while (!isRoundOver({ round, roundMs: now() - roundStartedAt, totalMs: now() - startedAt }))
    recording.times.push(now() - startedAt)
    takeSnapshot(round)
  }
  return recording
}

/** Returns a function that adds the current objects to a round. Each version of an object is stored once. */
function createSnapshotter(controlPlane: ControlPlane, recording: Recording): (round: number) => void {
  const indexesByVersion = new Map<string, number>()
  const firstRoundsByUid = new Map<string | undefined, number>()
  return (round) => {
    for (const kind of COMPARED_KINDS)
      for (const object of controlPlane.list(kind)) {
        const { managedFields: _, ...metadata } = object.metadata
        const snapshot = recording.sequences[getSequenceId(metadata)]?.[round]
        if (snapshot === undefined) continue
        const born = firstRoundsByUid.get(metadata.uid) ?? round
        firstRoundsByUid.set(metadata.uid, born)
        const version = `${metadata.uid}/${metadata.resourceVersion}`
        const index = indexesByVersion.get(version) ?? recording.objects.push({ ...object, kind, metadata, born }) - 1
        indexesByVersion.set(version, index)
        snapshot.objects.push(index)
      }
  }
}
