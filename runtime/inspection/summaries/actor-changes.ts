/**
 * Finds the latest change that an actor has made, by itself or through the actors that it has started. For example, the
 * scheduler binds a pod through a binding cycle. The inspector lights the pass of that change, and asks why it happened.
 */

import type { Autoscaler } from '#api/printers/autoscaler-row'
import { STATUS_CONFIG_MAP } from '#protocol/cluster-autoscaler'
import { listChanges } from '../changes/changes.ts'
import type { Change } from '../changes/types.ts'
import { memoizeByTrace } from '../trace/memoize.ts'
import { parseRevision } from '../trace/objects.ts'
import { type ClusterTrace, findLastAtMost, type TracedActor } from '../trace/trace.ts'

export interface ActorChange {
  readonly change: Change
  /** The actor that made the change, which may have been restarted since. */
  readonly actor: number
  /** The step by which the actor had set the change in motion. */
  readonly step: number
}

/** A pod worker also writes the pod's status, but only to report what an earlier pass has done. */
const POD_WORK_TOPICS: ReadonlySet<Change['topic']> = new Set(['pull', 'start', 'kill'])

/** The cluster autoscaler writes this object after every scan. */
const AUTOSCALER_STATUS_KEY = `configmaps/${STATUS_CONFIG_MAP.namespace}/${STATUS_CONFIG_MAP.name}`

const JOB_OUTCOMES: ReadonlySet<string | undefined> = new Set(['Complete', 'Failed'])

const isWork = ({ kind, key, isBackground }: Change): boolean =>
  (kind === 'write' || kind === 'action') && !isBackground && key !== AUTOSCALER_STATUS_KEY

/**
 * Whether a write only reports how far an earlier change has come, as a ReplicaSet's "2/3 ready" does after its
 * controller has created a pod, and an autoscaler's metrics do after it has scaled its target. A setback and an outcome,
 * such as a Job's `Complete`, are changes of their own.
 */
function reportsProgressOf(trace: ClusterTrace, write: Change, earlier: Change): boolean {
  const { topic, condition, isFailure, revision } = write
  if (revision === undefined || (topic !== 'status' && topic !== 'readiness')) return false
  if (write.key.startsWith('horizontalpodautoscalers.')) return earlier.topic === 'spec' && isRoutineReading(write)
  if (earlier.ownerUid === undefined || earlier.ownerUid !== parseRevision(revision)?.metadata.uid) return false
  // A Deployment is unavailable until its new pods are ready, which is no setback.
  const isProgress = condition?.type === 'Available' || (!isFailure && !JOB_OUTCOMES.has(condition?.type))
  return isProgress && findRootCause(trace, write) === findRootCause(trace, earlier)
}

/** Whether an autoscaler's status has no setback, apart from a limit that the scaling in the same pass has reached. */
function isRoutineReading({ isFailure, revision }: Change): boolean {
  const { status } = (revision && (parseRevision(revision) as Autoscaler | undefined)) ?? {}
  return !isFailure || (status?.conditions ?? []).some(({ reason }) => reason === 'SucceededRescale')
}

/** Returns the first change in the chain of causes, which is usually a command or a fault. */
export function findRootCause(trace: ClusterTrace, change: Change): Change {
  const changes = listChanges(trace)
  let root = change
  for (let cause = changes[root.cause]; cause !== undefined; cause = changes[root.cause]) root = cause
  return root
}

/** Returns the key of the pod that a pod worker looks after, or undefined for any other actor. */
export function findPodOfWorker({ machine, address }: TracedActor): string | undefined {
  const [namespace, name] = address.split('/').slice(2)
  return machine === 'pod-worker' ? `pods/${namespace}/${name}` : undefined
}

/** Lists the changes of each actor by its address, which outlasts a restart. They are ordered by the steps at which they were decided. */
const indexChanges = memoizeByTrace((trace) => {
  const { actors, steps } = trace
  const index = new Map<string, ActorChange[]>()
  const add = (actor: number, change: Change, step: number) => {
    const address = actors[actor]?.address ?? ''
    const earlier = index.get(address) ?? []
    const previous = earlier.at(-1)?.change
    if (previous !== undefined && reportsProgressOf(trace, change, previous)) return
    earlier.push({ change, actor, step })
    index.set(address, earlier)
  }
  const podWorkers = new Map<string, number[]>()
  for (const [id, actor] of actors.entries()) {
    const key = findPodOfWorker(actor)
    if (key !== undefined) podWorkers.getOrInsert(key, []).push(id)
  }

  const changes = trace.isCluster ? listChanges(trace).filter(isWork) : []
  for (const change of changes.sort((a, b) => a.decisionStep - b.decisionStep)) {
    const { key, topic, decisionStep } = change
    // The runtime starts a container, so the worker that has asked for it is found by its pod.
    const worker = podWorkers.get(key)?.findLast((id) => (actors[id]?.firstStep ?? 0) <= decisionStep)
    if (worker !== undefined && POD_WORK_TOPICS.has(topic)) add(worker, change, decisionStep)
    const handler = topic === 'pull' ? findImagePull(trace, change) : findHandler(trace, change)
    if (handler >= 0) add(handler, change, change.step)

    let id = steps[decisionStep]?.actor ?? -1
    let step = decisionStep
    for (let actor = actors[id]; actor !== undefined && actor.machine !== 'pod-worker'; actor = actors[id]) {
      add(id, change, step)
      // The part of the parent was to start this actor.
      step = steps[actor.firstStep]?.cause ?? -1
      id = actor.parent
      if (id < 0 || steps[step]?.actor !== id) break
    }
  }
  return index
})

/** Returns the actor of the API server that has stored a write or rejected a request, or else -1. */
function findHandler(trace: ClusterTrace, { revision, topic, step }: Change): number {
  if (revision === undefined && topic !== 'rejection') return -1
  for (const cause of trace.walkCauses(revision?.cause ?? step)) {
    const actor = trace.steps[cause]?.actor ?? -1
    if (trace.actors[actor]?.machine === 'api-request') return actor
  }
  return -1
}

/** Returns the actor of the runtime whose pull a pod worker has learnt the result of, or else -1. */
function findImagePull(trace: ClusterTrace, { step }: Change): number {
  for (const cause of trace.walkCauses(step)) {
    const actor = trace.steps[cause]?.actor ?? -1
    const { machine } = trace.actors[actor] ?? {}
    if (machine === 'image-pull') return actor
    // The worker's request came before any pull that was made for it.
    if (machine === 'pod-worker' && cause !== step) break
  }
  return -1
}

/** Returns the latest change of an actor that had been decided by `step`. Heartbeats and Events do not count. */
export function findLatestActorChange(trace: ClusterTrace, actor: number, step: number): ActorChange | undefined {
  const changes = indexChanges(trace).get(trace.actors[actor]?.address ?? '') ?? []
  return changes[findLastAtMost(changes, step, ({ change }) => change.decisionStep)]
}
