/** Compares the stored status of a pod with the one that its kubelet would write, if the API were up. */

import { summarizePod } from '#api/printers/pod-row'
import { mergePodStatus } from '#machines/node/kubelet/status/merge'
import { isPodPhaseTerminal } from '#machines/node/kubelet/status/phase'
import { statusManagerActor } from '#protocol/kubelet'
import { objectKey, type Pod } from '#protocol/objects'
import { getMirroredUid } from '#protocol/static-pods'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import { readContext } from '#runtime/cluster-state/queries/actor-context'
import { countRestarts } from '#runtime/cluster-state/queries/pod-view'
import { isReady } from '#runtime/cluster-state/queries/views'
import type { FieldValues } from './actual-status.ts'

type Difference = [path: string, values: FieldValues]

/**
 * Lists the wrong fields of the pod's view, such as `restarts`, and of its status, such as
 * `containerStatuses.0.restartCount`. A check that reads only the `image` beside that count has read nothing wrong.
 */
export function compareWithKubelet(system: ActorSystem, pod: Pod): Difference[] {
  const { spec, metadata, status: stored = {} } = pod
  if (spec.nodeName === undefined || isPodPhaseTerminal(stored.phase)) return []
  const manager = readContext<'status-manager'>(system, statusManagerActor.at(spec.nodeName))
  const latest = manager?.latest.get(objectKey(pod))
  if (latest === undefined || latest.pod.metadata.uid !== (getMirroredUid(pod) ?? metadata.uid)) return []
  const merged = mergePodStatus(stored, latest.status, latest.couldHaveRunningContainers)
  // A false condition is kept, because the control plane rightly overrules the kubelet of a node that is cut off.
  const conditions = stored.conditions?.map((condition) => {
    if (condition.status !== 'True') return condition
    return merged.conditions?.find(({ type }) => type === condition.type) ?? condition
  })
  const actual = { ...pod, status: { ...merged, conditions } } as Pod
  return listDifferences(selectFields(pod), selectFields(actual), [])
}

function selectFields(pod: Pod): object {
  const { phase, conditions, containerStatuses, initContainerStatuses } = pod.status ?? {}
  const view = { statusText: summarizePod(pod).reason, ready: isReady(pod), restarts: countRestarts(pod) }
  return { ...view, phase, conditions, containerStatuses, initContainerStatuses }
}

const hasFields = (value: unknown): value is object => typeof value === 'object' && value !== null

function listDifferences(stored: unknown, actual: unknown, path: readonly string[]): Difference[] {
  if (stored === actual) return []
  if (!hasFields(stored) || !hasFields(actual)) return [[path.join('.'), { stored, actual }]]
  // The name of a resource, such as `nvidia.com/gpu`, would not fit into a path.
  const keys = Object.keys({ ...stored, ...actual }).filter((key) => !key.includes('.'))
  return keys.flatMap((key) => listDifferences(Reflect.get(stored, key), Reflect.get(actual, key), [...path, key]))
}
