/** The state in which a controller creates pods, and its guards. The responses are handled in `pod-control.ts`. */

import type { EventObject } from 'xstate'
import { createActionHelpers } from '#actor-model/contract'
import type { PodBatchState } from './pod-control.ts'

/** Returns the guards of {@link createCreatingPodsState}. */
export function createPodBatchGuards<Context extends PodBatchState>(countMissingPods: (context: Context) => number) {
  const { when } = createActionHelpers<Context, EventObject>()
  return {
    'batch had a failed request': when(({ open, failure }) => open === 0 && failure !== undefined),
    'batch done and more pods needed': when((context) => context.open === 0 && countMissingPods(context) > 0),
    'all responses received': when(({ open }) => open === 0),
  }
}

/**
 * Returns the state `creatingPods` (`slowStartBatch`). The machine supplies its actions.
 *
 * @param next The state that follows, whether or not all pods were created.
 */
export const createCreatingPodsState = (next: string) =>
  ({
    description:
      'Slow start: creates pods in batches of 1, 2, 4 …, so that an exhausted quota or a broken webhook fails only one request.',
    entry: 'create next pod batch',
    on: {
      'api.response': { actions: 'record create result' },
      'call.lost': { actions: 'record lost create request' },
    },
    always: [
      { guard: 'batch had a failed request', target: next },
      { guard: 'batch done and more pods needed', target: 'creatingPods', reenter: true },
      { guard: 'all responses received', target: next },
    ],
    after: { 'request timeout': { target: next, actions: 'cancel pending requests' } },
  }) as const
