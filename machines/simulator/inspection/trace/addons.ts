/** Tells what the simulator has installed from what the user has applied. */
import { isBuiltInIngressController } from '#addons/ingress/manifests'
import { isSystemWorkload } from '#addons/kubeadm/manifests'
import { getTemplatePod } from '#cluster-core/queries/pod-templates'
import type { ApiObject } from '#protocol/objects'

/** Whether an object is a pod or a workload of a system component or of a built-in add-on. */
export function isAddon(object: ApiObject): boolean {
  // A custom resource can have the same kind or fields, in any shape.
  const isPodOrWorkload = object.apiVersion === 'apps/v1' || (object.apiVersion === 'v1' && object.kind === 'Pod')
  return isPodOrWorkload && (isSystemWorkload(object) || isBuiltInIngressController(getTemplatePod(object)))
}
