/** Recognizes Cluster Autoscaler and Karpenter, for the assumption `node-autoscaler`. */

import type { core } from '#protocol/objects'
import { parseImageName } from '../meta/image-name.ts'

/** Mirrors and vendors keep the end of the name, as in `bitnami/cluster-autoscaler` and `aks/karpenter/controller`. */
const NODE_AUTOSCALER_NAME =
  /(?:^|[/-])(?:cluster-autoscaler|karpenter(?:-provider-[\w-]+)?(?:[/-]controller)?)(?:-amd64|-arm64|-fips)?$/

/** Whether this is the name or path of a node autoscaler's chart, image repository or executable. */
export const isNodeAutoscalerName = (name: unknown): boolean => NODE_AUTOSCALER_NAME.test(String(name))

export function runsNodeAutoscaler(container: unknown): boolean {
  const { image = '', command } = container as core.Container
  return isNodeAutoscalerName(parseImageName(image).path) || isNodeAutoscalerName(command?.[0])
}
