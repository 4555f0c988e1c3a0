/**
 * Checks one eviction against the pod's PodDisruptionBudget. The budget is decremented before the pod is modified, so
 * two evictions cannot both use the last allowed disruption (`checkAndDecrement` in
 * pkg/registry/core/pod/storage/eviction.go).
 */
import { setup } from 'xstate'
import {
  type Address,
  type CallId,
  type CallLostEvent,
  call,
  closeChannel,
  createActionHelpers,
  defineActor,
  deriveRandom,
  type Exchange,
  initialContext,
  type ProtocolEvent,
  respond,
} from '#actor-model/contract'
import { PDB_RESOURCE, pdbSelectsPod } from '#api/scheduling/disruption-budget'
import { getFeatures } from '#api/versions/features'
import {
  buildGetRequest,
  buildListRequest,
  buildUpdateRequest,
  getErrorReason,
  isSuccessResponse,
  REQUEST_TIMEOUT_MS,
  toObjectRequestTarget,
} from '#client/requests'
import type { ApiResponse, Status, UserInfo } from '#protocol/api'
import { declareWaits } from '#protocol/causes'
import type { Pod, PodDisruptionBudget } from '#protocol/objects'
import type { LocalApiServerAddress } from '../messages.ts'
import {
  canEvictUnhealthyPod,
  checkDisruptionBudget,
  decrementDisruptionBudget,
  newMultiplePdbsError,
} from '../registry/subresources/eviction.ts'
import { newWriteTimeoutError } from '../statuses.ts'

export interface EvictionPdbCheckInput {
  readonly server: LocalApiServerAddress
}

export interface DisruptionClaimProtocol {
  readonly machine: 'disruption-claim'
  readonly input: EvictionPdbCheckInput
  readonly calls: Exchange<DisruptionBudgetRequest, DisruptionBudgetResponse>
}
export const disruptionClaimActor = defineActor<
  DisruptionClaimProtocol,
  [host: string, call: CallId<DisruptionBudgetResponse>]
>('disruption-claim')

/** Requests permission to evict a pod. The reply is a `disruption.response`. */
export interface DisruptionBudgetRequest {
  readonly type: 'disruption.request'
  readonly pod: Pod
  readonly dryRun: boolean
}
export interface DisruptionBudgetResponse {
  readonly type: 'disruption.response'
  /** Absent if the eviction is allowed. */
  readonly rejection?: Status
  /**
   * The budget that allowed the eviction only because the pod is unhealthy. The decision is void if the pod changes.
   */
  readonly bypassedBudget?: string
}
export interface EvictionPdbCheckContext extends EvictionPdbCheckInput {
  readonly client: Address
  readonly call: CallId<DisruptionBudgetResponse>
  readonly pod: Pod | undefined
  readonly dryRun: boolean
  /** The budgets that select the pod. */
  readonly budgets: readonly PodDisruptionBudget[]
  /** Number of attempts to update the budget. */
  readonly attempts: number
}
type Events = ProtocolEvent<DisruptionClaimProtocol> | ApiResponse | CallLostEvent

/** The identity that the API server uses for requests to itself. */
const LOOPBACK_USER: UserInfo = { name: 'system:apiserver', groups: ['system:masters', 'system:authenticated'] }
/** Upstream's `EvictionsRetry` backoff. */
const MAX_ATTEMPTS = 20
const RETRY_DELAY_MS = 500
const JITTER_MS = 50

const { update, effect, when, delay } = createActionHelpers<EvictionPdbCheckContext, Events, DisruptionClaimProtocol>()

