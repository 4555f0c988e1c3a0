/** The flow of `kubectl drain` for one cordoned node: evicts its pods, and waits until they are gone. */
import { setup } from 'xstate'
import {
  type CallLostEvent,
  call,
  closeChannel,
  contextFromInput,
  createActionHelpers,
  getMonotonicTime,
} from '#actor-model/contract'
import { getErrorReason, isSuccessResponse, REQUEST_TIMEOUT_MS } from '#client/requests'
import type { ApiResponse } from '#protocol/api'
import { declareWaits } from '#protocol/causes'
import type { DrainFlow, KubectlInput } from '#protocol/kubectl'
import type { Pod } from '#protocol/objects'
import {
  buildEvictionRequest,
  buildPodListRequest,
  type EvictionPlan,
  filterRemainingPods,
  getNamespacedPodName,
  planEvictions,
} from './eviction.ts'
import {
  appendFailure,
  appendOutput,
  appendOutputLine,
  type KubectlContext,
  NO_OUTPUT,
  REQUEST_TIMEOUT_FAILURE,
  reportExit,
  toApiFailure,
  toConnectionFailure,
} from './output.ts'

interface KubectlDrainContext extends KubectlContext<DrainFlow> {
  readonly plan: EvictionPlan | undefined
  /** Evictions not yet accepted. The first entry is the one being requested. */
  readonly pendingEvictions: readonly PendingEviction[]
  readonly remainingPods: readonly Pod[]
}
/** An eviction with its own retry time, so that a blocked pod does not delay the others. */
interface PendingEviction {
  readonly pod: Pod
  readonly notBefore: number
  /** Number of retries after a Retry-After response, which client-go performs silently. */
  readonly retries: number
}
type Events = ApiResponse | CallLostEvent
const { update, effect, updateWithEffects, when, delay } = createActionHelpers<KubectlDrainContext, Events>()

const DEFAULT_TIMEOUT_MS = 604_800_000
/** Delay before retrying an eviction blocked by a PodDisruptionBudget (`evictPods`). */
const EVICTION_RETRY_MS = 5_000
/** client-go's retry limit for Retry-After responses (`maxRetries` in package rest). */
const MAX_CLIENT_RETRIES = 10

