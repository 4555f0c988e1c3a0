/** Finds the next pod for traffic that comes from a workload. */
import { setup } from 'xstate'
import {
  type Address,
  type CallLostEvent,
  call,
  closeChannel,
  contextFromInput,
  createActionHelpers,
  getAddressHost,
  send,
} from '#actor-model/contract'
import { findWorkloadOwner } from '#api/assumptions/origin'
import { isPodReady } from '#client/controller/pod-utils'
import { buildListRequest } from '#client/requests'
import type { ApiResponse, ApiServerAddress, UserInfo } from '#protocol/api'
import { declareWaits } from '#protocol/causes'
import { nodeNetworkActor } from '#protocol/cni'
import type { ResolverConfig } from '#protocol/network'
import { objectKey, type Pod } from '#protocol/objects'
import { containerActor, type NetworkInspectResponse, type PodNetwork } from '#protocol/workload'
import type { SenderFound, SenderPod } from './types.ts'

/** The workload, or the single pod, that traffic comes from. */
export interface SenderWorkload {
  readonly kind: string
  readonly namespace: string
  readonly name: string
  readonly apiserver: ApiServerAddress
}

/** What has happened to the present sender. No field is set if it has ended. */
export interface SenderLoss {
  /** The sender, as `namespace/name`, if it still runs. It stays until it is deleted, or only other pods are ready. */
  readonly unreachablePod?: string | undefined
  /** The sender's node, if that has lost power. Its pods are asked last. */
  readonly silentNode?: string
}

export interface SenderFinderInput extends SenderLoss {
  readonly workload: SenderWorkload
}
export interface SenderFinderProtocol {
  readonly machine: 'sender-finder'
  readonly input: SenderFinderInput
  readonly events: never
}

interface SenderFinderContext extends SenderFinderInput {
  readonly owner: Address
  readonly attempts: number
  readonly container: Address | undefined
}
type Events = ApiResponse | NetworkInspectResponse | CallLostEvent
const { effect, update, when } = createActionHelpers<SenderFinderContext, Events>()

const TRAFFIC_USER: UserInfo = { name: 'orrery:traffic', groups: ['system:masters', 'system:authenticated'] }
const RESPONSE_TIMEOUT_MS = 2_000
const POLL_INTERVAL_MS = 1_000

/** Whether traffic from the workload may be sent by the pod. */
export function isSenderPod({ kind, name }: Pick<SenderWorkload, 'kind' | 'name'>, pod: Pod): boolean {
  if (kind === 'Pod') return pod.metadata.name === name
  const owner = findWorkloadOwner(pod)
  if (owner === undefined || pod.metadata.deletionTimestamp !== undefined) return false
  return kind === 'Deployment'
    ? owner.name === `${name}-${pod.metadata.labels?.['pod-template-hash']}`
    : owner.kind === kind && owner.name === name
}

export const toSenderPod = ({ pod, sandbox, ip }: PodNetwork, resolver: ResolverConfig): SenderPod => ({
  pod,
  sandbox,
  source: { ip, firstHop: nodeNetworkActor.at(getAddressHost(sandbox)) },
  resolver,
})

function listCandidates({ unreachablePod, silentNode }: SenderLoss, pods: readonly Pod[]): readonly Pod[] {
  const present = pods.find((pod) => objectKey(pod) === unreachablePod)
  if (present === undefined) {
    const isOnSilentNode = ({ spec }: Pod) => spec.nodeName === silentNode
    return [...pods.filter((pod) => !isOnSilentNode(pod)), ...pods.filter(isOnSilentNode)]
  }
  const ready = pods.filter(isPodReady)
  return isPodReady(present) || ready.length === 0 ? [present] : ready
}

/** The attempts take turns among the containers, because the status of a pod on a lost node still says that it runs. */
function selectContainer(context: SenderFinderContext, { list }: ApiResponse): Address | undefined {
  const pods = ((list?.objects.values() ?? []) as Pod[]).filter((pod) => isSenderPod(context.workload, pod))
  const containers = listCandidates(context, pods).flatMap(({ spec, status }) => {
    const running = status?.containerStatuses?.find(({ state }) => state?.running !== undefined)
    const id = running?.containerID?.split('://').at(-1)
    return id === undefined ? [] : [containerActor.at(spec.nodeName ?? '', id)]
  })
  return containers[context.attempts % containers.length]
}

export const senderFinderMachine = setup({
  types: { context: {} as SenderFinderContext, events: {} as Events, input: {} as SenderFinderInput },
  delays: { 'response timeout': RESPONSE_TIMEOUT_MS, 'poll interval': POLL_INTERVAL_MS },
  guards: {
    'workload has a running pod': when(
      'api.response',
      (context, response) => selectContainer(context, response) !== undefined,
    ),
    'container is running': when('network.inspected', (_, { network }) => network !== undefined),
  },
  actions: {
    'list pods': effect(({ workload: { apiserver, namespace } }) =>
      call(apiserver, buildListRequest(TRAFFIC_USER, { resource: 'pods', namespace })),
    ),
    'select container': update('api.response', (context, response) => ({
      container: selectContainer(context, response),
    })),
    'ask container for its network': effect(({ container = '' }) => call(container, { type: 'network.inspect' })),
    'report sender': effect('network.inspected', ({ owner }, { network, resolver }) =>
      send<SenderFound>(owner, { type: 'sender.found', sender: toSenderPod(network as PodNetwork, resolver) }),
    ),
    'cancel call': effect(() => closeChannel()),
    'count attempt': update(({ attempts }) => ({ attempts: attempts + 1 })),
  },
}).createMachine({
  id: 'sender-finder',
  description:
    "A helper of the simulator's load generator. When the pod that sends a test's traffic is lost, it finds another running pod of the same workload.",
  meta: declareWaits({
    'response timeout': "a search for the client's pod that timed out",
    'poll interval': 'a pod that can send the requests',
  }),
  context: contextFromInput(
    (input: SenderFinderInput, { from }): SenderFinderContext => ({
      ...input,
      owner: from,
      attempts: 0,
      container: undefined,
    }),
  ),
  initial: 'listingPods',
  states: {
    listingPods: {
      description: "The API server lists the pods in the workload's namespace.",
      entry: 'list pods',
      after: { 'response timeout': 'waiting' },
      on: {
        'api.response': [
          { guard: 'workload has a running pod', target: 'askingContainer', actions: 'select container' },
          { target: 'waiting' },
        ],
        'call.lost': 'waiting',
      },
    },
    askingContainer: {
      description: 'Only a container knows the sandbox and the `resolv.conf` of its pod.',
      entry: 'ask container for its network',
      after: { 'response timeout': 'waiting' },
      on: {
        'network.inspected': [
          { guard: 'container is running', target: 'found', actions: 'report sender' },
          { target: 'waiting' },
        ],
        'call.lost': 'waiting',
      },
    },
    waiting: {
      description: 'No pod can send at present.',
      entry: ['cancel call', 'count attempt'],
      after: { 'poll interval': 'listingPods' },
    },
    found: { type: 'final' },
  },
})
