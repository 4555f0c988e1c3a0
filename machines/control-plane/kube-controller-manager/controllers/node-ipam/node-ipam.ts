/**
 * Assigns each node its own pod CIDR (pkg/controller/nodeipam/ipam/range_allocator.go).
 *
 * The CIDRs in use are read from the nodes at startup and then tracked. A CIDR is reserved before it is written, so two
 * nodes never get the same one.
 */
import { setup } from 'xstate'
import { SortedMap } from '#actor-model/base/sorted-map'
import {
  type Address,
  cancelTimer,
  createActionHelpers,
  type Effect,
  initialContext,
  send,
  setTimer,
  spawn,
  stop,
} from '#actor-model/contract'
import type { CacheDelta, ControllerInput, InformerCacheChanged, RecordEventMessage } from '#protocol/cache'
import { declareWaits } from '#protocol/causes'
import type { Node } from '#protocol/objects'
import { allocateNextCidr, type CidrSet, createCidrSet, occupyCidr, releaseCidr } from './cidr-set.ts'
import {
  type CidrAssignedEvent,
  type CidrAssignmentFailedEvent,
  type NodeCidrWriterInput,
  nodeRangeActor,
} from './messages.ts'

export interface ClusterCidrConfig {
  /** The cluster's pod CIDR (`--cluster-cidr`). */
  readonly range: string
  /** The range that is used while `range` is full. */
  readonly secondaryRange?: string
  /** A CIDR of a node's size that no node gets. */
  readonly reserved?: string
  /** The prefix length of each node's CIDR (`--node-cidr-mask-size-ipv4`). */
  readonly bits: number
}
interface Context extends ControllerInput {
  readonly set: CidrSet
  readonly nodes: SortedMap<Node>
  /** The CIDR assigned to or reserved for each node. */
  readonly cidrByNode: SortedMap<string>
  /** Consecutive assignment failures, by node name. */
  readonly failures: SortedMap<number>
}
interface AssignmentDue {
  readonly type: 'assignment.due'
  readonly node: string
}
type Events = InformerCacheChanged | CidrAssignedEvent | CidrAssignmentFailedEvent | AssignmentDue

const BACK_OFF_BASE_MS = 5
const BACK_OFF_MAX_MS = 1_000_000

const { update, updateWithEffects, when } = createActionHelpers<Context, Events>()

export const createNodeIpamMachine = ({ range, bits, secondaryRange, reserved }: ClusterCidrConfig) =>
  setup({
    types: { context: {} as Context, events: {} as Events, input: {} as ControllerInput },
    guards: {
      'patch outcome unknown': when('range.refused', (_, { outcomeUnknown }) => outcomeUnknown),
    },
    actions: {
      'occupy existing CIDRs': update('cache.changed', (context, { deltas }) => occupyExistingCidrs(context, deltas)),
      'handle node changes': updateWithEffects('cache.changed', (context, { deltas }, { self }) =>
        handleNodeDeltas(context, deltas, self),
      ),
      'reset backoff': update('range.assigned', ({ failures }, { node }) => ({
        failures: failures.delete(node),
      })),
      'release CIDR and retry': updateWithEffects('range.refused', (context, { node }) =>
        releaseAndRetry(context, node),
      ),
      'keep CIDR and retry': updateWithEffects('range.refused', (context, { node }) => {
        const [change, effects] = scheduleRetry(context, node)
        return [change, [...recordNodeStatusChange(context, node, 'CIDRAssignmentFailed'), ...effects]]
      }),
      'retry CIDR assignment': updateWithEffects('assignment.due', (context, { node }, { self }) =>
        assignCidr(context, node, self),
      ),
    },
  }).createMachine({
    id: 'node-ipam-controller',
    description: 'Tracks the allocated pod CIDRs and spawns an actor to patch each node.',
    meta: declareWaits({ 'assignment.due': 'the back-off before a node gets its pod addresses' }),
    context: initialContext((input: ControllerInput) => ({
      ...input,
      set: occupyIfSet(createCidrSet(range, bits, secondaryRange), reserved),
      nodes: SortedMap.of<Node>(),
      cidrByNode: SortedMap.of<string>(),
      failures: SortedMap.of<number>(),
    })),
    initial: 'waitingForNodes',
    states: {
      waitingForNodes: {
        description: 'No CIDR is allocated until the node cache shows which are in use.',
        on: {
          'cache.changed': {
            target: 'allocating',
            actions: ['occupy existing CIDRs', 'handle node changes'],
          },
        },
      },
      allocating: {
        on: {
          'cache.changed': { actions: 'handle node changes' },
          'range.assigned': { actions: 'reset backoff' },
          'range.refused': [
            { guard: 'patch outcome unknown', actions: 'keep CIDR and retry' },
            { actions: 'release CIDR and retry' },
          ],
          'assignment.due': { actions: 'retry CIDR assignment' },
        },
      },
    },
  })

const getPodCidr = (node: Node | undefined): string | undefined => node?.spec?.podCIDR || undefined

function occupyExistingCidrs({ set }: Context, deltas: readonly CacheDelta[]): Partial<Context> {
  return {
    set: deltas.reduce((cidrs, { current }) => occupyIfSet(cidrs, getPodCidr(current as Node | undefined)), set),
  }
}
const occupyIfSet = (set: CidrSet, cidr: string | undefined): CidrSet =>
  cidr === undefined ? set : occupyCidr(set, cidr)

