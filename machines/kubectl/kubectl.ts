/** A kubectl command line: sends the requests that its verb builds, and runs the flows that the verb asks for. */

import { setup } from 'xstate'
import {
  type CallLostEvent,
  call,
  closeChannel,
  contextFromInput,
  createActionHelpers,
  type EventDeliveryMetadata,
  openStream,
  type StreamEndedEvent,
  spawn,
} from '#actor-model/contract'
import { getFeatures } from '#api/versions/features'
import { isConflict, isNotFound, isUnavailable } from '#client/errors'
import { REQUEST_TIMEOUT_MS } from '#client/requests'
import type { ApiDiscoverResponse, ApiRequest, ApiResponse, WatchEvents, WatchFailed } from '#protocol/api'
import { declareWaits } from '#protocol/causes'
import {
  getFlowAddress,
  getKubectlMachineId,
  type KubectlCommandLine,
  type KubectlFailure,
  type KubectlFinished,
  type KubectlInput,
  type KubectlOutput,
  type KubectlRetry,
} from '#protocol/kubectl'
import { computeProgress, type Progress } from './execution.ts'
import { saveNamespace } from './kubeconfig.ts'
import {
  appendFailure,
  appendOutput,
  REQUEST_TIMEOUT_FAILURE,
  reportExit,
  toApiFailure,
  toConnectionFailure,
} from './output.ts'
import type { Reply } from './session.ts'

export interface CommandLineContext extends KubectlInput<KubectlCommandLine>, Progress {
  /** The output if the command is not retried, which ends with the error of the interrupted step. */
  readonly interruptedOutput?: KubectlOutput
}
type Events =
  | ApiResponse
  | ApiDiscoverResponse
  | CallLostEvent
  | KubectlFinished
  | KubectlRetry
  | WatchEvents
  | WatchFailed
  | StreamEndedEvent
const { update, effect, when, delay } = createActionHelpers<CommandLineContext, Events>()

/** A command in a container answers when it exits, so `exec` and `attach` have no timeout to speak of. */
const EXEC_TIMEOUT_MS = 604_800_000

