/**
 * Populates one ServiceAccount token Secret, or deletes it if its ServiceAccount does not exist (`syncSecret` in
 * pkg/controller/serviceaccount/tokens_controller.go).
 */
import { setup } from 'xstate'
import { type CallLostEvent, call, closeChannel, createActionHelpers, initialContext } from '#actor-model/contract'
import { finishSync } from '#client/controller/sync'
import {
  buildDeleteRequest,
  buildGetRequest,
  buildUpdateRequest,
  getErrorReason,
  isSuccessOrNotFound,
  isSuccessResponse,
  REQUEST_TIMEOUT_MS,
  toObjectRequestTarget,
} from '#client/requests'
import type { ApiResponse } from '#protocol/api'
import type { ObjectReconcilerInput, SyncRequested } from '#protocol/cache'
import type { Secret, ServiceAccount } from '#protocol/objects'
import {
  getSecretServiceAccountName,
  isServiceAccountTokenSecret,
  populateTokenSecret,
  serviceAccountMatchesSecret,
} from './token.ts'

interface Context extends ObjectReconcilerInput {
  readonly secret: Secret | undefined
  readonly account: ServiceAccount | undefined
}
type Events = SyncRequested | ApiResponse | CallLostEvent

const { update, effect, when } = createActionHelpers<Context, Events>()

const requireSecret = ({ secret }: Context): Secret => {
  if (secret === undefined) throw new Error('Invariant violated: the Secret is missing from the sync context')
  return secret
}
const computeDesiredSecret = (context: Context): Secret | undefined =>
  context.account === undefined ? undefined : populateTokenSecret(requireSecret(context), context.account)

