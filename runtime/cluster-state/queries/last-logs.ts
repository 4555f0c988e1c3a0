/** Reads the end of a container's log from its node. Unlike `kubectl logs`, this does not affect the run. */
import { parseTime } from '#base/time/time'
import { listLastLines } from '#machines/container/node-process/observation'
import type { ContainerdContext } from '#machines/node/container-runtime/containerd/context'
import { getRuntimeAddress } from '#protocol/container-runtimes'
import { type ApiObject, objectKey, type Pod } from '#protocol/objects'
import { readContext } from './actor-context.ts'
import type { ReadableCluster } from './object-reader.ts'
import { findProgramCrash, toContainerAddress } from './programs.ts'
import { getContainerStatuses, getController } from './workloads.ts'

/** Returns a line for each container of a Pod, or of a Job's newest pod, that has output and has not succeeded. */
export function describeLastLogs(source: ReadableCluster, object: ApiObject): string[] {
  const { uid, namespace } = object.metadata
  const pod = (source.reader.list('pods', namespace) as Pod[])
    .filter((each) => each.metadata.uid === uid || getController(each)?.uid === uid)
    .sort((a, b) => parseTime(a.metadata.creationTimestamp ?? '') - parseTime(b.metadata.creationTimestamp ?? ''))
    .at(-1)
  if (pod === undefined) return []
  return getContainerStatuses(pod).flatMap(({ name, containerID, state }) => {
    if (containerID === undefined || state?.terminated?.exitCode === 0) return []
    const lines = readLastLines(source, pod, containerID)
    if (lines.length === 0) return []
    return [`Container ${name} of Pod ${objectKey(pod)} last logged: ${lines.join(' | ')}`]
  })
}

function readLastLines({ system, options }: ReadableCluster, pod: Pod, containerId: string): string[] {
  const address = toContainerAddress(pod, containerId)
  // The diagnosis of a program's crash already has these lines.
  if (findProgramCrash(system, address) !== undefined) return []
  const runtime = system.peek(getRuntimeAddress(pod.spec.nodeName ?? '', options.runtime))
  const record = (runtime?.context as ContainerdContext | undefined)?.containers.get(
    containerId.replace(/^.*:\/\//, ''),
  )
  return listLastLines(record?.exit?.log ?? readContext(system, address)?.log ?? [])
}
