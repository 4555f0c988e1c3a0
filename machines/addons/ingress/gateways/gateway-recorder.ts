/**
 * Maintains the annotation that `known-gateways.ts` describes. It has no upstream counterpart, and runs outside the
 * cluster, so that it also sees a Gateway that comes and goes while no pod of the ingress controller runs.
 */
import { setup } from 'xstate'
import {
  type Address,
  type CallLostEvent,
  call,
  closeChannel,
  createActionHelpers,
  initialContext,
  type ProtocolEvent,
  spawn,
} from '#actor-model/contract'
import { CRD_RESOURCE } from '#api/crd/crd'
import { buildPatchRequest } from '#client/requests'
import type { ApiResponse, ApiServerAddress } from '#protocol/api'
import { type InformerCacheChanged, type InformerCaches, reflectorActor } from '#protocol/cache'
import { declareWaits } from '#protocol/causes'
import { INGRESS_NAMESPACE, INSTALLER_USER } from '../manifests.ts'
import { GATEWAY_CLASSES, GATEWAYS, LISTENER_SETS, listEstablishedResources } from './gateway-api.ts'
import { findIngressNamespace, KNOWN_GATEWAYS_ANNOTATION, listExistingIds, listRecordedIds } from './known-gateways.ts'

interface GatewayRecorderInput {
  readonly apiserver: ApiServerAddress
}

export interface GatewayRecorderProtocol {
  readonly machine: 'gateway-recorder'
  readonly input: GatewayRecorderInput
  readonly events: InformerCacheChanged
}

interface Context extends GatewayRecorderInput {
  readonly self: Address
  readonly caches: InformerCaches
  /** The resources of the Gateway API that have a reflector. */
  readonly gatewayResources: readonly string[]
  /** The sorted IDs of the Gateways, GatewayClasses and ListenerSets that have existed. */
  readonly knownIds: readonly string[]
}
type Events = ProtocolEvent<GatewayRecorderProtocol> | ApiResponse | CallLostEvent
const { update, effect, updateWithEffects, when } = createActionHelpers<Context, Events, GatewayRecorderProtocol>()

const startReflector = ({ apiserver, self }: Context, resource: string) =>
  spawn(reflectorActor.beside(self, resource), 'reflector', {
    apiserver,
    user: INSTALLER_USER,
    resource,
    indexes: [],
    subscribers: [{ to: self }],
  })

export const gatewayRecorderMachine = setup({
  types: { context: {} as Context, events: {} as Events, input: {} as GatewayRecorderInput },
  delays: { 'retry period': 1_000 },
  guards: {
    'annotation lacks an object': when(({ caches, knownIds }) => {
      const recordedIds = listRecordedIds(caches)
      return findIngressNamespace(caches) !== undefined && knownIds.some((id) => !recordedIds.includes(id))
    }),
  },
  actions: {
    'start reflectors': effect((context) =>
      ['namespaces', CRD_RESOURCE].map((resource) => startReflector(context, resource)),
    ),
    'store cache': update('cache.changed', ({ caches }, { resource, cache }) => ({
      caches: { ...caches, [resource]: cache } as InformerCaches,
    })),
    'remember objects': update(({ caches, knownIds }) => ({
      knownIds: [...new Set([...knownIds, ...listRecordedIds(caches), ...listExistingIds(caches)])].sort(),
    })),
    'watch new Gateway API resources': updateWithEffects((context) => {
      const established = listEstablishedResources(context.caches, [GATEWAYS, GATEWAY_CLASSES, LISTENER_SETS])
      const added = established.filter((resource) => !context.gatewayResources.includes(resource))
      return [
        { gatewayResources: [...context.gatewayResources, ...added] },
        added.map((resource) => startReflector(context, resource)),
      ]
    }),
    'patch annotation': effect(({ apiserver, knownIds }) => {
      const target = { resource: 'namespaces', name: INGRESS_NAMESPACE }
      const patch = { metadata: { annotations: { [KNOWN_GATEWAYS_ANNOTATION]: knownIds.join(',') } } }
      return call(apiserver, buildPatchRequest(INSTALLER_USER, target, 'merge', patch))
    }),
    'cancel request': effect(() => closeChannel()),
  },
}).createMachine({
  id: 'gateway-recorder',
  description:
    'A helper of the simulator, which Kubernetes does not have. It records in an annotation which Gateways and GatewayClasses have existed, so that a deleted one serves no routes.',
  meta: declareWaits({ 'retry period': "the retry of an update of a route's status" }),
  context: initialContext(
    (input: GatewayRecorderInput, { self }): Context => ({
      ...input,
      self,
      caches: {},
      gatewayResources: [],
      knownIds: [],
    }),
  ),
  initial: 'recorded',
  entry: 'start reflectors',
  on: { 'cache.changed': { actions: ['store cache', 'remember objects', 'watch new Gateway API resources'] } },
  states: {
    recorded: { tags: 'at rest', always: { guard: 'annotation lacks an object', target: 'recording' } },
    recording: {
      description: 'The patch is repeated until the cache shows every object.',
      entry: 'patch annotation',
      after: { 'retry period': { target: 'recorded', actions: 'cancel request' } },
    },
  },
})
