/**
 * Tells whether an assertion has followed a read of the script. An assertion gets a plain value, so only the order of
 * events shows what it is about. The closer it follows, the surer it is that the script has not merely printed the value.
 */

import type { RunContext } from '../run-context.ts'

/** The numbers of assertions at a read, and at the two events that follow it. */
export interface AssertionMark {
  readonly atRead: number
  atNextRead?: number
  atNextStep?: number
}

export class AssertionMarks {
  private readonly run: RunContext
  private modelAssertionCount = 0
  /** The marks since the simulation last took a step. */
  private open: AssertionMark[] = []
  /** Those of them that no other read has followed. */
  private latest: AssertionMark[] = []

  constructor(run: RunContext) {
    this.run = run
    // This observer precedes those of the script's conditions, whose calls of `expect` are counted too.
    run.onFinish(run.cluster.clock.addObserver(() => this.onStep()))
  }

  /** The assertions so far, including those of a model. */
  get count(): number {
    return this.run.assertions.count + this.modelAssertionCount
  }

  /** Notes that one of a model's `assertions` has returned. It may use a library whose calls are not counted. */
  onModelAssertion(): void {
    this.modelAssertionCount++
  }

  /** Call this for each read of the script, before `mark`. */
  onRead(): void {
    if (this.latest.length === 0) return
    for (const mark of this.latest) mark.atNextRead = this.count
    this.latest = []
  }

  /** Marks the read that the script is making. */
  mark(): AssertionMark {
    const mark = { atRead: this.count }
    this.open.push(mark)
    this.latest.push(mark)
    return mark
  }

  /** Whether an assertion has come at any time after the read. */
  isAssertedLater({ atRead }: AssertionMark): boolean {
    return this.count > atRead
  }

  /** Whether an assertion has come before time advanced. */
  isAssertedAtOnce({ atRead, atNextStep = this.count }: AssertionMark): boolean {
    return atNextStep > atRead
  }

  /** Whether an assertion has come before time advanced, and before the script read anything else. */
  isAssertedNext({ atRead, atNextRead = this.count }: AssertionMark): boolean {
    return atNextRead > atRead
  }

  private onStep(): void {
    if (this.open.length === 0) return
    this.onRead()
    for (const mark of this.open) mark.atNextStep = this.count
    this.open = []
  }
}
