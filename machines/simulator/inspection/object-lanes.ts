/** The states of pods and nodes over time, as lanes of a timeline diagram. */

import { summarizePod } from '#api/printers/pod-row'
import { getObjectCondition, isReady } from '#cluster-core/queries/views'
import type { Node, Pod } from '#protocol/objects'
import type { TimelineLane, TimelineSegment } from '#runtime/diagrams/timeline/types'
import { isAddon } from './addons.ts'
import { listControllers } from './application/workloads.ts'
import { listLives, parseRevision } from './objects.ts'
import { describeCompletion } from './pod-completion.ts'
import { type ClusterTrace, findAtStep } from './trace.ts'

type LaneState = Pick<TimelineSegment, 'label' | 'tone'>

/** The life of one pod. A StatefulSet gives its successor the same `object`. */
export interface PodLane extends TimelineLane {
  readonly namespace: string
  /** The top-level controller, such as `Deployment shop/web`, or `Pods in shop`. */
  readonly workload: string
  readonly isAddon: boolean
  readonly images: string
}

const NORMAL_WAITING_REASONS = [undefined, 'ContainerCreating', 'PodInitializing']

/** Lists every pod of a trace in the order of its first appearance. */
export function listPodLanes(trace: ClusterTrace): PodLane[] {
  return listLives(trace, 'pods')
    .sort((a, b) => a.revisions[0].step - b.revisions[0].step)
    .map(({ key, revisions, lastObject, lastStep }) => {
      const pod = lastObject as Pod
      const { name, namespace = '' } = pod.metadata
      const owner = listControllers(trace, key, lastStep).at(-1)
      let wasReady = false
      const states = revisions.map((revision) => {
        const version = parseRevision(revision) as Pod | undefined
        wasReady ||= isReady(version)
        return [revision.step, version && addRestarts(describePod(version, wasReady), version)] as const
      })
      return {
        label: name,
        detail: pod.spec.nodeName,
        object: key,
        segments: toSegments(trace, states),
        namespace,
        workload: owner === undefined ? `Pods in ${namespace}` : `${owner.kind} ${namespace}/${owner.name}`,
        isAddon: isAddon(pod),
        images: pod.spec.containers.map(({ image = '' }) => image.split('/').at(-1)).join(', '),
      }
    })
}

/** Lists the nodes, and any other host that lost power. */
export function listNodeLanes(trace: ClusterTrace): TimelineLane[] {
  const powerByHost = new Map<string, { readonly step: number; readonly isUp: boolean }[]>()
  for (const { step, hosts } of trace.topologies)
    for (const { name, isUp } of hosts) {
      const changes = powerByHost.get(name) ?? []
      if (changes.at(-1)?.isUp !== isUp) powerByHost.set(name, [...changes, { step, isUp }])
    }
  const nodeNames = listLives(trace, 'nodes').map(({ lastObject }) => lastObject.metadata.name)
  const lostPower = [...powerByHost].filter(([, changes]) => changes.slice(1).some(({ isUp }) => !isUp))
  return [
    ...new Set([...lostPower.map(([name]) => name).filter((name) => !nodeNames.includes(name)), ...nodeNames]),
  ].map((name) => {
    const object = `nodes//${name}`
    const revisions = trace.objects.get(object)
    const power = powerByHost.get(name) ?? []
    const steps = [...(revisions ?? []), ...power].map(({ step }) => step).sort((a, b) => a - b)
    const describeAt = (step: number): LaneState | undefined => {
      const isUp = findAtStep(power, step)?.isUp ?? true
      if (revisions === undefined) return isUp ? { label: 'Up', tone: 'healthy' } : { label: 'Off', tone: 'failed' }
      const revision = findAtStep(revisions, step)
      const node = revision && (parseRevision(revision) as Node | undefined)
      return node && describeNode(node, isUp)
    }
    const segments = toSegments(
      trace,
      steps.map((step) => [step, describeAt(step)]),
    )
    return { label: name, object: revisions && object, segments }
  })
}

/**
 * A state that lasts to the end of the trace ends at infinity.
 *
 * @param states The state from each step onwards; undefined while the object does not exist.
 */
function toSegments(
  trace: ClusterTrace,
  states: readonly (readonly [step: number, state: LaneState | undefined])[],
): TimelineSegment[] {
  const changes = states.filter(([, state], i) => {
    const previous = states[i - 1]?.[1]
    return state?.label !== previous?.label || state?.tone !== previous?.tone
  })
  return changes.flatMap(([step, state], i) => {
    const endStep = changes[i + 1]?.[0]
    const endMs = endStep === undefined ? Infinity : trace.getTimeMs(endStep)
    return state === undefined ? [] : { ...state, step, startMs: trace.getTimeMs(step), endMs }
  })
}

/** The label is the STATUS of `kubectl get pods`, except that it tells readiness and partial completion apart. */
function describePod(pod: Pod, wasReady: boolean): LaneState {
  const { metadata, spec, status } = pod
  const { phase, initContainerStatuses = [], containerStatuses = [] } = status ?? {}
  const { reason: label } = summarizePod(pod)
  if (metadata.deletionTimestamp !== undefined) return { label: 'Terminating', tone: 'ending' }
  const completion = describeCompletion(pod)
  if (completion !== undefined) return { label: completion, tone: 'completed' }
  if (getObjectCondition(pod, 'PodScheduled')?.reason === 'Unschedulable')
    return { label: 'Unschedulable', tone: 'failed' }
  if (spec.nodeName === undefined) return { label, tone: 'waiting' }
  if (isReady(pod)) return { label: 'Ready', tone: 'healthy' }
  const isFailing = [...initContainerStatuses, ...containerStatuses].some(
    ({ state }) => !NORMAL_WAITING_REASONS.includes(state?.waiting?.reason) || Boolean(state?.terminated?.exitCode),
  )
  const tone = isFailing || wasReady || phase === 'Failed' ? 'failed' : 'starting'
  return { label: label === 'Running' ? 'Not ready' : label, tone }
}

/** A container can restart without a change of STATUS, as it does after a failed liveness probe. */
function addRestarts(state: LaneState, pod: Pod): LaneState {
  const { restarts } = summarizePod(pod)
  if (restarts === 0) return state
  return {
    // The count comes first because a narrow segment truncates its label.
    label: `${restarts} ${restarts === 1 ? 'restart' : 'restarts'}, ${state.label}`,
    tone: state.tone === 'starting' ? 'failed' : state.tone,
  }
}

function describeNode(node: Node, isUp: boolean): LaneState {
  if (!isReady(node)) return { label: isUp ? 'NotReady' : 'Off, NotReady', tone: 'failed' }
  if (!isUp) return { label: 'Off, still Ready', tone: 'starting' }
  const pressure = node.status?.conditions?.find(({ type, status }) => type !== 'Ready' && status === 'True')
  if (pressure !== undefined) return { label: pressure.type, tone: 'starting' }
  return node.spec?.unschedulable ? { label: 'Cordoned', tone: 'ending' } : { label: 'Ready', tone: 'healthy' }
}
