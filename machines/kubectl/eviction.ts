/** The decisions and requests of `kubectl drain` (kubectl/pkg/drain). */

import { groupBy } from '#actor-model/base/collections'
import { parseTime } from '#base/time/time'
import { getControllerOf } from '#client/controller/owner-references'
import { describeEviction } from '#client/requests'
import type { DrainFlow, KubectlFailure } from '#protocol/kubectl'
import type { Pod } from '#protocol/objects'
import { MIRROR_POD_ANNOTATION } from '#protocol/static-pods'
import { toCommandFailure } from './output.ts'
import type { Request } from './session.ts'

/** The pods that need a flag, unless they have finished (filters.go). The first obstacle without its flag counts. */
const OBSTACLES = [
  {
    flag: 'ignoreDaemonsets',
    matches: (pod: Pod) => getControllerOf(pod)?.kind === 'DaemonSet',
    error: 'cannot delete DaemonSet-managed Pods (use --ignore-daemonsets to ignore)',
    warning: 'ignoring DaemonSet-managed Pods',
  },
  {
    flag: 'deleteEmptydirData',
    matches: ({ spec }: Pod) => spec.volumes?.some(({ emptyDir }) => emptyDir !== undefined) === true,
    error: 'cannot delete Pods with local storage (use --delete-emptydir-data to override)',
    warning: undefined,
  },
  {
    flag: 'force',
    matches: (pod: Pod) => getControllerOf(pod) === undefined,
    error: 'cannot delete Pods that declare no controller (use --force to override)',
    warning: 'deleting Pods that declare no controller',
  },
] as const
const [DAEMON_SET_OBSTACLE] = OBSTACLES

function listObstacles(pod: Pod): readonly (typeof OBSTACLES)[number][] {
  if (pod.status?.phase === 'Succeeded' || pod.status?.phase === 'Failed') return []
  return DAEMON_SET_OBSTACLE.matches(pod) ? [DAEMON_SET_OBSTACLE] : OBSTACLES.filter(({ matches }) => matches(pod))
}

export interface EvictionPlan {
  readonly pods: readonly Pod[]
  /** A line for stderr, or `''`. */
  readonly warning: string
  /** Set if a pod needs a flag that was not given. Then nothing is evicted. */
  readonly refusal?: KubectlFailure
}

/** Decides what a drain does with the pods of its node. */
export function planEvictions(flow: DrainFlow, nodePods: readonly Pod[], now: number): EvictionPlan {
  const pods = nodePods.filter(
    (pod) => !isSkipped(flow, pod, now) && !pod.metadata.annotations?.[MIRROR_POD_ANNOTATION],
  )
  const errors = listByMessage(pods, (pod) => listObstacles(pod).find(({ flag }) => !flow[flag])?.error)
  if (errors.length > 0)
    return {
      pods: [],
      warning: '',
      refusal: toCommandFailure(`unable to drain node "${flow.node}": ${errors.join('\n')}`),
    }
  const warnings = listByMessage(pods, (pod) => listObstacles(pod).at(-1)?.warning)
  return {
    pods: pods.filter((pod) => !listObstacles(pod).includes(DAEMON_SET_OBSTACLE)),
    warning: warnings.length === 0 ? '' : `Warning: ${warnings.join('; ')}\n`,
  }
}

function listByMessage(pods: readonly Pod[], getMessage: (pod: Pod) => string | undefined): string[] {
  const groups = groupBy(pods.filter(getMessage), getMessage)
  return groups.map((group) => `${getMessage(group[0])}: ${group.map(getNamespacedPodName).join(', ')}`)
}

/** Whether a pod has been due to be gone for longer than `--skip-wait-for-delete-timeout`. */
const isSkipped = ({ skipWaitAfterMs = Infinity }: DrainFlow, { metadata }: Pod, now: number): boolean =>
  metadata.deletionTimestamp !== undefined && now - parseTime(metadata.deletionTimestamp) > skipWaitAfterMs

/** Returns the evicted pods that are still awaited. A replacement of the same name has another UID. */
export function filterRemainingPods(
  flow: DrainFlow,
  evicted: readonly Pod[],
  nodePods: readonly Pod[],
  now: number,
): readonly Pod[] {
  const uids = new Set(nodePods.filter((pod) => !isSkipped(flow, pod, now)).map(({ metadata }) => metadata.uid))
  return evicted.filter(({ metadata }) => uids.has(metadata.uid))
}

export const buildPodListRequest = ({ node, podSelector }: DrainFlow): Request => ({
  verb: 'list',
  resource: 'pods',
  options: { fieldSelector: `spec.nodeName=${node}`, ...(podSelector && { labelSelector: podSelector }) },
})

/** With `--disable-eviction` the pod is deleted, which no PodDisruptionBudget prevents. */
export function buildEvictionRequest({ gracePeriodSeconds, disableEviction }: DrainFlow, pod: Pod): Request {
  const { name, namespace = 'default' } = pod.metadata
  const options = gracePeriodSeconds === undefined ? undefined : { gracePeriodSeconds }
  if (disableEviction) return { verb: 'delete', resource: 'pods', name, namespace, ...(options && { options }) }
  return describeEviction(pod, options)
}

export const getNamespacedPodName = ({ metadata }: Pod): string => `${metadata.namespace}/${metadata.name}`
