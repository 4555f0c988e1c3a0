/** Finds the HorizontalPodAutoscalers that cannot compute a utilization, because a pod lacks a resource request. */
import { matchesLabelSelector } from '#api/selectors/selector'
import { calculatePodRequests } from '#control-plane/kube-controller-manager/controllers/horizontal-pod-autoscaler/pod-groups'
import { type ApiObject, type Deployment, type HorizontalPodAutoscaler, objectKey, type Pod } from '#protocol/objects'

const SCALABLE_RESOURCES = ['deployments.apps', 'statefulsets.apps', 'replicasets.apps']

export interface BlockedAutoscaler {
  readonly autoscaler: HorizontalPodAutoscaler
  readonly target: ApiObject
  readonly pods: readonly Pod[]
  readonly message: string
}

interface ObjectLister {
  list(resource: string, namespace?: string): readonly ApiObject[]
}

/** Returns the first `Utilization` metric that lacks a request, with the controller's error. */
export function findMissingRequest({ spec }: HorizontalPodAutoscaler, pods: readonly Pod[]) {
  for (const { resource, containerResource } of spec.metrics ?? []) {
    const metric = resource ?? containerResource
    if (metric?.target.type !== 'Utilization') continue
    const requests = calculatePodRequests(pods, metric.name, containerResource?.container)
    if ('error' in requests) return { resource: metric.name, error: requests.error }
  }
  return undefined
}

export function listBlockedAutoscalers(reader: ObjectLister): BlockedAutoscaler[] {
  const autoscalers = reader.list('horizontalpodautoscalers.autoscaling') as readonly HorizontalPodAutoscaler[]
  return autoscalers.flatMap((autoscaler) => {
    const { namespace } = autoscaler.metadata
    const { kind, name } = autoscaler.spec.scaleTargetRef
    const workloads = SCALABLE_RESOURCES.flatMap((resource) => reader.list(resource, namespace))
    const target = workloads.find((each) => each.kind === kind && each.metadata.name === name)
    if (target === undefined) return []
    const { selector } = (target as Deployment).spec
    const pods = reader
      .list('pods', namespace)
      .filter(({ metadata }) => matchesLabelSelector(selector, metadata.labels)) as Pod[]
    const missing = findMissingRequest(autoscaler, pods)
    if (missing === undefined) return []
    const message = `HorizontalPodAutoscaler ${objectKey(autoscaler)} cannot scale ${kind} ${objectKey(target)} by ${missing.resource}: ${missing.error}`
    return { autoscaler, target, pods, message }
  })
}
