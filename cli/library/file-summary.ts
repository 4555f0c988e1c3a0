/** The one line that a test file prints about its passing tests. It does not import vitest. */
import { isUnmodelledBehaviour } from '#cluster-core/queries/assumptions'
import { formatLookAhead, type Verdict } from '#testing/engine/verdict'
import { formatAssumedLine } from '../output/assumptions.ts'
import { filterText } from '../output/filter.ts'

export interface PassedTest extends Pick<Verdict, 'coverage' | 'assumptions'> {
  readonly name: string
  readonly file: string
  /** How to list the assumptions, such as `run: orrery test web.test.ts --verbose`. */
  readonly advice: string
}

/** What is left to say about the present file. A process runs one test file at a time. */
class FileSummary {
  private file = ''
  private advice = ''
  /** Whether there are assumptions other than unmodelled behaviour, which is printed in full. */
  private hasAssumptions = false
  private hasMentionedAssumptions = false
  /** Of the tests that have left a timer pending, the one whose look-ahead ended first. */
  private shortest: Pick<PassedTest, 'name' | 'coverage'> | undefined
  private isDeferred = false

  /** Prints the line at once unless `defer` has been called, because only vitest tells which tests are still to come. */
  add({ name, file, advice, coverage, assumptions }: PassedTest): void {
    if (file !== this.file) {
      this.file = file
      this.hasAssumptions = false
      this.hasMentionedAssumptions = false
      this.shortest = undefined
    }
    this.advice = advice
    this.hasAssumptions ||= !assumptions.every(isUnmodelledBehaviour)
    const isShortest = (coverage.heldUntilMs ?? Infinity) < (this.shortest?.coverage.heldUntilMs ?? Infinity)
    if (coverage.pending.length > 0 && isShortest) this.shortest = { name, coverage }
    if (!this.isDeferred) this.print()
  }

  /** Collects the tests until `finish`. */
  defer(): void {
    this.isDeferred = true
  }

  finish(): void {
    this.print()
    this.isDeferred = false
    // In watch mode, the same file may run again.
    this.file = ''
  }

  private print(): void {
    const sentences: string[] = []
    if (this.shortest !== undefined)
      sentences.push(`"${this.shortest.name}" ${formatLookAhead(this.shortest.coverage).join()}.`)
    if (this.hasAssumptions && !this.hasMentionedAssumptions) {
      sentences.push(formatAssumedLine(this.advice))
      this.hasMentionedAssumptions = true
    }
    this.shortest = undefined
    if (sentences.length > 0) console.warn(filterText(sentences.join(' ')))
  }
}

export const fileSummary = new FileSummary()
