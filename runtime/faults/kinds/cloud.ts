/** Faults of zones, instances and the cloud API. */

import * as v from 'valibot'
import { respond, toMilliseconds } from '#actor-model/contract'
import { durationSchema } from '#actor-model/options/parse'
import { UsageError } from '#actor-model/options/usage-error'
import { CLOUD_CONTROL_ADDRESS, type CloudCommand, type InstanceCommand } from '#machines/cloud/provider/messages'
import {
  CLOUD_API_ADDRESS,
  CLOUD_CALLS,
  CLOUD_POOL_CALLS,
  type CloudCall,
  type CloudErrorResponse,
  type CloudInstance,
  type CloudRequest,
} from '#protocol/cloud'
import { listZones } from '#runtime/cluster-state/options/cloud-options'
import { readContext } from '#runtime/cluster-state/queries/actor-context'
import { getControlPlaneZone, listCurrentControlPlanes } from '#runtime/cluster-state/topology/control-planes'
import {
  type ClusterHosts,
  destroyHost,
  listWorkers,
  sendCloudCommand,
} from '#runtime/cluster-state/topology/node-membership'
import { listNodePools } from '#runtime/cluster-state/topology/node-placement'
import {
  afterLastFault,
  defineFault,
  type FaultEffect,
  nameSchema,
  type RandomChoices,
  toPreviousValue,
  wholeNumberSchema,
} from '../definition.ts'
import { isRunning, listWorkerNames, requireName } from '../targets.ts'
import { planPowerLoss } from './hosts.ts'

const send =
  (command: CloudCommand) =>
  (cluster: ClusterHosts): void =>
    sendCloudCommand(cluster, command)
const controlInstance = (name: string, command: InstanceCommand['type']) =>
  send({ type: 'cloud.controlInstance', name, command })

const findCloudSkipReason = ({ options }: ClusterHosts): string | undefined =>
  options.cloud === undefined
    ? 'this fault needs a cloud; set the cloud option (--cloud) to aws, gcp or azure'
    : undefined

/** A cloud API that is not running could not apply the fault on time. */
const ifCloudIsUp = (cluster: ClusterHosts, effect: FaultEffect): readonly FaultEffect[] =>
  isRunning(cluster, CLOUD_API_ADDRESS) ? [effect] : []

/** A cluster's only control plane host is spared, like a managed control plane. */
function listZoneHosts(cluster: ClusterHosts, zone: string): readonly string[] {
  const { system, options } = cluster
  const controlPlanes = options.controlPlanes === 1 ? [] : listCurrentControlPlanes(system, options)
  return [
    ...controlPlanes.filter((host) => getControlPlaneZone(system, options, host) === zone),
    ...listWorkers(cluster).flatMap((worker) => (worker.zone === zone ? [worker.name] : [])),
  ]
}

const listAutoscaledPools = ({ options }: ClusterHosts): readonly string[] =>
  options.nodePools.flatMap(({ name, maxSize }) => (maxSize === undefined ? [] : [name]))

function requirePool({ options }: ClusterHosts, pool: string): void {
  const names = listNodePools(options).map(({ name }) => name)
  requireName('node pool', pool, names)
}

/** Only the autoscaler makes the calls that resize a pool, so a fault for any other pool would never act. */
function checkPoolCall(call: CloudCall, pool: string | undefined, cluster: ClusterHosts): void {
  if (pool !== undefined) requirePool(cluster, pool)
  if (listAutoscaledPools(cluster).some((name) => pool === undefined || name === pool)) return
  const subject = pool === undefined ? 'a node pool' : `pool ${pool}`
  throw new UsageError(
    `this fault would never act, because only the cluster autoscaler calls ${call}; give ${subject} a maxSize`,
  )
}

