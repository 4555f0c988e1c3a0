/** Faults of a host's power, clock, disk and memory. */

import * as v from 'valibot'
import {
  type Duration,
  type DurationText,
  formatElapsedTime,
  isDuration,
  toMilliseconds,
} from '#actor-model/options/duration'
import { HOST_FIELDS } from '#actor-model/options/faults'
import { durationSchema, gracePeriodSchema } from '#actor-model/options/parse'
import { expecting } from '#actor-model/options/schema'
import { UsageError } from '#actor-model/options/usage-error'
import { parseQuantityValue } from '#api/meta/quantity'
import { sizeSchema } from '#api/meta/quantity-schema'
import type { cloudInstanceMachine } from '#machines/cloud/provider/instance'
import { getInstanceAddress } from '#machines/cloud/provider/messages'
import { hostActor } from '#protocol/host'
import { kubeletActor } from '#protocol/kubelet'
import {
  DEFAULT_SHUTDOWN_GRACE_PERIODS,
  type HostUsageChanged,
  type MemoryAndDiskUsage,
  type NodeShutdownRequest,
} from '#protocol/node-pressure'
import { isInState } from '#protocol/states'
import { readContext } from '#runtime/cluster-state/queries/actor-context'
import type { ClusterHosts } from '#runtime/cluster-state/topology/node-membership'
import { reportMissingHandover, reportUnsimulatedWriters } from '../assumptions.ts'
import {
  afterLastFault,
  defineFault,
  type FaultEffect,
  operate,
  orInPods,
  type RandomChoices,
  tellActor,
  toPreviousValue,
} from '../definition.ts'
import { listUnitProcesses, requireHost, requireName } from '../targets.ts'
import { defineConsumptionInPods } from './pods.ts'

const checkHost = ({ host }: { readonly host: string }, cluster: ClusterHosts): void => requireHost(cluster, host)

/** The cloud boots the host of an instance that is stopped or pending, and that of a failed launch never boots. */
function powerOn({ system }: ClusterHosts, host: string): void {
  const instanceState = system.peek(getInstanceAddress(host))?.value
  const isInstanceDown =
    isInState<typeof cloudInstanceMachine>(instanceState, 'stopped') ||
    isInState<typeof cloudInstanceMachine>(instanceState, 'pending')
  const hasLaunchFailed = readContext(system, getInstanceAddress(host))?.instance.launchFailure !== undefined
  if (!isInstanceDown && !hasLaunchFailed) system.operate({ op: 'powerOn', host })
}

export const planPowerLoss = (host: string): FaultEffect => ({
  target: `power ${host}`,
  apply: operate({ op: 'powerOff', host }),
  revert: afterLastFault((cluster) => powerOn(cluster, host)),
  keptBy: { address: hostActor.at(host), restore: operate({ op: 'powerOff', host }) },
})

interface GracePeriods {
  readonly gracePeriod?: DurationText | undefined
  readonly criticalPodsGracePeriod?: DurationText | undefined
}
function getGracePeriods({ gracePeriod, criticalPodsGracePeriod }: GracePeriods) {
  const totalMs = toMilliseconds(gracePeriod ?? DEFAULT_SHUTDOWN_GRACE_PERIODS.totalMs)
  return { totalMs, criticalPodsMs: toMilliseconds(criticalPodsGracePeriod ?? Math.floor(totalMs / 3)) }
}

export type Offset = Duration | `-${Exclude<Duration, number>}`
const offsetSchema = v.custom<Offset>(
  (value) => (typeof value === 'string' ? isDuration(value.replace(/^-/, '')) : Number.isFinite(value)),
  expecting('a duration such as 90s or -2m'),
)
export const toOffsetMs = (offset: Offset): number =>
  typeof offset === 'string' && offset.startsWith('-') ? -toMilliseconds(offset.slice(1)) : toMilliseconds(offset)

const setUsage =
  (host: string, usage: HostUsageChanged['usage']) =>
  (cluster: ClusterHosts): void => {
    const event: HostUsageChanged = { type: 'usage.hostChanged', usage }
    tellActor(cluster, hostActor.at(host), event)
  }

/** Fails the host's disk syncs and the writes of its containers, and tells its kubelet if it has one. */
function planFullDisk(host: string): FaultEffect {
  const setDiskFull = (isDiskFull: boolean) => (cluster: ClusterHosts) => {
    cluster.system.operate({ op: isDiskFull ? 'fillDisk' : 'freeDisk', host })
    if (isDiskFull) reportUnsimulatedWriters(cluster, host)
    if (hasKubelet(cluster, host)) setUsage(host, { isDiskFull })(cluster)
  }
  const apply = setDiskFull(true)
  const keptBy = { address: hostActor.at(host), restore: apply }
  return { target: `disk space ${host}`, apply, revert: afterLastFault(setDiskFull(false)), keptBy }
}

const hasKubelet = (cluster: ClusterHosts, host: string): boolean =>
  listUnitProcesses(cluster, host).includes(kubeletActor.at(host))

function definePressure(
  resource: 'memory' | 'disk',
  field: keyof MemoryAndDiskUsage,
  summary: string,
  getRandomBytes: (random: RandomChoices, node: string) => number,
) {
  return defineFault(
    { ...HOST_FIELDS, quantity: sizeSchema },
    {
      summary,
      positional: ['host', 'quantity'],
      isAnnounced: true,
      describe: ({ host, quantity }) => `consume ${quantity} of ${resource} on ${host}`,
      check({ host }, cluster) {
        const nodes = cluster.system.hosts.filter((name) => hasKubelet(cluster, name))
        requireName('node with a kubelet', host, nodes)
      },
      plan({ host, quantity }) {
        const apply = setUsage(host, { [field]: parseQuantityValue(quantity) })
        const keptBy = { address: hostActor.at(host), restore: apply }
        return [
          { target: `${resource} ${host}`, apply, revert: toPreviousValue(setUsage(host, { [field]: 0 })), keptBy },
        ]
      },
      minRandomWorkers: 1,
      pickRandom(random) {
        const host = random.pick('worker', random.workers)
        const mebibytes = Math.floor(getRandomBytes(random, host) / 2 ** 20)
        return mebibytes > 0 ? { host, quantity: `${mebibytes}Mi` } : undefined
      },
    },
  )
}

