/**
 * Takes the secret values out of a lesson, whose file is made for sharing. The lesson runs with its values and with
 * placeholders, and both runs must show the same. Start with `removeSecrets`.
 */

import { isDeepStrictEqual } from 'node:util'
import { tryCall } from '#actor-model/base/try-call'
import type { KubectlFinished, KubectlInput } from '#protocol/kubectl'
import type { ApiObject } from '#protocol/objects'
import { setOperationRewriter } from '#runtime/actor-system/actor-system'
import { observeTrace } from '#runtime/actor-system/inspect/trace'
import { type Recording, replayRecording } from '#runtime/actor-system/replay/record'
import { createCluster } from '#runtime/cluster/create'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'
import { listChanges } from '#runtime/inspection/changes/changes'
import { listNoteCaptions } from '#runtime/inspection/changes/notes'
import { findSentEvent } from '#runtime/inspection/recording/actions'
import { TraceRecorder } from '#runtime/inspection/recording/recorder'
import { learnCluster, learnOperation } from '#runtime/inspection/redaction/cluster-redactor'
import { listSecretTexts, PLACEHOLDERS, PlaceholderWriter } from '#runtime/inspection/redaction/placeholders'
import { REDACTED, SecretRedactor } from '#runtime/inspection/redaction/redact'
import { ClusterTrace } from '#runtime/inspection/trace/trace'
import { InvalidInputError } from '../common/errors.ts'
import { listRecordedPlans, pinPlans } from '../helm/plan-store.ts'
import { getOutputRedactor, withRedactor } from '../output/filter.ts'
import { ProgressLine } from '../output/terminal.ts'
import { retimeRecording } from '../testing/replay/retime.ts'
import type { Lesson } from './protocol.ts'
import type { RecordedInput } from './run-input.ts'

type LessonRecording = Recording<ClusterOptions>

/** The hash of a pod template and the suffix of a pod. They change if a value also stands in the template. */
const GENERATED_SUFFIX = /-[bcdfghjklmnpqrstvwxz2456789]{5,10}(?![a-z\d])/g
/** `kubectl describe secret` prints this in place of each value. */
const DESCRIBED_SIZE = /:\s+\d+ bytes$/gm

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
  /** What a student reads: the notes, the changes from which other captions are made, logs and commands' results. */
  readonly lines: readonly string[]
}

/**
 * Returns the lesson with placeholders for its secret values.
 *
 * @throws {InvalidInputError} When the placeholders change the lesson.
 */
export async function removeSecrets(lesson: Lesson, input: RecordedInput): Promise<Lesson> {
  const { recording } = lesson
  const collector = new SecretCollector(getOutputRedactor())
  const original = replayLesson(recording, collector)
  const title = collector.redactText(lesson.title)
  const hasValues = (isSelected?: (value: string) => boolean): boolean =>
    !isDeepStrictEqual(new PlaceholderWriter(collector, isSelected).replaceRecording(recording), recording)
  if (!hasValues()) return { title, recording }

  /** Returns the recording with placeholders, unless they change the lesson. */
  const tryPlaceholders = async (isSelected?: (value: string) => boolean): Promise<LessonRecording | undefined> => {
    const writer = new PlaceholderWriter(collector, isSelected)
    const repeated = await rerunWithPlaceholders(input, writer, collector)
    if (repeated === undefined || !isDeepStrictEqual(getVerdict(repeated), getVerdict(input))) return undefined
    const { operations, end } = repeated.recording
    const changed = writer.replaceRecording({ ...recording, operations, end })
    const redactor = new SecretRedactor(collector)
    // Without a rerun, the step counts are those of the original. They are wrong if a placeholder has renamed pods.
    for (const getRecording of [() => changed, () => withRedactor(redactor, () => retime(changed))]) {
      const run = tryCall(() => replayLesson(getRecording(), redactor))
      if (run !== undefined && isSameRun(original, run, redactor)) return run.recording
    }
    return undefined
  }
  const shared = await tryPlaceholders()
  if (shared !== undefined) return { title, recording: shared }

  const progress = new ProgressLine()
  let values = describeAllValues([...collector.secrets.keys()])
  for (const [name, versions] of collector.secrets) {
    progress.show(`Trying placeholders in Secret ${name}`)
    const isSelected = createValueMatcher([...versions])
    if (!hasValues(isSelected) || (await tryPlaceholders(isSelected)) !== undefined) continue
    values = `the values of Secret ${name}`
    break
  }
  progress.done()
  throw new InvalidInputError(
    `${title}: the playground was not written, because placeholders for ${values} change what happens in the lesson. Anyone who has the file could read the real values. If they are made up, pass --keep-secrets. For a file that only shows the run, use orrery run --report FILE.`,
  )
}

/**
 * Runs the lesson's code again, on clusters that get placeholders for whatever secret values the code sends them.
 * Returns undefined if the code throws, and `input` itself if it has no code.
 */
