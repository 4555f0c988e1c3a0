/** Removes one node for the cluster autoscaler (core/scaledown/actuation in kubernetes/autoscaler). */

import { setup } from 'xstate'
import {
  call,
  closeChannel,
  contextFromInput,
  createActionHelpers,
  getMonotonicTime,
  send,
} from '#actor-model/contract'
import { type CloudCallOutcome, callCloud, getCallErrorMessage } from '#client/cloud-requests'
import { buildEvent } from '#client/controller/sync'
import {
  buildGetRequest,
  buildUpdateRequest,
  describeEviction,
  getErrorReason,
  isSuccessOrNotFound,
  isSuccessResponse,
  REQUEST_TIMEOUT_MS,
  toObjectRequestTarget,
} from '#client/requests'
import type { ApiResponse } from '#protocol/api'
import type { RecordEventMessage } from '#protocol/cache'
import { declareWaits } from '#protocol/causes'
import { STATUS_CONFIG_MAP } from '#protocol/cluster-autoscaler'
import type { DeleteNodesArgs, NodePoolStatus } from '#protocol/node-pool'
import { type ApiObject, type Node, objectKey, type Pod } from '#protocol/objects'
import {
  type NodeInspectionResponse,
  type NodeRemovalInput,
  type NodeRemovalProtocol,
  type RemovalResult,
} from './node-removal-messages.ts'
import {
  cleanToBeDeleted,
  getEvictionGracePeriodSeconds,
  isDaemonSetPod,
  listPodsToEvict,
  markToBeDeleted,
} from './node-removal-rules.ts'

/** A pod whose eviction has not been accepted yet. */
interface PendingEviction {
  readonly pod: Pod
  /** Why the current attempt failed. Undefined until its answer has arrived. */
  readonly error?: string
}
interface Context extends NodeRemovalInput {
  /** The monotonic time at which the current stage stops retrying. */
  readonly retryUntil: number
  readonly evictions: readonly PendingEviction[]
  /** The pods that must be gone before the instance is deleted. Nobody waits for those of DaemonSets. */
  readonly remainingPods: readonly Pod[]
  readonly result: RemovalResult | undefined
}
type Events = ApiResponse | CloudCallOutcome | NodeInspectionResponse

const CONFLICT_RETRY_MS = 750
const MAX_CONFLICT_RETRY_MS = 5_000
const EVICTION_RETRY_MS = 10_000
const POD_POLL_MS = 5_000
/** The kubelet gets this long beyond the longest grace period to kill a pod and to report that. */
const POD_EVICTION_HEADROOM_MS = 30_000

const { update, effect, updateWithEffects, when, delay } = createActionHelpers<Context, Events, NodeRemovalProtocol>()

const needsDrain = ({ podsToMove }: Context): boolean => podsToMove.length > 0
const getNodeName = ({ node }: Context): string => node.metadata.name
const listRefusedEvictions = ({ evictions }: Context) => evictions.filter(({ pod }) => !isDaemonSetPod(pod))
const failDrain = (error: string): Partial<Context> => ({ result: { kind: 'failed-to-drain', error } })

const updateNode = ({ apiserver, user }: Context, node: Node) =>
  call(apiserver, buildUpdateRequest(user, toObjectRequestTarget('nodes', node), node))

const recordProgress = ({ recorder }: Context, object: ApiObject, message: string) =>
  send(recorder, buildEvent(object, 'Normal', 'ScaleDown', message))
const recordFailure = ({ recorder }: Context, object: ApiObject, message: string) =>
  send(recorder, buildEvent(object, 'Warning', 'ScaleDownFailed', message))
function recordStatus({ recorder }: Context, reason: string, message: string) {
  const event: RecordEventMessage = {
    type: 'event.record',
    involvedObject: STATUS_CONFIG_MAP,
    kind: 'Normal',
    reason,
    message: `Scale-down: ${message}`,
  }
  return send(recorder, event)
}

/** Returns the states that write the Node's taints, and repeat the write after a conflict (`AddTaints`, `CleanTaints`). */
function createTaintWriteStates<Write extends string, Done, Failed extends object>(
  write: Write,
  done: Done,
  failed: Failed,
) {
  return {
    writing: {
      description: 'The taint and the cordon change in one update.',
      entry: write,
      exit: 'close requests',
      on: {
        'api.response': [done, { guard: 'conflict can be retried', target: 'backingOff' }, failed],
        'call.lost': failed,
      },
      after: { 'request timeout': failed },
    },
    backingOff: {
      description: 'Someone else has changed the Node. The write is repeated for up to 5 s.',
      after: { 'conflict retry': 'reading' },
    },
    reading: {
      description: 'Gets the newest version of the Node.',
      entry: 'get node',
      exit: 'close requests',
      on: {
        'api.response': [{ guard: 'request succeeded', target: 'writing', actions: 'store node' }, failed],
        'call.lost': failed,
      },
      after: { 'request timeout': failed },
    },
  } as const
}

