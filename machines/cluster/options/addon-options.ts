/** The options for static pods, system pods and logging. */

import { isSystemWorkload } from '#addons/kubeadm/manifests'
import type { ApiObject, Pod } from '#protocol/objects'
import { flattenManifestLists, getNodesFromClusterDump } from '../topology/dump.ts'
import { InvalidOptionsError } from './invalid-options-error.ts'

export interface AddonOptions {
  /**
   * Runs the cluster's components as pods in `kube-system`, as kubeadm does, and registers the control plane hosts as
   * Nodes. Cannot be used with a cluster dump. Default false; true for `orrery serve`.
   */
  readonly systemPods: boolean
  /** Runs a logging agent on each node, and the store that `cluster.searchLogs` queries. Default: the value of `systemPods`. */
  readonly logging: boolean
  /** The Pod manifests, as YAML or objects, in each node's /etc/kubernetes/manifests, by node name. Default: none. */
  readonly staticPods: Readonly<Record<string, readonly (string | Pod)[]>>
}

export const DEFAULT_ADDON_OPTIONS: AddonOptions = { systemPods: false, logging: false, staticPods: {} }

/** Node names and manifests are checked when the hosts are planned. */
export function resolveAddonOptions(options: Partial<AddonOptions & { objects: readonly ApiObject[] }>): AddonOptions {
  const { systemPods = false, logging = systemPods, staticPods = {}, objects = [] } = options
  for (const [name, value] of Object.entries({ systemPods, logging }))
    if (typeof value !== 'boolean')
      throw new InvalidOptionsError(`${name}: ${JSON.stringify(value)} is not valid; use true or false`)
  if (typeof staticPods !== 'object' || staticPods === null || !Object.values(staticPods).every(Array.isArray))
    throw new InvalidOptionsError(
      "staticPods: expected a list of manifests for each node, for example { 'node-1': [pod] }",
    )
  if (systemPods && getNodesFromClusterDump(objects).size > 0)
    throw new InvalidOptionsError('systemPods: cannot be used with a cluster dump, which has its own system pods')
  return { systemPods, logging, staticPods: structuredClone(staticPods) }
}

/** Removes what `systemPods` added from a dump of a simulated cluster, because the new cluster has its own components. */
export function withoutSystemObjects(objects: readonly ApiObject[]): readonly ApiObject[] {
  const items = flattenManifestLists(objects)
  if (!items.some(isSystemWorkload)) return objects
  return items.filter((object) => {
    const { name, namespace } = object.metadata
    const node = object.kind === 'Node' ? name : (object as Pod).spec?.nodeName
    const isDnsService = namespace === 'kube-system' && name.startsWith('kube-dns')
    return !(isSystemWorkload(object) || isDnsService || /^cp-\d+$/.test(node ?? ''))
  })
}
