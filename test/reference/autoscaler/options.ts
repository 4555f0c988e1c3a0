/** Translates the inputs of an autoscaler recording to the options of a cluster. */

import { toMilliseconds } from '#actor-model/contract'
import { parseQuantityValue } from '#api/meta/quantity'
import type { CloudProvider } from '#protocol/cloud'
import type { AutoscalerSettings } from '#protocol/cluster-autoscaler'
import type { NodePool } from '#runtime/cluster-state/options/node-options'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'
import type { AutoscalerRecording, RecordedPool } from './recording.ts'

/** The simulated kubelet keeps this much back from allocatable, and the scripted one kept nothing. */
const RESERVED_MEMORY_BYTES = 100 * 2 ** 20
/** Replaces the image of init containers, which must exit, whereas no other container of a recording does. */
export const INIT_IMAGE = 'init'

export const getScanIntervalMs = ({ flags }: AutoscalerRecording): number =>
  toMilliseconds(flags['scan-interval'] ?? '10s')

/** The cluster refuses a flag for which it has no setting. */
function toSettings(flags: AutoscalerRecording['flags']): AutoscalerSettings {
  const entries = Object.entries(flags).map(([flag, value]) => {
    if (flag === 'max-graceful-termination-sec') return ['maxGracefulTermination', `${value}s`]
    const key = flag.replace('distruption', 'disruption').replace(/-(.)/g, (_, letter: string) => letter.toUpperCase())
    return [key, key.endsWith('Threshold') ? Number(value) : value]
  })
  return Object.fromEntries(entries)
}

/** A cluster cannot start with a pool outside its limits, so the replay resizes such a pool after the boot. */
export const getValidSize = ({
  size,
  minSize = 0,
  maxSize = size,
}: Pick<RecordedPool, 'size' | 'minSize' | 'maxSize'>) => Math.min(Math.max(size, minSize), maxSize)

function toNodePool({ labels, labelsUnknownToCloud, capacity, ...pool }: RecordedPool, launchMs: number): NodePool {
  const memory = String(parseQuantityValue(capacity['memory'] ?? '0') + RESERVED_MEMORY_BYTES)
  return {
    ...pool,
    size: getValidSize(pool),
    capacity: { ...capacity, memory },
    labels: Object.fromEntries(Object.entries(labels).filter(([key]) => !labelsUnknownToCloud.includes(key))),
    launchTime: launchMs,
  }
}

const createProvider = (zones: readonly string[]): CloudProvider => ({
  name: 'scripted',
  zones,
  defaultInstanceType: 'scripted',
  instanceMetadata: ({ name, zone, privateIP }) => ({
    providerID: `fake://${name}`,
    zone,
    addresses: [{ type: 'InternalIP', address: privateIP }],
  }),
})

export function toClusterOptions(recording: AutoscalerRecording): ClusterOptions {
  const { pools, flags, launchSeconds, podStartSeconds } = recording
  const zones = [...new Set(pools.flatMap((pool) => pool.zones))].sort()
  return {
    kubernetesVersion: '1.34',
    cloud: createProvider(zones),
    zones: zones.length,
    nodePools: pools.map((pool) => toNodePool(pool, launchSeconds * 1_000)),
    autoscalerSettings: toSettings(flags),
    bootTime: 0,
    // A simulated Node registers with taints, which cost waiting pods an attempt that the recorded ones did not make.
    schedulerConfiguration: {
      apiVersion: 'kubescheduler.config.k8s.io/v1',
      kind: 'KubeSchedulerConfiguration',
      podMaxBackoffSeconds: 1,
    },
    localVolumes: false,
    images: [
      { image: INIT_IMAGE, preloaded: true, exitAfter: 0 },
      { image: '*', preloaded: true, exitAfter: 'never', startAfter: podStartSeconds * 1_000, termAfter: '500ms' },
    ],
  }
}
