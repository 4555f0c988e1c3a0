/**
 * Takes the secret values out of a lesson, whose file is made for sharing. The lesson is replayed with its values and
 * with placeholders, and both runs must show the same. Start with `removeSecrets`.
 */

import { isDeepStrictEqual } from 'node:util'
import { tryCall } from '#actor-model/base/try-call'
import type { KubectlFinished } from '#protocol/kubectl'
import type { ApiObject } from '#protocol/objects'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import { observeTrace } from '#runtime/actor-system/inspect/trace'
import { createRecording, type Recording, replayRecording } from '#runtime/actor-system/replay/record'
import { createCluster } from '#runtime/cluster/create'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'
import { listChanges } from '#runtime/inspection/changes/changes'
import { listNoteCaptions } from '#runtime/inspection/changes/notes'
import { findSentEvent } from '#runtime/inspection/recording/actions'
import { TraceRecorder } from '#runtime/inspection/recording/recorder'
import { learnCluster } from '#runtime/inspection/redaction/cluster-redactor'
import { listSecretTexts, PLACEHOLDERS, withPlaceholders } from '#runtime/inspection/redaction/placeholders'
import { REDACTED, SecretRedactor } from '#runtime/inspection/redaction/redact'
import { ClusterTrace } from '#runtime/inspection/trace/trace'
import { InvalidInputError } from '../common/errors.ts'
import { getOutputRedactor, withRedactor } from '../output/filter.ts'
import { ProgressLine } from '../output/terminal.ts'
import type { Lesson } from './protocol.ts'

type LessonRecording = Recording<ClusterOptions>

/** The hash of a pod template and the suffix of a pod. They change if a value also stands in the template. */
const GENERATED_SUFFIX = /-[bcdfghjklmnpqrstvwxz2456789]{5,10}(?![a-z\d])/g
const MAX_COMMAND_DELAY_MS = 30_000

/** Also remembers which Secret had which values, even if the run deletes the Secret. */
class SecretCollector extends SecretRedactor {
  /** Every version of each Secret, by `namespace/name`. */
  readonly secrets = new Map<string, Set<ApiObject>>()

  override learnObject(object: ApiObject): void {
    super.learnObject(object)
    if (object.kind !== 'Secret' || !object.metadata?.uid) return
    const key = `${object.metadata.namespace}/${object.metadata.name}`
    this.secrets.set(key, (this.secrets.get(key) ?? new Set<ApiObject>()).add(object))
  }
}

/** A replayed lesson. */
interface LessonRun {
  readonly recording: LessonRecording
  readonly hosts: readonly string[]
  /** What a student reads: the notes, the changes from which other captions are made, and the containers' logs. */
  readonly captions: readonly string[]
  /** What else a test's verdict can rest on: the results of its commands and of its requests. */
  readonly commands: readonly CommandResult[]
  readonly requests: readonly string[]
}

interface CommandResult {
  readonly address: string
  /** The number of deliveries when the command ended. */
  readonly count: number
  /** The exit code and the standard output. */
  readonly output: string
}

type Replay = (system: ActorSystem, recording: Recording) => void

/**
 * Returns the lesson with placeholders for its secret values.
 *
 * @throws {InvalidInputError} When the placeholders change the lesson.
 */
export function removeSecrets(lesson: Lesson): Lesson {
  const { recording } = lesson
  const collector = new SecretCollector(getOutputRedactor())
  const original = withRedactor(collector, () => runLesson(recording, collector, replayRecording))
  const shared = withPlaceholders(recording, collector)
  const title = collector.redactText(lesson.title)
  if (isDeepStrictEqual(shared, recording)) return { title, recording }

  /** Returns the recording of the changed lesson, unless it shows something else. */
  const verify = (changed: LessonRecording): LessonRecording | undefined => {
    const redactor = new SecretRedactor(collector)
    const replays: Replay[] = [replayRecording, (system) => replayByTime(system, changed, original)]
    for (const replay of replays) {
      const run = tryCall(() => withRedactor(redactor, () => runLesson(changed, redactor, replay)))
      if (run !== undefined && isSameRun(original, run, redactor)) return run.recording
    }
    return undefined
  }
  const verified = verify(shared)
  if (verified !== undefined) return { title, recording: verified }

  const progress = new ProgressLine()
  const [name] =
    [...collector.secrets].find(([key, versions]) => {
      progress.show(`Trying placeholders in Secret ${key}`)
      const changed = withPlaceholders(recording, collector, createValueMatcher([...versions]))
      return !isDeepStrictEqual(changed, recording) && verify(changed) === undefined
    }) ?? []
  progress.done()
  const values = name === undefined ? describeAllValues([...collector.secrets.keys()]) : `the values of Secret ${name}`
  throw new InvalidInputError(
    `${title}: the playground was not written, because placeholders for ${values} change what happens in the lesson. Anyone who has the file could read the real values. If they are made up, pass --keep-secrets. For a file that only shows the run, use orrery run --report FILE.`,
  )
}

