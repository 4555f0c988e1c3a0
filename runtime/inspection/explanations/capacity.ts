/** Describes what leaves the pods of an object short of CPU. None of it shows in the status of a pod or workload. */

import type { ApiObject, Pod } from '#protocol/objects'
import { listBlockedAutoscalers } from '#runtime/cluster-state/diagnosis/autoscalers'
import { toContainerAddress } from '#runtime/cluster-state/queries/programs'
import { getContainerStatuses } from '#runtime/cluster-state/queries/workloads'
import { isServedBy } from './pods.ts'
import type { TraceSnapshot } from './trace-snapshot.ts'

/** Describes the first container of an object whose latest request was slowed. */
export function describeSlowdown(snapshot: TraceSnapshot, object: ApiObject): string | undefined {
  const pods = snapshot.list('pods', object.metadata.namespace).filter((pod) => isServedBy(snapshot, object, pod))
  for (const pod of pods) {
    for (const { name, containerID } of getContainerStatuses(pod)) {
      const slowdown = containerID && snapshot.findSlowdown(toContainerAddress(pod, containerID))
      if (slowdown)
        return `container ${name} of ${snapshot.getName(pod)} was slowed in its latest request by ${slowdown}`
    }
  }
  return undefined
}

/** Describes the object if it is a blocked autoscaler, and otherwise the blocked autoscalers of its pods. */
export function describeBlockedAutoscalers(snapshot: TraceSnapshot, object: ApiObject): string[] {
  const isOwnPod = (pod: Pod): boolean => isServedBy(snapshot, object, pod)
  return listBlockedAutoscalers(snapshot)
    .filter(({ autoscaler, pods }) => autoscaler.metadata.uid === object.metadata.uid || pods.some(isOwnPod))
    .map(({ message }) => message)
}
