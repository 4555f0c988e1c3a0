/**
 * Calls the `assertions` of a model-based test on a cluster, and warns if the last ones came before the cluster had
 * reacted. A path is the sequence of events that one run of the model takes.
 *
 * An assertion is checked once, without waiting. For example, a path ends with the event `stop`, which scales web to 0,
 * and its target state has an assertion but no condition to wait for. An assertion that reads `availableReplicas` then
 * still sees the old value. This class collects such reads, and early-assertion.ts finds out whether they would have
 * changed.
 */

import type { TestRun } from '../../engine/run.ts'
import type { ScriptRead, ScriptReads } from '../../engine/script/script-reads.ts'
import type { Task } from '../../engine/task.ts'
import { warnOfEarlyAssertion } from '../../engine/warnings/early-assertion.ts'

export class PathAssertions {
  private readonly run: TestRun
  /**
   * What the model's functions have read from the cluster. The log forgets its reads whenever simulated time advances.
   */
  private readonly reads: ScriptReads
  private readonly assertedReads = new Set<ScriptRead>()

  constructor(run: TestRun) {
    this.run = run
    this.reads = run.logScriptReads()
  }

  /**
   * Calls one assertion, and returns its result. A `Task` is a generator whose `yield` stands for `await`.
   *
   * @param mayBeEarly Whether the assertion could come before the step's action has taken effect. That is false if the
   * step has waited for a condition with the default `stableFor`, or if the model has timers.
   */
  *call(assertion: () => unknown, mayBeEarly: boolean): Task<unknown> {
    this.run.diagnostics.countCheck('assertions')
    const earlier = new Set(this.reads.list())
    const result = yield assertion()
    this.reads.marks.onModelAssertion()
    if (!mayBeEarly) return result
    for (const read of this.reads.list()) if (!earlier.has(read)) this.assertedReads.add(read)
    return result
  }

  /**
   * Warns if the assertions with which the path ends came too early. Only their reads are still in the log, unless no
   * time has passed since earlier ones. `lastAction` is the state before the path's last command or fault.
   */
  warnIfEarly(): void {
    const reads = this.reads.list().filter((read) => this.assertedReads.has(read))
    warnOfEarlyAssertion(this.run, this.reads.lastAction, reads)
  }
}
