/** Relates the pods of a trace to their workloads. */

import type { ApiObject, CronJob, DaemonSet, Deployment, Pod } from '#protocol/objects'
import { describePodState } from '#runtime/cluster-state/queries/pod-state'
import { hasTrueCondition } from '#runtime/cluster-state/queries/views'
import { countReplicas, getController, WORKLOAD_RESOURCES } from '#runtime/cluster-state/queries/workloads'
import { memoizeByTraceItem } from '../trace/memoize.ts'
import { findKeyOfObjectId } from '../trace/object-reference.ts'
import { parseRevision } from '../trace/objects.ts'
import type { ClusterTrace, ObjectRevision } from '../trace/trace.ts'
import type { ApplicationNode } from './types.ts'

const RESOURCES = [...WORKLOAD_RESOURCES, 'cronjobs.batch']
const KEY_PREFIXES = RESOURCES.map((resource) => `${resource}/`)

export interface KeyedObject<T = ApiObject> {
  readonly key: string
  readonly object: T
}

export const readObjects = <T = ApiObject>(trace: ClusterTrace, resource: string, step: number): KeyedObject<T>[] =>
  trace.listObjects(resource, step).map((revision) => ({ key: revision.key, object: parseRevision(revision) as T }))

interface Controller {
  readonly kind: string
  readonly name: string
  /** Undefined if the trace does not have the object. */
  readonly key: string | undefined
}

const findController = memoizeByTraceItem((trace, revision: ObjectRevision): Controller | undefined => {
  const object = parseRevision(revision)
  const owner = object && getController(object)
  // The Node that a mirror pod names as its controller is no workload.
  if (object === undefined || owner === undefined || owner.kind === 'Node') return undefined
  const key = findKeyOfObjectId(trace, `${owner.kind}/${object.metadata.namespace}/${owner.name}`)
  return { kind: owner.kind, name: owner.name, key }
})

/** Lists the controller of an object, the controller of that one, and so on. They may be gone by `step`. */
export function listControllers(trace: ClusterTrace, key: string, step: number): Controller[] {
  const controllers: Controller[] = []
  // A set ends the loop if objects own each other.
  const chain = new Set([key])
  for (const current of chain) {
    const revision = trace.objects.get(current)?.findLast((each) => each.step <= step && each.json !== undefined)
    const controller = revision && findController(trace, revision)
    if (controller === undefined) break
    if (controller.key !== undefined && chain.has(controller.key)) break
    controllers.push(controller)
    if (controller.key !== undefined) chain.add(controller.key)
  }
  return controllers
}

/** Returns the key of the outermost built-in workload that controls an object, or else `key`. */
export function findWorkloadKey(trace: ClusterTrace, key: string, step: number): string {
  let workloadKey = key
  for (const { key: ownerKey = '' } of listControllers(trace, key, step)) {
    if (!KEY_PREFIXES.some((prefix) => ownerKey.startsWith(prefix))) break
    workloadKey = ownerKey
  }
  return workloadKey
}

/** Lists the objects that can be a workload, including those that another workload controls. */
export const listWorkloadObjects = (trace: ClusterTrace, step: number): KeyedObject[] =>
  RESOURCES.flatMap((resource) => readObjects(trace, resource, step))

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
      const { label, severity } = describePodState(object as Pod)
      if (severity === 'failed') return { status: label, health: 'failed' }
      return { status: label, health: severity === 'healthy' || severity === 'completed' ? 'ready' : 'unready' }
    }
    case 'DaemonSet':
      return describeCount((object as DaemonSet).status?.numberReady ?? 0, countReplicas(object).desired)
    default:
      return describeCount((object as Deployment).status?.readyReplicas ?? 0, countReplicas(object).desired)
  }
}
