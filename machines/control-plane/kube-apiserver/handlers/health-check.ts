/**
 * Handles one /readyz check. The server is healthy if a linearizable etcd read completes in time (`newETCD3HealthCheck`
 * in apiserver/pkg/storage/storagebackend/factory). A server whose etcd member is partitioned serves stale data, so
 * load balancers must avoid it.
 */
import { setup } from 'xstate'
import {
  type Address,
  type CallId,
  type CallLostEvent,
  call,
  createActionHelpers,
  defineActor,
  initialContext,
  respond,
} from '#actor-model/contract'
import type { ApiHealthResponse } from '#protocol/api'
import { declareWaits } from '#protocol/causes'
import type { EtcdAddress, EtcdErrorResponse, EtcdResponse } from '#protocol/etcd'
import { ETCD_HEALTH_REQUEST } from '../storage/etcd-requests.ts'

export interface ApiHealthCheckInput {
  readonly client: Address
  readonly call: CallId<ApiHealthResponse>
  /** The etcd member that the server is connected to. */
  readonly member: EtcdAddress
}

export interface ApiHealthCheckProtocol {
  readonly machine: 'api-health-check'
  readonly input: ApiHealthCheckInput
}
export const apiHealthCheckActor = defineActor<ApiHealthCheckProtocol, [host: string, call: CallId<ApiHealthResponse>]>(
  'health-check',
)

type Events = EtcdResponse | EtcdErrorResponse | CallLostEvent
const { effect } = createActionHelpers<ApiHealthCheckInput, Events>()

const respondWithHealth = ({ client, call: callId }: ApiHealthCheckInput, ok: boolean) =>
  respond(client, callId, { type: 'api.healthResponse', ok })

export const apiHealthCheckMachine = setup({
  types: { context: {} as ApiHealthCheckInput, events: {} as Events, input: {} as ApiHealthCheckInput },
  // --etcd-healthcheck-timeout and --etcd-readycheck-timeout
  delays: { 'health check timeout': 2_000 },
  actions: {
    'probe etcd': effect(({ member }) => call(member, ETCD_HEALTH_REQUEST, 'etcd')),
    'respond healthy': effect((context) => respondWithHealth(context, true)),
    'respond unhealthy': effect((context) => respondWithHealth(context, false)),
  },
}).createMachine({
  id: 'api-health-check',
  description: 'Answers one health check of an API server. The server is healthy if a read from etcd succeeds in time.',
  meta: declareWaits({ 'health check timeout': 'a health check of etcd that timed out' }),
  context: initialContext((input: ApiHealthCheckInput) => input),
  initial: 'probing',
  states: {
    probing: {
      entry: 'probe etcd',
      on: { 'etcd.response': 'healthy', 'etcd.failed': 'unhealthy', 'call.lost': 'unhealthy' },
      after: { 'health check timeout': 'unhealthy' },
    },
    healthy: { entry: 'respond healthy', type: 'final' },
    unhealthy: { entry: 'respond unhealthy', type: 'final' },
  },
})
