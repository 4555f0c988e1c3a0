/** Guards of the node health machine. */
import { getErrorReason, isSuccessResponse } from '#client/requests'
import type { ApiResponse } from '#protocol/api'
import { getNodeReadyStatus } from '../conditions.ts'
import { getBetaLabelUpdates } from '../labels.ts'
import { applyTaintChange, computeNextTaints } from '../taints.ts'
import {
  NODE_LABELS_REQUEST_CHANNEL,
  NODE_STATUS_REQUEST_CHANNEL,
  NODE_TAINTS_REQUEST_CHANNEL,
  POD_REQUEST_CHANNEL,
  when,
} from './events.ts'

/** Upstream's `NodeHealthUpdateRetry`. */
const MAX_STATUS_ATTEMPTS = 5
const MAX_TAINT_RETRIES = 5

export const nodeHealthGuards = {
  'node Ready is True': when(({ node }) => getNodeReadyStatus(node) === 'True'),
  'node Ready is False': when(({ node }) => getNodeReadyStatus(node) === 'False'),
  'node Ready is Unknown': when(({ node }) => getNodeReadyStatus(node) === 'Unknown'),
  'status updated and node was ready': when(
    'api.response',
    ({ node }, reply, { channel }) =>
      getNodeReadyStatus(node) === 'True' && succeededOnChannel(reply, channel, NODE_STATUS_REQUEST_CHANNEL),
  ),
  'status request succeeded': when('api.response', (_, reply, { channel }) =>
    succeededOnChannel(reply, channel, NODE_STATUS_REQUEST_CHANNEL),
  ),
  'status request failed': when(
    'api.response',
    (_, reply, { channel }) => channel === NODE_STATUS_REQUEST_CHANNEL && !isSuccessResponse(reply),
  ),
  'retries exhausted': when(({ tries }) => tries >= MAX_STATUS_ATTEMPTS),
  'status request lost': when('call.lost', (_, { channel }) => channel === NODE_STATUS_REQUEST_CHANNEL),
  'pods remain to be marked': when(({ pods }) => pods.length > 0),
  'pod update succeeded': when('api.response', (_, reply, { channel }) =>
    succeededOnChannel(reply, channel, POD_REQUEST_CHANNEL),
  ),
  'pod not found': when(
    'api.response',
    (_, reply, { channel }) => channel === POD_REQUEST_CHANNEL && getErrorReason(reply) === 'NotFound',
  ),
  'pod update failed': when(
    'api.response',
    (_, reply, { channel }) => channel === POD_REQUEST_CHANNEL && !isSuccessResponse(reply),
  ),
  'some pod update failed': when(({ podUpdateFailed }) => podUpdateFailed),
  'pod request lost': when('call.lost', (_, { channel }) => channel === POD_REQUEST_CHANNEL),
  'taints need update': when(
    ({ node, noExecuteAction }, _, { at }) => computeNextTaints(node, noExecuteAction, at) !== undefined,
  ),
  'taint change still needed': when(
    ({ node, pendingTaintChange }) =>
      pendingTaintChange !== undefined && applyTaintChange(node, pendingTaintChange) !== undefined,
  ),
  'conditions are being written': when(({ isWritingConditions }) => isWritingConditions),
  'condition write has ended': when(({ isWritingConditions }) => !isWritingConditions),
  'taint request succeeded': when('api.response', (_, reply, { channel }) =>
    succeededOnChannel(reply, channel, NODE_TAINTS_REQUEST_CHANNEL),
  ),
  'retryable taint conflict': when(
    'api.response',
    ({ conflicts }, reply, { channel }) =>
      channel === NODE_TAINTS_REQUEST_CHANNEL && getErrorReason(reply) === 'Conflict' && conflicts < MAX_TAINT_RETRIES,
  ),
  'taint request failed': when(
    'api.response',
    (_, reply, { channel }) => channel === NODE_TAINTS_REQUEST_CHANNEL && !isSuccessResponse(reply),
  ),
  'taint request lost': when('call.lost', (_, { channel }) => channel === NODE_TAINTS_REQUEST_CHANNEL),
  'labels need update': when(({ node }) => getBetaLabelUpdates(node) !== undefined),
  'label response received': when('api.response', (_, __, { channel }) => channel === NODE_LABELS_REQUEST_CHANNEL),
  'label request lost': when('call.lost', (_, { channel }) => channel === NODE_LABELS_REQUEST_CHANNEL),
}

const succeededOnChannel = (reply: ApiResponse, channel: string, expectedChannel: string): boolean =>
  channel === expectedChannel && isSuccessResponse(reply)
