/** A node pool, which AWS calls an Auto Scaling group, GCP a managed instance group and Azure a scale set. */

import { setup } from 'xstate'
import {
  type ActionResult,
  addHosts,
  atOnce,
  contextFromInput,
  createActionHelpers,
  type Effect,
  getAddressHost,
  type HostsAddedEvent,
  respond,
  send,
  sendRetained,
  setHostPower,
  writeDiskDurably,
} from '#actor-model/contract'
import { declareWaits } from '#protocol/causes'
import { CLOUD_HOST, type CloudErrorResponse, type CloudInstance, type CloudResponse } from '#protocol/cloud'
import { CLUSTER_AUTOSCALER_ADDRESS } from '#protocol/cluster-autoscaler'
import type { NodePoolStatus } from '#protocol/node-pool'
import { CLOUD_CONTROL_ADDRESS, getInstanceAddress } from '../messages.ts'
import { findDeletionError, findIncreaseError, type PoolSize, replacesLostInstance } from './limits.ts'
import {
  type CloudCaller,
  getMembersDiskKey,
  type NodePoolEvent,
  type NodePoolInput,
  type NodePoolProtocol,
  type PoolMember,
  type WorkerOrder,
} from './messages.ts'

interface OpenOrder {
  readonly count: number
  /** Undefined for a replacement, which nobody waits for. */
  readonly caller?: CloudCaller
}
interface Context extends PoolSize {
  /** The orders of hosts that have no answer yet, oldest first. The runtime answers them in that order. */
  readonly orders: readonly OpenOrder[]
  /** Why the latest order got no hosts, if it did not. */
  readonly orderError: string | undefined
  readonly launchFailure: CloudInstance['launchFailure']
}
type Events = NodePoolEvent | HostsAddedEvent

const { update, updateWithEffects, effect, when } = createActionHelpers<Context, Events, NodePoolProtocol>()

const findMember = ({ members }: Context, name: string): PoolMember | undefined =>
  members.find((member) => member.name === name)

const toStatus = ({ settings, members }: Context): NodePoolStatus => ({
  name: settings.name,
  targetSize: members.length,
  instances: members.map(({ isLaunching: _, ...instance }) => instance),
})

function shrink({ members, targetSize }: Context, names: readonly string[]): Partial<Context> {
  const remaining = members.filter(({ name }) => !names.includes(name))
  return { members: remaining, targetSize: targetSize - (members.length - remaining.length), orderError: undefined }
}

/** The command is retained, so that a crash of the cloud API cannot leave an instance that belongs to no pool. */
const deleteInstance = (name: string): Effect =>
  sendRetained(getInstanceAddress(name), 'deletion', { type: 'instance.delete' })

function saveAndReport(context: Context): Effect[] {
  const { name, maxSize } = context.settings
  const save = writeDiskDurably(getMembersDiskKey(name), context.members)
  // The autoscaler learns of all the instances of an order together.
  if (maxSize === undefined || context.orders.length > 0) return [save]
  return [save, sendRetained(CLUSTER_AUTOSCALER_ADDRESS, name, { type: 'pool.changed', pool: toStatus(context) })]
}

function answer(context: Context, { from, call }: CloudCaller, error?: string): Effect {
  if (error !== undefined) return respond<CloudErrorResponse>(from, call, { type: 'cloud.error', error })
  return respond<CloudResponse>(from, call, { type: 'cloud.response', result: toStatus(context) })
}

/** Returns the name of the instance that an event reports as deleted or interrupted. */
function findLostName(event: Events): string | undefined {
  if (event.type === 'pool.instanceInterrupted') return event.name
  if (event.type === 'pool.instanceChanged' && event.instance.state === 'deleted') return event.instance.name
  return undefined
}
const findLostMember = (context: Context, event: Events): PoolMember | undefined =>
  findMember(context, findLostName(event) ?? '')

const hasFailed = ({ members, orderError }: Context): boolean =>
  orderError !== undefined || members.some(({ error }) => error !== undefined)
const isLaunching = ({ members, orders }: Context): boolean =>
  orders.length > 0 || members.some((member) => member.isLaunching)