export const HOST_FAULTS = {
  power: defineFault(HOST_FIELDS, {
    summary: 'Powers a host off. Its processes end, and unsynced disk writes can be lost.',
    positional: ['host'],
    describe: ({ host }) => `power off ${host}`,
    check: checkHost,
    plan: ({ host }) => [planPowerLoss(host)],
    pickRandom: ({ host }) => ({ host }),
  }),

  shutdown: defineFault(
    {
      ...HOST_FIELDS,
      gracePeriod: v.optional(gracePeriodSchema),
      criticalPodsGracePeriod: v.optional(gracePeriodSchema),
    },
    {
      summary: 'Shuts a host down gracefully: its kubelet terminates the pods first.',
      positional: ['host', 'gracePeriod'],
      isAnnounced: true,
      describe: ({ host }) => `shut down ${host}`,
      check(fault, cluster) {
        checkHost(fault, cluster)
        const { totalMs, criticalPodsMs } = getGracePeriods(fault)
        if (totalMs === 0 || criticalPodsMs > totalMs)
          throw new UsageError('shutdown: gracePeriod must be positive, and criticalPodsGracePeriod must not exceed it')
      },
      plan(fault) {
        const { host } = fault
        const event: NodeShutdownRequest = { type: 'node.shutdown', periods: getGracePeriods(fault) }
        const revert: FaultEffect['revert'] = (context, remaining) => {
          // A shutdown that is still in progress would otherwise leave the host off for good.
          if (remaining.length > 0) return
          if (context.system.isUp(host)) context.system.operate({ op: 'powerOff', host })
          powerOn(context, host)
        }
        const apply: FaultEffect['apply'] = (context) => {
          reportMissingHandover(context, host)
          tellActor(context, hostActor.at(host), event)
        }
        return [{ ...planPowerLoss(host), apply, revert }]
      },
      minRandomWorkers: 1,
      pickRandom: ({ pick, workers }) => ({ host: pick('worker', workers) }),
    },
  ),

  skew: defineFault(
    { ...HOST_FIELDS, offset: offsetSchema },
    {
      summary: "Offsets a host's wall clock, forwards or backwards. Timers are not affected.",
      positional: ['host', 'offset'],
      describe: ({ host, offset }) => `skew the clock of ${host} by ${formatElapsedTime(toOffsetMs(offset))}`,
      check: checkHost,
      plan: ({ host, offset }) => [
        {
          target: `clock ${host}`,
          apply: operate({ op: 'skew', host, ms: toOffsetMs(offset) }),
          revert: toPreviousValue(operate({ op: 'skew', host, ms: 0 })),
        },
      ],
      pickRandom: ({ host, pick }) => ({ host, offset: pick('offset', [-30_000, -2_000, 2_000, 30_000]) }),
    },
  ),

  'slow-disk': defineFault(
    { ...HOST_FIELDS, latency: durationSchema },
    {
      summary: 'Sets how long each disk sync (fsync) on a host takes.',
      positional: ['host', 'latency'],
      describe: ({ host, latency }) =>
        `slow the disk of ${host} to ${formatElapsedTime(toMilliseconds(latency))} per sync`,
      check: checkHost,
      plan: ({ host, latency }, { system }) => [
        {
          target: `disk speed ${host}`,
          apply: operate({ op: 'slowDisk', host, ms: toMilliseconds(latency) }),
          revert: toPreviousValue(operate({ op: 'slowDisk', host, ms: system.options.diskMs })),
        },
      ],
      pickRandom: ({ host, pick }) => ({ host, latency: pick('latency', [50, 300, 1_000]) }),
    },
  ),

  'fill-disk': defineFault(HOST_FIELDS, {
    summary:
      "Fills a host's disk. A process such as etcd crashes on its next disk sync, the writes of containers fail with ENOSPC, and a kubelet evicts its pods.",
    positional: ['host'],
    describe: ({ host }) => `fill the disk of ${host}`,
    check: checkHost,
    plan: ({ host }) => [planFullDisk(host)],
    pickRandom: ({ host }) => ({ host }),
  }),

  'consume-memory': orInPods(
    definePressure(
      'memory',
      'memoryBytes',
      "Uses up a node's memory outside its pods. The kubelet evicts pods when less than 100Mi is free, and pods are OOM-killed if none is left.",
      ({ getCapacity }, node) => getCapacity(node, 'memory') - 50 * 2 ** 20,
    ),
    defineConsumptionInPods(
      'memory',
      'With `pods`, a container uses the memory instead, and is OOM-killed if it exceeds its limit.',
    ),
  ),

  'consume-disk': orInPods(
    definePressure(
      'disk',
      'diskBytes',
      "Uses up a node's disk space outside its pods. The kubelet evicts pods when less than 15% is free.",
      ({ getCapacity }, node) => getCapacity(node, 'ephemeral-storage') * 0.92,
    ),
    defineConsumptionInPods(
      'disk',
      'With `pods`, a container uses the space instead, and its pod is evicted if it exceeds its limit.',
    ),
  ),
}
