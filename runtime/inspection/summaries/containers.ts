/** Finds the pod of a container's actor, whose address has only the container's ID. */
import type { Pod } from '#protocol/objects'
import { memoizeByTrace } from '../trace/memoize.ts'
import { listLives, parseRevision } from '../trace/objects.ts'
import type { ClusterTrace } from '../trace/trace.ts'

interface PodContainer {
  readonly podKey: string
  /** The name of the container in the spec of the pod. */
  readonly name: string
}

const getId = (text = ''): string => text.slice(text.lastIndexOf('/') + 1)

/** A status tells of the containers that precede the trace, and a recorded start of those that no status reports. */
const indexContainers = memoizeByTrace((trace) => {
  const containers = new Map<string, PodContainer>()
  for (const { key, revisions } of listLives(trace, 'pods')) {
    const { status } = (parseRevision(revisions[0]) ?? {}) as Partial<Pod>
    for (const { name, containerID } of [
      ...(status?.initContainerStatuses ?? []),
      ...(status?.containerStatuses ?? []),
    ])
      if (containerID !== undefined) containers.set(getId(containerID), { podKey: key, name })
  }
  for (const { type, step, key, container } of trace.actions) {
    const actor = trace.actors[trace.steps[step]?.actor ?? -1]
    if (type === 'start' && actor && container) containers.set(getId(actor.address), { podKey: key, name: container })
  }
  return containers
})

/** @param address The address of a container, or of an actor that runs in one and is named after it. */
export const findPodContainer = (trace: ClusterTrace, address: string): PodContainer | undefined =>
  trace.isCluster ? indexContainers(trace).get(getId(address)) : undefined
