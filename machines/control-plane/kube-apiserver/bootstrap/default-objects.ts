/**
 * The default objects of a release, with the labels and annotations that each post-start hook adds
 * (pkg/controlplane/controller/systemnamespaces, pkg/registry/{scheduling,rbac,flowcontrol}/rest and kube-aggregator's
 * autoregister).
 */
import { type ApiProfile, findResourceByName, type ResourceInfo } from '#api/schema/schema'
import { type BootstrapManifest, listBootstrapManifests } from '#api/versions/bootstrap'
import { deepFreeze } from '#base/collections/deep-freeze'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { type ApiObject, type ResourceName, toNamespacedKey } from '#protocol/objects'

export type { BootstrapManifest }

/** An object that must exist after startup, without cluster-specific fields such as its UID. */
export interface BootstrapObject {
  readonly resourceInfo: ResourceInfo
  readonly path: string
  readonly object: ApiObject
}

/** The labels and annotations that mark an object as created and reconciled by the API server. */
const BOOTSTRAP_METADATA_BY_GROUP: Readonly<Record<string, Partial<ApiObject['metadata']>>> = {
  'rbac.authorization.k8s.io': {
    annotations: { 'rbac.authorization.kubernetes.io/autoupdate': 'true' },
    labels: { 'kubernetes.io/bootstrapping': 'rbac-defaults' },
  },
  'flowcontrol.apiserver.k8s.io': { annotations: { 'apf.kubernetes.io/autoupdate-spec': 'true' } },
  'apiregistration.k8s.io': { labels: { 'kube-aggregator.kubernetes.io/automanaged': 'onstart' } },
}

/** The objects are built on first use and shared by all API servers of a profile. */
export const getDefaultBootstrapObjects = memoizeByIdentity((profile: ApiProfile): readonly BootstrapObject[] =>
  listBootstrapManifests(profile.features.release).map(([resource, manifest]) =>
    toBootstrapObject(profile, resource, manifest),
  ),
)

export function toBootstrapObject(
  profile: ApiProfile,
  resource: ResourceName,
  { metadata, ...fields }: BootstrapManifest,
): BootstrapObject {
  const resourceInfo = findResourceByName(profile, resource) as ResourceInfo
  const { group, apiVersion, kind } = resourceInfo
  const groupMetadata = BOOTSTRAP_METADATA_BY_GROUP[group]
  const labels = { ...groupMetadata?.labels, ...metadata.labels }
  const mergedMetadata = { ...metadata, ...groupMetadata, ...(Object.keys(labels).length === 0 ? {} : { labels }) }
  const object = deepFreeze({ apiVersion, kind, metadata: mergedMetadata, ...fields }) as ApiObject
  return { resourceInfo, path: toNamespacedKey(metadata.namespace, metadata.name), object }
}