export const kubectlMachine = setup({
  types: { context: {} as CommandLineContext, events: {} as Events, input: {} as KubectlInput<KubectlCommandLine> },
  delays: {
    'request timeout': delay((context) => (isAwaitingProcess(context) ? EXEC_TIMEOUT_MS : REQUEST_TIMEOUT_MS)),
    'poll interval': delay(({ step }) => (step?.do === 'sleep' ? step.ms : 0)),
  },
  guards: {
    'verb watches': when(({ step }) => step?.do === 'watch'),
    'verb sleeps': when(({ step }) => step?.do === 'sleep'),
    'server ended the watch': when('stream.ended', (_, { reason }) => reason === 'ended'),
    'verb sends a request': when(({ step }) => step?.do === 'call'),
    'verb runs a flow': when(({ step }) => step?.do === 'runFlow'),
    'API is unavailable and caller may retry': when(
      'api.response',
      ({ awaitsRetry }, reply) => awaitsRetry === true && isUnavailable(reply),
    ),
    'object of a repeated deletion is gone': when(
      'api.response',
      (context, reply) => getDeletedUid(context) !== undefined && (isNotFound(reply) || isConflict(reply)),
    ),
    'flow found the API unavailable': when(
      'kubectl.finished',
      (_, { failures }) => failures.length > 0 && failures.every(isUnavailable),
    ),
    'caller does not retry': when(({ awaitsRetry }) => awaitsRetry !== true),
    'request has taken effect': when('kubectl.retry', (_, { response }) => response !== undefined),
  },
  actions: {
    'send request': effect(({ apiserver, step }) => (step?.do === 'call' ? call(apiserver, step.request) : [])),
    'cancel request': effect(() => closeChannel()),
    'open watch': effect(({ apiserver, step }) =>
      step?.do === 'watch' ? openStream(apiserver, step.request, 'watch') : [],
    ),
    'close watch': effect(() => closeChannel('watch')),
    'note broken watch': update('stream.ended', (context, ended) => interrupt(context, toConnectionFailure(ended))),
    'wake verb': update((context, _, delivery) => advance(context, { type: 'slept' }, delivery)),
    'save kubeconfig': effect(({ nextNamespace, kubeconfigRevision = 0 }) =>
      nextNamespace === undefined ? [] : saveNamespace(nextNamespace, kubeconfigRevision),
    ),
    'start flow': effect(({ apiserver, step }, _, { self }) => {
      if (step?.do !== 'runFlow') return []
      const input = { apiserver, user: step.user, command: step.flow, notify: self }
      return spawn(getFlowAddress(self), getKubectlMachineId(step.flow), input)
    }),
    'pass reply to verb': update((context, reply, delivery) => advance(context, reply as Reply, delivery)),
    'pass recovered response to verb': update('kubectl.retry', (context, { response }, delivery) =>
      advance(context, response as ApiResponse, delivery),
    ),
    'pass successful deletion to verb': update((context, _, delivery) =>
      advance(context, toDeletedResponse(getDeletedUid(context) as string), delivery),
    ),
    'restrict deletion to its object': update('kubectl.retry', (context, { uid }) => {
      const request = findApiRequest(context)
      if (request === undefined || uid === undefined) return {}
      return { step: { do: 'call', request: { ...request, options: { ...request.options, preconditions: { uid } } } } }
    }),
    'note API error': update('api.response', (context, reply) => interrupt(context, toApiFailure(reply))),
    'note connection error': update('call.lost', (context, lost) => interrupt(context, toConnectionFailure(lost))),
    'note request timeout': update((context) => interrupt(context, REQUEST_TIMEOUT_FAILURE)),
    'note errors of flow': update('kubectl.finished', (context, finished) => ({
      interruptedOutput: appendOutput(context, finished).output,
    })),
    'report failure': effect((context) =>
      reportExit({ ...context, output: context.interruptedOutput ?? context.output }, 1),
    ),
    'report exit code': effect((context) => reportExit(context, context.exitCode)),
  },
}).createMachine({
  id: 'kubectl',
  description:
    'Runs one kubectl command, step by step. The verb, such as get or delete, chooses each step. A flow is a longer step with its own statechart: an apply, a wait or a drain.',
  meta: declareWaits({ 'poll interval': "kubectl's next check" }),
  context: contextFromInput((input: KubectlInput<KubectlCommandLine>, delivery) => ({
    ...input,
    ...computeProgress(input, getFeatures(delivery), { view: 'start', at: delivery.at, skewMs: delivery.skewMs }),
  })),
  initial: 'selectingStep',
  states: {
    selectingStep: {
      description: 'The verb has computed its next step from the replies so far.',
      always: [
        { guard: 'verb sends a request', target: 'requesting' },
        { guard: 'verb runs a flow', target: 'runningFlow' },
        { guard: 'verb watches', target: 'watching' },
        { guard: 'verb sleeps', target: 'sleeping' },
        { target: 'exited' },
      ],
    },
    requesting: {
      entry: 'send request',
      on: {
        'api.response': [
          { guard: 'API is unavailable and caller may retry', target: 'interrupted', actions: 'note API error' },
          {
            guard: 'object of a repeated deletion is gone',
            target: 'selectingStep',
            actions: 'pass successful deletion to verb',
          },
          { target: 'selectingStep', actions: 'pass reply to verb' },
        ],
        'api.discovered': { target: 'selectingStep', actions: 'pass reply to verb' },
        'call.lost': { target: 'interrupted', actions: 'note connection error' },
      },
      after: { 'request timeout': { target: 'interrupted', actions: ['cancel request', 'note request timeout'] } },
    },
    runningFlow: {
      description: 'An apply, a wait or a drain runs as a statechart of its own.',
      entry: 'start flow',
      on: {
        'kubectl.finished': [
          { guard: 'flow found the API unavailable', target: 'interrupted', actions: 'note errors of flow' },
          { target: 'selectingStep', actions: 'pass reply to verb' },
        ],
      },
    },
    watching: {
      description: '`get --watch` waits for the next changes.',
      entry: 'open watch',
      exit: 'close watch',
      on: {
        'watch.events': { target: 'selectingStep', actions: 'pass reply to verb' },
        'watch.failed': { target: 'selectingStep', actions: 'pass reply to verb' },
        'stream.ended': [
          { guard: 'server ended the watch', target: 'selectingStep' },
          { target: 'interrupted', actions: 'note broken watch' },
        ],
      },
    },
    sleeping: {
      description: '`logs --follow` waits before it reads the log again.',
      after: { 'poll interval': { target: 'selectingStep', actions: 'wake verb' } },
    },
    interrupted: {
      description: 'The API is unavailable. A test retries the step if a random fault is the cause.',
      entry: 'report failure',
      always: { guard: 'caller does not retry', target: 'failed' },
      on: {
        'kubectl.retry': [
          { guard: 'request has taken effect', target: 'selectingStep', actions: 'pass recovered response to verb' },
          { target: 'selectingStep', actions: 'restrict deletion to its object' },
        ],
      },
    },
    exited: { entry: ['save kubeconfig', 'report exit code'], type: 'final' },
    failed: { type: 'final' },
  },
})

/** Returns the API request that the command is waiting for, if it is waiting for one. */
export const findApiRequest = ({ step }: Pick<Progress, 'step'>): ApiRequest | undefined =>
  step?.do === 'call' && step.request.type === 'api.request' ? step.request : undefined

/** Whether the command waits for a process in a container to exit. */
export const isAwaitingProcess = (progress: Pick<Progress, 'step'>): boolean =>
  ['exec', 'attach'].includes(findApiRequest(progress)?.subresource ?? '')

const advance = (context: CommandLineContext, reply: Reply, delivery: EventDeliveryMetadata): Progress =>
  computeProgress(context, getFeatures(delivery), {
    view: reply.type,
    at: delivery.at,
    skewMs: delivery.skewMs,
    reply,
    previous: context.history,
  })

const interrupt = (context: CommandLineContext, failure: KubectlFailure) => ({
  interruptedOutput: appendFailure(context, failure).output,
})

/** Only a repeated deletion has a precondition. Its object can disappear, or be replaced, just before it arrives. */
const getDeletedUid = (context: CommandLineContext): string | undefined =>
  findApiRequest(context)?.options?.preconditions?.uid

/** The response to the deletion of an object that is gone at once. */
export const toDeletedResponse = (uid: string): ApiResponse => ({
  type: 'api.response',
  code: 200,
  status: { kind: 'Status', apiVersion: 'v1', status: 'Success', message: '', reason: '', code: 200, details: { uid } },
})