async function rerunWithPlaceholders(
  input: RecordedInput,
  writer: PlaceholderWriter,
  collector: SecretCollector,
): Promise<RecordedInput | undefined> {
  if (input.rerun === undefined) return input
  // A chart that looks up its Secret would now compute another checksum, and restart its pods. The paths of a model
  // need different plans for one command, so they cannot be pinned.
  if (input.recording.model === undefined) pinPlans(listRecordedPlans(input.recording.operations))
  setOperationRewriter((operation) => {
    // A password that the code draws at random differs from that of the first run.
    learnOperation(collector, operation)
    return writer.replaceOperation(operation)
  })
  try {
    // The collector must not learn the stored placeholders as secret values.
    return await withRedactor(new SecretRedactor(collector), input.rerun)
  } catch {
    return undefined
  } finally {
    setOperationRewriter(undefined)
    pinPlans([])
  }
}

const getVerdict = ({ outcome, recording }: RecordedInput) => [outcome?.status, recording.failure?.kind]

const describeAllValues = (names: readonly string[]): string =>
  [...names.map((name) => `Secret ${name}`), 'the credentials in manifests, commands and Helm values'].join(', ')

/** Returns a function that says whether a text is a value of these Secrets, in any of its forms. */
function createValueMatcher(secrets: readonly ApiObject[]): (value: string) => boolean {
  const redactor = new SecretRedactor()
  for (const secret of secrets) redactor.learnObject(secret)
  const texts = new Set(secrets.flatMap(listSecretTexts).map((text) => text.trim()))
  return (value) => texts.has(value) || redactor.findSecrets(value).length > 0
}

const createLessonCluster = ({ setting }: LessonRecording) => createCluster({ ...setting, strict: false })

function retime(recording: LessonRecording): LessonRecording {
  const { operations, end } = retimeRecording(createLessonCluster(recording), recording).recording
  return { ...recording, operations, end }
}

function replayLesson(recording: LessonRecording, redactor: SecretRedactor): LessonRun {
  const cluster = createLessonCluster(recording)
  const { system } = cluster
  const recorder = new TraceRecorder(cluster)
  const outputs: string[] = []
  const spawned = new Map(
    recording.operations.flatMap(({ operation }) => (operation.op === 'spawn' ? [[operation.address, operation]] : [])),
  )
  observeTrace(system, (record) => {
    const finished = findSentEvent<KubectlFinished>(record, 'kubectl.finished')
    if (finished === undefined || !spawned.has(record.to)) return
    const { command } = (spawned.get(record.to)?.input ?? {}) as Partial<KubectlInput>
    const isDescribe = command?.command === 'line' && command.argv.includes('describe')
    const output = redactor.redactText(isDescribe ? finished.stdout.replaceAll(DESCRIBED_SIZE, '') : finished.stdout)
    for (const line of output.split('\n')) outputs.push(`${finished.exitCode} ${line}`)
  })
  learnCluster(redactor, cluster)
  withRedactor(redactor, () => replayRecording(system, recording))
  learnCluster(redactor, cluster)
  const trace = new ClusterTrace().append(recorder.takeChunk())
  const changes = listChanges(trace)
  const notes = listNoteCaptions(trace).map(({ text, change = -1, missingTarget }) =>
    JSON.stringify([text, changes[change]?.sentence, missingTarget]),
  )
  const sentences = changes.filter(({ isBackground }) => !isBackground).map(({ sentence }) => sentence)
  const logs = trace.logLines.map(({ text }) => text)
  return { recording, hosts: system.hosts, lines: [...notes, ...sentences, ...logs, ...outputs] }
}

/**
 * Whether two runs differ only in generated names and printed secret values. Those names shift the timing, so the order and the
 * number of equal lines do not count.
 */
function isSameRun(first: LessonRun, second: LessonRun, redactor: SecretRedactor): boolean {
  // A pod's name also decides between equally good nodes. That matters only for a node which the lesson names.
  const script = JSON.stringify(first.recording.operations)
  const unnamedHosts = new Set(first.hosts.filter((host) => !script.includes(host)))
  const omitNames = (text: string): string =>
    text.replaceAll(GENERATED_SUFFIX, '').replaceAll(/[\w.-]*\w/g, (word) => (unnamedHosts.has(word) ? 'host' : word))
  const omitValues = (text: string): string => redactor.redactText(text).replaceAll(PLACEHOLDERS, REDACTED)
  const summarize = ({ recording, lines }: LessonRun) => ({
    // A teacher's own caption must not change at all, whereas a log may print a placeholder for a value.
    captions: new Set(listCaptions(recording).map(omitNames)),
    lines: new Set(lines.map(omitValues).map(omitNames)),
  })
  return isDeepStrictEqual(summarize(first), summarize(second))
}

function listCaptions({ operations }: LessonRecording): string[] {
  return operations.flatMap(({ operation }) =>
    operation.op === 'note' && operation.failedCommand === undefined ? operation.text : [],
  )
}
