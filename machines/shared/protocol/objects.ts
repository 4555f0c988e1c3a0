/**
 * Kubernetes API object types. Objects are frozen JSON in wire format and are shared by reference. Unlike in the
 * upstream types, `metadata.name` is required.
 */
import type * as admission from 'kubernetes-types/admissionregistration/v1.js'
import type * as apps from 'kubernetes-types/apps/v1.js'
import type * as autoscalingV1 from 'kubernetes-types/autoscaling/v1.js'
import type * as autoscaling from 'kubernetes-types/autoscaling/v2.js'
import type * as batch from 'kubernetes-types/batch/v1.js'
import type * as certificates from 'kubernetes-types/certificates/v1.js'
import type * as coordination from 'kubernetes-types/coordination/v1.js'
import type * as core from 'kubernetes-types/core/v1.js'
import type * as discovery from 'kubernetes-types/discovery/v1.js'
import type * as flowcontrol from 'kubernetes-types/flowcontrol/v1.js'
import type * as meta from 'kubernetes-types/meta/v1.js'
import type * as networking from 'kubernetes-types/networking/v1.js'
import type * as runtimes from 'kubernetes-types/node/v1.js'
import type * as policy from 'kubernetes-types/policy/v1.js'
import type * as rbac from 'kubernetes-types/rbac/v1.js'
import type * as scheduling from 'kubernetes-types/scheduling/v1.js'
import type * as storage from 'kubernetes-types/storage/v1.js'

// This module also adds the fields of later releases to the namespaces below.
export type { resource, storagemigration } from './newer-types.generated.ts'
export type {
  admission,
  apps,
  autoscaling,
  autoscalingV1,
  batch,
  certificates,
  coordination,
  core,
  discovery,
  flowcontrol,
  meta,
  networking,
  policy,
  rbac,
  runtimes,
  scheduling,
  storage,
}

/** The `metadata` of a stored Kubernetes object, which always has a `name`. */
export interface ObjectMeta extends Omit<meta.ObjectMeta, 'name'> {
  readonly name: string
}
/** An API object of any kind. Code that knows the kind casts the object once, on receipt. */
export interface ApiObject {
  readonly apiVersion: string
  readonly kind: string
  readonly metadata: ObjectMeta
}
type WithObjectMeta<T> = Omit<T, 'apiVersion' | 'kind' | 'metadata'> & ApiObject

export type Pod = WithObjectMeta<core.Pod> & { readonly spec: core.PodSpec }
export type Node = WithObjectMeta<core.Node>
export type Namespace = WithObjectMeta<core.Namespace>
export type Service = WithObjectMeta<core.Service> & { readonly spec: core.ServiceSpec }
export type ServiceAccount = WithObjectMeta<core.ServiceAccount>
export type ConfigMap = WithObjectMeta<core.ConfigMap>
export type Secret = WithObjectMeta<core.Secret>
export type Endpoints = WithObjectMeta<core.Endpoints>
export type Event = WithObjectMeta<core.Event>
export type Deployment = WithObjectMeta<apps.Deployment> & { readonly spec: apps.DeploymentSpec }
export type ReplicaSet = WithObjectMeta<apps.ReplicaSet> & { readonly spec: apps.ReplicaSetSpec }
export type StatefulSet = WithObjectMeta<apps.StatefulSet> & { readonly spec: apps.StatefulSetSpec }
export type DaemonSet = WithObjectMeta<apps.DaemonSet> & { readonly spec: apps.DaemonSetSpec }
export type Job = WithObjectMeta<batch.Job> & { readonly spec: batch.JobSpec }
export type CronJob = WithObjectMeta<batch.CronJob> & { readonly spec: batch.CronJobSpec }
export type HorizontalPodAutoscaler = WithObjectMeta<autoscaling.HorizontalPodAutoscaler> & {
  readonly spec: autoscaling.HorizontalPodAutoscalerSpec
}
export type EndpointSlice = WithObjectMeta<discovery.EndpointSlice>
export type Lease = WithObjectMeta<coordination.Lease>
export type PodDisruptionBudget = WithObjectMeta<policy.PodDisruptionBudget>
export type PersistentVolume = WithObjectMeta<core.PersistentVolume> & { readonly spec: core.PersistentVolumeSpec }
export type PersistentVolumeClaim = WithObjectMeta<core.PersistentVolumeClaim> & {
  readonly spec: core.PersistentVolumeClaimSpec
}
export type StorageClass = WithObjectMeta<storage.StorageClass>
export type CsiDriver = WithObjectMeta<storage.CSIDriver>
export type VolumeAttachment = WithObjectMeta<storage.VolumeAttachment>
export type OwnerReference = meta.OwnerReference
export type LabelSelector = meta.LabelSelector

/** Maps resource names (`plural` or `plural.group`) to their object types. */
export interface ObjectTypeByResource {
  readonly pods: Pod
  readonly nodes: Node
  readonly namespaces: Namespace
  readonly services: Service
  readonly serviceaccounts: ServiceAccount
  readonly configmaps: ConfigMap
  readonly secrets: Secret
  readonly endpoints: Endpoints
  readonly events: Event
  readonly 'deployments.apps': Deployment
  readonly 'replicasets.apps': ReplicaSet
  readonly 'statefulsets.apps': StatefulSet
  readonly 'daemonsets.apps': DaemonSet
  readonly 'jobs.batch': Job
  readonly 'cronjobs.batch': CronJob
  readonly 'horizontalpodautoscalers.autoscaling': HorizontalPodAutoscaler
  readonly 'endpointslices.discovery.k8s.io': EndpointSlice
  readonly 'leases.coordination.k8s.io': Lease
  readonly 'poddisruptionbudgets.policy': PodDisruptionBudget
  readonly 'csidrivers.storage.k8s.io': CsiDriver
  readonly 'volumeattachments.storage.k8s.io': VolumeAttachment
  readonly persistentvolumes: PersistentVolume
  readonly persistentvolumeclaims: PersistentVolumeClaim
  readonly 'storageclasses.storage.k8s.io': StorageClass
}
/** The name of a built-in or custom resource as kubectl writes it, such as `pods` or `deployments.apps`. */
export type ResourceName = string

/**
 * Returns an object's cache and work queue key: `namespace/name`, or `name` if it is cluster-scoped. The key is built
 * with `join` to get a flat string, because V8 reads concatenated and sliced strings through an indirection.
 */
export const objectKey = ({ metadata }: ApiObject): string => toNamespacedKey(metadata.namespace, metadata.name)
export function toNamespacedKey(namespace: string | undefined, name: string): string {
  if (namespace === undefined || namespace === '') return name
  return [namespace, name].join('/')
}

/** A reference to another object, as used in Events and owner references. */
export interface ObjectReference {
  readonly apiVersion: string
  readonly kind: string
  readonly namespace?: string
  readonly name: string
  readonly uid?: string
  readonly resourceVersion?: string
  readonly fieldPath?: string
}
/** Returns whether the deletion of an object has been requested. */
export const isTerminating = ({ metadata }: ApiObject): boolean => metadata.deletionTimestamp !== undefined
export const toObjectReference = ({ apiVersion, kind, metadata }: ApiObject): ObjectReference => ({
  apiVersion,
  kind,
  name: metadata.name,
  ...(metadata.namespace === undefined ? {} : { namespace: metadata.namespace }),
  ...(metadata.uid === undefined ? {} : { uid: metadata.uid }),
  ...(metadata.resourceVersion === undefined ? {} : { resourceVersion: metadata.resourceVersion }),
})