export const tokenSecretMachine = setup({
  types: { context: {} as Context, events: {} as Events, input: {} as ObjectReconcilerInput },
  delays: { 'request timeout': REQUEST_TIMEOUT_MS },
  guards: {
    'Secret not found': when(({ secret }) => secret === undefined),
    'not a token Secret': when((context) => !isServiceAccountTokenSecret(requireSecret(context))),
    'ServiceAccount not in cache': when(({ account }) => account === undefined),
    'Secret is populated': when((context) => computeDesiredSecret(context) === undefined),
    'ServiceAccount matches Secret': when(
      'api.response',
      (context, reply) =>
        isSuccessResponse(reply) && serviceAccountMatchesSecret(reply.object as ServiceAccount, requireSecret(context)),
    ),
    'ServiceAccount deleted or replaced': when('api.response', (_, reply) => isSuccessOrNotFound(reply)),
    'cached Secret is current': when(
      'api.response',
      (context, { object }) => object?.metadata.resourceVersion === requireSecret(context).metadata.resourceVersion,
    ),
    'Secret changed or deleted': when('api.response', (_, reply) =>
      ['NotFound', 'Conflict'].includes(getErrorReason(reply)),
    ),
    'request succeeded': when('api.response', (_, reply) => isSuccessResponse(reply)),
  },
  actions: {
    'read state from caches': update('sync.requested', ({ key }, { view }) => {
      const secret = view.secrets?.objects.get(key)
      if (secret === undefined) return { secret }
      const account = view.serviceaccounts?.objects.get(
        `${secret.metadata.namespace}/${getSecretServiceAccountName(secret)}`,
      )
      return { secret, account: serviceAccountMatchesSecret(account, secret) ? account : undefined }
    }),
    'get live ServiceAccount': effect((context) => {
      const secret = requireSecret(context)
      const target = {
        resource: 'serviceaccounts',
        namespace: secret.metadata.namespace,
        name: getSecretServiceAccountName(secret),
      }
      return call(context.apiserver, buildGetRequest(context.user, target))
    }),
    'store ServiceAccount': update('api.response', (_, { object }) => ({ account: object as ServiceAccount })),
    'get live Secret': effect((context) =>
      call(context.apiserver, buildGetRequest(context.user, toObjectRequestTarget('secrets', requireSecret(context)))),
    ),
    'populate Secret': effect((context) => {
      const secret = computeDesiredSecret(context) as Secret
      return call(context.apiserver, buildUpdateRequest(context.user, toObjectRequestTarget('secrets', secret), secret))
    }),
    'delete Secret': effect((context) => {
      const secret = requireSecret(context)
      const { uid } = secret.metadata
      const options = uid === undefined ? {} : { preconditions: { uid } }
      return call(
        context.apiserver,
        buildDeleteRequest(context.user, toObjectRequestTarget('secrets', secret), options),
      )
    }),
    'cancel request': effect(() => closeChannel()),
    'finish sync': effect((context) => finishSync(context, 'done')),
    'requeue with backoff': effect((context) => finishSync(context, 'failed')),
    'report object deleted': effect((context) => finishSync(context, 'gone')),
    'clear sync state': update(() => ({ secret: undefined, account: undefined })),
  },
}).createMachine({
  id: 'token-secret',
  description: 'Fills one ServiceAccount token Secret, or deletes it if its ServiceAccount does not exist.',
  context: initialContext((input: ObjectReconcilerInput) => ({ ...input, secret: undefined, account: undefined })),
  initial: 'idle',
  states: {
    idle: {
      entry: 'clear sync state',
      on: { 'sync.requested': { target: 'deciding', actions: 'read state from caches' } },
    },
    deciding: {
      always: [
        { guard: 'Secret not found', target: 'notFound' },
        { guard: 'not a token Secret', target: 'idle', actions: 'finish sync' },
        { guard: 'ServiceAccount not in cache', target: 'working.fetchingAccount' },
        { guard: 'Secret is populated', target: 'idle', actions: 'finish sync' },
        { target: 'working.reading' },
      ],
    },
    working: {
      initial: 'fetchingAccount',
      on: { 'call.lost': { target: 'idle', actions: 'requeue with backoff' } },
      states: {
        fetchingAccount: {
          description: 'The ServiceAccount may exist but not be cached yet.',
          entry: 'get live ServiceAccount',
          on: {
            'api.response': [
              {
                guard: 'ServiceAccount matches Secret',
                target: '#token-secret.deciding',
                actions: 'store ServiceAccount',
              },
              { guard: 'ServiceAccount deleted or replaced', target: 'deleting' },
              { target: '#token-secret.idle', actions: 'requeue with backoff' },
            ],
          },
          after: {
            'request timeout': { target: '#token-secret.idle', actions: ['cancel request', 'requeue with backoff'] },
          },
        },
        reading: {
          description: 'Reads the live Secret to avoid overwriting a concurrent change.',
          entry: 'get live Secret',
          on: {
            'api.response': [
              { guard: 'cached Secret is current', target: 'populating' },
              { target: '#token-secret.idle', actions: 'requeue with backoff' },
            ],
          },
          after: {
            'request timeout': { target: '#token-secret.idle', actions: ['cancel request', 'requeue with backoff'] },
          },
        },
        populating: {
          entry: 'populate Secret',
          on: {
            'api.response': [
              { guard: 'request succeeded', target: '#token-secret.idle', actions: 'finish sync' },
              {
                guard: 'Secret changed or deleted',
                target: '#token-secret.idle',
                actions: 'finish sync',
                description: 'The watch event for that change triggers another sync.',
              },
              { target: '#token-secret.idle', actions: 'requeue with backoff' },
            ],
          },
          after: {
            'request timeout': { target: '#token-secret.idle', actions: ['cancel request', 'requeue with backoff'] },
          },
        },
        deleting: {
          entry: 'delete Secret',
          on: {
            'api.response': [
              { guard: 'request succeeded', target: '#token-secret.idle', actions: 'finish sync' },
              { guard: 'Secret changed or deleted', target: '#token-secret.idle', actions: 'finish sync' },
              { target: '#token-secret.idle', actions: 'requeue with backoff' },
            ],
          },
          after: {
            'request timeout': { target: '#token-secret.idle', actions: ['cancel request', 'requeue with backoff'] },
          },
        },
      },
    },
    notFound: { entry: 'report object deleted', type: 'final' },
  },
  meta: {
    slide: {
      title: 'One sync of the ServiceAccount token controller',
      states: {
        idle: 'Idle',
        deciding: 'Check the Secret: and the ServiceAccount that it names',
        populating: 'Fill the Secret: if it lacks the token, the CA certificate or the namespace',
        deleting: 'Delete the Secret',
      },
      owns: { deciding: ['fetchingAccount'], populating: ['reading'] },
      optional: ['populating'],
      arrows: {
        'idle > deciding': 'a token Secret or its account changes',
        'deciding > populating': 'otherwise',
        'deciding > deleting': 'the account is gone',
        'populating > idle': '',
        'deleting > idle': '',
      },
      sidePaths: ['call.lost', 'request timeout'],
    },
  },
})