export const kubectlDrainMachine = setup({
  types: { context: {} as KubectlDrainContext, events: {} as Events, input: {} as KubectlInput<DrainFlow> },
  delays: {
    'request timeout': REQUEST_TIMEOUT_MS,
    'next eviction retry': delay(({ pendingEvictions }, _, clock) =>
      Math.max(0, Math.min(...pendingEvictions.map(({ notBefore }) => notBefore)) - getMonotonicTime(clock)),
    ),
    'poll interval': 1_000,
    'command timeout': delay(({ command }) => command.timeoutMs ?? DEFAULT_TIMEOUT_MS),
  },
  guards: {
    'request succeeded': when('api.response', (_, reply) => isSuccessResponse(reply)),
    'a pod needs a flag': when(({ plan }) => plan?.refusal !== undefined),
    'all evictions accepted': when(({ pendingEvictions }) => pendingEvictions.length === 0),
    'an eviction is due': when(({ pendingEvictions }, _, clock) =>
      pendingEvictions.some(({ notBefore }) => notBefore <= getMonotonicTime(clock)),
    ),
    'response has Retry-After': when(
      'api.response',
      ({ pendingEvictions }, { code, status }) =>
        code === 429 &&
        status?.details?.retryAfterSeconds !== undefined &&
        requireCurrentEviction(pendingEvictions).retries < MAX_CLIENT_RETRIES,
    ),
    'eviction blocked by PDB': when('api.response', (_, { code }) => code === 429),
    'pod not found': when('api.response', (_, reply) => getErrorReason(reply) === 'NotFound'),
    'all evicted pods deleted': when(({ remainingPods }) => remainingPods.length === 0),
  },
  actions: {
    'list pods on node': effect(({ apiserver, user, command }) =>
      call(apiserver, { type: 'api.request', user, ...buildPodListRequest(command) }),
    ),
    'select pods to evict': update('api.response', (context, reply, { at }) => {
      const plan = planEvictions(context.command, listPods(reply), at)
      const pendingEvictions = plan.pods.map((pod) => ({ pod, notBefore: 0, retries: 0 }))
      const remainingPods = context.command.isDryRun ? [] : plan.pods
      return { plan, pendingEvictions, remainingPods, ...appendOutput(context, { stderr: plan.warning }) }
    }),
    'print refusal': update((context) => (context.plan?.refusal ? appendFailure(context, context.plan.refusal) : {})),
    'select next eviction': update(({ pendingEvictions }, _, clock) => {
      const next = pendingEvictions.find(({ notBefore }) => notBefore <= getMonotonicTime(clock))
      return next === undefined
        ? {}
        : { pendingEvictions: [next, ...pendingEvictions.filter((eviction) => eviction !== next)] }
    }),
    'request eviction': updateWithEffects((context) => {
      const { pod, retries } = requireCurrentEviction(context.pendingEvictions)
      const { user, command } = context
      const request = buildEvictionRequest(command, pod)
      const dryRun = command.isDryRun && { options: { ...request.options, dryRun: true } }
      const line = `evicting pod ${getNamespacedPodName(pod)}${dryRun ? ' (server dry run)' : ''}`
      const output = retries > 0 || command.disableEviction ? {} : appendOutputLine(context, line)
      return [output, call(context.apiserver, { type: 'api.request', user, ...request, ...dryRun })]
    }),
    'dequeue eviction': update(({ pendingEvictions }) => ({ pendingEvictions: pendingEvictions.slice(1) })),
    'requeue eviction per Retry-After': update('api.response', ({ pendingEvictions }, { status }, clock) => {
      const { pod, retries } = requireCurrentEviction(pendingEvictions)
      const notBefore = getMonotonicTime(clock) + (status?.details?.retryAfterSeconds ?? 0) * 1_000
      return { pendingEvictions: [...pendingEvictions.slice(1), { pod, notBefore, retries: retries + 1 }] }
    }),
    'requeue blocked eviction': update('api.response', (context, { status }, clock) => {
      const { pod } = requireCurrentEviction(context.pendingEvictions)
      const message = `error when evicting pods/"${pod.metadata.name}" -n "${pod.metadata.namespace}" (will retry after 5s): ${status?.message ?? ''}`
      const later = { pod, notBefore: getMonotonicTime(clock) + EVICTION_RETRY_MS, retries: 0 }
      return {
        ...appendOutput(context, { stderr: `${message}\n` }),
        pendingEvictions: [...context.pendingEvictions.slice(1), later],
      }
    }),
    'update remaining pods': update('api.response', (context, reply, { at }) => {
      const remainingPods = filterRemainingPods(context.command, context.remainingPods, listPods(reply), at)
      const operation = context.command.disableEviction ? 'deleted' : 'evicted'
      const evictedLines = context.remainingPods
        .filter((pod) => !remainingPods.includes(pod))
        .map(({ metadata }) => `pod/${metadata.name} ${operation}\n`)
      return { remainingPods, ...appendOutput(context, { stdout: evictedLines.join('') }) }
    }),
    'cancel request': effect(() => closeChannel()),
    'print API error': update('api.response', (context, reply) => appendFailure(context, toApiFailure(reply))),
    'print connection error': update('call.lost', (context, lost) => appendFailure(context, toConnectionFailure(lost))),
    'print request timeout': update((context) => appendFailure(context, REQUEST_TIMEOUT_FAILURE)),
    'print command timeout': update((context) =>
      appendFailure(context, {
        reason: 'WaitTimeout',
        message: `error: unable to drain node "${context.command.node}": global timeout reached`,
      }),
    ),
    'exit with code 0': effect((context) => reportExit(context, 0)),
    'exit with code 1': effect((context) => reportExit(context, 1)),
  },
}).createMachine({
  id: 'kubectl-drain',
  description:
    'kubectl drain, once the node is cordoned: evicts its pods one at a time, then waits for their deletion.',
  meta: declareWaits({
    'command timeout': "kubectl's --timeout",
    'next eviction retry': "kubectl's retry of a refused eviction",
    'poll interval': "kubectl's next check that the pods are gone",
  }),
  context: contextFromInput((input: KubectlInput<DrainFlow>) => ({
    ...input,
    output: NO_OUTPUT,
    plan: undefined,
    pendingEvictions: [],
    remainingPods: [],
  })),
  initial: 'draining',
  states: {
    draining: {
      initial: 'listing',
      exit: 'cancel request',
      on: { 'call.lost': { target: 'failed', actions: 'print connection error' } },
      after: { 'command timeout': { target: 'failed', actions: 'print command timeout' } },
      states: {
        listing: {
          entry: 'list pods on node',
          on: {
            'api.response': [
              { guard: 'request succeeded', target: 'checkingPods', actions: 'select pods to evict' },
              { target: '#kubectl-drain.failed', actions: 'print API error' },
            ],
          },
          after: { 'request timeout': { target: '#kubectl-drain.failed', actions: 'print request timeout' } },
        },
        checkingPods: {
          description:
            'A pod of a DaemonSet, with an emptyDir or without a controller stops the drain, unless a flag allows it.',
          always: [
            { guard: 'a pod needs a flag', target: '#kubectl-drain.failed', actions: 'print refusal' },
            { target: 'selectingEviction' },
          ],
        },
        selectingEviction: {
          always: [
            { guard: 'all evictions accepted', target: 'pollingPods' },
            { guard: 'an eviction is due', target: 'evicting' },
            { target: 'waitingToRetry' },
          ],
        },
        evicting: {
          entry: ['select next eviction', 'request eviction'],
          on: {
            'api.response': [
              { guard: 'request succeeded', target: 'selectingEviction', actions: 'dequeue eviction' },
              { guard: 'pod not found', target: 'selectingEviction', actions: 'dequeue eviction' },
              {
                guard: 'response has Retry-After',
                target: 'selectingEviction',
                actions: 'requeue eviction per Retry-After',
              },
              {
                guard: 'eviction blocked by PDB',
                target: 'selectingEviction',
                actions: 'requeue blocked eviction',
                description:
                  'A PodDisruptionBudget blocks the eviction. It is retried in 5 s while other evictions continue.',
              },
              { target: '#kubectl-drain.failed', actions: 'print API error' },
            ],
          },
          after: { 'request timeout': { target: '#kubectl-drain.failed', actions: 'print request timeout' } },
        },
        waitingToRetry: { after: { 'next eviction retry': 'selectingEviction' } },
        pollingPods: {
          description: 'Lists the pods on the node once per second while the evicted pods terminate.',
          entry: 'list pods on node',
          on: {
            'api.response': [
              { guard: 'request succeeded', target: 'checkingRemainingPods', actions: 'update remaining pods' },
              { target: 'waitingToPoll' },
            ],
          },
          after: { 'request timeout': 'waitingToPoll' },
        },
        checkingRemainingPods: {
          always: [
            { guard: 'all evicted pods deleted', target: '#kubectl-drain.succeeded' },
            { target: 'waitingToPoll' },
          ],
        },
        waitingToPoll: { after: { 'poll interval': 'pollingPods' } },
      },
    },
    succeeded: { entry: 'exit with code 0', type: 'final' },
    failed: { entry: 'exit with code 1', type: 'final' },
  },
})

const listPods = ({ list }: ApiResponse) => (list?.objects.values() ?? []) as Pod[]

function requireCurrentEviction(pendingEvictions: readonly PendingEviction[]): PendingEviction {
  const [eviction] = pendingEvictions
  if (eviction === undefined) throw new Error('Invariant violated: kubectl drain has no pending eviction')
  return eviction
}