type Decision = readonly [change: Partial<Context>, effects: readonly Effect[]]

function handleNodeDeltas(context: Context, deltas: readonly CacheDelta[], self: Address): Decision {
  let next = context
  const effects: Effect[] = []
  const apply = ([change, newEffects]: Decision): void => {
    next = { ...next, ...change }
    effects.push(...newEffects)
  }
  for (const { key, previous, current } of deltas) {
    if (previous !== undefined && previous.metadata.uid !== current?.metadata.uid)
      apply(handleNodeDeletion(next, key, self))
    if (current !== undefined) apply(handleNodeUpdate(next, key, current as Node, self))
  }
  const { set, nodes, cidrByNode, failures } = next
  return [{ set, nodes, cidrByNode, failures }, effects]
}

/** Releases the CIDR of a deleted node (`ReleaseCIDR`). */
function handleNodeDeletion({ set, nodes, cidrByNode, failures }: Context, key: string, self: Address): Decision {
  const reservedCidr = cidrByNode.get(key)
  const free = reservedCidr === undefined ? set : releaseCidr(set, reservedCidr)
  const change = {
    set: free,
    nodes: nodes.delete(key),
    cidrByNode: cidrByNode.delete(key),
    failures: failures.delete(key),
  }
  return [change, [stop(nodeRangeActor.under(self, key))]]
}

function handleNodeUpdate(context: Context, key: string, node: Node, self: Address): Decision {
  const { set, cidrByNode } = context
  const nodes = context.nodes.set(key, node)
  const reservedCidr = cidrByNode.get(key)
  const specCidr = getPodCidr(node)
  if (specCidr === undefined)
    return reservedCidr === undefined ? assignCidr({ ...context, nodes }, key, self) : [{ nodes }, []]
  const free = reservedCidr === undefined || reservedCidr === specCidr ? set : releaseCidr(set, reservedCidr)
  return [{ nodes, set: occupyCidr(free, specCidr), cidrByNode: cidrByNode.set(key, specCidr) }, []]
}

/**
 * Assigns a CIDR to a node that has none (`AllocateOrOccupyCIDR`). After a patch with an unknown outcome, retries the
 * same CIDR.
 */
function assignCidr(context: Context, node: string, self: Address): Decision {
  const { set, nodes, cidrByNode } = context
  if (nodes.get(node) === undefined || getPodCidr(nodes.get(node)) !== undefined) return [{}, []]
  const reservedCidr = cidrByNode.get(node)
  if (reservedCidr !== undefined) return [{}, [spawnCidrWriter(context, node, reservedCidr, self)]]
  const allocation = allocateNextCidr(set)
  if (allocation === undefined) {
    const [change, effects] = scheduleRetry(context, node)
    return [{ nodes, ...change }, [...recordNodeStatusChange(context, node, 'CIDRNotAvailable'), ...effects]]
  }
  const [cidr, nextSet] = allocation
  // An update of the node can come before a scheduled retry, which would start a second writer.
  const effects = [cancelTimer(toRetryKey(node)), spawnCidrWriter(context, node, cidr, self)]
  return [{ nodes, set: nextSet, cidrByNode: cidrByNode.set(node, cidr) }, effects]
}

function spawnCidrWriter(
  { apiserver, user, recorder, reflectors }: Context,
  node: string,
  cidr: string,
  self: Address,
): Effect {
  const input: NodeCidrWriterInput = { apiserver, user, recorder, reflectors, node, cidr, allocator: self }
  return spawn(nodeRangeActor.under(self, node), 'node-range', input)
}

function releaseAndRetry(context: Context, node: string): Decision {
  const { set, cidrByNode, nodes } = context
  const cidr = cidrByNode.get(node)
  if (cidr === undefined || getPodCidr(nodes.get(node)) === cidr) return [{}, []]
  const [change, effects] = scheduleRetry(context, node)
  return [
    { ...change, set: releaseCidr(set, cidr), cidrByNode: cidrByNode.delete(node) },
    [...recordNodeStatusChange(context, node, 'CIDRAssignmentFailed'), ...effects],
  ]
}

const toRetryKey = (node: string): string => `again ${node}`

function scheduleRetry({ failures }: Context, node: string): Decision {
  const count = failures.get(node) ?? 0
  const backOffMs = Math.min(BACK_OFF_BASE_MS * 2 ** count, BACK_OFF_MAX_MS)
  const due: AssignmentDue = { type: 'assignment.due', node }
  return [{ failures: failures.set(node, count + 1) }, [setTimer(toRetryKey(node), backOffMs, due)]]
}

function recordNodeStatusChange({ recorder, nodes }: Context, name: string, status: string): readonly Effect[] {
  const uid = nodes.get(name)?.metadata.uid
  const event: RecordEventMessage = {
    type: 'event.record',
    involvedObject: { apiVersion: 'v1', kind: 'Node', name, ...(uid === undefined ? {} : { uid }) },
    kind: 'Normal',
    reason: status,
    message: `Node ${name} status is now: ${status}`,
  }
  return [send(recorder, event)]
}
