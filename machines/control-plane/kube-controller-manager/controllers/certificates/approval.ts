/** Approves a kubelet's client certificate if the requestor is authorized to have one (certificates/approver/sarapprove.go). */
import { setup } from 'xstate'
import { type CallLostEvent, call, closeChannel, createActionHelpers, initialContext } from '#actor-model/contract'
import { parseCertificateRequest, SIGNING_REQUESTS, type SigningRequest } from '#api/authentication/x509'
import { finishSync } from '#client/controller/sync'
import {
  buildCreateRequest,
  buildUpdateRequest,
  isSuccessResponse,
  REQUEST_TIMEOUT_MS,
  toObjectRequestTarget,
} from '#client/requests'
import type { ApiResponse } from '#protocol/api'
import type { ObjectReconcilerInput, SyncRequested } from '#protocol/cache'
import { hasCondition, KUBELET_CLIENT_SIGNER, validateKubeletClientRequest } from './signers.ts'

type Permission = 'selfnodeclient' | 'nodeclient'
interface Context extends ObjectReconcilerInput {
  readonly request: SigningRequest | undefined
  /** The permissions that remain to be checked. Any one of them is enough. */
  readonly permissions: readonly Permission[]
}
type Events = SyncRequested | ApiResponse | CallLostEvent
const { update, effect, when } = createActionHelpers<Context, Events>()

function listSufficientPermissions(request: SigningRequest | undefined): readonly Permission[] {
  if (
    request?.spec.signerName !== KUBELET_CLIENT_SIGNER ||
    request.status?.certificate ||
    hasCondition(request, 'Approved', 'Denied')
  )
    return []
  const parsed = parseCertificateRequest(request)
  if (parsed === undefined || validateKubeletClientRequest(parsed, request.spec.usages ?? []) !== undefined) return []
  return parsed.commonName === request.spec.username ? ['selfnodeclient', 'nodeclient'] : ['nodeclient']
}

export const csrApprovalMachine = setup({
  types: { context: {} as Context, events: {} as Events, input: {} as ObjectReconcilerInput },
  delays: { 'request timeout': REQUEST_TIMEOUT_MS },
  guards: {
    'request is a pending kubelet request': when(({ permissions }) => permissions.length > 0),
    'requestor has permission': when(
      'api.response',
      (_, { object }) => (object as { status?: { allowed?: boolean } } | undefined)?.status?.allowed === true,
    ),
    'another permission would suffice': when(
      'api.response',
      ({ permissions }, reply) => isSuccessResponse(reply) && permissions.length > 1,
    ),
    'update succeeded': when('api.response', (_, reply) => isSuccessResponse(reply)),
  },
  actions: {
    'read request from cache': update('sync.requested', ({ key }, { view }) => {
      const request = view[SIGNING_REQUESTS]?.objects.get(key) as SigningRequest | undefined
      return { request, permissions: listSufficientPermissions(request) }
    }),
    'create SubjectAccessReview': effect(({ apiserver, user, request, permissions: [subresource] }) => {
      const { username, groups = [] } = (request as SigningRequest).spec
      const resourceAttributes = {
        verb: 'create',
        group: 'certificates.k8s.io',
        resource: 'certificatesigningrequests',
        subresource,
      }
      const body = {
        apiVersion: 'authorization.k8s.io/v1',
        kind: 'SubjectAccessReview',
        metadata: {},
        spec: { user: username, groups, resourceAttributes },
      }
      return call(
        apiserver,
        buildCreateRequest(user, { resource: 'subjectaccessreviews.authorization.k8s.io', name: '' }, body),
      )
    }),
    'advance to next permission': update(({ permissions }) => ({ permissions: permissions.slice(1) })),
    'approve request': effect(({ apiserver, user, permissions, ...context }) => {
      const request = context.request as SigningRequest
      const message = `Auto approving ${permissions[0] === 'selfnodeclient' ? 'self ' : ''}kubelet client certificate after SubjectAccessReview.`
      const conditions = [
        ...(request.status?.conditions ?? []),
        { type: 'Approved', status: 'True', reason: 'AutoApproved', message },
      ]
      return call(
        apiserver,
        buildUpdateRequest(user, toObjectRequestTarget(SIGNING_REQUESTS, request, 'approval'), {
          ...request,
          status: { conditions },
        }),
      )
    }),
    'cancel request': effect(() => closeChannel()),
    'requeue with backoff': effect((context) => finishSync(context, 'failed')),
    'finish sync': effect((context) => finishSync(context, 'gone')),
  },
}).createMachine({
  id: 'csr-approval',
  description: "Approves one kubelet's request for a client certificate.",
  context: initialContext(
    (input: ObjectReconcilerInput): Context => ({ ...input, request: undefined, permissions: [] }),
  ),
  initial: 'idle',
  states: {
    idle: { on: { 'sync.requested': { target: 'recognizing', actions: 'read request from cache' } } },
    recognizing: {
      always: [{ guard: 'request is a pending kubelet request', target: 'reviewing' }, { target: 'done' }],
    },
    reviewing: {
      description: 'A request without permission stays pending and is reviewed again later.',
      initial: 'authorizing',
      on: {
        'api.response': { target: 'idle', actions: 'requeue with backoff' },
        'call.lost': { target: 'idle', actions: 'requeue with backoff' },
      },
      after: { 'request timeout': { target: 'idle', actions: ['cancel request', 'requeue with backoff'] } },
      states: {
        authorizing: {
          entry: 'create SubjectAccessReview',
          on: {
            'api.response': [
              { guard: 'requestor has permission', target: 'approving' },
              {
                guard: 'another permission would suffice',
                target: 'authorizing',
                reenter: true,
                actions: 'advance to next permission',
              },
            ],
          },
        },
        approving: {
          entry: 'approve request',
          on: { 'api.response': { guard: 'update succeeded', target: '#csr-approval.done' } },
        },
      },
    },
    done: { type: 'final', entry: 'finish sync' },
  },
  meta: {
    slide: {
      title: 'One sync of the certificate approving controller',
      states: {
        idle: 'Idle',
        recognizing: "Read the request: is it a pending request for a kubelet's client certificate?",
        authorizing: 'Check permission: may the requestor have this certificate?',
        approving: 'Approve the request: so that the signer issues the certificate',
        done: 'Done',
      },
      arrows: {
        'idle > recognizing': 'a signing request changes',
        'recognizing > authorizing': 'yes',
        'recognizing > done': 'no: leave it alone',
        'authorizing > approving': 'yes',
        'authorizing > idle': 'no, or error: try again later',
        'approving > done': '',
      },
    },
  },
})
