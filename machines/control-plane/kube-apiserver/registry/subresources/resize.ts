/** The resize subresource, which changes a pod's CPU and memory in place (`podResizeStrategy`). */
import { withResourcesOf } from '#api/scheduling/pod-resize'
import { type Features, isEnabled } from '#api/versions/features'
import type { core, Pod } from '#protocol/objects'

/** Takes only the resources and resize policies from the client's pod, unless validation will refuse its containers. */
export function withResizedResources(next: Pod, current: Pod, features: Features): Pod {
  const listNames = ({ spec }: Pod) =>
    [spec?.containers, spec?.initContainers].map((list) => list?.map(({ name }) => name).join()).join('/')
  if (listNames(next) !== listNames(current)) return { ...next, status: current.status ?? {} }
  const { spec } = withResourcesOf(current, next)
  const copyPolicies = (containers: readonly core.Container[], source: readonly core.Container[] | undefined) =>
    containers.map(({ resizePolicy: _, ...container }, i) => {
      const resizePolicy = source?.[i]?.resizePolicy
      return { ...container, ...(resizePolicy && { resizePolicy }) }
    })
  return {
    ...current,
    spec: {
      ...(isEnabled(features, 'InPlacePodLevelResourcesVerticalScaling') ? spec : current.spec),
      containers: copyPolicies(spec.containers, next.spec.containers),
      ...(spec.initContainers && { initContainers: copyPolicies(spec.initContainers, next.spec.initContainers) }),
    },
  }
}
