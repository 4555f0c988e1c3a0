/** The inspector's lanes of workloads, each of which unfolds into those of its pods. */

import { groupBy } from '#actor-model/base/collections'
import type { ApiObject, Pod } from '#protocol/objects'
import type { TimelineLane, TimelineSegment } from '#runtime/diagrams/timeline/types'
import type { WorkloadWarning } from '../application/types.ts'
import { countPodWarnings, findPodWarning, findRolloutWarning } from '../application/warnings.ts'
import { describeWorkloadStatus, findWorkloadKey } from '../application/workloads.ts'
import { parseRevision } from '../trace/objects.ts'
import type { ClusterTrace } from '../trace/trace.ts'
import { type LaneState, listPodLanes, toSegments } from './object-lanes.ts'
import { hasFailed, joinLives } from './timeline-diagram.ts'

export interface WorkloadLane extends TimelineLane {
  /** Empty for a pod without a workload, whose own lane this is. */
  readonly pods: readonly TimelineLane[]
  readonly isAddon: boolean
}

const TONES = { ready: 'healthy', unready: 'starting', failed: 'failed' } as const

/** The old pods keep the count full while a rollout stalls, so an unfinished rollout has the warnings of the Map. */
function describeWorkload(workload: ApiObject, podWarnings: Iterable<WorkloadWarning>, wasReady: boolean): LaneState {
  const { status, health } = describeWorkloadStatus(workload)
  const rollout = findRolloutWarning(workload)
  const warnings = rollout === undefined ? [] : [rollout, ...countPodWarnings([...podWarnings])]
  const label = [status, ...warnings.map(({ text }) => text)].join(', ')
  const isOutage = wasReady && health === 'unready' && status.startsWith('0/')
  if (isOutage || warnings.some((warning) => warning.health === 'failed')) return { label, tone: 'failed' }
  if (rollout !== undefined) return { label, tone: 'starting' }
  return { label, tone: health === undefined ? 'waiting' : TONES[health] }
}

function listStatusSegments(trace: ClusterTrace, key: string, pods: readonly TimelineLane[]): TimelineSegment[] {
  const revisions = [key, ...pods.filter(hasFailed).flatMap(({ object }) => object ?? [])]
    .flatMap((each) => trace.objects.get(each) ?? [])
    .sort((a, b) => a.step - b.step)
  const podWarnings = new Map<string, WorkloadWarning>()
  const states = new Map<number, LaneState | undefined>()
  let workload: ApiObject | undefined
  let wasReady = false
  for (const revision of revisions) {
    const object = parseRevision(revision)
    if (revision.key === key) {
      workload = object
      wasReady ||= object !== undefined && describeWorkloadStatus(object).health === 'ready'
    } else {
      const warning = object && findPodWarning(object as Pod)
      if (warning === undefined) podWarnings.delete(revision.key)
      else podWarnings.set(revision.key, warning)
    }
    states.set(revision.step, workload && describeWorkload(workload, podWarnings.values(), wasReady))
  }
  return toSegments(trace, [...states])
}

export function listWorkloadLanes(trace: ClusterTrace): WorkloadLane[] {
  const findKey = ({ object = '', segments }: TimelineLane) =>
    findWorkloadKey(trace, object, segments.at(-1)?.step ?? 0)
  return groupBy(listPodLanes(trace), findKey).map((lives) => {
    const [first] = lives
    const { isAddon, namespace } = first
    const key = findKey(first)
    if (key === first.object) return { ...joinLives(lives), pods: [], isAddon }
    const [resource = '', , name = ''] = key.split('/')
    const kind = trace.resources.get(resource)?.kind ?? resource
    const pods = groupBy(lives, ({ object }) => object).map(joinLives)
    return {
      label: name,
      detail: namespace === 'default' ? kind : `${kind} in ${namespace}`,
      object: key,
      segments: listStatusSegments(trace, key, pods),
      pods,
      isAddon,
    }
  })
}
