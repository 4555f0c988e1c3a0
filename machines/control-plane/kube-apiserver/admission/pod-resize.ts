/** Refuses a resize beyond the allocatable resources of the pod's node (plugin/pkg/admission/podresize). */
import { formatQuantity, parseMilliValue, parseQuantityValue } from '#api/meta/quantity'
import { sumPodResources } from '#api/quota/pod'
import { isEnabled } from '#api/versions/features'
import type { Node, Pod } from '#protocol/objects'
import { getResourceCache } from '../watch-cache/watch-cache.ts'
import { rejectAdmission, type ValidatingAdmissionPlugin } from './plugin.ts'

export const validatePodResizeFitsNode: ValidatingAdmissionPlugin = (attempt, object, previous) => {
  const { request, resourceInfo, cache } = attempt
  if (request.subresource !== 'resize' || !isEnabled(resourceInfo.features, 'PodResizeValidator')) return undefined
  const pod = object as Pod
  const { nodeName, overhead } = pod.spec
  if (!nodeName || pod.metadata.generation === previous?.metadata.generation) return undefined
  const node = getResourceCache(cache, 'nodes').objects.get(nodeName) as Node | undefined
  if (node === undefined) return rejectAdmission(attempt, pod, `node "${nodeName}" not found`)
  const requests = sumPodResources(pod, 'requests')
  const shortages = ['cpu', 'memory'].flatMap((name) => {
    const parse = name === 'cpu' ? parseMilliValue : parseQuantityValue
    const request = requests.get(name)
    const requested = parse(request && formatQuantity(request)) + parse(overhead?.[name])
    const allocatable = parse(node.status?.allocatable?.[name])
    return requested > allocatable ? [`${name}, requested: ${requested}, allocatable: ${allocatable}`] : []
  })
  if (shortages.length === 0) return undefined
  return rejectAdmission(attempt, pod, `node didn't have enough allocatable resources: ${shortages.join('; ')}`)
}
