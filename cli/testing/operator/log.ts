/**
 * Keeps the output of an operator under test during one run, and chooses the lines that a failure's report shows. Each
 * line gets the simulated time. Without a fault, the excerpt is the end of the log. With a fault, it has the lines
 * around the fault and around the API write that caused the failure.
 */
import { formatSimulatedTime } from '#actor-model/options/duration'

const TAIL_LINES = 15
const LINES_SHOWN_BEFORE_FAULT = 10
const LINES_SHOWN_AFTER_FAULT = 15
const LINES_SHOWN_BEFORE_API_WRITE = 10
/** Log lines after the API write that caused a failure are shown, because operators often log a write afterwards. */
const LINES_SHOWN_AFTER_API_WRITE = 3
/** Bounds the memory for an operator that logs in a loop. */
const MAX_KEPT_LINES = 20_000

interface LogLine {
  readonly atMs: number
  readonly text: string
}

const formatLine = ({ atMs, text }: LogLine): string => `${formatSimulatedTime(atMs).padStart(8)}  ${text}`

export class OperatorLog {
  private tail: LogLine[] = []
  private beforeFault: LogLine[] = []
  private afterFault: LogLine[] | undefined
  /** The number of lines between the fault and the next start of the process. */
  private linesUntilRestart = Infinity
  /** Where the output of the latest process begins in `afterFault`. */
  private processStart = 0

  add(atMs: number, lines: readonly string[]): void {
    const stamped = lines.map((text) => ({ atMs, text }))
    this.tail = [...this.tail, ...stamped].slice(-TAIL_LINES)
    if (this.afterFault === undefined)
      this.beforeFault = [...this.beforeFault, ...stamped].slice(-LINES_SHOWN_BEFORE_FAULT - 1)
    else this.afterFault.push(...stamped.slice(0, MAX_KEPT_LINES - this.afterFault.length))
  }

  /** Adds a line about something that happened to the operator. */
  note(atMs: number, text: string): void {
    this.add(atMs, [`--- ${text} ---`])
  }

  noteRestart(atMs: number, reason: string): void {
    this.note(atMs, reason)
    this.linesUntilRestart = Math.min(this.linesUntilRestart, this.afterFault?.length ?? Infinity)
    this.processStart = this.afterFault?.length ?? 0
  }

  /** What a process logs before its first request cannot be about the cluster, so the excerpt around a fault omits it. */
  noteFirstRequest(): void {
    if (this.afterFault === undefined) this.beforeFault = []
    else this.afterFault.length = this.processStart
  }

  /** Marks the start of the run's first fault in the log. Later calls have no effect. */
  markFault(atMs: number): void {
    if (this.afterFault !== undefined) return
    this.note(atMs, 'the fault starts')
    this.afterFault = []
  }

  formatTail(): string[] {
    return this.tail.length === 0
      ? ['The operator has logged nothing.']
      : ["The end of the operator's log:", ...this.tail.map(formatLine)]
  }

  /**
   * Formats the log from the fault up to the API write at `writeAtMs`, or to its end. The middle of a long excerpt is
   * left out, beginning with the start-up messages of a new process.
   */
  formatAroundFault(writeAtMs = Infinity): string[] {
    const { beforeFault, afterFault } = this
    if (afterFault === undefined) return this.formatTail()
    const atWrite = afterFault.findLastIndex(({ atMs }) => atMs <= writeAtMs) + 1
    const head = Math.min(LINES_SHOWN_AFTER_FAULT, this.linesUntilRestart)
    const lines = afterFault.slice(0, Math.max(head, atWrite + LINES_SHOWN_AFTER_API_WRITE)).map(formatLine)
    const omitted = atWrite - LINES_SHOWN_BEFORE_API_WRITE - head
    if (omitted > 1) lines.splice(head, omitted, `${'…'.padStart(8)}  ${omitted} more lines`)
    return ["The operator's log around the fault:", ...beforeFault.map(formatLine), ...lines]
  }
}
