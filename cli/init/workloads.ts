/** Reads the workloads of an application from its manifests, which the API server has not given their defaults yet. */

import { isHook, listInstalledManifests } from '#manifests/hooks'
import { findPodSpec } from '#manifests/placeholders'
import type { LocatedManifest } from '#manifests/problems'
import type { ApiObject, Deployment, HorizontalPodAutoscaler, Pod, Service } from '#protocol/objects'
import { dropNulls, getTemplatePod, selectsPod } from '#runtime/cluster-state/queries/pod-templates'
import { isScaleTarget } from '#runtime/lint/references/autoscalers'

/** An object that creates pods, such as a Deployment or a CronJob. */
export interface Workload {
  readonly object: ApiObject
  /** A pod as the workload would create it. */
  readonly pod: Pod
  /** The number of pods once a HorizontalPodAutoscaler, if there is one, has scaled the idle workload down. */
  readonly fewestReplicas: number
  /** The number of pods before that. */
  readonly mostReplicas: number
  /** An upper bound on the time that this scaling takes. It is undefined if the workload is not scaled down. */
  readonly scaleDownMinutes: number | undefined
}

/** Returns the objects that an installation creates, without null fields. */
export const listInstalledObjects = (manifests: readonly LocatedManifest[]): ApiObject[] =>
  listInstalledManifests(manifests).map(({ object }) => dropNulls(object))

/**
 * @param group The API group, which tells a Service from Knative's kind of that name. It is empty for the core group.
 */
export function filterByKind<T extends ApiObject>(objects: readonly ApiObject[], kind: string, group = ''): T[] {
  const getGroup = ({ apiVersion }: ApiObject) => apiVersion.split('/').at(-2) ?? ''
  return objects.filter((object) => object.kind === kind && getGroup(object) === group) as T[]
}

export function listWorkloads(objects: readonly ApiObject[]): Workload[] {
  const autoscalers = filterByKind<HorizontalPodAutoscaler>(objects, 'HorizontalPodAutoscaler', 'autoscaling')
  const hasPods = (object: ApiObject) =>
    /^((apps|batch)\/)?v1$/.test(object.apiVersion) && (findPodSpec(object)?.containers?.length ?? 0) > 0
  return objects.filter(hasPods).map((object) => {
    const written = (object as Deployment).spec.replicas ?? 1
    const autoscaler = autoscalers.find((each) => each.spec?.scaleTargetRef && isScaleTarget(each, object))
    // An autoscaler leaves a workload without replicas alone.
    const fewestReplicas = autoscaler === undefined || written === 0 ? written : (autoscaler.spec.minReplicas ?? 1)
    const mostReplicas = Math.max(written, fewestReplicas)
    const scaleDownMinutes = autoscaler && computeScaleDownMinutes(autoscaler, mostReplicas - fewestReplicas)
    return { object, pod: getTemplatePod(object), fewestReplicas, mostReplicas, scaleDownMinutes }
  })
}

/** After the stabilization window, a policy removes at least one pod in each period. One minute is added as a margin. */
function computeScaleDownMinutes({ spec }: HorizontalPodAutoscaler, removedPods: number): number | undefined {
  const { stabilizationWindowSeconds = 300, policies = [], selectPolicy } = spec.behavior?.scaleDown ?? {}
  if (removedPods === 0 || selectPolicy === 'Disabled') return undefined
  const periodSeconds = Math.max(0, ...policies.map((policy) => policy.periodSeconds))
  return Math.ceil((stabilizationWindowSeconds + removedPods * periodSeconds) / 60) + 1
}

/** Lists the workloads whose pods the manifest check starts. It runs each CronJob once. */
export const listTestedWorkloads = (manifests: readonly LocatedManifest[]): Workload[] =>
  listWorkloads(listInstalledObjects(manifests.filter((each) => !isHook(each)))).filter(
    ({ fewestReplicas }) => fewestReplicas > 0,
  )

/** Lists the Services that select the workload's pods. */
export const listServicesOf = ({ pod }: Workload, objects: readonly ApiObject[]): Service[] =>
  filterByKind<Service>(objects, 'Service').filter(
    (service) => Object.keys(service.spec?.selector ?? {}).length > 0 && selectsPod(service, pod),
  )

/** Returns a name for a sentence, such as `Deployment ledger`. */
export const describeObject = ({ kind, metadata }: ApiObject): string =>
  `${kind} ${metadata.name ?? metadata.generateName}`

/** Returns the name that the library's calls take, such as `books/deployment/ledger`. */
export const toFullName = ({ kind, metadata }: ApiObject): string =>
  [metadata.namespace, kind.toLowerCase(), metadata.name].filter(Boolean).join('/')
