/** Reads the objects of an application from a cluster, as its manifests describe them. */

import { isCreatedFromTemplate } from '#api/assumptions/origin'
import { compareStrings } from '#base/collections/compare'
import type { ListObjects } from '#machines/addons/ingress/gateways/gateway-api'
import {
  buildPodIdentityLabels,
  getSpecReplicas,
  getStartOrdinal,
} from '#machines/control-plane/kube-controller-manager/controllers/statefulset/identity'
import { isHook } from '#manifests/hooks'
import type { ApiObject, Job, Pod, Service, StatefulSet } from '#protocol/objects'
import type { ObjectHistory } from '#runtime/cluster-state/queries/object-history'
import { createLister, type ObjectReader } from '#runtime/cluster-state/queries/object-reader'
import { getId, getTemplatePod } from '#runtime/cluster-state/queries/pod-templates'
import { type ApplicationObjects, ROUTE_RESOURCES } from '#runtime/inspection/application/graph'
import type { KeyedObject } from '#runtime/inspection/application/workloads'
import { TEMPLATE_RESOURCES } from '#runtime/lint/references/reference'
import { findScaling } from './workload-lines.ts'

const JOBS = 'jobs.batch'

const isHookObject = (object: ApiObject): boolean => isHook({ resource: '', object })

/** Returns a pod of a workload. The pods of a CronJob get these labels from its Jobs, and policies often select them. */
export function getTypicalPod(workload: ApiObject): Pod {
  const pod = getTemplatePod(workload)
  if (workload.kind !== 'CronJob') return pod
  const { name } = workload.metadata
  const labels = { 'job-name': name, 'batch.kubernetes.io/job-name': name, ...pod.metadata.labels }
  return { ...pod, metadata: { ...pod.metadata, labels } }
}

/**
 * Lists the pods that a Service may select, whether or not they exist now. Each replica of a StatefulSet has labels of
 * its own. A workload without replicas has one pod here, so that its Services stay in its box.
 */
function listPlannedPods(list: ListObjects, workload: ApiObject): Pod[] {
  const pod = getTypicalPod(workload)
  if (workload.kind !== 'StatefulSet') return [pod]
  const set = workload as StatefulSet
  const start = getStartOrdinal(set)
  const end = start + (findScaling(list, set)?.max ?? getSpecReplicas(set))
  // An autoscaler's limit can be huge, so after the first replica come only those that a selector may name.
  const named = (list('services') as Service[])
    .flatMap(({ spec }) => Object.values(spec.selector ?? {}))
    .map((value) => Number(/\d+$/.exec(value)?.[0]))
    .filter((ordinal) => ordinal > start && ordinal < end)
  return [start, ...new Set(named)].map((ordinal) => {
    const labels = { ...pod.metadata.labels, ...buildPodIdentityLabels(set, ordinal) }
    return { ...pod, metadata: { ...pod.metadata, labels } }
  })
}

export function readApplicationObjects(reader: ObjectReader, history: ObjectHistory): ApplicationObjects {
  const list = createLister(reader)
  const toKeyed = (resource: string, objects: readonly ApiObject[] = list(resource)): KeyedObject[] =>
    objects
      .map((object) => ({ key: `${resource}/${object.metadata.namespace}/${object.metadata.name}`, object }))
      .sort((a, b) => compareStrings(a.key, b.key))
  // A Job belongs to the application even after it has been deleted for having finished.
  const presentJobs = new Set(list(JOBS).map(getId))
  const finishedJobs = (history.list(JOBS) as Job[]).filter(
    (job) => !presentJobs.has(getId(job)) && (isHookObject(job) || job.spec.ttlSecondsAfterFinished !== undefined),
  )
  const workloads = TEMPLATE_RESOURCES.flatMap((resource) =>
    toKeyed(resource, [...list(resource), ...(resource === JOBS ? finishedJobs : [])]),
  ).filter(({ object }) => !isCreatedFromTemplate(object))
  // A hook runs only for a moment, so it does not count as a server of the Services that select it.
  const servers = workloads.filter(({ object }) => !isHookObject(object))
  return {
    workloads,
    pods: servers.flatMap(({ key, object }) => listPlannedPods(list, object).map((pod) => ({ key, object: pod }))),
    services: toKeyed('services') as KeyedObject<Service>[],
    routes: ROUTE_RESOURCES.flatMap((resource) => toKeyed(resource)),
  }
}
