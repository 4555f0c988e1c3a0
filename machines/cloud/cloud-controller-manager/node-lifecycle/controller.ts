/** The cloud node lifecycle controller (`MonitorNodes` in k8s.io/cloud-provider/controllers/nodelifecycle). */
import { setup } from 'xstate'
import { SortedMap } from '#actor-model/base/sorted-map'
import { call, closeChannel, createActionHelpers, initialContext, periodic } from '#actor-model/contract'
import { isStatusConditionTrue } from '#api/meta/conditions'
import { type CloudCallOutcome, callCloud, getCallErrorMessage } from '#client/cloud-requests'
import { recordEvent } from '#client/controller/sync'
import {
  buildDeleteRequest,
  buildPatchRequest,
  isSuccessResponse,
  REQUEST_TIMEOUT_MS,
  toObjectRequestTarget,
} from '#client/requests'
import type { ApiResponse } from '#protocol/api'
import type { ControllerInput, InformerCacheChanged } from '#protocol/cache'
import { declareWaits } from '#protocol/causes'
import type { core, Node } from '#protocol/objects'

interface Context extends ControllerInput {
  readonly nodes: SortedMap<Node>
  /** The Nodes that this pass has yet to check, starting with the current one. */
  readonly pending: readonly Node[]
}
type Events = InformerCacheChanged | ApiResponse | CloudCallOutcome

const SHUTDOWN_TAINT: core.Taint = { key: 'node.cloudprovider.kubernetes.io/shutdown', effect: 'NoSchedule' }

const { update, effect, when } = createActionHelpers<Context, Events>()
const getNode = ({ pending }: Context) => pending[0] as Node
const isReady = ({ status }: Node) => isStatusConditionTrue(status, 'Ready')
const isShutdownTaint = ({ key, effect }: core.Taint) => key === SHUTDOWN_TAINT.key && effect === SHUTDOWN_TAINT.effect
const hasShutdownTaint = ({ spec }: Node) => spec?.taints?.some(isShutdownTaint) === true

function patchShutdownTaint(context: Context, added: readonly core.Taint[]) {
  const node = context.nodes.get(getNode(context).metadata.name) ?? getNode(context)
  const taints = [...(node.spec?.taints ?? []).filter((taint) => !isShutdownTaint(taint)), ...added]
  const patch = {
    metadata: { resourceVersion: node.metadata.resourceVersion },
    spec: { taints: taints.length === 0 ? null : taints },
  }
  return call(context.apiserver, buildPatchRequest(context.user, toObjectRequestTarget('nodes', node), 'merge', patch))
}

const NEXT_NODE = { target: 'choosingNode', actions: 'advance to next node' } as const
const DELETION_FAILED = { target: 'choosingNode', actions: ['record failed deletion', 'advance to next node'] } as const

