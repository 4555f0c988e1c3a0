/** The states of pods and nodes over time, as lanes of a timeline diagram. */

import { groupBy } from '#actor-model/base/collections'
import type { Node, Pod } from '#protocol/objects'
import { isAddon } from '#runtime/cluster-state/queries/addons'
import { describePodState } from '#runtime/cluster-state/queries/pod-state'
import { isReady } from '#runtime/cluster-state/queries/views'
import type { TimelineLane, TimelineSegment } from '#runtime/diagrams/timeline/types'
import { findPodVersion } from '../application/pod-versions.ts'
import { findWorkloadKey, listControllers } from '../application/workloads.ts'
import { listLives, type ObjectLife, parseRevision } from '../trace/objects.ts'
import { type ClusterTrace, findAtStep } from '../trace/trace.ts'

export type LaneState = Pick<TimelineSegment, 'label' | 'tone' | 'version'>

/** The life of one pod. A StatefulSet gives its successor the same `object`. */
export interface PodLane extends TimelineLane {
  readonly namespace: string
  /** The top-level controller, such as `Deployment shop/web`, or `Pods in shop`. */
  readonly workload: string
  readonly isAddon: boolean
}

/** Lists every pod of a trace in the order of its first appearance. */
export function listPodLanes(trace: ClusterTrace): PodLane[] {
  const lives = listLives(trace, 'pods').sort((a, b) => a.revisions[0].step - b.revisions[0].step)
  const workloads = groupBy(lives, ({ key, lastStep }) => findWorkloadKey(trace, key, lastStep))
  const keysWithImages = new Set(
    workloads
      .filter(hasSeveralImages)
      .flat()
      .map(({ key }) => key),
  )
  return lives.map(({ key, revisions, lastObject, lastStep }) => {
    const pod = lastObject as Pod
    const { name, namespace = '' } = pod.metadata
    const owner = listControllers(trace, key, lastStep).at(-1)
    const states = revisions.map((revision) => {
      const stored = parseRevision(revision) as Pod | undefined
      const version = findPodVersion(trace, key, revision.step)
      return [revision.step, stored && { ...describePod(stored, keysWithImages.has(key)), version }] as const
    })
    return {
      label: name,
      detail: pod.spec.nodeName,
      object: key,
      segments: toSegments(trace, states),
      namespace,
      workload: owner === undefined ? `Pods in ${namespace}` : `${owner.kind} ${namespace}/${owner.name}`,
      isAddon: isAddon(pod),
    }
  })
}

interface PowerChange {
  readonly step: number
  readonly power: 'on' | 'off' | 'absent'
}

function collectPowerChanges({ topologies }: ClusterTrace): Map<string, PowerChange[]> {
  const changesByHost = new Map<string, PowerChange[]>()
  for (const { step, hosts } of topologies)
    for (const { name, isUp, hasLeft } of hosts) {
      const changes = changesByHost.get(name) ?? []
      const awaitsFirstBoot = !isUp && step > 0 && changes.length === 0
      if (awaitsFirstBoot) continue
      let power: PowerChange['power'] = isUp ? 'on' : 'off'
      if (hasLeft) power = 'absent'
      if (changes.at(-1)?.power !== power) changesByHost.set(name, [...changes, { step, power }])
    }
  return changesByHost
}

/** A Node outlives its host until a controller deletes it. That it turns NotReady meanwhile is no failure. */
const REMOVED_HOST: LaneState = { label: 'Host removed', tone: 'ending' }

/** Lists the nodes, and any other host that lost power. */
export function listNodeLanes(trace: ClusterTrace): TimelineLane[] {
  const powerByHost = collectPowerChanges(trace)
  const nodeNames = listLives(trace, 'nodes').map(({ lastObject }) => lastObject.metadata.name)
  const lostPower = [...powerByHost].filter(([, changes]) => changes.slice(1).some(({ power }) => power === 'off'))
  return [
    ...new Set([...lostPower.map(([name]) => name).filter((name) => !nodeNames.includes(name)), ...nodeNames]),
  ].map((name) => {
    const object = `nodes//${name}`
    const revisions = trace.objects.get(object)
    const power = powerByHost.get(name) ?? []
    const steps = [...(revisions ?? []), ...power].map(({ step }) => step).sort((a, b) => a - b)
    const describeAt = (step: number): LaneState | undefined => {
      const current = findAtStep(power, step)?.power
      const revision = findAtStep(revisions ?? [], step)
      const node = revision && (parseRevision(revision) as Node | undefined)
      if (current === 'absent') return node && REMOVED_HOST
      const isUp = current !== 'off'
      if (revisions === undefined) return isUp ? { label: 'Up', tone: 'healthy' } : { label: 'Off', tone: 'failed' }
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
export function toSegments(
  trace: ClusterTrace,
  states: readonly (readonly [step: number, state: LaneState | undefined])[],
): TimelineSegment[] {
  const changes = states.filter(([, state], i) => {
    const previous = states[i - 1]?.[1]
    return state?.label !== previous?.label || state?.tone !== previous?.tone || state?.version !== previous?.version
  })
  return changes.flatMap(([step, state], i) => {
    const endStep = changes[i + 1]?.[0]
    const endMs = endStep === undefined ? Infinity : trace.getTimeMs(endStep)
    return state === undefined ? [] : { ...state, step, startMs: trace.getTimeMs(step), endMs }
  })
}

const formatImages = ({ spec }: Pod): string =>
  spec.containers.map(({ image = '' }) => image.split('/').at(-1)).join(', ')

const hasSeveralImages = (lives: readonly ObjectLife[]): boolean =>
  new Set(lives.map(({ lastObject }) => formatImages(lastObject as Pod))).size > 1

function describePod(pod: Pod, namesImages: boolean): LaneState {
  const { label, severity, restarts } = describePodState(pod)
  const parts = [label]
  // A container can restart without a change of STATUS, as it does after a failed liveness probe.
  if (restarts > 0) parts.push(`${restarts} ${restarts === 1 ? 'restart' : 'restarts'}`)
  if (namesImages && severity === 'healthy') parts.push(formatImages(pod))
  return { label: parts.join(', '), tone: severity }
}

function describeNode(node: Node, isUp: boolean): LaneState {
  if (!isReady(node)) return { label: isUp ? 'NotReady' : 'Off, NotReady', tone: 'failed' }
  if (!isUp) return { label: 'Off, still Ready', tone: 'starting' }
  const pressure = node.status?.conditions?.find(({ type, status }) => type !== 'Ready' && status === 'True')
  if (pressure !== undefined) return { label: pressure.type, tone: 'starting' }
  return node.spec?.unschedulable ? { label: 'Cordoned', tone: 'ending' } : { label: 'Ready', tone: 'healthy' }
}
