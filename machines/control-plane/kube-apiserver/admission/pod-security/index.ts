/**
 * The PodSecurity admission plugin: applies the Pod Security Standard selected by namespace labels
 * (plugin/pkg/admission/security/podsecurity).
 */

import type { Features } from '#api/versions/features'
import { explainRefusal } from '#api/versions/refusals'
import type { ApiRequest } from '#protocol/api'
import type { ApiObject, core, Pod, ResourceName } from '#protocol/objects'
import type { EtcdLookupResults } from '../../registry/attempt.ts'
import { getResourceCache, type WatchCache } from '../../watch-cache/watch-cache.ts'
import { rejectAdmission, type ValidatingAdmissionPlugin } from '../plugin.ts'
import type { PodOrTemplate } from './check.ts'
import { checkExistingPodSecurity } from './existing-pods.ts'
import { formatPodSecurityStandard, type NamespacePodSecurityLevels, parsePodSecurityLabels } from './levels.ts'
import { findPodSecurityViolations, formatPodSecurityViolations } from './standards.ts'

interface PodSecurityRequest {
  readonly request: ApiRequest
  readonly cache: WatchCache
  readonly lookupResults: EtcdLookupResults
}

/** Rejects a Pod that violates the enforce level. Workloads are admitted, and their Pods are rejected on creation. */
export const enforcePodSecurity: ValidatingAdmissionPlugin = (attempt, object, previous) => {
  if (attempt.resourceInfo.name !== 'pods') return undefined
  const { enforce } = getNamespaceLevels(attempt)
  if (enforce.level === 'privileged' || !isSignificantPodUpdate(object as Pod, previous as Pod | undefined))
    return undefined
  const findViolations = (features: Features) => findPodSecurityViolations(object as Pod, enforce, features)
  const { features } = attempt.profile
  const reason = formatPodSecurityViolations(findViolations(features))
  if (reason === '') return undefined
  const rejection = rejectAdmission(
    attempt,
    object,
    `violates PodSecurity ${formatPodSecurityStandard(enforce)}: ${reason}`,
  )
  const releaseHint = explainRefusal(features, (other) => findViolations(other).map(() => 'this pod'))
  return releaseHint === undefined ? rejection : { ...rejection, status: { ...rejection.status, releaseHint } }
}

/**
 * Returns the Pod Security warnings for an admitted Pod, workload or Namespace.
 *
 * @param previous The stored object, or undefined on create.
 */
export function getPodSecurityWarnings(
  context: PodSecurityRequest,
  object: ApiObject,
  previous: ApiObject | undefined,
  features: Features,
): readonly string[] {
  const { resource } = context.request
  if (resource === 'namespaces')
    return previous === undefined ? [] : checkExistingPodSecurity(context.cache, object, previous, features)
  const pod = extractPodSpec(resource, object)
  if (pod === undefined) return []
  const { warn } = getNamespaceLevels(context)
  if (
    warn.level === 'privileged' ||
    (resource === 'pods' && !isSignificantPodUpdate(object as Pod, previous as Pod | undefined))
  )
    return []
  const reason = formatPodSecurityViolations(findPodSecurityViolations(pod, warn, features))
  return reason === '' ? [] : [`would violate PodSecurity ${formatPodSecurityStandard(warn)}: ${reason}`]
}

function getNamespaceLevels({
  request: { namespace = '' },
  cache,
  lookupResults,
}: PodSecurityRequest): NamespacePodSecurityLevels {
  const namespaceObject = lookupResults.namespace ?? getResourceCache(cache, 'namespaces').objects.get(namespace)
  return parsePodSecurityLabels(namespaceObject?.metadata.labels)
}

/** A Pod update is checked again only if it changes an image or adds an ephemeral container. */
function isSignificantPodUpdate({ spec }: Pod, previous: Pod | undefined): boolean {
  if (previous === undefined) return true
  if (spec === previous.spec) return false
  return (['containers', 'initContainers', 'ephemeralContainers'] as const).some((field) => {
    const oldContainers = previous.spec[field] as readonly core.Container[] | undefined
    return (spec[field] as readonly core.Container[] | undefined)?.some(
      ({ name, image }) => oldContainers?.find((container) => container.name === name)?.image !== image,
    )
  })
}

interface Workload {
  readonly template?: PodOrTemplate
  readonly spec?: { readonly template?: PodOrTemplate; readonly jobTemplate?: { readonly spec?: Workload['spec'] } }
}
const WORKLOAD_RESOURCES: ReadonlySet<ResourceName> = new Set([
  'deployments.apps',
  'replicasets.apps',
  'daemonsets.apps',
  'statefulsets.apps',
  'replicationcontrollers',
  'jobs.batch',
])

/** Returns the Pod itself, or the Pod template of a workload. */
function extractPodSpec(resource: ResourceName, object: ApiObject): PodOrTemplate | undefined {
  if (resource === 'pods') return object as Pod
  const { template, spec } = object as Workload
  if (resource === 'podtemplates') return template
  if (resource === 'cronjobs.batch') return spec?.jobTemplate?.spec?.template
  return WORKLOAD_RESOURCES.has(resource) ? spec?.template : undefined
}
