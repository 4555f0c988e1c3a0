/**
 * The calico-node process. It runs Felix and BIRD, and makes the API requests of Calico's CNI plugin: it claims IPAM
 * blocks and annotates pods with their IPs. The real plugin does both while the sandbox is created.
 */
import { setup } from 'xstate'
import {
  type ActionResult,
  type CallLostEvent,
  call,
  closeChannel,
  createActionHelpers,
  type Effects,
  type EventDeliveryMetadata,
  initialContext,
  type ProtocolEvent,
  type Recipient,
  sendRetained,
  spawn,
} from '#actor-model/contract'
import { toServiceAccountUser } from '#api/authentication/service-account-token'
import { CRD_RESOURCE } from '#api/crd/crd'
import { watchVendorPolicies } from '#client/network-policy/table'
import { POD_IP_ANNOTATION, usesPodNetwork } from '#client/network-policy/workload-endpoints'
import {
  buildCreateRequest,
  buildPatchRequest,
  isSuccessResponse,
  REQUEST_TIMEOUT_MS,
  toObjectRequestTarget,
} from '#client/requests'
import type { ApiRequest, ApiResponse } from '#protocol/api'
import { type InformerCacheChanged, type InformerCaches, type ReflectorInput, reflectorActor } from '#protocol/cache'
import { declareWaits } from '#protocol/causes'
import {
  type CalicoNodeInput,
  type CalicoNodeProtocol,
  type CniAddressesAssigned,
  NETWORK_POLICIES,
} from '#protocol/cni'
import type { Pod } from '#protocol/objects'
import { birdActor } from './bgp-session.ts'
import { BLOCK_SIZE, buildUnclaimedBlock, IPAM_BLOCKS, listNodeBlocks } from './blocks.ts'
import { felixActor } from './felix.ts'

interface CalicoNodeContext extends CalicoNodeInput, Pick<CniAddressesAssigned, 'ipByPodUid'> {
  readonly caches: InformerCaches
  /** The blocks that the runtime was last told about, joined by commas. */
  readonly configuredBlocks: string
  readonly pendingRequests: number
}
type Events = ProtocolEvent<CalicoNodeProtocol> | ApiResponse | CallLostEvent
const { update, effect, updateWithEffects, when } = createActionHelpers<CalicoNodeContext, Events, CalicoNodeProtocol>()

const USER = toServiceAccountUser('kube-system', 'calico-node')
/** The next block is claimed while this many addresses are still free, so that no sandbox has to wait for it. */
const SPARE_ADDRESSES = 8

const spawnReflector = (
  { node, apiserver }: CalicoNodeContext,
  resource: string,
  subscribers: readonly Recipient<InformerCacheChanged>[],
  options: Partial<ReflectorInput> = {},
) =>
  spawn(reflectorActor.at(node, 'calico-node', resource), 'reflector', {
    apiserver,
    user: USER,
    resource,
    indexes: [],
    subscribers: subscribers.map((to) => ({ to })),
    ...options,
  })

function spawnChildren(context: CalicoNodeContext, _: unknown, { self }: EventDeliveryMetadata): Effects {
  const { node } = context
  const [felix, bird] = [felixActor.at(node), birdActor.at(node)]
  return [
    spawn(felix, 'felix', { node }),
    spawn(bird, 'bird', { node }),
    spawnReflector(context, 'nodes', [self], { fieldSelector: `metadata.name=${node}` }),
    spawnReflector(context, IPAM_BLOCKS, [self, bird]),
    spawnReflector(context, 'pods', [self, felix], { indexes: ['node'] }),
    spawnReflector(context, 'namespaces', [felix]),
    spawnReflector(context, NETWORK_POLICIES, [felix]),
    spawnReflector(context, CRD_RESOURCE, [self]),
  ]
}

const listLocalPods = ({ node, caches }: CalicoNodeContext): readonly Pod[] =>
  caches.pods?.indexes.node?.get(node)?.values().filter(usesPodNetwork) ?? []

function planBlockClaim(context: CalicoNodeContext): readonly ApiRequest[] {
  const { node, caches, clusterCIDR, ipByPodUid } = context
  const [owner, blocks] = [caches.nodes?.objects.get(node), caches[IPAM_BLOCKS]?.objects]
  if (owner === undefined || blocks === undefined) return []
  const needed = new Set([...listLocalPods(context).map(({ metadata }) => metadata.uid), ...Object.keys(ipByPodUid)])
    .size
  if (needed + SPARE_ADDRESSES < listNodeBlocks(blocks, node).length * BLOCK_SIZE) return []
  const block = buildUnclaimedBlock(clusterCIDR, blocks, owner)
  return block === undefined ? [] : [buildCreateRequest(USER, toObjectRequestTarget(IPAM_BLOCKS, block), block)]
}

