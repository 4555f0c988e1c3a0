/** Reconstructs component flags and unrelated pods of the recorded cluster from the notes of a trace. */

import type { ApiObject } from '#protocol/objects'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'
import { RECORDED_RELEASE } from '../recorded-release.ts'
import { POD_METRICS_RESOURCE } from './pod-metrics.ts'
import type { ControllerTrace } from './trace.ts'

const GC_THRESHOLD_FLAG = /--terminated-pod-gc-threshold=(\d+)/
const UNRELATED_POD_NOTE = /a failed pod of another namespace was counted at the second tick/

/** Returns the numbers of the kwok nodes that existed beside the scenario's own. */
export const inferKwokNodes = ({ title = '', notes = [] }: ControllerTrace): readonly number[] =>
  [title, ...notes].some((text) => /no other nodes/.test(text)) ? [] : [1, 2, 3, 4]

export function inferClusterOptions(trace: ControllerTrace): ClusterOptions {
  const { notes = [], steps, kubernetesVersion = RECORDED_RELEASE.kubernetesVersion, featureGates = {} } = trace
  const threshold = notes.map((note) => GC_THRESHOLD_FLAG.exec(note)?.[1]).find((value) => value !== undefined)
  return {
    kubernetesVersion,
    featureGates,
    ...(threshold === undefined ? {} : { terminatedPodThreshold: Number(threshold) }),
    ...(steps.some(({ op }) => op === 'podMetrics') ? { resources: [POD_METRICS_RESOURCE] } : {}),
  }
}

/**
 * Returns an unrelated pod that fails between the first two pod GC ticks, and its creation time in seconds, if the
 * notes mention one.
 */
export function planUnrelatedFailingPod({
  notes = [],
  requests,
}: ControllerTrace): { readonly t: number; readonly pod: ApiObject } | undefined {
  const tick = requests.find(([, component]) => component === 'pod-garbage-collector')?.[0]
  if (tick === undefined || !notes.some((note) => UNRELATED_POD_NOTE.test(note))) return undefined
  return { t: tick + 1, pod: UNRELATED_FAILING_POD }
}
const UNRELATED_FAILING_POD = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'unrelated', namespace: 'default', annotations: { 'orrery/kubelet': 'exit=0.1:1' } },
  spec: { restartPolicy: 'Never', containers: [{ name: 'c', image: 'img:1' }] },
} as unknown as ApiObject
