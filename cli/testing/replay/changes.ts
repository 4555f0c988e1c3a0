/** Finds what has changed since a recording was written: its steps, the test, or the user's programs. */

import { isDeepStrictEqual } from 'node:util'
import { formatSimulatedTime } from '#actor-model/options/duration'
import type { KubectlInput } from '#protocol/kubectl'
import { findProgram, getCodeHash } from '#protocol/program-registry'
import type { RecordedExternalOperation } from '#runtime/actor-system/actor-system'
import type { Recording } from '#runtime/actor-system/replay/record'
import type { Cluster } from '#runtime/cluster/cluster'
import type { FaultCommand } from '#runtime/faults/schedule'
import { withoutConsoleOutput } from '#runtime/testing/engine/diagnostics/silence'
import { createWarning, type Warning } from '#runtime/testing/engine/verdict'
import { InvalidInputError } from '../../common/errors.ts'
import { digestRelease } from '../../helm/answers.ts'
import type { Config } from '../../input/config.ts'
import { describeNodeVersionChange, type ImageProgram } from '../../input/programs.ts'
import { describeOtherBuild, digestTestFile, isFromThisBuild } from '../runs/origin.ts'
import { replayRecording } from '../runs/recording.ts'
import { createClusterForReplay, listRecordedPrograms, type RunRecording } from '../runs/recording-setup.ts'

/** The code that the user has named on the command line. A recording never loads code by itself. */
export interface TrustedCode {
  /** The scenario or test file. */
  readonly file: string | undefined
  readonly operatorCommand: string | undefined
  readonly config: Config | undefined
  readonly programs: readonly ImageProgram[]
}

/**
 * Whether each operation, and the end, come after the recorded steps and at the recorded time.
 *
 * @param cluster As it was when the recording began. The replay advances it.
 */
export function replaysExactly(cluster: Cluster, recording: RunRecording): boolean {
  try {
    withoutConsoleOutput(() => replayRecording(cluster.system, recording))
  } catch (error) {
    if (error instanceof InvalidInputError) return false
    throw error
  }
  // A replay follows the numbers of steps, which can be the same although a delay has changed.
  const { operations, end } = cluster.recording
  return end.at === recording.end.at && operations.every(({ at }, i) => at === recording.operations[i]?.at)
}

/** Returns the warning `changed-replay` if a new run of the recorded test differs from the recording. */
export function warnOfChanges(original: RunRecording, repeated: RunRecording): Warning[] {
  const changes = listProgramChanges(original, repeated)
  const nodeChange = describeNodeVersionChange(listRecordedPrograms(original.setting).map(({ program }) => program))
  if (nodeChange !== undefined) changes.push(nodeChange)
  const divergence = describeDivergence(original, repeated)
  if (divergence !== undefined) changes.push(divergence.message)
  if (changes.length === 0) return []
  if (!isFromThisBuild(original)) changes.push(describeOtherBuild(original))
  const warning = createWarning({
    id: 'changed-replay',
    property: 'replay',
    seed: original.seed,
    atMs: divergence?.atMs ?? 0,
    message: `The replay differs from the recording: ${changes.join('; ')}.`,
    why: 'The verdict is that of the new run, and not of the recorded one.',
    fix: 'nothing, if you are checking a fix. To see the original failure, replay with the code that was recorded.',
  })
  return [warning]
}

/** Whether the user has changed the test, its manifests or its programs. Without evidence of that, it returns false. */
export async function hasTestChanged(
  original: RunRecording,
  repeated: RunRecording,
  { file, config, operatorCommand }: TrustedCode,
): Promise<boolean> {
  const { test, codeDigest, setting } = original
  if (listProgramChanges(original, repeated).length > 0) return true
  if (test?.kind === 'scenario' && test.operatorCommand !== operatorCommand) return true
  // The recording holds all other inputs of a test without a file.
  if (test === undefined || !('file' in test) || test.file === '') return false
  const hasLost = (list: (command: KubectlInput['command']) => string[]): boolean => {
    const present = new Set(listCommands(repeated).flatMap(list))
    return listCommands(original).some((command) => list(command).some((each) => !present.has(each)))
  }
  if (hasLost(listManifests)) return true
  if (codeDigest !== undefined) return codeDigest !== digestTestFile(file)
  if (hasLost(listLines)) return true
  // If this simulator takes the recorded steps, no race has moved, and only the test's checks can have changed.
  if (operatorCommand !== undefined) return false
  return replaysExactly(await createClusterForReplay(setting, file, config, { isQuiet: true }), original)
}

