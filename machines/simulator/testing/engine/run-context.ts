import type { WarningId } from '#cluster/options/warnings'
import type { NameTracker } from './coverage/names.ts'
import type { Diagnostics } from './diagnostics/diagnostics.ts'
import type { GeneratedFaults } from './faults/generated-faults.ts'
import type { RunOptions } from './run-options.ts'
import type { GoalContext } from './waiting/eventually.ts'

/** The members of `TestRun` that its conditions and monitors use. */
export interface RunContext extends GoalContext {
  readonly options: RunOptions
  readonly diagnostics: Diagnostics
  readonly names: NameTracker
  readonly generatedFaults: GeneratedFaults
  readonly assertionCount: number
  readonly isLookingAhead: boolean
  isWarningOn(id: WarningId): boolean
  end(error: unknown): void
  guard<A extends unknown[]>(verify: (...args: A) => void): (...args: A) => void
  monitor(verify: () => void, isDue?: () => boolean): () => void
  verify(): void
  onFinish(cleanup: () => void): void
}

/** A monitor that has started. `finish` reports its findings, after the run has stopped observing the cluster. */
export interface Monitor {
  finish(): void
}
