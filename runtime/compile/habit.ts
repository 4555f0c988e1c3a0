/**
 * What a chart does on one event in one configuration, once that has come about often: its trails are noted, and become
 * a shortcut. A step that leaves them is taken again from its beginning, the long way; steps are pure, so nobody can tell.
 */
import { type Shortcut, shortcutOf } from './shortcut.ts'
import { type Mark, sizeOf, type Trails, withTrail } from './trail.ts'

/** So many steps go unnoted, and as many are noted before a shortcut is made: a short story needs none. */
export const OFTEN = 128
/** Always-transitions that go round make trails without number: such steps are taken the long way for good. */
const MOST_MARKS = 600

export class Habit {
  shortcut: Shortcut | undefined = undefined
  private trails: Trails | undefined = undefined
  /** Steps that were taken the long way. */
  private steps = 0
  private stepsAtShortcut = 0
  private isGivenUp = false

  /** Counts a step that is taken the long way. @returns whether its trail is wanted */
  counts(often: number): boolean {
    return !this.isGivenUp && ++this.steps > often
  }

  /** An engine has to learn each shortcut anew: a better one is made only when the last was of no use often. */
  learn(marks: readonly Mark[], often: number): void {
    if (marks.length > MOST_MARKS) return this.giveUp()
    this.trails = withTrail(this.trails, marks)
    if (this.trails === undefined || this.steps - this.stepsAtShortcut < 2 * often) return
    this.stepsAtShortcut = this.steps
    this.shortcut = sizeOf(this.trails) > MOST_MARKS ? undefined : shortcutOf(this.trails)
    if (this.shortcut === undefined) this.giveUp()
  }

  giveUp(): void {
    this.isGivenUp = true
    this.shortcut = undefined
    this.trails = undefined
  }
}
