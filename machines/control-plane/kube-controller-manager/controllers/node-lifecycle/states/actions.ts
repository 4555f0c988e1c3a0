/** Actions of the node health machine. */

import { call, closeChannel, send } from '#actor-model/contract'
import { recordEvent } from '#client/controller/sync'
import { buildGetRequest, buildPatchRequest, buildUpdateRequest, toObjectRequestTarget } from '#client/requests'
import type { Node, Pod } from '#protocol/objects'
import { markNodeConditionsUnknown } from '../conditions.ts'
import { getBetaLabelUpdates } from '../labels.ts'
import { filterReadyPods, markPodNotReady } from '../pods.ts'
import { applyTaintChange, computeNextTaintChange } from '../taints.ts'
import {
  effect,
  NODE_LABELS_REQUEST_CHANNEL,
  NODE_STATUS_REQUEST_CHANNEL,
  NODE_TAINTS_REQUEST_CHANNEL,
  type NodeHealthContext,
  POD_REQUEST_CHANNEL,
  update,
  updateWithEffects,
} from './events.ts'

export const nodeHealthActions = {
  'store node': update(({ node }, event) => ('node' in event ? storeIfNewer(node, event.node) : {})),
  'store node from response': update('api.response', ({ node }, { object }) =>
    storeIfNewer(node, object as Node | undefined),
  ),
  'record RegisteredNode event': effect((context) =>
    recordNodeEvent(
      context,
      'RegisteredNode',
      `Node ${getNodeName(context)} event: Registered Node ${getNodeName(context)} in Controller`,
    ),
  ),
  'record RemovingNode event': effect((context) =>
    recordNodeEvent(
      context,
      'RemovingNode',
      `Node ${getNodeName(context)} event: Removing Node ${getNodeName(context)} from Controller`,
    ),
  ),
  'record NodeNotReady event': effect((context) =>
    recordNodeEvent(context, 'NodeNotReady', `Node ${getNodeName(context)} status is now: NodeNotReady`),
  ),
  'queue ready pods and reset attempts': update('heartbeat.stopped', (_, { pods }) => ({
    pods: filterReadyPods(pods),
    tries: 0,
  })),
  'queue ready pods': update('pods.markNotReady', (_, { pods }) => ({ pods: filterReadyPods(pods) })),
  'flag failed pod update': update(() => ({ podUpdateFailed: true })),
  'request pod update retry': updateWithEffects(({ monitor, node }) => [
    { podUpdateFailed: false },
    [send(monitor, { type: 'pods.markFailed', node: node.metadata.name })],
  ]),
  'queue pod': update('pod.markNotReady', ({ pods }, { pod }) => ({ pods: [...pods, pod] })),
  'set node conditions to Unknown': effect(({ apiserver, user, node }, _, { at }) =>
    call(
      apiserver,
      buildUpdateRequest(user, toObjectRequestTarget('nodes', node, 'status'), markNodeConditionsUnknown(node, at)),
      NODE_STATUS_REQUEST_CHANNEL,
    ),
  ),
  'suspend taint requests': update(() => ({ isWritingConditions: true })),
  'resume taint requests': update(() => ({ isWritingConditions: false })),
  'count attempt': update(({ tries }) => ({ tries: tries + 1 })),
  'get live node': effect(({ apiserver, user, node }) =>
    call(apiserver, buildGetRequest(user, toObjectRequestTarget('nodes', node)), NODE_STATUS_REQUEST_CHANNEL),
  ),
  'mark next pod not ready': effect(({ apiserver, user, pods }, _, { at }) => {
    const pod = pods[0] as Pod
    return call(
      apiserver,
      buildUpdateRequest(user, toObjectRequestTarget('pods', pod, 'status'), markPodNotReady(pod, at)),
      POD_REQUEST_CHANNEL,
    )
  }),
  'record NodeNotReady event on pod': effect((context) =>
    recordEvent(context, context.pods[0] as Pod, 'Warning', 'NodeNotReady', 'Node is not ready'),
  ),
  'dequeue pod': update(({ pods }) => ({ pods: pods.slice(1) })),
  'cancel status request': effect(() => closeChannel(NODE_STATUS_REQUEST_CHANNEL)),
  'cancel pod request': effect(() => closeChannel(POD_REQUEST_CHANNEL)),
  'request NoExecute taint': update(() => ({ noExecuteAction: 'match-condition' as const })),
  'request NoExecute taint removal': update(() => ({ noExecuteAction: 'none' as const })),
  'patch the taints': updateWithEffects(({ apiserver, user, node, noExecuteAction, pendingTaintChange }, _, { at }) => {
    const change = pendingTaintChange ?? computeNextTaintChange(node, noExecuteAction, at)
    const taints = (change === undefined ? undefined : applyTaintChange(node, change)) ?? []
    const request = buildPatchRequest(
      user,
      toObjectRequestTarget('nodes', node),
      'strategic',
      buildTaintPatch(node, taints),
    )
    return [{ pendingTaintChange: change }, [call(apiserver, request, NODE_TAINTS_REQUEST_CHANNEL)]]
  }),
  'clear pending taint change': update(() => ({ pendingTaintChange: undefined })),
  'get live node for taints': effect(({ apiserver, user, node }) =>
    call(apiserver, buildGetRequest(user, toObjectRequestTarget('nodes', node)), NODE_TAINTS_REQUEST_CHANNEL),
  ),
  'count conflict': update(({ conflicts }) => ({ conflicts: conflicts + 1 })),
  'reset taint state': update(() => ({
    noExecuteAction: 'keep' as const,
    conflicts: 0,
    pendingTaintChange: undefined,
  })),
  'cancel taint request': effect(() => closeChannel(NODE_TAINTS_REQUEST_CHANNEL)),
  'patch the labels': effect(({ apiserver, user, node }) =>
    call(
      apiserver,
      buildPatchRequest(user, toObjectRequestTarget('nodes', node), 'strategic', {
        metadata: { labels: getBetaLabelUpdates(node) },
      }),
      NODE_LABELS_REQUEST_CHANNEL,
    ),
  ),
  'cancel label request': effect(() => closeChannel(NODE_LABELS_REQUEST_CHANNEL)),
}

const getNodeName = ({ node }: NodeHealthContext): string => node.metadata.name

/** API responses and cache updates can arrive out of order, so the higher resourceVersion wins. */
function storeIfNewer(stored: Node, incoming: Node | undefined): Partial<NodeHealthContext> {
  if (incoming === undefined) return {}
  const isOlder = Number(incoming.metadata.resourceVersion) < Number(stored.metadata.resourceVersion)
  return isOlder ? {} : { node: incoming }
}

/** Like upstream's `RecordNodeEvent`, references the node by name and UID only. */
function recordNodeEvent({ recorder, node }: NodeHealthContext, reason: string, message: string) {
  const { name, uid } = node.metadata
  const about = { apiVersion: 'v1', kind: 'Node', name, ...(uid === undefined ? {} : { uid }) }
  return send(recorder, {
    type: 'event.record',
    involvedObject: about,
    kind: 'Normal',
    reason,
    message,
  })
}

/** Replaces the whole taint list, conditional on the resourceVersion (`PatchNodeTaints`). */
const buildTaintPatch = ({ metadata }: Node, taints: readonly unknown[]) => ({
  metadata: { resourceVersion: metadata.resourceVersion },
  spec: { taints: taints.length === 0 ? null : taints },
})
