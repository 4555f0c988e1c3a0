/** The commands that wait for one object: `kubectl delete` until it is gone, `kubectl rollout status` until it is rolled out. */
import { setup } from 'xstate'
import {
  buildDeleteRequest,
  buildListRequest,
  buildWatchRequest,
  isSuccessResponse,
  REQUEST_TIMEOUT_MS,
} from '#client/requests'
import type { ApiResponse, WatchEvents, WatchFailed } from '#protocol/api'
import type { KubectlCommand, KubectlInput, KubectlTarget } from '#protocol/kubectl'
import type { ApiObject } from '#protocol/objects'
import {
  type CallLostEvent,
  call,
  closeChannel,
  createActionHelpers,
  initialContext,
  openStream,
  type StreamEndedEvent,
} from '#runtime/contract'
import { formatQuotedObjectName } from './naming.ts'
import {
  appendFailure,
  appendOutputLine,
  exitKubectl,
  type KubectlContext,
  REQUEST_TIMEOUT_FAILURE,
  toApiFailure,
  toConnectionFailure,
} from './output.ts'
import { evaluateKubectlWait, type KubectlWaitStatus } from './wait-condition.ts'

interface KubectlWaitContext extends KubectlContext {
  readonly target: KubectlTarget
  readonly object: ApiObject | undefined
  /** The UID of the object that was deleted, if the response gave it. */
  readonly deletedUid: string | undefined
  readonly resourceVersion: string
  readonly waitStatus: KubectlWaitStatus
}
type Events = ApiResponse | CallLostEvent | WatchEvents | WatchFailed | StreamEndedEvent
const { update, effect, when, delay } = createActionHelpers<KubectlWaitContext, Events>()

/** Without `--timeout` kubectl waits for a week. */
const DEFAULT_TIMEOUT_MS = 604_800_000
const INITIAL_WAIT_STATUS: KubectlWaitStatus = { line: '', outcome: undefined }

export const kubectlWaitMachine = setup({
  types: { context: {} as KubectlWaitContext, events: {} as Events, input: {} as KubectlInput },
  delays: {
    'request timeout': REQUEST_TIMEOUT_MS,
    'retry delay': 1_000,
    'command timeout': delay(({ command }) => getTimeoutMs(command)),
  },
  guards: {
    'command is delete': when(({ command }) => command.command === 'delete'),
    'wait flag is false': when(({ command }) => command.command === 'delete' && !command.wait),
    'request succeeded': when('api.response', (_, reply) => isSuccessResponse(reply)),
    'wait condition met': when(({ waitStatus }) => waitStatus.outcome === 'succeeded'),
    'wait condition failed': when(({ waitStatus }) => waitStatus.outcome === 'failed'),
  },
  actions: {
    'delete object': effect(({ apiserver, user, target, command }) => {
      const { gracePeriodSeconds, uid } = command as Extract<KubectlCommand, { command: 'delete' }>
      const deleteOptions = {
        propagationPolicy: 'Background' as const,
        ...(gracePeriodSeconds !== undefined && { gracePeriodSeconds }),
        ...(uid !== undefined && { preconditions: { uid } }),
      }
      return call(apiserver, buildDeleteRequest(user, target, deleteOptions))
    }),
    'store deleted UID': update('api.response', (_, { object, status }) => ({
      deletedUid: status?.details?.uid ?? object?.metadata.uid,
    })),
    'print deleted': update((context) =>
      appendOutputLine(context, `${formatQuotedObjectName(context.target.resource, context.target.name)} deleted`),
    ),
    'list object by name': effect(({ apiserver, user, target }) =>
      call(apiserver, buildListRequest(user, target, toNameSelector(target))),
    ),
    'store listed object': update('api.response', (_, { list: result }) => ({
      object: result?.objects.values()[0],
      resourceVersion: result?.resourceVersion ?? '',
    })),
    'watch object': effect(({ apiserver, user, target, resourceVersion }) =>
      openStream(apiserver, buildWatchRequest(user, target, { ...toNameSelector(target), resourceVersion }), 'watch'),
    ),
    'close the watch': effect(() => closeChannel('watch')),
    'apply watch events': update('watch.events', ({ object }, { changes, resourceVersion }) => {
      const last = changes.at(-1)
      if (last === undefined) return { resourceVersion }
      return { resourceVersion, object: last.type === 'DELETED' ? undefined : (last.object ?? object) }
    }),
    'evaluate wait condition': update((context) => {
      const waitStatus = evaluateKubectlWait(context.command, context.object, context.target.name, context.deletedUid)
      const hasNewLine = waitStatus.line !== '' && waitStatus.line !== context.waitStatus.line
      return hasNewLine ? { waitStatus, ...appendOutputLine(context, waitStatus.line) } : { waitStatus }
    }),
    'print API error': update('api.response', (context, reply) => appendFailure(context, toApiFailure(reply))),
    'print connection error': update('call.lost', (context, lost) => appendFailure(context, toConnectionFailure(lost))),
    'print request timeout': update((context) => appendFailure(context, REQUEST_TIMEOUT_FAILURE)),
    'print command timeout': update((context) =>
      appendFailure(context, { reason: 'WaitTimeout', message: 'error: timed out waiting for the condition' }),
    ),
    'exit with code 0': effect((context) => exitKubectl(context, 0)),
    'exit with code 1': effect((context) => exitKubectl(context, 1)),
  },
}).createMachine({
  id: 'kubectl-wait',
  description: 'kubectl delete and kubectl rollout status: watches one object until it is deleted or rolled out.',
  context: initialContext((input: KubectlInput) => ({
    ...input,
    lines: [],
    target: getTarget(input.command),
    object: undefined,
    deletedUid: undefined,
    resourceVersion: '',
    waitStatus: INITIAL_WAIT_STATUS,
  })),
  initial: 'working',
  states: {
    working: {
      initial: 'starting',
      after: { 'command timeout': { target: 'failed', actions: 'print command timeout' } },
      states: {
        starting: { always: [{ guard: 'command is delete', target: 'deleting' }, { target: 'listing' }] },
        deleting: {
          entry: 'delete object',
          on: {
            'api.response': [
              { guard: 'request succeeded', target: 'deleted', actions: ['store deleted UID', 'print deleted'] },
              { target: '#kubectl-wait.failed', actions: 'print API error' },
            ],
            'call.lost': { target: '#kubectl-wait.failed', actions: 'print connection error' },
          },
          after: {
            'request timeout': { target: '#kubectl-wait.failed', actions: 'print request timeout' },
          },
        },
        deleted: {
          description: 'The object is marked for deletion, which finalizers and grace periods may delay.',
          always: [{ guard: 'wait flag is false', target: '#kubectl-wait.succeeded' }, { target: 'listing' }],
        },
        listing: {
          entry: 'list object by name',
          on: {
            'api.response': [
              { guard: 'request succeeded', target: 'evaluating', actions: 'store listed object' },
              { target: 'waitingToRetry' },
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

function getTarget(command: KubectlCommand): KubectlTarget {
  if (command.command !== 'delete' && command.command !== 'rollout status')
    throw new Error(`kubectl-wait does not support the command "${command.command}"`)
  const { resource, namespace, name } = command
  return { resource, name, ...(namespace === undefined ? {} : { namespace }) }
}

const getTimeoutMs = (command: KubectlCommand): number =>
  ('timeoutMs' in command ? command.timeoutMs : undefined) ?? DEFAULT_TIMEOUT_MS
