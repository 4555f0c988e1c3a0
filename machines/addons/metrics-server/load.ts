/**
 * Simulated external load on a workload, set by the `orrery.dev/load` annotation in the syntax of `kubectl set
 * resources`: `cpu=2,memory=1Gi`. The load is divided evenly among the ready pods, and replaces their idle usage of the
 * resources that it names.
 */

import { SortedMap } from '#actor-model/base/sorted-map'
import { isStatusConditionTrue } from '#api/meta/conditions'
import { parseMilliValue, parseQuantityValue } from '#api/meta/quantity'
import { matchesLabelSelector } from '#api/selectors/selector'
import { getObjectsInNamespace } from '#client/namespace-objects'
import type { InformerCache, InformerCaches } from '#protocol/cache'
import { WORKLOAD_LOAD_ANNOTATION } from '#protocol/metrics'
import { type ApiObject, type core, type Deployment, type meta, objectKey, type Pod } from '#protocol/objects'
import type { ResourceUsage } from './usage.ts'

/** The workload resources that support the load annotation. They are those that an autoscaler can scale. */
export const RESOURCES_WITH_LOAD_ANNOTATION = [
  'deployments.apps',
  'statefulsets.apps',
  'replicasets.apps',
  'replicationcontrollers',
] as const

type Workload = Deployment | (ApiObject & { readonly spec: core.ReplicationControllerSpec })

/**
 * Whether a Deployment has created the ReplicaSet. Its pods have the load of that Deployment, so a load on such a
 * ReplicaSet does not count.
 */
export const isCreatedByDeployment = ({ kind, metadata }: ApiObject): boolean =>
  kind === 'ReplicaSet' && metadata.annotations?.['deployment.kubernetes.io/revision'] !== undefined

/** A resource that the annotation does not name is absent. */
export type Load = Partial<ResourceUsage>

function parseLoadAnnotation(annotation: string): Load {
  const quantities = new Map(
    annotation.split(',').map((part) => part.trim().split('=') as [string, string | undefined]),
  )
  return {
    ...(quantities.has('cpu') && { cpuMillis: parseMilliValue(quantities.get('cpu')) }),
    ...(quantities.has('memory') && { memoryBytes: parseQuantityValue(quantities.get('memory')) }),
  }
}

/** Returns each pod's share of the load, by pod key. */
export function computeLoadPerPod(view: InformerCaches): SortedMap<Load> {
  let shares = SortedMap.of<Load>()
  for (const resource of RESOURCES_WITH_LOAD_ANNOTATION)
    for (const workload of (view[resource] as InformerCache<Workload> | undefined)?.objects.values() ?? []) {
      const annotation = workload.metadata.annotations?.[WORKLOAD_LOAD_ANNOTATION]
      if (annotation === undefined || isCreatedByDeployment(workload)) continue
      const pods = listReadyPods(workload, view)
      const share = mapLoad(parseLoadAnnotation(annotation), (total) => Math.floor(total / pods.length))
      for (const pod of pods) shares = shares.update(objectKey(pod), (other = {}) => addLoads(other, share))
    }
  return shares
}

export const mapLoad = (load: Load, map: (amount: number, resource: keyof Load) => number): Load =>
  Object.fromEntries(Object.entries(load).map(([resource, amount]) => [resource, map(amount, resource as keyof Load)]))

const addLoads = (a: Load, b: Load): Load => ({
  ...a,
  ...mapLoad(b, (amount, resource) => amount + (a[resource] ?? 0)),
})

function listReadyPods({ kind, metadata, spec }: Workload, view: InformerCaches): readonly Pod[] {
  // The selector of a ReplicationController is a plain set of labels.
  const selector = (
    kind === 'ReplicationController' ? { matchLabels: spec.selector } : spec.selector
  ) as meta.LabelSelector
  return (getObjectsInNamespace(view.pods, metadata.namespace)?.values() ?? []).filter(
    (pod) =>
      pod.metadata.deletionTimestamp === undefined &&
      isStatusConditionTrue(pod.status, 'Ready') &&
      matchesLabelSelector(selector, pod.metadata.labels),
  )
}