const listCommands = ({ operations }: Recording): KubectlInput['command'][] =>
  operations.flatMap(({ operation }) =>
    operation.op === 'spawn' && /^kubectl(-|$)/.test(operation.machine)
      ? ((operation.input as Partial<KubectlInput> | undefined)?.command ?? [])
      : [],
  )

/** A test can take these from the cluster: a generated suffix, the number of a node or a pod, and an IP address. */
const CHOSEN_BY_CLUSTER = /-[bcdfghjklmnpqrstvwxz2456789]{5,10}\b|-\d+\b|\d+(\.\d+){3}/g
/** An object that a test has read, and applies again, has whatever the cluster wrote into it. */
const wasRead = ({ metadata }: { readonly metadata: { readonly uid?: string } }): boolean => metadata.uid !== undefined

function listManifests(command: KubectlInput['command']): string[] {
  if (command.command !== 'apply') return []
  const objects = command.objects.map(({ object }) => object).filter((object) => !wasRead(object))
  return objects.map((object) => JSON.stringify(object).replace(CHOSEN_BY_CLUSTER, ''))
}

const listLines = (command: KubectlInput['command']): string[] =>
  command.command === 'line' ? [command.argv.join(' ').replace(CHOSEN_BY_CLUSTER, '')] : []

function listProgramChanges(original: RunRecording, repeated: RunRecording): string[] {
  const recorded = listRecordedPrograms(original.setting).map(({ program }) => program)
  const changes = new Set<string>()
  for (const { program } of listRecordedPrograms(repeated.setting)) {
    const name = JSON.stringify(program.name)
    const { hash } = findProgram(program) ?? program
    if (!recorded.some((each) => getCodeHash(each.hash) === getCodeHash(hash)))
      changes.add(`the program ${name} differs from the one in the recording`)
    else if (!recorded.some((each) => each.hash === hash))
      changes.add(`the package of the program ${name} has the same code as in the recording, but other files differ`)
  }
  return [...changes]
}

/** The compressed bytes of a Helm release depend on the operating system and on the version of zlib. */
const toComparable = <T>(data: T): T =>
  JSON.parse(
    JSON.stringify(data, (key, value) =>
      key === 'release' && typeof value === 'string' ? digestRelease(value) : value,
    ),
  )

function isGeneratedFault({ operation }: RecordedExternalOperation): boolean {
  const command = operation.op === 'fault' ? (operation.event as FaultCommand) : undefined
  return command?.type === 'inject' && command.owner === 'generated'
}

/** Whether the operation is the test's own, and does not depend on how many faults were scheduled before it. */
const isScripted = ({ operation }: RecordedExternalOperation): boolean =>
  operation.op !== 'skip' && !(operation.op === 'fault' && 'id' in Object(operation.event))

/**
 * A recorded test lists only the generated faults that fired. One that never fired has still kept the recorded run from
 * skipping idle time, which shifts its later steps and latencies.
 */
function lacksUnfiredFaults({ test, operations }: RunRecording, repeated: RunRecording): boolean {
  const listed = test?.kind === 'scenario' ? test.job.faults : test?.kind === 'model' ? test.faults : undefined
  const count = operations.filter(isGeneratedFault).length
  return listed !== undefined && count > repeated.operations.filter(isGeneratedFault).length
}

/** Describes where a new run first differs from its recording. Returns undefined if they are the same. */
function describeDivergence(
  original: RunRecording,
  repeated: RunRecording,
): { atMs: number; message: string } | undefined {
  const ignoresSteps = lacksUnfiredFaults(original, repeated)
  // The generated faults are an input of both runs.
  const [before = [], after = []] = [original, repeated].map(({ operations }) =>
    toComparable(operations.filter((each) => !isGeneratedFault(each) && (!ignoresSteps || isScripted(each)))),
  )
  const select = (entry: RecordedExternalOperation | undefined) => (ignoresSteps ? entry?.operation : entry)
  const index = before.findIndex((entry, i) => !isDeepStrictEqual(select(entry), select(after[i])))
  const position = index < 0 ? before.length : index
  const [recorded, actual] = [before[position], after[position]]
  const isAtEnd = recorded === undefined && actual === undefined
  const hasSameEnd = ignoresSteps
    ? hasFailed(original) === hasFailed(repeated)
    : isDeepStrictEqual(original.end, repeated.end)
  if (isAtEnd && hasSameEnd) return undefined
  const atMs = Math.min(recorded?.at ?? original.end.at, actual?.at ?? repeated.end.at)
  const place = isAtEnd ? 'the end of the test' : `command or fault number ${position + 1}`
  const message = `the two runs had diverged by ${formatSimulatedTime(atMs)}, as seen at ${place}`
  return { atMs, message }
}

export const hasFailed = ({ failure }: RunRecording): boolean => failure !== undefined && !failure.isInconclusive