const describeAllValues = (names: readonly string[]): string =>
  [...names.map((name) => `Secret ${name}`), 'the credentials in URLs, commands and Helm values'].join(', ')

/** Returns a function that says whether a text is a value of these Secrets, in any of its forms. */
function createValueMatcher(secrets: readonly ApiObject[]): (value: string) => boolean {
  const redactor = new SecretRedactor()
  for (const secret of secrets) redactor.learnObject(secret)
  const texts = new Set(secrets.flatMap(listSecretTexts).map((text) => text.trim()))
  return (value) => texts.has(value) || redactor.findSecrets(value).length > 0
}

/**
 * Pods with other names take other steps, so the recorded step counts no longer say when an operation is due. This
 * replay goes by time, and waits a little for a command that had ended by then in the original run.
 */
function replayByTime(system: ActorSystem, { operations, end }: Recording, original: LessonRun): void {
  let delayMs = 0
  const advance = (atMs: number, count: number): void => {
    system.run(atMs + delayMs)
    const limitMs = system.now + MAX_COMMAND_DELAY_MS
    const ended = original.commands.filter((command) => command.count <= count)
    const isRunning = () => ended.some(({ address }) => system.peek(address) !== undefined)
    while (isRunning() && (system.due ?? Infinity) <= limitMs) system.step()
    delayMs = system.now - atMs
  }
  for (const { at, after, operation } of operations) {
    advance(at, after)
    if (operation.op !== 'skip') system.operate(operation)
  }
  advance(end.at, end.count)
}

function runLesson(recording: LessonRecording, redactor: SecretRedactor, replay: Replay): LessonRun {
  const cluster = createCluster({ ...recording.setting, strict: false })
  const { system } = cluster
  const recorder = new TraceRecorder(cluster)
  const commands: CommandResult[] = []
  const spawned = new Set(
    recording.operations.flatMap(({ operation }) => (operation.op === 'spawn' ? operation.address : [])),
  )
  observeTrace(system, (record) => {
    const finished = findSentEvent<KubectlFinished>(record, 'kubectl.finished')
    if (finished === undefined || !spawned.has(record.to)) return
    commands.push({
      address: record.to,
      count: system.counts.count,
      output: `${finished.exitCode}\n${finished.stdout}`,
    })
  })
  const operationCount = system.recordedOperations.length
  learnCluster(redactor, cluster)
  replay(system, recording)
  learnCluster(redactor, cluster)
  const trace = new ClusterTrace().append(recorder.takeChunk())
  const changes = listChanges(trace)
  const notes = listNoteCaptions(trace).map(({ text, change = -1, missingTarget }) =>
    JSON.stringify([text, changes[change]?.sentence, missingTarget]),
  )
  const sentences = changes.filter(({ isBackground }) => !isBackground).map(({ sentence }) => sentence)
  const requests = trace.trafficResults.map(({ target, counter }) => `${target} ${counter}`)
  const replayed = createRecording(system, recording.setting)
  return {
    recording: { ...replayed, operations: replayed.operations.slice(operationCount) },
    hosts: system.hosts,
    captions: [...notes, ...sentences, ...trace.logLines.map(({ text }) => text)],
    commands,
    requests,
  }
}

/**
 * Whether two runs differ only in secret values and generated names. Those names shift the timing, so the order and the
 * number of equal lines do not count.
 */
function isSameRun(first: LessonRun, second: LessonRun, redactor: SecretRedactor): boolean {
  // A pod's name also decides between equally good nodes. That matters only for a node which the lesson names.
  const script = JSON.stringify(first.recording.operations)
  const unnamedHosts = new Set(first.hosts.filter((host) => !script.includes(host)))
  const normalize = (text: string): string =>
    redactor
      .redactText(text)
      .replaceAll(PLACEHOLDERS, REDACTED)
      .replaceAll(GENERATED_SUFFIX, '')
      .replaceAll(/[\w.-]*\w/g, (word) => (unnamedHosts.has(word) ? 'host' : word))
  const listLines = ({ captions, commands, requests }: LessonRun): Set<string> => {
    const outputs = commands.flatMap(({ address, output }) =>
      normalize(output)
        .split('\n')
        .map((line) => `${address} ${line}`),
    )
    return new Set([...[...captions, ...requests].map(normalize), ...outputs])
  }
  return isDeepStrictEqual(listLines(first), listLines(second))
}
