/**
 * The terminal of a script. Its changes come from the script's run, so they return after a reload or an Undo. Its
 * questions and watches are no part of the script, and are kept here.
 */

import type { KubectlCommandLine, KubectlOutput } from '#protocol/kubectl'
import { learnCommand } from '#runtime/inspection/redaction/cluster-redactor'
import { redactCommandLine } from '#runtime/inspection/redaction/redact-command-line'
import type { TraceChunk } from '#runtime/inspection/trace/trace'
import { getDefaultLimitMs } from '../commands/kubectl-runner.ts'
import { ask, parseTerminalLine, QUESTION_LIMIT_MS } from './questions.ts'
import type { EntryOutcome, ScriptRun } from './script-run.ts'
import {
  getTerminalAt,
  INTERRUPTED_EXIT_CODE,
  MAX_TERMINAL_ENTRIES,
  type OutputProgress,
  type TerminalEntry,
} from './terminal.ts'
import { type TimedRevision, TraceWatch, type WatchState } from './trace-watch.ts'

/** A command line that is no part of the script. */
interface Question {
  /** How many entries of the script stand above it. */
  position: number
  entry: TerminalEntry
  /** Set until the user ends the watch. */
  open?: { readonly start: WatchState; watch: TraceWatch } | undefined
}

type Redact = (text: string) => string

export class ScriptTerminal {
  private run: ScriptRun
  private questions: Question[] = []
  /** How many entries of the script `clear` has hidden. */
  private clearedCount = 0
  private revisions: TimedRevision[] = []
  private readonly changes = new WeakMap<EntryOutcome, TerminalEntry>()

  constructor(run: ScriptRun) {
    this.run = run
  }

  get entries(): TerminalEntry[] {
    const changes = this.run.outcomes.flatMap((outcome, position) => {
      if (outcome.entry.type !== 'kubectl' || position < this.clearedCount) return []
      const entry = this.changes.getOrInsertComputed(outcome, () => describeCommand(outcome, this.redact))
      return { position, entry }
    })
    const all = [...this.questions, ...changes].sort((a, b) => a.position - b.position)
    return keepLatest(all).map(({ entry }) => entry)
  }

  private get redact(): Redact {
    return this.run.recorder.redactor.redactText
  }

  /** Answers a question, or starts a watch, as the cluster would have at a simulated time. The run does not change. */
  ask(command: KubectlCommandLine, atMs: number): void {
    const fork = this.run.forkAt(atMs)
    const answer = ask(fork, command)
    // The command may send the values of a Secret, as a dry run does.
    learnCommand(this.run.recorder.redactor, command)
    const asked = { text: this.redact(redactCommandLine(command)), startMs: atMs, limitMs: QUESTION_LIMIT_MS }
    if ('result' in answer) {
      const { exitCode } = answer.result
      return this.add({
        ...asked,
        kind: 'question',
        ...redactOutput(answer.result, this.redact),
        endMs: atMs,
        exitCode,
      })
    }
    const start = answer.watching as WatchState
    const open = { start, watch: new TraceWatch(fork, start, atMs) }
    this.add({ ...asked, kind: 'watch', stdout: '', stderr: '' }, open)
  }

  /** Shows a command that was tried on another run, and refused there. It may have begun after `atMs`. */
  addRefused(outcome: EntryOutcome, redact: Redact, atMs: number): void {
    this.add({ ...describeCommand(outcome, redact), kind: 'question', startMs: Math.min(outcome.startMs, atMs) })
  }

  /** Takes in the next part of the run's trace, and lets the watches print. */
  addChunk({ revisions, steps, firstStep }: TraceChunk): void {
    for (const { key, revision, json, step } of revisions) {
      const atMs = steps[step - firstStep]?.[0] ?? this.run.cluster.now
      this.revisions.push({ key, revision, atMs, ...(json !== undefined && { json }) })
    }
    for (const question of this.questions) {
      if (question.open === undefined) continue
      const { watch } = question.open
      watch.read(this.revisions)
      if (watch.progress.length === question.entry.progress?.length) continue
      question.entry = { ...question.entry, ...redactOutput(watch.output, this.redact, watch.progress) }
    }
  }

  /** Ends the latest watch, with what it has printed up to a simulated time. */
  interruptWatch(atMs: number): void {
    const question = this.questions.findLast(({ open }) => open !== undefined)
    if (question === undefined) return
    const [{ progress, ...shown }] = getTerminalAt([question.entry], atMs) as [TerminalEntry]
    const endMs = Math.max(atMs, shown.startMs)
    question.entry = { ...shown, endMs, exitCode: INTERRUPTED_EXIT_CODE, isInterrupted: true }
    question.open = undefined
  }

  clear(): void {
    this.questions = []
    this.clearedCount = this.run.outcomes.length
  }

  /** Moves to a run that has the same first `entryCount` entries, and the same past up to the simulated time `atMs`. */
  branch(run: ScriptRun, entryCount: number, atMs: number): void {
    this.run = run
    this.revisions = []
    this.clearedCount = Math.min(this.clearedCount, entryCount)
    this.questions = this.questions.filter(({ entry }) => entry.startMs <= atMs)
    for (const question of this.questions) {
      question.position = Math.min(question.position, entryCount)
      if (question.open === undefined) continue
      const { progress, ...entry } = question.entry
      question.entry = entry
      question.open.watch = new TraceWatch(run.cluster, question.open.start, entry.startMs)
    }
  }

  private add(entry: TerminalEntry, open?: Question['open']): void {
    this.questions = keepLatest([...this.questions, { position: this.run.outcomes.length, entry, open }])
  }
}

const keepLatest = <Item extends Pick<Question, 'entry'>>(items: readonly Item[]): Item[] =>
  items.filter(({ entry }, i) => i >= items.length - MAX_TERMINAL_ENTRIES || entry.exitCode === undefined)

function describeCommand(
  { entry, startMs, endMs, result, error, progress }: EntryOutcome,
  redact: Redact,
): TerminalEntry {
  const { line, withinMs } = entry as Extract<typeof entry, { type: 'kubectl' }>
  const command = parseTerminalLine(line)
  const output = result ?? { stdout: '', stderr: error === undefined ? '' : `error: ${error.message}\n` }
  const ended: TerminalEntry = {
    text: redact(redactCommandLine(command)),
    kind: 'change',
    ...redactOutput(output, redact, progress),
    startMs,
    endMs,
    exitCode: result?.exitCode ?? 1,
    limitMs: getDefaultLimitMs(command),
  }
  if (withinMs === undefined) return ended
  // The command has said that it timed out, which is only how a script cuts it short.
  const [, , stderrLength = 0] = ended.progress?.at(-1) ?? []
  return { ...ended, stderr: ended.stderr.slice(0, stderrLength), exitCode: INTERRUPTED_EXIT_CODE, isInterrupted: true }
}

function redactOutput(
  { stdout, stderr }: Pick<KubectlOutput, 'stdout' | 'stderr'>,
  redact: Redact,
  progress?: readonly OutputProgress[],
): Pick<TerminalEntry, 'stdout' | 'stderr' | 'progress'> {
  const output = { stdout: redact(stdout), stderr: redact(stderr) }
  if (progress === undefined) return output
  const measure = (text: string, redacted: string, length: number): number =>
    text === redacted ? length : redact(text.slice(0, length)).length
  const toRedacted = ([atMs, stdoutLength, stderrLength]: OutputProgress): OutputProgress => [
    atMs,
    measure(stdout, output.stdout, stdoutLength),
    measure(stderr, output.stderr, stderrLength),
  ]
  return { ...output, progress: progress.map(toRedacted) }
}
