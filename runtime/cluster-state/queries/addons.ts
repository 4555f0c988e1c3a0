/** Tells what the simulator has installed from what the user has applied. */
import { isBuiltInIngressController } from '#machines/addons/ingress/manifests'
import { isSystemWorkload } from '#machines/addons/kubeadm/manifests'
import type { ApiObject } from '#protocol/objects'
import { getTemplatePod } from './pod-templates.ts'

/** Whether an object is a pod or a workload of a system component or of a built-in add-on. */
export function isAddon(object: ApiObject): boolean {
  // A custom resource can have the same kind or fields, in any shape.
  const isPodOrWorkload = object.apiVersion === 'apps/v1' || (object.apiVersion === 'v1' && object.kind === 'Pod')
  return isPodOrWorkload && (isSystemWorkload(object) || isBuiltInIngressController(getTemplatePod(object)))
}
