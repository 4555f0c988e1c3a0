/**
 * Decides which names stay visible in reports even if a Secret has the same value. For example, if a Secret holds the
 * user name `shop`, hiding that word in the name of the Deployment `shop` would only reveal the value.
 *
 * That applies only to names that the user has chosen. A built-in name, such as that of the ClusterRole `admin`, must
 * not keep the password `admin` from being hidden. Start with `listPublicNames`.
 */

import { isObjectLike } from '#base/collections/records'
import type { ApiObject } from '#protocol/objects'

/** The names that a new cluster has. Several are likely passwords, such as `admin`, `system` and `kubernetes`. */
const BUILT_IN_NAMES: Readonly<Record<string, RegExp>> = {
  APIService: /^v\d\w*\.(\w*|.*\.k8s\.io)$/,
  ClusterRole: /^(admin|cluster-admin|edit|view|flannel|fluent-bit)$/,
  ClusterRoleBinding: /^(cluster-admin|flannel|fluent-bit)$/,
  ConfigMap: /^kube-root-ca\.crt$/,
  CSIDriver: /^(ebs\.csi\.aws\.com|pd\.csi\.storage\.gke\.io|disk\.csi\.azure\.com)$/,
  FlowSchema:
    /^(catch-all|endpoint-controller|exempt|global-default|kube-.*|probes|service-accounts|system-.*|workload-.*)$/,
  Namespace: /^kube-(node-lease|public|system)$/,
  Node: /^(cp|node|kwok-node)-\d+$/,
  PriorityClass: /^system-/,
  PriorityLevelConfiguration: /^(catch-all|exempt|global-default|leader-election|node-high|system|workload-.*)$/,
  StorageClass: /^(standard|gp2|(standard|premium)-rwo|managed-(csi|premium|csi-premium))$/,
}
/** The components that run in `kube-system`, and the objects that are named after them. */
const SYSTEM_COMPONENT =
  /^(calico-node|cloud-controller-manager|coredns|etcd-cp|extension-apiserver|fluent-bit|kube-(apiserver|controller-manager|dns|flannel|proxy|scheduler))\b/
/** The ServiceAccounts of kube-controller-manager. */
const CONTROLLER_ACCOUNT = /-(autoscaler|binder|cleaner|collector|controller|publisher|signer)$/
/** These are named after another object, or after a component. */
const DERIVED_KINDS = new Set(['CSINode', 'Event', 'IPAMBlock', 'Lease'])
/** The parts of these names recur in labels, containers, images and the names of database users. */
const APPLICATION_KINDS = new Set(['CronJob', 'DaemonSet', 'Deployment', 'Job', 'Pod', 'ServiceAccount', 'StatefulSet'])
/** What a rejected object has as its name may be a misplaced `KEY=VALUE`. */
const NAME = /^[a-z\d][a-z\d.:-]{0,252}$/
/** An image or a key with several parts, such as `postgres:16` or `admin-user`. The key `password` is a likely value. */
const COMPOUND_NAME = /^[a-z\d]+([_./:-]+[a-z\d]+)+(@sha256:\w+)?$/i
/** The fields by which a `spec` refers to another object, by its kind. Custom resources follow the same conventions. */
const REFERENCE_FIELDS = Object.entries({
  ConfigMap: /configMap(Name|(Ref|KeyRef)?\.name)$/i,
  PersistentVolumeClaim: /\.claimName$/,
  Secret: /secret(Name|(s|Ref|KeyRef)?\.name)$/i,
  ServiceAccount: /\.serviceAccountName$/,
})

function isBuiltIn({ kind, metadata }: ApiObject): boolean {
  const { name, namespace, labels, annotations } = metadata
  if (/^(kubernetes$|system:|kubeadm:)/.test(name)) return true
  if (Object.hasOwn(BUILT_IN_NAMES, kind) && BUILT_IN_NAMES[kind]?.test(name)) return true
  if (namespace !== 'kube-system') return false
  // Both `kubectl apply` and Helm annotate what they create.
  const isBareAccount = kind === 'ServiceAccount' && labels === undefined && annotations === undefined
  return SYSTEM_COMPONENT.test(name) || (isBareAccount && CONTROLLER_ACCOUNT.test(name))
}

function hasChosenName(object: ApiObject): boolean {
  const name = object.metadata?.name
  return !DERIVED_KINDS.has(object.kind) && typeof name === 'string' && NAME.test(name) && !isBuiltIn(object)
}

/** Whether an object is a workload or account of the user's. Every part of its name is public. */
export const isApplication = (object: ApiObject): boolean =>
  APPLICATION_KINDS.has(object.kind) && object.metadata?.ownerReferences === undefined && hasChosenName(object)

/** Whether a field of a `spec`, given as `parent.key`, holds a name that a diagnosis must be able to print. */
function isNameField(field: string, value: string, namespace: string | undefined): boolean {
  if (/containers\.name$/i.test(field)) return NAME.test(value)
  if (/(containers\.image|KeyRef\.key)$/i.test(field)) return COMPOUND_NAME.test(value)
  const kind = REFERENCE_FIELDS.find(([, pattern]) => pattern.test(field))?.[0]
  return kind !== undefined && hasChosenName({ kind, metadata: { name: value, namespace } } as ApiObject)
}

/** Lists an object's containers and images, and the objects and keys to which it refers. */
function listNamesInSpec(object: ApiObject): string[] {
  const { namespace } = object.metadata
  const names: string[] = []
  // The loop also visits the entries that it adds, and each only once, even if a YAML alias forms a cycle.
  const keysByValue = new Map([[(object as { readonly spec?: unknown }).spec, 'spec']])
  for (const [parent, parentKey] of keysByValue) {
    for (const [key, value] of Object.entries(parent ?? {})) {
      if (isObjectLike(value)) keysByValue.set(value, Array.isArray(parent) ? parentKey : key)
      if (typeof value !== 'string' || !/(name|image|key)$/i.test(key)) continue
      if (isNameField(`${parentKey}.${key}`, value, namespace)) names.push(value)
    }
  }
  return names
}

/** Returns the names that an object makes public. The object need not be valid. */
export function listPublicNames(object: ApiObject): string[] {
  if (!hasChosenName(object)) return []
  const { kind, metadata } = object
  const { name } = metadata
  // An operator's Secrets often contain its product name, and so does its API group.
  if (kind === 'CustomResourceDefinition') return [name, name.slice(name.indexOf('.') + 1)]
  const release = /^sh\.helm\.release\.v1\.(.+)\.v\d+$/.exec(name)?.[1]
  if (release !== undefined) return [name, release]
  // What a controller creates repeats the references of its owner.
  return metadata.ownerReferences === undefined ? [name, ...listNamesInSpec(object)] : [name]
}