/** The cloud knows the Service `shop/service/web` by its key, `shop/web`. */
const toCloudName = (target: string): string => target.replace(/^([^/]+)\/service\//, '$1/')

interface CloudLaunch {
  readonly type: string
  readonly instance?: CloudInstance
}
const isFailingLaunch = ({ type, instance }: CloudLaunch, pool: string): boolean =>
  type === 'cloud.launchInstance' && instance?.pool === pool && instance.launchFailure !== undefined

/** Returns a test for the provider's answer to a call beyond the rate limit. */
function recognizeThrottling({ system }: ClusterHosts): NonNullable<FaultEffect['isShownBy']> {
  const throttlingError = readContext(system, CLOUD_CONTROL_ADDRESS)?.throttlingError
  return ({ event }) => event.type === 'cloud.error' && (event as CloudErrorResponse).error === throttlingError
}

const NODE = { node: nameSchema }
const INSTANCE_FAULT = {
  positional: ['node'],
  findSkipReason: findCloudSkipReason,
  getRequiredProcess: () => CLOUD_API_ADDRESS,
  check: ({ node }: { readonly node: string }, cluster: ClusterHosts) =>
    requireName('worker', node, listWorkerNames(cluster)),
}
/** The first worker is spared, so that one always remains. */
const INSTANCE_LOSS = {
  ...INSTANCE_FAULT,
  isInstant: true,
  isLasting: () => true,
  isDestructive: true,
  awaitsReactions: true,
  minRandomWorkers: 2,
  pickRandom: ({ pick, workers }: RandomChoices) => ({ node: pick('worker', workers.slice(1)) }),
} as const

export const CLOUD_FAULTS = {
  'zone-outage': defineFault(
    { zone: nameSchema },
    {
      summary:
        "Powers off the machines of a zone, and fails the cloud API calls for that zone. A cluster's only control plane stays on.",
      positional: ['zone'],
      describe: ({ zone }) => `outage of zone ${zone}`,
      check: ({ zone }, { options }) => requireName('zone', zone, listZones(options)),
      plan: ({ zone }, cluster) => [
        ...listZoneHosts(cluster, zone).map(planPowerLoss),
        {
          target: `zone ${zone}`,
          apply: send({ type: 'cloud.failZone', zone }),
          revert: afterLastFault(send({ type: 'cloud.restoreZone', zone })),
        },
      ],
      findRandomSkipReason: ({ options }) =>
        listZones(options).length < 2 ? 'the cluster must have at least two zones; set the zones option' : undefined,
      pickRandom: ({ cluster, pick }) => ({ zone: pick('zone', listZones(cluster.options)) }),
    },
  ),

  'stop-instance': defineFault(NODE, {
    ...INSTANCE_FAULT,
    summary:
      "Stops a worker's cloud instance, and the cloud reports it as stopped. When the fault ends, the node boots after the `launchTime` of its pool.",
    describe: ({ node }) => `stop the instance of ${node}`,
    plan: ({ node }, cluster) =>
      ifCloudIsUp(cluster, {
        target: `instance ${node}`,
        apply: controlInstance(node, 'instance.stop'),
        revert: afterLastFault(controlInstance(node, 'instance.start')),
      }),
    minRandomWorkers: 1,
    pickRandom: ({ pick, workers }) => ({ node: pick('worker', workers) }),
  }),

  'delete-instance': defineFault(NODE, {
    ...INSTANCE_LOSS,
    summary: "Deletes a worker's instance without warning.",
    describe: ({ node }) => `delete the instance of ${node}`,
    plan: ({ node }, cluster) =>
      ifCloudIsUp(cluster, {
        target: `instance ${node}`,
        apply: (context) => destroyHost(context, node),
      }),
  }),

  'interrupt-spot': defineFault(NODE, {
    ...INSTANCE_LOSS,
    summary: "Reclaims a worker's instance as a spot instance, after the provider's notice period.",
    describe: ({ node }) => `interrupt the spot instance of ${node}`,
    plan: ({ node }, cluster) =>
      ifCloudIsUp(cluster, {
        target: `instance ${node}`,
        apply: controlInstance(node, 'instance.interrupt'),
      }),
  }),

  'fail-launch': defineFault(
    { pool: nameSchema, error: v.optional(nameSchema) },
    {
      summary:
        'Keeps the new cloud instances of a node pool from ever joining the cluster. With `error`, the cloud reports that they have failed.',
      positional: ['pool'],
      describe: ({ pool, error }) => `fail launches in pool ${pool}${error === undefined ? '' : ` with "${error}"`}`,
      findSkipReason: findCloudSkipReason,
      getRequiredProcess: () => CLOUD_API_ADDRESS,
      check: ({ pool }, cluster) => requirePool(cluster, pool),
      plan: ({ pool, error }, cluster) =>
        ifCloudIsUp(cluster, {
          target: `launches ${pool}`,
          isShownBy: ({ event }) => isFailingLaunch(event as CloudLaunch, pool),
          apply: send({ type: 'cloud.failLaunches', pool, error }),
          revert: toPreviousValue(send({ type: 'cloud.restoreLaunches', pool })),
        }),
      // The autoscaler waits 15 minutes for a node and then avoids its pool, which outlasts a test's time to recover.
      isDestructive: true,
      findRandomSkipReason: (cluster) =>
        listAutoscaledPools(cluster).length === 0
          ? 'no node pool launches instances by itself; give one a maxSize'
          : undefined,
      pickRandom: ({ cluster, pick }) => ({
        pool: pick('pool', listAutoscaledPools(cluster)),
        ...pick('outcome', [{}, { error: 'out of capacity' }]),
      }),
    },
  ),

  'fail-cloud-api': defineFault(
    {
      call: v.optional(
        v.picklist(
          CLOUD_CALLS as readonly CloudCall[],
          ({ received }) => `there is no cloud call ${received}; choose from ${CLOUD_CALLS.join(', ')}`,
        ),
      ),
      target: v.optional(nameSchema),
      error: v.optional(nameSchema),
      retryAfter: v.optional(durationSchema),
      times: v.optional(wholeNumberSchema(1)),
    },
    {
      summary: 'Makes calls to the cloud API fail.',
      positional: ['call'],
      describe: ({ call = 'all cloud API', target }) => `fail ${call} calls${target ? ` for ${target}` : ''}`,
      findSkipReason: findCloudSkipReason,
      check({ call, target }, cluster) {
        const poolCall = CLOUD_POOL_CALLS.find((each) => each === call)
        if (poolCall !== undefined) checkPoolCall(poolCall, target, cluster)
      },
      isAnnounced: true,
      interceptor: {
        types: ['cloud.request'],
        matches: ({ call, target }, request: CloudRequest) =>
          (call ?? request.call) === request.call && (target === undefined || toCloudName(target) === request.target),
        onRequest({ error = 'service unavailable', retryAfter = 0 }, { client, number, perform }) {
          const retryAfterMs = toMilliseconds(retryAfter)
          const response: CloudErrorResponse = { type: 'cloud.error', error, ...(retryAfterMs && { retryAfterMs }) }
          perform([respond(client, number, response)])
          return false
        },
      },
      pickRandom: () => ({}),
    },
  ),

  'throttle-cloud-api': defineFault(
    { perSecond: v.optional(v.pipe(v.number(), v.finite(), v.minValue(0))) },
    {
      summary:
        'Rejects calls to the cloud API beyond `perSecond` calls per second. The default of 0 rejects all calls.',
      positional: ['perSecond'],
      describe: ({ perSecond = 0 }) => `throttle the cloud API to ${perSecond} calls per second`,
      findSkipReason: findCloudSkipReason,
      getRequiredProcess: () => CLOUD_API_ADDRESS,
      plan: ({ perSecond = 0 }, cluster) =>
        ifCloudIsUp(cluster, {
          target: 'cloud API rate',
          isShownBy: recognizeThrottling(cluster),
          apply: send({ type: 'cloud.throttleApi', perSecond }),
          revert: toPreviousValue(send({ type: 'cloud.restoreApi' })),
        }),
      pickRandom: ({ pick }) => ({ perSecond: pick('rate', [0, 0.1, 1]) }),
    },
  ),
}
