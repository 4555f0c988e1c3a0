/** The inspector's lanes of workloads, each of which unfolds into those of its pods. */
import { groupBy } from '#runtime/base/collections'
import type { TimelineLane, TimelineSegment } from '#runtime/diagrams/timeline/types'
import { describeWorkloadStatus, findWorkloadKey } from '../application/workloads.ts'
import { parseRevision } from '../trace/objects.ts'
import type { ClusterTrace } from '../trace/trace.ts'
import { listPodLanes, toSegments } from './object-lanes.ts'
import { joinLives } from './timeline-diagram.ts'

export interface WorkloadLane extends TimelineLane {
  /** Empty for a pod without a workload, whose own lane this is. */
  readonly pods: readonly TimelineLane[]
  readonly isAddon: boolean
}

const TONES = { ready: 'healthy', unready: 'starting', failed: 'failed' } as const

function listStatusSegments(trace: ClusterTrace, key: string): TimelineSegment[] {
  let wasReady = false
  const states = (trace.objects.get(key) ?? []).map((revision) => {
    const object = parseRevision(revision)
    if (object === undefined) return [revision.step, undefined] as const
    const { status, health } = describeWorkloadStatus(object)
    const isOutage = wasReady && health === 'unready' && status.startsWith('0/')
    wasReady ||= health === 'ready'
    const tone = health === undefined ? 'waiting' : TONES[health]
    return [revision.step, { label: status, tone: isOutage ? 'failed' : tone }] as const
  })
  return toSegments(trace, states)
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
    return {
      label: name,
      detail: namespace === 'default' ? kind : `${kind} in ${namespace}`,
      object: key,
      segments: listStatusSegments(trace, key),
      pods: groupBy(lives, ({ object }) => object).map(joinLives),
      isAddon,
    }
  })
}
