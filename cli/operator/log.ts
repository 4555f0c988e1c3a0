/** The output of an operator during one run, by virtual time. */
import { formatVirtualTime } from '#runtime/options/duration'

const TAIL_LINES = 15
const LINES_BEFORE_FAULT = 5

export class OperatorLog {
  private tail: string[] = []
  private aroundFault: string[] | undefined

  add(atMs: number, lines: readonly string[]): void {
    const stamped = lines.map((line) => `${formatVirtualTime(atMs).padStart(8)}  ${line}`)
    this.tail = [...this.tail, ...stamped].slice(-TAIL_LINES)
    this.aroundFault?.push(...stamped.slice(0, LINES_BEFORE_FAULT + 1 + TAIL_LINES - this.aroundFault.length))
  }

  /** Adds a line about something that happened to the operator. */
  note(atMs: number, text: string): void {
    this.add(atMs, [`--- ${text} ---`])
  }

  /** Only the first fault of a run counts. */
  markFault(atMs: number): void {
    if (this.aroundFault !== undefined) return
    this.aroundFault = this.tail.slice(-LINES_BEFORE_FAULT)
    this.note(atMs, 'the fault starts')
  }

  formatTail(): string[] {
    return this.tail.length === 0
      ? ['The operator has logged nothing.']
      : ["The end of the operator's log:", ...this.tail]
  }

  formatAroundFault(): string[] {
    return this.aroundFault === undefined
      ? this.formatTail()
      : ["The operator's log around the fault:", ...this.aroundFault]
  }
}
