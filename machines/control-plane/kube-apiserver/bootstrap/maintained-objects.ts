/**
 * The bootstrap objects that a running API server creates again when they are deleted. Upstream has a controller for
 * each, which takes up to a minute; here they return at once. Roles, bindings and PriorityClasses return only when an
 * API server starts.
 */
import type { EtcdWatchEvent } from '#protocol/etcd'
import { ETCD_REGISTRY_PREFIX } from '../storage/etcd-keys.ts'

/** Prefixes of etcd keys below the registry. A user's object may match too, but is no bootstrap object. */
const MAINTAINED_PATHS = [
  'apiregistration.k8s.io/apiservices/',
  'configmaps/kube-system/extension-apiserver-authentication',
  'configmaps/kube-system/kube-apiserver-legacy-service-account-token-tracking',
  'endpointslices/default/kubernetes',
  'flowschemas/',
  'leases/kube-system/apiserver-',
  'namespaces/kube-node-lease',
  'prioritylevelconfigurations/',
  'servicecidrs/kubernetes',
  'services/endpoints/default/kubernetes',
  'services/specs/default/kubernetes',
]
const MAINTAINED_PREFIXES = MAINTAINED_PATHS.map((path) => ETCD_REGISTRY_PREFIX + path)

/** Lists the keys of the deleted objects that may have to be created again. */
export const listDeletedMaintainedKeys = (events: readonly EtcdWatchEvent[]): readonly string[] =>
  events
    .filter(({ type, kv }) => type === 'DELETE' && MAINTAINED_PREFIXES.some((prefix) => kv.key.startsWith(prefix)))
    .map(({ kv }) => kv.key)