const DELETION_FAILED = { target: 'failed', actions: 'store failed deletion' } as const

export const nodeRemovalMachine = setup({
  types: { context: {} as Context, events: {} as Events, input: {} as NodeRemovalInput },
  delays: {
    'node deletion delay': delay(({ nodeDeleteDelayAfterTaintMs }) => nodeDeleteDelayAfterTaintMs),
    'conflict retry': CONFLICT_RETRY_MS,
    'eviction retry': EVICTION_RETRY_MS,
    'pod poll': POD_POLL_MS,
    'request timeout': REQUEST_TIMEOUT_MS,
  },
  guards: {
    'request succeeded': when('api.response', (_, response) => isSuccessResponse(response)),
    'conflict can be retried': when(
      'api.response',
      ({ retryUntil }, response, clock) =>
        getErrorReason(response) === 'Conflict' && getMonotonicTime(clock) < retryUntil,
    ),
    'time remains': when(({ retryUntil }, _, clock) => getMonotonicTime(clock) < retryUntil),
    'pod blocks the removal': when('node.inspected', (_, { blockingError }) => blockingError !== undefined),
    'empty node has new pods': when(
      'node.inspected',
      (context, { hasPodsToMove }) => !needsDrain(context) && hasPodsToMove,
    ),
    'all evictions were accepted': when(({ evictions }) => evictions.length === 0),
    'all evictions were answered': when(({ evictions }) => evictions.every(({ error }) => error !== undefined)),
    'only DaemonSet pods were refused': when((context) => listRefusedEvictions(context).length === 0),
    'no pods remain': when(({ remainingPods }) => remainingPods.length === 0),
    'pod has left the node': when('api.response', (context, response) => {
      if (!isSuccessResponse(response)) return isSuccessOrNotFound(response)
      // A StatefulSet replaces a pod under the same name.
      return (response.object as Pod).spec.nodeName !== getNodeName(context)
    }),
  },
  actions: {
    'start conflict deadline': update((_, __, clock) => ({
      retryUntil: getMonotonicTime(clock) + MAX_CONFLICT_RETRY_MS,
    })),
    'get node': effect(({ apiserver, user, node }) =>
      call(apiserver, buildGetRequest(user, toObjectRequestTarget('nodes', node))),
    ),
    'store node': update('api.response', (_, { object }) => ({ node: object as Node })),
    'taint and cordon node': effect((context, _, { at }) => updateNode(context, markToBeDeleted(context.node, at))),
    'untaint and uncordon node': effect((context) => updateNode(context, cleanToBeDeleted(context.node))),
    'record failed start': updateWithEffects((context, event) => {
      const error = getCallErrorMessage(event)
      const message = `failed to mark the node as toBeDeleted/unschedulable: ${error}`
      return [{ result: { kind: 'failed-to-start', error } }, recordFailure(context, context.node, message)]
    }),
    'record start': effect((context) => {
      const { node, utilization, podsToMove } = context
      const { name } = node.metadata
      const marked = recordProgress(context, node, 'marked the node as toBeDeleted/unschedulable')
      if (!needsDrain(context))
        return [marked, recordStatus(context, 'ScaleDownEmpty', `removing empty node "${name}"`)]
      const share = `{${utilization.resource} ${utilization.share}}`
      const pods = podsToMove.map(({ metadata }) => metadata.name).join(',')
      const message = `removing node ${name}, utilization: ${share}, pods to reschedule: ${pods}`
      return [marked, recordStatus(context, 'ScaleDown', message)]
    }),
    'inspect node': effect((context) => call(context.autoscaler, { type: 'node.inspect', node: getNodeName(context) })),
    'store blocking pod': update('node.inspected', (context, { blockingError }) =>
      failDrain(`GetPodsToMove for "${getNodeName(context)}" returned error: ${blockingError}`),
    ),
    'store new pods': update((context) =>
      failDrain(`failed to delete empty node "${getNodeName(context)}", new pods scheduled`),
    ),
    'plan evictions': updateWithEffects('node.inspected', (context, event, clock) => {
      const pods = listPodsToEvict(event.pods, needsDrain(context))
      const change = {
        evictions: pods.map((pod) => ({ pod })),
        remainingPods: pods.filter((pod) => !isDaemonSetPod(pod)),
        retryUntil: getMonotonicTime(clock) + context.maxPodEvictionTimeMs,
      }
      return [change, pods.map((pod) => recordProgress(context, pod, 'deleting pod for node scale down'))]
    }),
    'request evictions': updateWithEffects(({ apiserver, user, evictions, maxGracefulTerminationSeconds }) => {
      const requests = evictions.map(({ pod }) => {
        const gracePeriodSeconds = getEvictionGracePeriodSeconds(pod, maxGracefulTerminationSeconds)
        const request = describeEviction(pod, { gracePeriodSeconds })
        return call(apiserver, { type: 'api.request', user, ...request }, objectKey(pod))
      })
      return [{ evictions: evictions.map(({ pod }) => ({ pod })) }, requests]
    }),
    'store answer to eviction': update(({ evictions }, event, { channel }) => {
      const isAccepted = event.type === 'api.response' && isSuccessOrNotFound(event)
      const answered = evictions.flatMap((eviction) => {
        if (objectKey(eviction.pod) !== channel) return [eviction]
        if (isAccepted) return []
        return [{ pod: eviction.pod, error: getCallErrorMessage(event) }]
      })
      return { evictions: answered }
    }),
    'time out evictions': update(({ evictions }, event) => ({
      evictions: evictions.map((eviction) => ({ error: getCallErrorMessage(event), ...eviction })),
    })),
    'record refused evictions': updateWithEffects((context) => {
      const refused = listRefusedEvictions(context)
      const errors = refused.map(
        ({ pod, error }) => `failed to evict pod ${objectKey(pod)} within allowed timeout (last error: ${error})`,
      )
      return [
        failDrain(`Failed to drain node /${getNodeName(context)}, due to following errors: [${errors.join(' ')}]`),
        refused.map(({ pod }) => recordFailure(context, pod, 'failed to delete pod for ScaleDown')),
      ]
    }),
    'start deadline for pods': update(({ maxGracefulTerminationSeconds }, _, clock) => ({
      retryUntil: getMonotonicTime(clock) + maxGracefulTerminationSeconds * 1_000 + POD_EVICTION_HEADROOM_MS,
    })),
    'get next pod': effect(({ apiserver, user, remainingPods }) =>
      call(apiserver, buildGetRequest(user, toObjectRequestTarget('pods', remainingPods[0] as Pod))),
    ),
    'forget pod': update(({ remainingPods }) => ({ remainingPods: remainingPods.slice(1) })),
    'store remaining pods': update((context) =>
      failDrain(`Failed to drain node /${getNodeName(context)}: pods remaining after timeout`),
    ),
    'call DeleteNodes': effect((context) => {
      const args: DeleteNodesArgs = { names: [getNodeName(context)] }
      return callCloud('DeleteNodes', context.pool, args)
    }),
    'record deletion': updateWithEffects('cloud.response', (context, { result }) => {
      const name = getNodeName(context)
      let status = recordStatus(context, 'ScaleDownEmpty', `empty node ${name} removed`)
      if (needsDrain(context)) status = recordStatus(context, 'ScaleDown', `node ${name} removed with drain`)
      return [
        { result: { kind: 'deleted', pool: result as NodePoolStatus } },
        [recordProgress(context, context.node, 'nodes removed by cluster autoscaler'), status],
      ]
    }),
    'store failed deletion': update(({ pool }, event) => {
      const error = `failed to delete nodes from group ${pool}: ${getCallErrorMessage(event)}`
      return { result: { kind: 'failed-to-delete', error } }
    }),
    'record failure': effect((context) => {
      const { error } = context.result as { readonly error: string }
      const summary = needsDrain(context) ? 'failed to drain and delete node' : 'failed to delete empty node'
      return recordFailure(context, context.node, `${summary}: ${error}`)
    }),
    'report result': effect((context) =>
      send(context.autoscaler, {
        type: 'removal.ended',
        node: getNodeName(context),
        result: context.result as RemovalResult,
      }),
    ),
    'close requests': effect(() => closeChannel()),
  },
}).createMachine({
  id: 'node-removal',
  description: 'Taints and drains one unneeded node, and then deletes its instance.',
  context: contextFromInput((input: NodeRemovalInput) => ({
    ...input,
    retryUntil: 0,
    evictions: [],
    remainingPods: [],
    result: undefined,
  })),
  initial: 'tainting',
  states: {
    tainting: {
      description: 'Keeps new pods off the node.',
      entry: 'start conflict deadline',
      initial: 'writing',
      states: createTaintWriteStates(
        'taint and cordon node',
        { guard: 'request succeeded', target: '#node-removal.tainted', actions: 'record start' } as const,
        { target: '#node-removal.ended', actions: 'record failed start' } as const,
      ),
    },
    tainted: {
      description: 'Gives the scheduler time to see the taint, and then checks the pods of the node again.',
      after: { 'node deletion delay': { actions: 'inspect node' } },
      on: {
        'node.inspected': [
          { guard: 'pod blocks the removal', target: 'failed', actions: 'store blocking pod' },
          { guard: 'empty node has new pods', target: 'failed', actions: 'store new pods' },
          { target: 'evicting', actions: 'plan evictions' },
        ],
      },
    },
    evicting: {
      description: 'Evicts all pods at once. No replacement is started first, so a single replica goes down.',
      initial: 'requesting',
      states: {
        requesting: {
          description: 'Waits for the answer to each eviction.',
          entry: 'request evictions',
          exit: 'close requests',
          always: [
            { guard: 'all evictions were accepted', target: '#node-removal.waiting' },
            { guard: 'all evictions were answered', target: 'backingOff' },
          ],
          on: {
            'api.response': { actions: 'store answer to eviction' },
            'call.lost': { actions: 'store answer to eviction' },
          },
          after: { 'request timeout': { actions: 'time out evictions' } },
        },
        backingOff: {
          description: 'Every error is retried after 10 s, until maxPodEvictionTime has passed.',
          after: {
            'eviction retry': [
              { guard: 'time remains', target: 'requesting' },
              { guard: 'only DaemonSet pods were refused', target: '#node-removal.waiting' },
              { target: '#node-removal.failed', actions: 'record refused evictions' },
            ],
          },
        },
      },
    },
    waiting: {
      description: 'Waits until the evicted pods are gone, for at most 30 s beyond maxGracefulTermination.',
      entry: 'start deadline for pods',
      initial: 'choosingPod',
      states: {
        choosingPod: {
          always: [{ guard: 'no pods remain', target: '#node-removal.deleting' }, { target: 'gettingPod' }],
        },
        gettingPod: {
          description:
            'Asks the API server, and not the cache. After an error, the autoscaler assumes that the pod still exists.',
          entry: 'get next pod',
          exit: 'close requests',
          on: {
            'api.response': [
              { guard: 'pod has left the node', target: 'choosingPod', actions: 'forget pod' },
              { target: 'sleeping' },
            ],
            'call.lost': 'sleeping',
          },
          after: { 'request timeout': 'sleeping' },
        },
        sleeping: {
          description: 'The next poll follows after 5 s.',
          after: {
            'pod poll': [
              { guard: 'time remains', target: 'gettingPod' },
              { target: '#node-removal.failed', actions: 'store remaining pods' },
            ],
          },
        },
      },
    },
    deleting: {
      description: "Deletes the instance. The Node is left to the cloud's node controller.",
      entry: 'call DeleteNodes',
      on: {
        'cloud.response': { target: 'ended', actions: 'record deletion' },
        'cloud.error': DELETION_FAILED,
        'call.lost': DELETION_FAILED,
      },
    },
    failed: {
      description: 'Lets pods onto the node again. If that fails too, the taint stays until the autoscaler restarts.',
      entry: ['record failure', 'start conflict deadline'],
      initial: 'reading',
      states: createTaintWriteStates(
        'untaint and uncordon node',
        { guard: 'request succeeded', target: '#node-removal.ended' } as const,
        { target: '#node-removal.ended' } as const,
      ),
    },
    ended: { entry: 'report result', type: 'final' },
  },
  meta: {
    ...declareWaits({
      'conflict retry': "the autoscaler's retry of an update of the Node",
      'node deletion delay': "the autoscaler's delay after it taints a node",
      'eviction retry': "the autoscaler's retry of an eviction",
      'pod poll': "the autoscaler's next check that the pods are gone",
    }),
    slide: {
      title: 'The cluster autoscaler removes one node',
      states: {
        tainting: 'Taint and cordon the Node',
        tainted: 'Wait 5 s: then check its pods again',
        evicting: 'Evict all pods: retry for 2 minutes',
        waiting: 'Wait until they are gone',
        deleting: 'Delete the instance',
        failed: 'Remove the taint and the cordon',
      },
      arrows: {
        'tainting > tainted > evicting > waiting > deleting': '',
        'tainted > failed': 'a pod must stay',
        'evicting > failed': 'still refused',
        'waiting > failed': 'after 630 s',
        'deleting > failed': 'the cloud refuses',
      },
      sidePaths: ['ended', 'call.lost', 'request timeout'],
    },
  },
})
