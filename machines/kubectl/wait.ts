/** Watches one object until a condition holds: the wait of `kubectl wait`, `rollout status` and `delete`. */
import { setup } from 'xstate'
import {
  type CallLostEvent,
  call,
  closeChannel,
  contextFromInput,
  createActionHelpers,
  openStream,
  type StreamEndedEvent,
} from '#actor-model/contract'
import { isUnavailable } from '#client/errors'
import { buildListRequest, buildWatchRequest, isSuccessResponse, REQUEST_TIMEOUT_MS } from '#client/requests'
import type { ApiResponse, WatchEvents, WatchFailed } from '#protocol/api'
import { declareWaits } from '#protocol/causes'
import type { KubectlInput, KubectlTarget, WaitFlow } from '#protocol/kubectl'
import type { ApiObject } from '#protocol/objects'
import { appendFailure, appendOutputLine, type KubectlContext, NO_OUTPUT, reportExit, toApiFailure } from './output.ts'
import { evaluateKubectlWait, type KubectlWaitStatus } from './wait-condition.ts'

interface KubectlWaitContext extends KubectlContext<WaitFlow> {
  readonly object: ApiObject | undefined
  readonly resourceVersion: string
  readonly waitStatus: KubectlWaitStatus
}
type Events = ApiResponse | CallLostEvent | WatchEvents | WatchFailed | StreamEndedEvent
const { update, effect, when, delay } = createActionHelpers<KubectlWaitContext, Events>()

/** Without `--timeout` kubectl waits for a week. */
const DEFAULT_TIMEOUT_MS = 604_800_000
const INITIAL_WAIT_STATUS: KubectlWaitStatus = { line: '', outcome: undefined }

export const kubectlWaitMachine = setup({
  types: { context: {} as KubectlWaitContext, events: {} as Events, input: {} as KubectlInput<WaitFlow> },
  delays: {
    'request timeout': REQUEST_TIMEOUT_MS,
    'retry delay': 1_000,
    'command timeout': delay(({ command }) => command.timeoutMs ?? DEFAULT_TIMEOUT_MS),
  },
  guards: {
    'API is unavailable': when('api.response', (_, reply) => isUnavailable(reply)),
    'request succeeded': when('api.response', (_, reply) => isSuccessResponse(reply)),
    'wait condition met': when(({ waitStatus }) => waitStatus.outcome === 'succeeded'),
    'wait condition failed': when(({ waitStatus }) => waitStatus.outcome === 'failed'),
  },
  actions: {
    'list object by name': effect(({ apiserver, user, command: target }) =>
      call(apiserver, buildListRequest(user, target, toNameSelector(target))),
    ),
    'store listed object': update('api.response', (_, { list: result }) => ({
      object: result?.objects.values()[0],
      resourceVersion: result?.resourceVersion ?? '',
    })),
    'watch object': effect(({ apiserver, user, command: target, resourceVersion }) =>
      openStream(apiserver, buildWatchRequest(user, target, { ...toNameSelector(target), resourceVersion }), 'watch'),
    ),
    'close the watch': effect(() => closeChannel('watch')),
    'apply watch events': update('watch.events', ({ object }, { changes, resourceVersion }) => {
      const last = changes.at(-1)
      if (last === undefined) return { resourceVersion }
      return { resourceVersion, object: last.type === 'DELETED' ? undefined : (last.object ?? object) }
    }),
    'evaluate wait condition': update((context) => {
      const waitStatus = evaluateKubectlWait(context.command, context.object)
      const { line, outcome } = waitStatus
      if (outcome === 'failed')
        return {
          waitStatus,
          ...appendFailure(context, { reason: 'CommandFailed', message: line, wait: context.command }),
        }
      const hasNewLine = line !== '' && line !== context.waitStatus.line
      return hasNewLine ? { waitStatus, ...appendOutputLine(context, line) } : { waitStatus }
    }),
    'print API error': update('api.response', (context, reply) => appendFailure(context, toApiFailure(reply))),
    'print command timeout': update((context) =>
      appendFailure(context, {
        reason: 'WaitTimeout',
        wait: context.command,
        message: `error: timed out waiting for the condition on ${context.command.resource}/${context.command.name}`,
      }),
    ),
    'exit with code 0': effect((context) => reportExit(context, 0)),
    'exit with code 1': effect((context) => reportExit(context, 1)),
  },
}).createMachine({
  id: 'kubectl-wait',
  description: 'The wait of kubectl wait, rollout status and delete: watches one object until a condition holds.',
  meta: declareWaits({
    'command timeout': "kubectl's --timeout",
    'retry delay': "kubectl's retry of a request",
  }),
  context: contextFromInput((input: KubectlInput<WaitFlow>) => ({
    ...input,
    output: NO_OUTPUT,
    object: undefined,
    resourceVersion: '',
    waitStatus: INITIAL_WAIT_STATUS,
  })),
  initial: 'working',
  states: {
    working: {
      initial: 'listing',
      after: { 'command timeout': { target: 'failed', actions: 'print command timeout' } },
      states: {
        listing: {
          entry: 'list object by name',
          on: {
            'api.response': [
              { guard: 'request succeeded', target: 'evaluating', actions: 'store listed object' },
              { guard: 'API is unavailable', target: 'waitingToRetry' },
              { target: '#kubectl-wait.failed', actions: 'print API error' },
            ],
            'call.lost': 'waitingToRetry',
          },
          after: { 'request timeout': 'waitingToRetry' },
        },
        evaluating: {
          entry: 'evaluate wait condition',
          always: [
            { guard: 'wait condition met', target: '#kubectl-wait.succeeded' },
            { guard: 'wait condition failed', target: '#kubectl-wait.failed' },
            { target: 'watching' },
          ],
        },
        watching: {
          entry: 'watch object',
          exit: 'close the watch',
          on: {
            'watch.events': { target: 'evaluating', actions: 'apply watch events' },
            'watch.failed': 'waitingToRetry',
            'stream.ended': 'waitingToRetry',
          },
        },
        waitingToRetry: {
          description: 'The request failed or the resourceVersion expired. The object is listed again after 1 s.',
          after: { 'retry delay': 'listing' },
        },
      },
    },
    succeeded: { entry: 'exit with code 0', type: 'final' },
    failed: { entry: 'exit with code 1', type: 'final' },
  },
})

const toNameSelector = ({ name }: KubectlTarget) => ({ fieldSelector: `metadata.name=${name}` })