export const disruptionClaimMachine = setup({
  types: { context: {} as EvictionPdbCheckContext, events: {} as Events, input: {} as EvictionPdbCheckInput },
  delays: {
    'request timeout': REQUEST_TIMEOUT_MS,
    'PDB conflict retry delay': delay(
      ({ attempts }, _, { seed }) => RETRY_DELAY_MS + (deriveRandom(seed, 'conflict pause', attempts) % JITTER_MS),
    ),
  },
  guards: {
    'request succeeded': when('api.response', (_, reply) => isSuccessResponse(reply)),
    'conflict can be retried': when(
      'api.response',
      ({ attempts }, reply) => getErrorReason(reply) === 'Conflict' && attempts < MAX_ATTEMPTS,
    ),
    'no PDB selects pod': when(({ budgets }) => budgets.length === 0),
    'multiple PDBs select pod': when(({ budgets }) => budgets.length > 1),
    'PDB allows evicting unhealthy pod': when(
      ({ pod, budgets: [budget] }) => pod !== undefined && budget !== undefined && canEvictUnhealthyPod(pod, budget),
    ),
    'PDB allows no disruption': when(
      ({ budgets: [budget] }, _, delivery) =>
        budget !== undefined && checkDisruptionBudget(budget, getFeatures(delivery)) !== undefined,
    ),
    'eviction is a dry run': when(({ dryRun }) => dryRun),
  },
  actions: {
    'store eviction request': update('disruption.request', (_, { pod, dryRun }, { from, call: callId }) => ({
      client: from,
      call: callId,
      pod,
      dryRun,
    })),
    'list PDBs': effect(({ server, pod }) =>
      call(server, buildListRequest(LOOPBACK_USER, { resource: PDB_RESOURCE, namespace: pod?.metadata.namespace })),
    ),
    'store matching PDBs': update('api.response', ({ pod }, { list: budgetList }) => ({
      budgets: ((budgetList?.objects.values() ?? []) as readonly PodDisruptionBudget[]).filter(
        (budget) => pod !== undefined && pdbSelectsPod(budget, pod),
      ),
    })),
    'decrement disruptionsAllowed': effect(({ server, pod, budgets: [budget] }, _, { at }) => {
      const current = budget as PodDisruptionBudget
      const next = decrementDisruptionBudget(current, pod?.metadata.name ?? '', at)
      return call(
        server,
        buildUpdateRequest(LOOPBACK_USER, toObjectRequestTarget(PDB_RESOURCE, current, 'status'), next),
      )
    }),
    'count attempt': update(({ attempts }) => ({ attempts: attempts + 1 })),
    'get latest PDB': effect(({ server, budgets: [budget] }) =>
      call(server, buildGetRequest(LOOPBACK_USER, toObjectRequestTarget(PDB_RESOURCE, budget as PodDisruptionBudget))),
    ),
    'store latest PDB': update('api.response', (_, { object }) => ({ budgets: [object as PodDisruptionBudget] })),
    'cancel pending request': effect(() => closeChannel()),
    'allow eviction': effect((context) => respondWithDecision(context, {})),
    'allow eviction if pod is unchanged': effect((context) =>
      respondWithDecision(context, { bypassedBudget: context.budgets[0]?.metadata.name ?? '' }),
    ),
    'deny eviction for multiple PDBs': effect((context) =>
      respondWithDecision(context, { rejection: newMultiplePdbsError() }),
    ),
    'deny eviction': effect((context, _, delivery) =>
      respondWithDecision(context, {
        rejection:
          checkDisruptionBudget(context.budgets[0] as PodDisruptionBudget, getFeatures(delivery)) ??
          newWriteTimeoutError(),
      }),
    ),
    'deny eviction with API error': effect('api.response', (context, { status }) =>
      respondWithDecision(context, { rejection: status ?? newWriteTimeoutError() }),
    ),
    'deny eviction with Timeout': effect((context) =>
      respondWithDecision(context, { rejection: newWriteTimeoutError() }),
    ),
  },
}).createMachine({
  id: 'disruption-claim',
  description:
    "Before the API server evicts a pod, it takes one allowed disruption from the pod's PodDisruptionBudget (PDB), or refuses the eviction.",
  meta: declareWaits({ 'PDB conflict retry delay': 'the retry of an update of a PodDisruptionBudget' }),
  context: initialContext((input: EvictionPdbCheckInput) => ({
    ...input,
    client: '',
    call: 0,
    pod: undefined,
    dryRun: false,
    budgets: [],
    attempts: 0,
  })),
  initial: 'waitingForClaim',
  states: {
    waitingForClaim: {
      on: { 'disruption.request': { target: 'claiming.listingBudgets', actions: 'store eviction request' } },
    },
    claiming: {
      initial: 'listingBudgets',
      on: { 'call.lost': { target: 'done', actions: 'deny eviction with Timeout' } },
      after: {
        'request timeout': { target: 'done', actions: ['cancel pending request', 'deny eviction with Timeout'] },
      },
      states: {
        listingBudgets: {
          entry: 'list PDBs',
          on: {
            'api.response': [
              { guard: 'request succeeded', target: 'selectingBudget', actions: 'store matching PDBs' },
              { target: '#disruption-claim.done', actions: 'deny eviction with API error' },
            ],
          },
        },
        selectingBudget: {
          always: [
            { guard: 'no PDB selects pod', target: '#disruption-claim.done', actions: 'allow eviction' },
            {
              guard: 'multiple PDBs select pod',
              target: '#disruption-claim.done',
              actions: 'deny eviction for multiple PDBs',
            },
            {
              guard: 'PDB allows evicting unhealthy pod',
              target: '#disruption-claim.done',
              actions: 'allow eviction if pod is unchanged',
              description: 'An unhealthy pod does not count toward the budget, so the budget is not decremented.',
            },
            { target: 'checkingBudget' },
          ],
        },
        checkingBudget: {
          always: [
            { guard: 'PDB allows no disruption', target: '#disruption-claim.done', actions: 'deny eviction' },
            { guard: 'eviction is a dry run', target: '#disruption-claim.done', actions: 'allow eviction' },
            { target: 'updatingBudget' },
          ],
        },
        updatingBudget: {
          entry: ['count attempt', 'decrement disruptionsAllowed'],
          on: {
            'api.response': [
              { guard: 'request succeeded', target: '#disruption-claim.done', actions: 'allow eviction' },
              {
                guard: 'conflict can be retried',
                target: 'waitingToRetry',
                description: 'Another eviction or the disruption controller updated the budget.',
              },
              { target: '#disruption-claim.done', actions: 'deny eviction with API error' },
            ],
          },
        },
        waitingToRetry: { after: { 'PDB conflict retry delay': 'refreshingBudget' } },
        refreshingBudget: {
          entry: 'get latest PDB',
          on: {
            'api.response': [
              { guard: 'request succeeded', target: 'checkingBudget', actions: 'store latest PDB' },
              { target: '#disruption-claim.done', actions: 'deny eviction with API error' },
            ],
          },
        },
      },
    },
    done: { type: 'final' },
  },
})

const respondWithDecision = (
  { client, call: callId }: EvictionPdbCheckContext,
  decision: Omit<DisruptionBudgetResponse, 'type'>,
) => respond(client, callId, { type: 'disruption.response', ...decision })
