/**
 * Creates the controllers' ServiceAccounts (`--use-service-account-credentials`). Upstream creates each when its
 * controller starts (`getOrCreateServiceAccount` in controller-manager/pkg/clientbuilder); this model creates them
 * concurrently.
 */

import { setup } from 'xstate'
import { hasResourceClaims } from '#api/scheduling/resource-claims'
import { getFeatures } from '#api/versions/features'
import { buildCreateRequest, getErrorReason, isSuccessResponse } from '#client/requests'
import type { ApiResponse, ApiServerAddress, UserInfo } from '#protocol/api'
import {
  type CallLostEvent,
  call,
  closeChannel,
  createActionHelpers,
  defineActor,
  initialContext,
} from '#runtime/contract'

/** The accounts of the controllers that kubeadm enables, including the bootstrap signer and token cleaner. */
const SERVICE_ACCOUNT_NAMES = [
  'attachdetach-controller',
  'bootstrap-signer',
  'certificate-controller',
  'clusterrole-aggregation-controller',
  'cronjob-controller',
  'daemon-set-controller',
  'deployment-controller',
  'disruption-controller',
  'endpoint-controller',
  'endpointslice-controller',
  'endpointslicemirroring-controller',
  'ephemeral-volume-controller',
  'expand-controller',
  'generic-garbage-collector',
  'horizontal-pod-autoscaler',
  'job-controller',
  'legacy-service-account-token-cleaner',
  'namespace-controller',
  'node-controller',
  'persistent-volume-binder',
  'pod-garbage-collector',
  'pv-protection-controller',
  'pvc-protection-controller',
  'replicaset-controller',
  'replication-controller',
  'resourcequota-controller',
  'root-ca-cert-publisher',
  'service-account-controller',
  'statefulset-controller',
  'token-cleaner',
  'ttl-after-finished-controller',
  'ttl-controller',
  'validatingadmissionpolicy-status-controller',
]
const NAMESPACE = 'kube-system'

export interface ControllerServiceAccountsInput {
  readonly apiserver: ApiServerAddress
  readonly user: UserInfo
}

export interface ControllerAccountsProtocol {
  readonly machine: 'controller-accounts'
  readonly input: ControllerServiceAccountsInput
}
export const controllerAccountsActor = defineActor<ControllerAccountsProtocol>('controller-accounts')

interface Context extends ControllerServiceAccountsInput {
  readonly pending: readonly string[]
}
type Events = ApiResponse | CallLostEvent
const { update, effect, when } = createActionHelpers<Context, Events>()

export const controllerAccountsMachine = setup({
  types: { context: {} as Context, events: {} as Events, input: {} as ControllerServiceAccountsInput },
  delays: { 'request timeout': 60_000, 'retry delay': 1_000 },
  guards: {
    'all ServiceAccounts exist': when(({ pending }) => pending.length === 0),
    'ServiceAccount exists': when(
      'api.response',
      (_, reply) => isSuccessResponse(reply) || getErrorReason(reply) === 'AlreadyExists',
    ),
  },
  actions: {
    'create pending ServiceAccounts': effect(({ apiserver, user, pending }) =>
      pending.map((name) => {
        const body = { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name, namespace: NAMESPACE } }
        const target = { resource: 'serviceaccounts', namespace: NAMESPACE, name }
        return call(apiserver, buildCreateRequest(user, target, body), name)
      }),
    ),
    'mark ServiceAccount created': update('api.response', ({ pending }, _, { channel }) => ({
      pending: pending.filter((name) => name !== channel),
    })),
    'cancel requests': effect(() => closeChannel()),
  },
}).createMachine({
  id: 'controller-accounts',
  context: initialContext(
    (input: ControllerServiceAccountsInput, delivery): Context => ({
      ...input,
      pending: [
        ...SERVICE_ACCOUNT_NAMES,
        ...(hasResourceClaims(getFeatures(delivery)) ? ['resource-claim-controller'] : []),
      ],
    }),
  ),
  initial: 'creating',
  states: {
    creating: {
      entry: 'create pending ServiceAccounts',
      always: { guard: 'all ServiceAccounts exist', target: 'done' },
      on: {
        'api.response': [
          { guard: 'ServiceAccount exists', actions: 'mark ServiceAccount created' },
          { target: 'pausing' },
        ],
        'call.lost': 'pausing',
      },
      after: { 'request timeout': 'pausing' },
    },
    pausing: { entry: 'cancel requests', after: { 'retry delay': 'creating' } },
    done: { type: 'final' },
  },
})
