/** Calls a model's `assertions` on a simulated cluster, and keeps what they have read. */

import type { TestRun } from '../../engine/run.ts'
import type { ScriptRead, ScriptReads } from '../../engine/script/script-reads.ts'
import type { Task } from '../../engine/task.ts'
import { warnOfEarlyAssertion } from '../../engine/warnings/early-assertion.ts'

export class PathAssertions {
  private readonly run: TestRun
  private readonly reads: ScriptReads
  private readonly assertedReads = new Set<ScriptRead>()

  constructor(run: TestRun) {
    this.run = run
    this.reads = run.logScriptReads()
  }

  /** @param mayBeEarly Whether `warnIfEarly` examines the reads of this assertion. */
  *call(assertion: () => unknown, mayBeEarly: boolean): Task<unknown> {
    this.run.diagnostics.countCheck('assertions')
    const earlier = new Set(this.reads.list())
    const result = yield assertion()
    if (!mayBeEarly) return result
    for (const read of this.reads.list()) if (!earlier.has(read)) this.assertedReads.add(read)
    return result
  }

  /** Warns if the assertions with which the path ends came too early. */
  warnIfEarly(): void {
    const reads = this.reads.list().filter((read) => this.assertedReads.has(read))
    warnOfEarlyAssertion(this.run, this.reads.lastAction, reads)
  }
}
