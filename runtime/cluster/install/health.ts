/**
 * Argo CD's health rules for the built-in kinds (gitops-engine/pkg/health), as far as they can hold up a sync. Where only
 * a guess of the simulator would keep an object unhealthy, the object counts as healthy. Flux waits only for workloads.
 */

import { API_SERVICE_RESOURCE, findAvailableCondition } from '#api/meta/api-service'
import { findResourceByKind } from '#api/schema/schema'
import { getStorageClassName } from '#api/storage/binding'
import { STANDARD_STORAGE_CLASS } from '#machines/addons/local-path-provisioner/default-class'
import { hasSyncOption, isArgoHook, isHook, isSyncedByArgo } from '#manifests/hooks'
import { hasGuessedBindingMode } from '#manifests/placeholders'
import type { LocatedManifest } from '#manifests/problems'
import { getManifestId } from '#manifests/source-position'
import type {
  ApiObject,
  DaemonSet,
  HorizontalPodAutoscaler,
  PersistentVolumeClaim,
  Pod,
  Service,
  StorageClass,
} from '#protocol/objects'
import { isMissingAddress, listClusterAssumptions } from '#runtime/cluster-state/queries/assumptions'
import { assessWorkloadReadiness, WORKLOAD_RESOURCES } from '#runtime/cluster-state/queries/workloads'
import { lacksAddress } from '../waits/awaited-addresses.ts'
import { findLive, type InstallTarget } from './target.ts'

/** Says whether the live version of a manifest is unhealthy. For a workload, it adds to the rules of readiness. */
type HealthRule = (live: ApiObject, cluster: InstallTarget, input: readonly LocatedManifest[]) => boolean

const isSuspended: HealthRule = (live) => {
  const { spec } = live as { readonly spec?: { readonly paused?: boolean; readonly suspend?: boolean } }
  return spec?.paused === true || spec?.suspend === true
}

/** A pod that is meant to end is Progressing until it has succeeded. */
const isUnfinishedPod: HealthRule = (live) => {
  const { metadata, spec, status } = live as Pod
  const ignoresPolicy = metadata.annotations?.['argocd.argoproj.io/ignore-restart-policy'] === 'true'
  return spec.restartPolicy !== 'Always' && !ignoresPolicy && status?.phase !== 'Succeeded'
}

/** The real cluster's class may bind a claim at once, although the one that the simulator has made up waits for a pod. */
const isUnboundClaim: HealthRule = (live, { reader, options }, input) => {
  const claim = live as PersistentVolumeClaim
  if (claim.status?.phase === 'Bound') return false
  const name = getStorageClassName(claim)
  const isListed = options.storageClasses?.some((each) => each.name === name)
  const isDefined = input.some((each) => getManifestId(each) === `StorageClass/${name}`)
  if (reader.mirror !== undefined || isListed || isDefined) return true
  const storageClass = reader.find('storageclasses.storage.k8s.io', name) as StorageClass | undefined
  if (storageClass === undefined) return true
  const isDefault =
    name === STANDARD_STORAGE_CLASS.metadata.name && storageClass.provisioner === STANDARD_STORAGE_CLASS.provisioner
  return !isDefault && !hasGuessedBindingMode(storageClass)
}

const awaitsAddress: HealthRule = (live, { system, options }) => {
  if (!lacksAddress(live)) return false
  const id = getManifestId({ object: live })
  return !listClusterAssumptions(system, options).some((each) => each.object === id && isMissingAddress(each))
}

/** Argo CD also calls an autoscaler without metrics Degraded, but the simulator does not know the real metrics. */
const lacksScaleTarget: HealthRule = (live, { reader }) => {
  const { apiVersion = 'apps/v1', kind, name } = (live as HorizontalPodAutoscaler).spec.scaleTargetRef
  const resource = findResourceByKind(reader.profile, apiVersion, kind)
  // An operator may create a custom resource.
  if (resource === undefined || resource.custom) return false
  return reader.find(resource.name, name, live.metadata.namespace) === undefined
}

const ARGO_RULES: Readonly<Record<string, HealthRule>> = {
  'deployments.apps': isSuspended,
  'statefulsets.apps': () => false,
  'daemonsets.apps': () => false,
  'replicasets.apps': () => false,
  'jobs.batch': isSuspended,
  pods: isUnfinishedPod,
  persistentvolumeclaims: isUnboundClaim,
  services: awaitsAddress,
  'ingresses.networking.k8s.io': awaitsAddress,
  'horizontalpodautoscalers.autoscaling': lacksScaleTarget,
  [API_SERVICE_RESOURCE]: (live) => findAvailableCondition(live)?.status !== 'True',
}

const followsArgoRules = (manifest: LocatedManifest): boolean =>
  isHook(manifest) ? isArgoHook(manifest) : isSyncedByArgo(manifest)

/** Whether the tool may have to wait for the object. */
export function hasHealth(manifest: LocatedManifest): boolean {
  const { resource, object } = manifest
  if (!followsArgoRules(manifest)) return WORKLOAD_RESOURCES.includes(resource)
  if (!isHook(manifest) && hasSyncOption(object.metadata.annotations, 'SkipHealthCheck=true')) return false
  if (resource === 'services') return (object as Service).spec?.type === 'LoadBalancer'
  // Argo CD ignores the pods of an OnDelete DaemonSet, but not those of such a StatefulSet.
  if (resource === 'daemonsets.apps') return (object as Partial<DaemonSet>).spec?.updateStrategy?.type !== 'OnDelete'
  return Object.hasOwn(ARGO_RULES, resource)
}

/** Lists those of `manifests`, which are a part of `input`, that the tool still waits for. */
export function listUnhealthy(
  cluster: InstallTarget,
  manifests: readonly LocatedManifest[],
  input: readonly LocatedManifest[],
): LocatedManifest[] {
  const awaited = manifests.filter(hasHealth)
  if (awaited.length === 0) return []
  const { reader, options } = cluster
  const objects = WORKLOAD_RESOURCES.flatMap((resource) => reader.list(resource, reader.mirror?.namespace))
  const workloads = assessWorkloadReadiness(objects, options.epoch + cluster.now, { onlyTopLevel: true })
  const unready = new Set(workloads.flatMap(({ id, problem }) => (problem === undefined ? [] : id)))
  return awaited.filter((manifest) => {
    if (unready.has(getManifestId(manifest))) return true
    const live = followsArgoRules(manifest) ? findLive(cluster, manifest) : undefined
    return live !== undefined && ARGO_RULES[manifest.resource]?.(live, cluster, input)
  })
}