const planPodAnnotations = (context: CalicoNodeContext): readonly ApiRequest[] =>
  listLocalPods(context).flatMap((pod) => {
    const { uid = '', annotations } = pod.metadata
    const ip = context.ipByPodUid[uid]
    if (ip === undefined || annotations?.[POD_IP_ANNOTATION] === `${ip}/32`) return []
    return buildPatchRequest(USER, toObjectRequestTarget('pods', pod, 'status'), 'merge', {
      metadata: { uid, annotations: { [POD_IP_ANNOTATION]: `${ip}/32` } },
    })
  })

const sendRequests = (
  { apiserver }: CalicoNodeContext,
  requests: readonly ApiRequest[],
): ActionResult<CalicoNodeContext> => [
  { pendingRequests: requests.length },
  requests.map((request) => call(apiserver, request, `${request.namespace ?? ''}/${request.name}`)),
]

function configureRuntime({
  node,
  caches,
  runtime,
  clusterCIDR,
  configuredBlocks,
}: CalicoNodeContext): ActionResult<CalicoNodeContext> {
  const ipamBlocks = listNodeBlocks(caches[IPAM_BLOCKS]?.objects, node)
  if (ipamBlocks.join() === configuredBlocks) return [{}, []]
  return [
    { configuredBlocks: ipamBlocks.join() },
    sendRetained(runtime, 'cni', { type: 'cni.configured', podCIDR: clusterCIDR, ipamBlocks }),
  ]
}

export const calicoNodeMachine = setup({
  types: { context: {} as CalicoNodeContext, events: {} as Events, input: {} as CalicoNodeInput },
  delays: { 'watch delay': 20, 'retry period': 1_000, 'request timeout': REQUEST_TIMEOUT_MS },
  guards: {
    'node needs another block': when((context) => planBlockClaim(context).length > 0),
    'a pod lacks its IP annotation': when((context) => planPodAnnotations(context).length > 0),
    'all requests finished': when(({ pendingRequests }) => pendingRequests === 0),
    // The informer soon shows a deleted pod or another node's block, so neither needs a backoff.
    'request failed': when(
      'api.response',
      (_, response) => !isSuccessResponse(response) && ![404, 409].includes(response.code),
    ),
  },
  actions: {
    'start Felix, BIRD and the reflectors': effect(spawnChildren),
    'store cache': update('cache.changed', ({ caches }, { resource, cache }) => ({
      caches: { ...caches, [resource]: cache } as InformerCaches,
    })),
    'watch vendor policies': effect('cache.changed', (context, { resource, deltas }) => {
      if (resource !== CRD_RESOURCE) return []
      return watchVendorPolicies(deltas, (policies) => spawnReflector(context, policies, [felixActor.at(context.node)]))
    }),
    'store assigned addresses': update('cni.assigned', (_, { ipByPodUid }) => ({ ipByPodUid })),
    'pass blocks to the runtime': updateWithEffects(configureRuntime),
    'create IPAMBlock': updateWithEffects((context) => sendRequests(context, planBlockClaim(context))),
    'annotate pods': updateWithEffects((context) => sendRequests(context, planPodAnnotations(context))),
    'count response': update(({ pendingRequests }) => ({ pendingRequests: pendingRequests - 1 })),
    'cancel requests': effect(() => closeChannel()),
  },
}).createMachine({
  id: 'calico-node',
  description:
    "Calico's agent on one node. It claims blocks of IP addresses for the node's pods, and annotates each pod with its address.",
  meta: declareWaits({
    'watch delay': "Calico's watch of the cluster",
    'retry period': "Calico's retry of a request",
  }),
  context: initialContext((input: CalicoNodeInput) => ({
    ...input,
    caches: {},
    ipByPodUid: {},
    configuredBlocks: '',
    pendingRequests: 0,
  })),
  entry: 'start Felix, BIRD and the reflectors',
  initial: 'idle',
  on: {
    'cache.changed': { actions: ['store cache', 'watch vendor policies', 'pass blocks to the runtime'] },
    'cni.assigned': { actions: 'store assigned addresses' },
  },
  states: {
    idle: {
      description: 'Waits for the Node to register, and then for new pods.',
      always: [
        { guard: 'node needs another block', target: 'writing.claimingBlock' },
        { guard: 'a pod lacks its IP annotation', target: 'writing.annotatingPods' },
      ],
    },
    writing: {
      initial: 'claimingBlock',
      always: { guard: 'all requests finished', target: 'waitingForWatch' },
      on: {
        'api.response': [{ guard: 'request failed', target: 'backingOff' }, { actions: 'count response' }],
        'call.lost': 'backingOff',
      },
      after: { 'request timeout': 'backingOff' },
      states: {
        claimingBlock: {
          description: 'If two nodes claim the same block, only one creation succeeds.',
          entry: 'create IPAMBlock',
        },
        annotatingPods: {
          description: 'Felix on every node learns the new IPs from the annotation.',
          entry: 'annotate pods',
        },
      },
    },
    waitingForWatch: {
      description: 'The informer caches do not show the writes yet.',
      after: { 'watch delay': 'idle' },
    },
    backingOff: {
      description: 'The API server is unavailable.',
      entry: 'cancel requests',
      after: { 'retry period': 'idle' },
    },
  },
})
