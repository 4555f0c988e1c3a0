/** Tells old pods from new ones. The Map, timelines and sequence diagrams all use this rule. */
import { isPodActive } from '#client/controller/pod-utils'
import { countReplicas, getController } from '#cluster-core/queries/workloads'
import { REVISION_ANNOTATION } from '#control-plane/kube-controller-manager/controllers/deployment/revision'
import type { ApiObject, Pod } from '#protocol/objects'
import type { PodVersion } from '#runtime/diagrams/timeline/types'
import { findWorkloadKey } from './application/workloads.ts'
import { listLives, type ObjectLife, parseRevision } from './objects.ts'
import { type ClusterTrace, findAtStep } from './trace.ts'

/** One pod. A StatefulSet gives its successor the same key. A step that the trace does not reach is infinite. */
interface PodLife {
  readonly workload: Workload
  /** The name of the ReplicaSet or ControllerRevision that has the pod's template. */
  readonly revisionName: string | undefined
  readonly createdStep: number
  /** The step from which the pod is terminating, finished or gone, so that its controller no longer counts it. */
  readonly inactiveStep: number
  readonly removedStep: number
}

interface Workload {
  readonly key: string
  /** The workload's ReplicaSets or ControllerRevisions. */
  readonly revisions: ObjectLife[]
  readonly pods: PodLife[]
}

/** A pod is outdated if it is not of its workload's current revision, and replaced if it was lost in another way. */
type OldReason = 'outdated' | 'replaced'

/**
 * The versions of the pods of Deployments, ReplicaSets, StatefulSets and DaemonSets.
 *
 * A pod is old if it is outdated or replaced. Beside an outdated pod, all other pods of the workload are new. Beside a
 * replaced pod, only those that were created after its loss are. Scaling makes no pod old or new.
 */
export class PodVersions {
  private readonly trace: ClusterTrace
  private readonly fromStep: number
  private readonly toStep: number
  private readonly podsByKey = new Map<string, PodLife[]>()
  private readonly finalReasons = new Map<PodLife, OldReason | undefined>()
  private readonly latestResults = new Map<Workload, { step: number; versions: Map<PodLife, PodVersion> }>()

  /** The steps are the range of the picture. An old pod that is gone before the range makes no other pod new. */
  constructor(trace: ClusterTrace, fromStep: number, toStep = fromStep) {
    this.trace = trace
    this.fromStep = fromStep
    this.toStep = toStep
    const workloads = new Map<string, Workload>()
    for (const life of ['replicasets.apps', 'controllerrevisions.apps'].flatMap((name) => listLives(trace, name))) {
      const key = findWorkloadKey(trace, life.key, life.lastStep)
      const workload = workloads.get(key) ?? { key, revisions: [], pods: [] }
      workload.revisions.push(life)
      workloads.set(key, workload)
    }
    for (const life of listLives(trace, 'pods')) {
      const workload = workloads.get(findWorkloadKey(trace, life.key, life.lastStep))
      if (workload === undefined) continue
      const pod = toPodLife(life, workload)
      workload.pods.push(pod)
      this.podsByKey.set(life.key, [...(this.podsByKey.get(life.key) ?? []), pod])
    }
  }

  /** Returns the version of a pod at `step`. A pod that has none yet is old if it becomes old within the range. */
  find(key: string | undefined, step: number): PodVersion | undefined {
    const version = this.findAsOf(key, step, step)
    if (version === undefined && this.findAtEnd(key, step) === 'old') return 'old'
    return version
  }

  /** Returns the version, at the end of the range, of the pod that has `key` at `step`. */
  findAtEnd(key: string | undefined, step: number): PodVersion | undefined {
    return this.findAsOf(key, step, this.toStep)
  }

  private findAsOf(key: string | undefined, step: number, asOfStep: number): PodVersion | undefined {
    const pod = this.podsByKey.get(key ?? '')?.findLast(({ createdStep }) => createdStep <= step)
    if (pod === undefined) return undefined
    let result = this.latestResults.get(pod.workload)
    if (result?.step !== asOfStep) {
      result = { step: asOfStep, versions: this.computeVersions(pod.workload, asOfStep) }
      this.latestResults.set(pod.workload, result)
    }
    return result.versions.get(pod)
  }

