/** Tells what the simulator has installed from what the user has applied. */
import { INGRESS_NAMESPACE, isBuiltInIngressController } from '#addons/ingress/manifests'
import { isSystemWorkload } from '#addons/kubeadm/manifests'
import { getTemplatePod } from '#cluster-core/queries/pod-templates'
import type { ApiObject } from '#protocol/objects'

/** Whether a pod or a workload is a system component or a built-in add-on. Pictures leave those out unless asked. */
export function isAddon(object: ApiObject): boolean {
  if (isSystemWorkload(object)) return true
  return object.metadata.namespace === INGRESS_NAMESPACE && isBuiltInIngressController(getTemplatePod(object))
}
