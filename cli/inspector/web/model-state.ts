/** The state that the panes share about a model. */
import { useEffect, useState } from 'preact/hooks'
import { getErrorMessage } from '#actor-model/base/error-message'
import { type ClusterTrace, findLastAtMost } from '#runtime/inspection/trace/trace'
import type { ModelSummary } from '../../testing/runs/types.ts'
import type { ModelCommand } from '../protocol.ts'
import type { TraceSource } from './sources.ts'
import type { PanelProps } from './state.ts'

export interface ModelRunner {
  /** Describes the command that is running, if there is one. Further commands are ignored meanwhile. */
  readonly activity: string | undefined
  readonly error: string
  readonly run: (command: ModelCommand, activity: string) => void
}

export interface ModelProps extends PanelProps {
  readonly model: ModelSummary
  /** Undefined in a report. */
  readonly runner: ModelRunner | undefined
}

export function useModelRunner(
  { send }: TraceSource,
  select: PanelProps['select'],
  loadCount: number | undefined,
): ModelRunner | undefined {
  const [activity, setActivity] = useState<string>()
  const [error, setError] = useState('')
  // The error of a command concerns the version of the model that ran it.
  useEffect(() => setError(''), [loadCount])
  if (send === undefined) return undefined
  const run = async (command: ModelCommand, description: string) => {
    if (activity !== undefined) return
    setActivity(description)
    setError('')
    try {
      await send(command)
      // The selected object may not exist on the new path.
      select({ step: undefined, object: undefined })
    } catch (failure) {
      setError(getErrorMessage(failure))
    }
    setActivity(undefined)
  }
  return { activity, error, run: (command, description) => void run(command, description) }
}

export const goBack = (runner: ModelRunner, index: number): void => runner.run({ type: 'go-back', index }, 'Going back')

/** Returns whether the model drives a cluster or a simulation, so that there is a map and simulated time to show. */
export const hasActors = (trace: ClusterTrace): boolean => trace.actors.length > 0

/** Returns the index of the model's step at the time cursor. */
export function findModelStepIndex({ trace, step }: PanelProps): number {
  const index = findLastAtMost(trace.modelSteps, step, (modelStep) => modelStep.step)
  return Math.max(0, index)
}

/** Names the state after a step. Of several parallel regions, only those that the step has changed are named. */
export function formatEnteredState({ modelSteps }: ClusterTrace, index: number): string {
  const { state = '', states = [] } = modelSteps[index] ?? {}
  const entered = states.filter((path) => !modelSteps[index - 1]?.states.includes(path))
  return entered.join(', ') || state
}

/** Returns the model's whole context after a step. The trace has only the fields that each step has changed. */
export const getModelContext = ({ modelSteps }: ClusterTrace, index: number): Record<string, unknown> =>
  Object.fromEntries(modelSteps.slice(0, index + 1).flatMap(({ context }) => Object.entries(context)))
