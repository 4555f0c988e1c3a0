/**
 * Calls the extenders for one phase of a scheduling attempt in sequence, passing each the result of the previous one.
 * The scheduling loop waits for the final result.
 */
import { setup } from 'xstate'
import {
  type CallLostEvent,
  call,
  contextFromInput,
  createActionHelpers,
  defineActor,
  type Recipient,
  send,
} from '#actor-model/contract'
import { declareWaits } from '#protocol/causes'
import { type ExtenderResponse, toExtenderAddress } from '#protocol/extender'
import type { Pod } from '#protocol/objects'
import {
  applyExtenderResponse,
  buildExtenderRequest,
  buildExtenderUrl,
  type ExtenderPhaseState,
  type SchedulerExtender,
} from './extender.ts'

export interface ExtenderCallsInput {
  readonly pod: Pod
  readonly extenders: readonly SchedulerExtender[]
  /** The phase, and the nodes or victims to send to the extenders. */
  readonly round: ExtenderPhaseState
  readonly scheduler: Recipient<ExtenderCallsFinishedEvent>
}

export interface ExtenderRoundProtocol {
  readonly machine: 'extender-round'
  readonly input: ExtenderCallsInput
}
export const extenderRoundActor = defineActor<ExtenderRoundProtocol>('extender-round')

/** Reports the combined result of the extenders to the scheduler. */
export interface ExtenderCallsFinishedEvent {
  readonly type: 'extenders.finished'
  readonly round: ExtenderPhaseState
  /** The error message if an extender that is not ignorable failed. */
  readonly error: string | undefined
}
interface ExtenderRoundContext extends ExtenderCallsInput {
  readonly error: string | undefined
}
type ExtenderRoundEvent = ExtenderResponse | CallLostEvent

const { update, effect, when, delay } = createActionHelpers<ExtenderRoundContext, ExtenderRoundEvent>()

export const extenderRoundMachine = setup({
  types: { context: {} as ExtenderRoundContext, events: {} as ExtenderRoundEvent, input: {} as ExtenderCallsInput },
  delays: { 'extender timeout': delay((context) => getCurrentExtender(context).httpTimeoutMs) },
  guards: {
    'no extenders left to call': when(({ extenders, round }) => extenders.length === 0 || hasNoNodesLeft(round)),
  },
  actions: {
    'call next extender': effect((context) => {
      const { pod, round } = context
      return call(
        toExtenderAddress(getCurrentExtender(context).urlPrefix),
        buildExtenderRequest(getCurrentExtender(context), pod, round),
        'extender',
      )
    }),
    'apply extender response': update('extender.response', (context, reply) => {
      const result = applyExtenderResponse(getCurrentExtender(context), context.round, reply)
      return typeof result === 'string'
        ? advanceToNextExtender(context, result)
        : { ...advanceToNextExtender(context), round: result }
    }),
    'record connection error': update('call.lost', (context, { reason }) =>
      advanceToNextExtender(context, `Post "${getCurrentUrl(context)}": connection ${reason}`),
    ),
    'record extender timeout': update((context) =>
      advanceToNextExtender(context, `Post "${getCurrentUrl(context)}": context deadline exceeded`),
    ),
    'report result to scheduler': effect(({ scheduler, round, error }) =>
      send(scheduler, { type: 'extenders.finished', round, error }),
    ),
  },
}).createMachine({
  id: 'extender-round',
  description:
    "Calls the scheduler's extenders one after another, for one phase of scheduling a pod. An extender is a web service that adds its own rules to the scheduler.",
  meta: declareWaits({ 'extender timeout': 'a call of a scheduler extender that timed out' }),
  context: contextFromInput((input: ExtenderCallsInput) => ({ error: undefined, ...input })),
  initial: 'selectingExtender',
  states: {
    selectingExtender: {
      always: [
        {
          guard: 'no extenders left to call',
          target: 'finished',
          description: 'Also taken when an extender that is not ignorable failed, or no node remains.',
        },
        { target: 'callingExtender' },
      ],
    },
    callingExtender: {
      entry: 'call next extender',
      on: {
        'extender.response': { target: 'selectingExtender', actions: 'apply extender response' },
        'call.lost': { target: 'selectingExtender', actions: 'record connection error' },
      },
      after: { 'extender timeout': { target: 'selectingExtender', actions: 'record extender timeout' } },
    },
    finished: { entry: 'report result to scheduler', type: 'final' },
  },
})

const getCurrentExtender = ({ extenders }: ExtenderRoundContext): SchedulerExtender => extenders[0] as SchedulerExtender
const getCurrentUrl = (context: ExtenderRoundContext): string => {
  const { phase } = context.round
  return buildExtenderUrl(getCurrentExtender(context), getCurrentExtender(context)[`${phase}Verb`])
}
const hasNoNodesLeft = (round: ExtenderPhaseState): boolean =>
  round.phase === 'preempt' ? Object.keys(round.victims).length === 0 : round.nodes.length === 0

/**
 * Moves on to the next extender. An error ends the round unless the extender is ignorable or the phase is prioritize.
 */
function advanceToNextExtender(
  context: ExtenderRoundContext,
  error?: string,
): Pick<ExtenderRoundContext, 'extenders' | 'error'> {
  const { extenders, round } = context
  if (error === undefined || getCurrentExtender(context).ignorable || round.phase === 'prioritize')
    return { extenders: extenders.slice(1), error: undefined }
  return { extenders: [], error }
}
