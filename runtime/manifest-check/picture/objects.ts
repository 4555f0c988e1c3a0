/** Reads the objects of an application from a cluster, as its manifests describe them. */

import { inferWorkload, isCreatedFromTemplate } from '#api/assumptions/origin'
import { compareStrings } from '#base/collections/compare'
import { isHook } from '#manifests/hooks'
import type { ApiObject, Job, Pod, Service } from '#protocol/objects'
import type { ObjectHistory } from '#runtime/cluster-state/queries/object-history'
import { createLister, type ObjectReader } from '#runtime/cluster-state/queries/object-reader'
import { getId, getTemplatePod } from '#runtime/cluster-state/queries/pod-templates'
import { TEMPLATE_RESOURCES } from '#runtime/cluster-state/references/rule'
import { type ApplicationObjects, ROUTE_RESOURCES } from '#runtime/inspection/application/graph'
import type { KeyedObject } from '#runtime/inspection/application/workloads'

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
  const keysById = new Map(servers.map(({ key, object }) => [getId(object), key]))
  // A pod can have labels that its template lacks, such as the name of a StatefulSet's replica.
  const pods = (list('pods') as Pod[]).flatMap((object) => {
    const { kind, name } = inferWorkload(object)
    const key = keysById.get(`${kind}/${object.metadata.namespace}/${name}`)
    return key === undefined ? [] : { key, object }
  })
  return {
    workloads,
    pods: [...servers.map(({ key, object }) => ({ key, object: getTypicalPod(object) })), ...pods],
    services: toKeyed('services') as KeyedObject<Service>[],
    routes: ROUTE_RESOURCES.flatMap((resource) => toKeyed(resource)),
  }
}