  private computeVersions(workload: Workload, step: number): Map<PodLife, PodVersion> {
    const pods = workload.pods.filter(
      ({ createdStep, removedStep }) => createdStep <= step && removedStep >= this.fromStep,
    )
    const currentRevision = findCurrentRevision(workload, step)
    const versions = new Map<PodLife, PodVersion>()
    let newAfterStep = Infinity
    for (const pod of pods) {
      let reason: OldReason | undefined
      if (isOutdated(pod, currentRevision)) reason = 'outdated'
      else if (pod.inactiveStep <= step) reason = this.findFinalReason(pod)
      if (reason === undefined) continue
      versions.set(pod, 'old')
      newAfterStep = Math.min(newAfterStep, reason === 'outdated' ? -Infinity : pod.inactiveStep)
    }
    for (const pod of pods) if (!versions.has(pod) && pod.createdStep >= newAfterStep) versions.set(pod, 'new')
    return versions
  }

  /** A pod that was old when it became inactive stays old, even if a rollback makes its revision current again. */
  private findFinalReason(pod: PodLife): OldReason | undefined {
    if (this.finalReasons.has(pod)) return this.finalReasons.get(pod)
    let reason: OldReason | undefined
    if (isOutdated(pod, findCurrentRevision(pod.workload, pod.inactiveStep))) reason = 'outdated'
    else if (isReplaced(this.trace, pod)) reason = 'replaced'
    this.finalReasons.set(pod, reason)
    return reason
  }
}

function toPodLife({ revisions, lastObject }: ObjectLife, workload: Workload): PodLife {
  const inactive = revisions.find((revision) => {
    const pod = parseRevision(revision) as Pod | undefined
    return pod === undefined || !isPodActive(pod)
  })
  return {
    workload,
    revisionName: getRevisionName(lastObject),
    createdStep: revisions[0].step,
    inactiveStep: inactive?.step ?? Infinity,
    removedStep: revisions.find(({ json }) => json === undefined)?.step ?? Infinity,
  }
}

function getRevisionName(pod: ApiObject): string | undefined {
  const owner = getController(pod)
  if (owner?.kind === 'ReplicaSet') return owner.name
  // A StatefulSet labels its pods with the name of the revision, and a DaemonSet only with the hash in that name.
  const hash = pod.metadata.labels?.['controller-revision-hash']
  return owner?.kind === 'DaemonSet' ? `${owner.name}-${hash}` : hash
}

/** Reads the number of a ControllerRevision or of a Deployment's ReplicaSet. A rollback raises it. */
const getRevisionNumber = (object: ApiObject): number =>
  Number(Reflect.get(object, 'revision') ?? object.metadata.annotations?.[REVISION_ANNOTATION] ?? 0)

/** Returns the name of the revision with the highest number. */
function findCurrentRevision({ revisions }: Workload, step: number): string | undefined {
  const objects = revisions.flatMap((life) => {
    const revision = findAtStep(life.revisions, step)
    return (revision && parseRevision(revision)) ?? []
  })
  return objects.sort((a, b) => getRevisionNumber(a) - getRevisionNumber(b)).at(-1)?.metadata.name
}

const isOutdated = ({ revisionName }: PodLife, currentRevision: string | undefined): boolean =>
  currentRevision !== undefined && revisionName !== currentRevision

/** Returns whether the loss of a pod left its workload with too few, and the workload then created another. */
function isReplaced(trace: ClusterTrace, { workload, inactiveStep: step }: PodLife): boolean {
  const revision = findAtStep(trace.objects.get(workload.key) ?? [], step)
  const object = revision && parseRevision(revision)
  if (object === undefined) return false
  const remaining = workload.pods.filter(({ createdStep, inactiveStep }) => createdStep <= step && step < inactiveStep)
  const hasSuccessor = workload.pods.some(({ createdStep }) => createdStep >= step)
  return hasSuccessor && remaining.length < countReplicas(object).desired
}