export const cloudNodeLifecycleControllerMachine = setup({
  types: { context: {} as Context, events: {} as Events, input: {} as ControllerInput },
  delays: {
    'node monitor period': periodic(5_000, { hasRandomPhase: true }),
    'request timeout': REQUEST_TIMEOUT_MS,
  },
  guards: {
    'no nodes remain': when(({ pending }) => pending.length === 0),
    'node is ready': when((context) => isReady(getNode(context))),
    'instance exists': when('cloud.response', (_, { result }) => result === true),
    'instance is newly shut down': when(
      'cloud.response',
      (context, { result }) => result === true && !hasShutdownTaint(getNode(context)),
    ),
    'request succeeded': when('api.response', (_, response) => isSuccessResponse(response)),
  },
  actions: {
    'store nodes': update('cache.changed', (_, { cache }) => ({ nodes: cache.objects as SortedMap<Node> })),
    'select nodes to check': update(({ nodes }) => ({
      pending: nodes.values().filter((node) => !isReady(node) || hasShutdownTaint(node)),
    })),
    'call InstanceExists': effect((context) => callCloud('InstanceExists', getNode(context).metadata.name)),
    'call InstanceShutdown': effect((context) => callCloud('InstanceShutdown', getNode(context).metadata.name)),
    'add shutdown taint': effect((context) => patchShutdownTaint(context, [SHUTDOWN_TAINT])),
    'remove shutdown taint': effect((context) => patchShutdownTaint(context, [])),
    'delete node': effect((context) => {
      const node = getNode(context)
      const message = `Deleting node ${node.metadata.name} because it does not exist in the cloud provider`
      return [
        recordEvent(context, node, 'Normal', 'DeletingNode', message),
        call(context.apiserver, buildDeleteRequest(context.user, toObjectRequestTarget('nodes', node))),
      ]
    }),
    'record failed deletion': effect((context, event) => {
      const message = `Failed deleting node ${getNode(context).metadata.name}: ${getCallErrorMessage(event)}`
      return recordEvent(context, getNode(context), 'Warning', 'DeletingNodeFailed', message)
    }),
    'advance to next node': update(({ pending }) => ({ pending: pending.slice(1) })),
    'close request': effect(() => closeChannel('')),
  },
}).createMachine({
  id: 'cloud-node-lifecycle-controller',
  description: 'Deletes the Nodes of deleted instances, and taints those of stopped instances.',
  context: initialContext((input: ControllerInput) => ({ ...input, nodes: SortedMap.of<Node>(), pending: [] })),
  initial: 'idle',
  on: { 'cache.changed': { actions: 'store nodes' } },
  states: {
    idle: {
      description: 'Waits for the next pass, which also retries whatever failed.',
      after: { 'node monitor period': { target: 'choosingNode', actions: 'select nodes to check' } },
    },
    choosingNode: {
      description: 'The cloud is asked only about Nodes that are not Ready.',
      always: [
        { guard: 'no nodes remain', target: 'idle' },
        { guard: 'node is ready', target: 'updatingTaints', actions: 'remove shutdown taint' },
        { target: 'checkingExistence' },
      ],
    },
    checkingExistence: {
      description: 'A cloud error never deletes a Node.',
      entry: 'call InstanceExists',
      on: {
        'cloud.response': [{ guard: 'instance exists', target: 'checkingShutdown' }, { target: 'deletingNode' }],
        'cloud.error': NEXT_NODE,
        'call.lost': NEXT_NODE,
      },
    },
    checkingShutdown: {
      description: 'The instance exists, but may be stopped.',
      entry: 'call InstanceShutdown',
      on: {
        'cloud.response': [
          { guard: 'instance is newly shut down', target: 'updatingTaints', actions: 'add shutdown taint' },
          NEXT_NODE,
        ],
        'cloud.error': NEXT_NODE,
        'call.lost': NEXT_NODE,
      },
    },
    updatingTaints: {
      description: 'The shutdown taint stays until the Node is Ready, even if its instance runs again.',
      exit: 'close request',
      on: { 'api.response': NEXT_NODE, 'call.lost': NEXT_NODE },
      after: { 'request timeout': NEXT_NODE },
    },
    deletingNode: {
      description: 'The pod garbage collector later removes the pods of the Node.',
      entry: 'delete node',
      exit: 'close request',
      on: {
        'api.response': [{ guard: 'request succeeded', ...NEXT_NODE }, DELETION_FAILED],
        'call.lost': DELETION_FAILED,
      },
      after: { 'request timeout': DELETION_FAILED },
    },
  },
  meta: {
    ...declareWaits({ 'node monitor period': "the next check that the nodes' instances exist" }),
    slide: {
      title: 'One pass of the cloud node lifecycle controller',
      states: {
        idle: 'Idle',
        choosingNode: 'Check each Node',
        checkingExistence: "Ask the cloud: about the Node's instance",
        deletingNode: 'Delete the Node',
        updatingTaints: 'Update the shutdown taint',
      },
      owns: { checkingExistence: ['checkingShutdown'] },
      optional: ['updatingTaints'],
      arrows: {
        'idle > choosingNode': 'every 5 s',
        'choosingNode > checkingExistence': 'not Ready',
        'choosingNode > updatingTaints': 'Ready again: remove the taint',
        'checkingExistence > deletingNode': 'deleted',
        'checkingExistence > updatingTaints': 'otherwise: add the taint if it is stopped',
        'choosingNode > idle': 'none is left',
        'updatingTaints > choosingNode': 'next Node',
        'deletingNode > choosingNode': 'next Node',
      },
      sidePaths: ['call.lost', 'request timeout'],
    },
  },
})
