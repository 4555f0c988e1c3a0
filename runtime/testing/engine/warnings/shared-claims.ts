/**
 * Finds the ReadWriteOnce claims that several pods of a workload could share only because the simulator has assumed a
 * node-local StorageClass: the default class, or the placeholder for `local-path`. Such a volume draws every pod to its
 * node. Any other placeholder behaves like a cloud's disk, and so causes a Multi-Attach error by itself.
 */

import { STANDARD_STORAGE_CLASS } from '#machines/addons/local-path-provisioner/default-class'
import { findPodSpec, getPlaceholderReason, listPodReferences } from '#manifests/placeholders'
import type { ApiObject, core, PersistentVolumeClaim, StorageClass } from '#protocol/objects'
import type { ObjectHistory } from '#runtime/cluster-state/queries/object-history'
import { getId } from '#runtime/cluster-state/queries/pod-templates'
import { listPodTemplates } from '#runtime/lint/references/reference'

/** The workloads that can have several pods on one node. */
const RESOURCES = ['deployments.apps', 'statefulsets.apps', 'replicasets.apps', 'jobs.batch']

export interface SharedClaim {
  /** The claim, as `Kind/namespace/name`. */
  readonly claim: string
  readonly workload: string
  readonly className: string
  /** False for the placeholder of a class that the manifests name. */
  readonly isDefaultClass: boolean
}

export function listSharedClaims(history: ObjectHistory): SharedClaim[] {
  const claims = history.list('persistentvolumeclaims') as readonly PersistentVolumeClaim[]
  // On a single node, pods can share any kind of disk.
  if (claims.length === 0 || history.list('nodes').length < 2) return []
  return claims.flatMap((claim) => {
    const { accessModes = [], storageClassName: className = '' } = claim.spec ?? {}
    const storageClass = history.find('storageclasses.storage.k8s.io', className) as StorageClass | undefined
    const isLocal = storageClass?.provisioner === STANDARD_STORAGE_CLASS.provisioner
    const isDefaultClass = className === STANDARD_STORAGE_CLASS.metadata.name
    const isAssumed = isDefaultClass || getPlaceholderReason(storageClass) !== undefined
    if (!isLocal || !isAssumed || accessModes.join() !== 'ReadWriteOnce') return []
    const workload = findSharingWorkload(history, claim)
    return workload === undefined ? [] : { claim: getId(claim), workload, className, isDefaultClass }
  })
}

function findSharingWorkload(history: ObjectHistory, claim: PersistentVolumeClaim): string | undefined {
  const usesClaim = (object: ApiObject): boolean =>
    object.metadata.namespace === claim.metadata.namespace &&
    listPodReferences(object).some(({ kind, name }) => kind === claim.kind && name === claim.metadata.name)
  if (history.list('pods').filter(usesClaim).length < 2) return undefined
  const topLevel = new Set(listPodTemplates(history).map(({ workload }) => getId(workload)))
  const sharing = RESOURCES.flatMap(history.listVersions).find(
    (version) =>
      hasSeveralPods(version) &&
      topLevel.has(getId(version)) &&
      !asksForOneNode(findPodSpec(version)) &&
      usesClaim(version),
  )
  return sharing && getId(sharing)
}

/** The status counts the surge pod of a rolling update, but not a terminating pod that is being replaced. */
function hasSeveralPods(workload: ApiObject): boolean {
  const { replicas, active } = (workload as { readonly status?: { replicas?: number; active?: number } }).status ?? {}
  return (replicas ?? active ?? 0) > 1
}

/** Whether the pods would share a node with any StorageClass. */
function asksForOneNode(spec: core.PodSpec | undefined): boolean {
  const hostLabel = 'kubernetes.io/hostname'
  const terms = spec?.affinity?.podAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? []
  return (
    Boolean(spec?.nodeName || spec?.nodeSelector?.[hostLabel]) || terms.some((term) => term.topologyKey === hostLabel)
  )
}