/**
 * A real pool tries again and again. Attempts that are bound to fail are left out here, because each would use up a node's
 * name and keep the cluster from being idle.
 */
const canRetryLaunch = ({ members, launchFailure }: Context): boolean =>
  launchFailure === undefined && members.some(({ error }) => error !== undefined)

/** An assumption, as no cloud documents its delay. It leaves the autoscaler time to see the error and give up first. */
const RETRY_DELAY_MS = 60_000

function replaceFailedInstances({ settings, members, orders }: Context): ActionResult<Context> {
  const failed = members.filter(({ error }) => error !== undefined)
  return [
    {
      members: members.filter((member) => !failed.includes(member)),
      orders: [...orders, ...failed.map(() => ({ count: 1 }))],
    },
    failed.flatMap(({ name, zone }) => [
      deleteInstance(name),
      addHosts({ pool: settings.name, count: 1, zone } satisfies WorkerOrder),
    ]),
  ]
}

export const nodePoolMachine = setup({
  types: { context: {} as Context, events: {} as Events, input: {} as NodePoolInput },
  delays: { 'retry delay': RETRY_DELAY_MS },
  guards: {
    'a launch has failed': when(hasFailed),
    'no launch has failed': when((context) => !hasFailed(context)),
    'a failed launch can be retried': when(canRetryLaunch),
    'no failed launch can be retried': when((context) => !canRetryLaunch(context)),
    'an instance is launching': when(isLaunching),
    'no instance is launching': when((context) => !isLaunching(context)),
    'increase is not allowed': when(
      'pool.increaseSize',
      (context, { delta }) => findIncreaseError(context, delta) !== undefined,
    ),
    'deletion is not allowed': when(
      'pool.deleteNodes',
      (context, { names }) => findDeletionError(context, names) !== undefined,
    ),
    'pool replaces the lost instance': when(
      (context, event) => findLostMember(context, event) !== undefined && replacesLostInstance(context),
    ),
    'member was deleted': when((context, event) => findLostMember(context, event) !== undefined),
    'launch has ended': when(
      'pool.instanceChanged',
      (context, { instance }) =>
        instance.state !== 'pending' && findMember(context, instance.name)?.isLaunching === true,
    ),
  },
  actions: {
    'save and report members': effect(saveAndReport),
    'add member': update('pool.hostAdded', (context, { member, instance }) => {
      // A cloud API that has crashed before it created the instance reports the host again.
      if (findMember(context, member.name) !== undefined) return {}
      const members = [...context.members, { ...member, isLaunching: instance !== undefined }]
      return { members, targetSize: Math.max(context.targetSize, members.length), orderError: undefined }
    }),
    'launch instance': effect('pool.hostAdded', ({ launchFailure }, { member, instance }) => {
      if (instance === undefined) return setHostPower(member.name, 'on')
      const launched = { ...instance, ...(launchFailure && { launchFailure }) }
      return atOnce(send(CLOUD_CONTROL_ADDRESS, { type: 'cloud.launchInstance', instance: launched }))
    }),
    'remove member': updateWithEffects('pool.hostRemoved', (context, { name }, { self }) => [
      shrink(context, [name]),
      getAddressHost(self) === CLOUD_HOST ? deleteInstance(name) : [],
    ]),
    'order hosts': updateWithEffects('pool.increaseSize', ({ settings, targetSize, orders }, { delta, caller }) => [
      { targetSize: targetSize + delta, orders: [...orders, { count: delta, caller }] },
      addHosts({ pool: settings.name, count: delta } satisfies WorkerOrder),
    ]),
    'order replacement': updateWithEffects((context, event) => {
      const lost = findLostMember(context, event)
      return [
        { members: context.members.filter((member) => member !== lost), orders: [...context.orders, { count: 1 }] },
        addHosts({ pool: context.settings.name, count: 1, zone: lost?.zone } satisfies WorkerOrder),
      ]
    }),
    'replace failed instances': updateWithEffects(replaceFailedInstances),
    'close order': updateWithEffects('hosts.added', (context, { error }) => {
      const [order, ...orders] = context.orders
      const refused = error === undefined ? 0 : (order?.count ?? 0)
      const targetSize = Math.max(context.targetSize - refused, context.members.length)
      const change = { orders, targetSize, orderError: error }
      const response = order?.caller === undefined ? [] : [answer(context, order.caller, error)]
      return [change, [...saveAndReport({ ...context, ...change }), ...response]]
    }),
    'delete instances': updateWithEffects('pool.deleteNodes', (context, { names }) => [
      shrink(context, names),
      names.map(deleteInstance),
    ]),
    'confirm deletion': effect('pool.deleteNodes', (context, { caller }) => answer(context, caller)),
    'refuse increase': effect('pool.increaseSize', (context, { delta, caller }) =>
      answer(context, caller, findIncreaseError(context, delta)),
    ),
    'refuse deletion': effect('pool.deleteNodes', (context, { names, caller }) =>
      answer(context, caller, findDeletionError(context, names)),
    ),
    'lower target size': update('pool.instanceChanged', (context, { instance }) => shrink(context, [instance.name])),
    'record end of launch': update('pool.instanceChanged', ({ members }, { instance }) => {
      const { name, zone, state, launchFailure } = instance
      const launched = { name, zone, ...(state === 'failed' && { error: launchFailure?.error }) }
      return { members: members.map((member) => (member.name === name ? launched : member)) }
    }),
    'store launch failure': update('pool.launchesChanged', (_, { failure }) => ({ launchFailure: failure })),
  },
}).createMachine({
  id: 'node-pool',
  description:
    'Keeps the target size of a group of identical workers, and starts, replaces and deletes their instances.',
  meta: declareWaits({ 'retry delay': "the node pool's retry of a failed launch" }),
  context: contextFromInput(({ settings, members }: NodePoolInput) => ({
    settings,
    members,
    targetSize: members.length,
    orders: [],
    orderError: undefined,
    launchFailure: undefined,
  })),
  entry: 'save and report members',
  initial: 'steady',
  on: {
    'pool.increaseSize': [{ guard: 'increase is not allowed', actions: 'refuse increase' }, { actions: 'order hosts' }],
    'pool.hostAdded': { actions: ['add member', 'launch instance', 'save and report members'] },
    'hosts.added': { actions: 'close order' },
    'pool.deleteNodes': [
      { guard: 'deletion is not allowed', actions: 'refuse deletion' },
      { actions: ['delete instances', 'save and report members', 'confirm deletion'] },
    ],
    'pool.hostRemoved': { actions: ['remove member', 'save and report members'] },
    'pool.instanceInterrupted': {
      guard: 'pool replaces the lost instance',
      actions: ['order replacement', 'save and report members'],
    },
    'pool.instanceChanged': [
      { guard: 'pool replaces the lost instance', actions: ['order replacement', 'save and report members'] },
      { guard: 'member was deleted', actions: ['lower target size', 'save and report members'] },
      { guard: 'launch has ended', actions: ['record end of launch', 'save and report members'] },
    ],
    'pool.launchesChanged': { actions: 'store launch failure' },
  },
  states: {
    steady: {
      description:
        'The pool has as many instances as its target size. It cannot see whether their Nodes have registered.',
      always: [
        { guard: 'a launch has failed', target: 'failing' },
        { guard: 'an instance is launching', target: 'launching' },
      ],
    },
    launching: {
      description: 'The cloud is starting new instances, which already count towards the size.',
      always: [
        { guard: 'a launch has failed', target: 'failing' },
        { guard: 'no instance is launching', target: 'steady' },
      ],
    },
    failing: {
      description: 'The latest order was refused, or an instance has failed. That instance counts until it is deleted.',
      always: [
        { guard: 'no launch has failed', target: 'steady' },
        { guard: 'a failed launch can be retried', target: 'awaitingRetry' },
      ],
    },
    awaitingRetry: {
      description: 'Launches work again. The pool replaces the failed instances that nobody deletes within a minute.',
      always: { guard: 'no failed launch can be retried', target: 'failing' },
      after: { 'retry delay': { target: 'failing', actions: ['replace failed instances', 'save and report members'] } },
    },
  },
})
