/** Relates the pods of a trace to their workloads. */
import { groupBy } from '#base/collections/group-by'
import { hasTrueCondition, isReady } from '#cluster-core/queries/views'
import { countReplicas, getController, WORKLOAD_RESOURCES } from '#cluster-core/queries/workloads'
import { REVISION_ANNOTATION } from '#control-plane/kube-controller-manager/controllers/deployment/revision'
import type { ApiObject, CronJob, DaemonSet, Deployment, Pod } from '#protocol/objects'
import { findKeyOfObjectId } from '../explanations/object-reference.ts'
import { parseRevision } from '../objects.ts'
import type { ClusterTrace } from '../trace.ts'
import type { ApplicationNode } from './types.ts'

const RESOURCES = [...WORKLOAD_RESOURCES, 'cronjobs.batch']

export interface KeyedObject<T = ApiObject> {
  readonly key: string
  readonly object: T
}

export const readObjects = <T = ApiObject>(trace: ClusterTrace, resource: string, step: number): KeyedObject<T>[] =>
  trace.listObjects(resource, step).map((revision) => ({ key: revision.key, object: parseRevision(revision) as T }))

/** Returns the key of the outermost workload that controls an object, or else `key`. The object may be gone by `step`. */
export function findWorkloadKey(trace: ClusterTrace, key: string, step: number): string {
  // A set ends the loop if objects own each other.
  const chain = new Set([key])
  for (const current of chain) {
    const revision = trace.objects.get(current)?.findLast((each) => each.step <= step && each.json !== undefined)
    const object = revision && parseRevision(revision)
    const owner = object && getController(object)
    const ownerKey = owner && findKeyOfObjectId(trace, `${owner.kind}/${object.metadata.namespace}/${owner.name}`)
    if (ownerKey && RESOURCES.some((resource) => ownerKey.startsWith(`${resource}/`))) chain.add(ownerKey)
  }
  return [...chain].at(-1) as string
}

export function listTopLevelWorkloads(trace: ClusterTrace, step: number): KeyedObject[] {
  const objects = RESOURCES.flatMap((resource) => readObjects(trace, resource, step))
  return objects.filter(({ key }) => findWorkloadKey(trace, key, step) === key)
}

type WorkloadStatus = Pick<ApplicationNode, 'status' | 'health'>

function describeCount(ready: number, desired: number): WorkloadStatus {
  const status = `${ready}/${desired} ready`
  if (desired === 0) return { status }
  return { status, health: ready < desired ? 'unready' : 'ready' }
}

/** Describes a workload by its own status, as `kubectl get` does. */
export function describeWorkloadStatus(object: ApiObject): WorkloadStatus {
  switch (object.kind) {
    case 'CronJob':
      return { status: `${(object as CronJob).status?.active?.length ?? 0} active` }
    case 'Job':
      if (hasTrueCondition(object, 'Failed')) return { status: 'Failed', health: 'failed' }
      if (hasTrueCondition(object, 'Complete')) return { status: 'Complete', health: 'ready' }
      return { status: 'not complete', health: 'unready' }
    case 'Pod': {
      const phase = (object as Pod).status?.phase
      if (phase === 'Failed') return { status: phase, health: 'failed' }
      if (phase === 'Succeeded') return { status: phase, health: 'ready' }
      return describeCount(Number(isReady(object)), 1)
    }
    case 'DaemonSet':
      return describeCount((object as DaemonSet).status?.numberReady ?? 0, countReplicas(object).desired)
    default:
      return describeCount((object as Deployment).status?.readyReplicas ?? 0, countReplicas(object).desired)
  }
}

export type PodVersion = 'old' | 'new'

/** Reads the number of a ControllerRevision or of a Deployment's ReplicaSet. */
const getRevisionNumber = (object: ApiObject): number =>
  Number(Reflect.get(object, 'revision') ?? object.metadata.annotations?.[REVISION_ANNOTATION] ?? 0)

function isPodOfRevision(pod: ApiObject, { kind, metadata }: ApiObject): boolean {
  const owner = getController(pod)
  if (kind === 'ReplicaSet') return owner?.name === metadata.name
  // A StatefulSet labels its pods with the name of the revision, and a DaemonSet only with the hash in that name.
  const hash = pod.metadata.labels?.['controller-revision-hash']
  return metadata.name === hash || metadata.name === `${owner?.name}-${hash}`
}

/** Returns the version of each pod by its key, for the workloads that still have a pod of an earlier revision. */
export function findPodVersions(trace: ClusterTrace, step: number): Map<string, PodVersion> {
  const getWorkload = ({ key }: KeyedObject): string => findWorkloadKey(trace, key, step)
  const revisions = ['replicasets.apps', 'controllerrevisions.apps']
    .flatMap((resource) => readObjects(trace, resource, step))
    .sort((a, b) => getRevisionNumber(a.object) - getRevisionNumber(b.object))
  const latestRevisions = new Map(revisions.map((revision) => [getWorkload(revision), revision.object]))
  const versions = new Map<string, PodVersion>()
  for (const pods of groupBy(readObjects(trace, 'pods', step), getWorkload)) {
    const latest = latestRevisions.get(getWorkload(pods[0]))
    if (latest === undefined || pods.every(({ object }) => isPodOfRevision(object, latest))) continue
    for (const { key, object } of pods) versions.set(key, isPodOfRevision(object, latest) ? 'new' : 'old')
  }
  return versions
}
