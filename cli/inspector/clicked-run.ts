/**
 * A run of a model-based test that the user steers in the inspector. The run takes the steps of `path`, which is a
 * sequence of the model's events. It then waits inside `afterStep`, until `take` supplies the event that the user has
 * clicked, or `end` finishes the run.
 */

import type { Simulation } from '#runtime/actor-system/simulation/simulation'
import type { Cluster } from '#runtime/cluster/cluster'
import { RunAbandonedError } from '#runtime/testing/engine/errors'
import { runTaskAsync } from '#runtime/testing/engine/task'
import type { ParsedModelTest } from '#runtime/testing/model/options/test-options'
import type { PlannedPath, PlannedStep } from '#runtime/testing/model/paths/path'
import type { PathOutcome } from '#runtime/testing/model/running/path-run'
import { type PathController, runPath } from '#runtime/testing/model/running/run-path'
import type { LoggedStep } from '#runtime/testing/model/steps/step-log'
import { describeModelStep } from '../testing/runs/model-run.ts'
import type { StepTracer } from './step-tracer.ts'

export class ClickedRun implements PathController {
  readonly tracer: StepTracer
  path: PlannedPath
  private readonly test: ParsedModelTest
  private readonly outcome: Promise<PathOutcome>
  private resume: ((next: PlannedStep | undefined) => void) | undefined
  private onWaiting: (() => void) | undefined
  private isAbandoned = false

  /** Calls `setup`, and starts to take the steps of `path`. */
  constructor(test: ParsedModelTest, path: PlannedPath, tracer: StepTracer) {
    this.test = test
    this.path = path
    this.tracer = tracer
    const options = { controller: this, onStepProgress: () => this.throwIfAbandoned() }
    this.outcome = runTaskAsync(runPath(test, path, options)).finally(() => tracer.stop())
  }

  /** Resolves with the outcome if the run has ended, or with undefined once it waits for a click. */
  settle(): Promise<PathOutcome | undefined> {
    const waiting = new Promise<undefined>((resolve) => {
      this.onWaiting = () => resolve(undefined)
    })
    return Promise.race([this.outcome, waiting])
  }

  take(step: PlannedStep): void {
    this.path = [...this.path, step]
    this.resume?.(step)
  }

  /** Ends the run as a test does: with its look-ahead, its verdict and `teardown`. */
  end(): Promise<PathOutcome> {
    this.tracer.stop()
    this.resume?.(undefined)
    return this.outcome
  }

  /** Ends the run without a verdict. A step that is under way is not awaited, because it may hang. */
  async abandon(): Promise<void> {
    this.isAbandoned = true
    this.tracer.stop()
    if (this.resume === undefined) return
    try {
      await this.end()
    } catch (error) {
      if (!(error instanceof RunAbandonedError)) throw error
    }
  }

  beforeStep(source: Cluster | Simulation | undefined): void {
    this.tracer.beginStep(source)
  }

  async afterStep(taken: PlannedPath, logged: LoggedStep): Promise<PlannedStep | undefined> {
    this.throwIfAbandoned()
    this.tracer.endStep(describeModelStep(this.test.machine, taken, logged, 'passed'))
    if (taken.length < this.path.length) return undefined
    const next = await new Promise<PlannedStep | undefined>((resolve) => {
      this.resume = resolve
      this.onWaiting?.()
    })
    this.resume = undefined
    this.throwIfAbandoned()
    return next
  }

  private throwIfAbandoned(): void {
    if (this.isAbandoned) throw new RunAbandonedError()
  }
}
