/** Lists the kinds that take part in garbage collection and resolves the kinds of owner references. */
import { listBuiltInResources } from '#api/versions/profile'
import { type KubernetesVersion, NEWEST_KUBERNETES_VERSION } from '#api/versions/releases'
import { memoize } from '#base/collections/memoize'
import { type DiscoveredResource, toDiscoveredResources } from '#client/discovery'
import type { ResourceName } from '#protocol/objects'

/**
 * Resources that are not watched, to save work: Events, which upstream also ignores, and kinds that no built-in
 * controller uses as owners or dependents.
 */
const IGNORED_RESOURCES: ReadonlySet<ResourceName> = new Set([
  'events',
  'events.events.k8s.io',
  'apiservices.apiregistration.k8s.io',
  'certificatesigningrequests.certificates.k8s.io',
  'csidrivers.storage.k8s.io',
  'csistoragecapacities.storage.k8s.io',
  'deviceclasses.resource.k8s.io',
  'flowschemas.flowcontrol.apiserver.k8s.io',
  'ingressclasses.networking.k8s.io',
  'ipaddresses.networking.k8s.io',
  'mutatingadmissionpolicies.admissionregistration.k8s.io',
  'mutatingadmissionpolicybindings.admissionregistration.k8s.io',
  'mutatingwebhookconfigurations.admissionregistration.k8s.io',
  'prioritylevelconfigurations.flowcontrol.apiserver.k8s.io',
  'priorityclasses.scheduling.k8s.io',
  'runtimeclasses.node.k8s.io',
  'servicecidrs.networking.k8s.io',
  'storageclasses.storage.k8s.io',
  'validatingadmissionpolicies.admissionregistration.k8s.io',
  'validatingadmissionpolicybindings.admissionregistration.k8s.io',
  'validatingwebhookconfigurations.admissionregistration.k8s.io',
  'volumeattributesclasses.storage.k8s.io',
])

const listDeletableKinds = memoize((release: KubernetesVersion) =>
  toDiscoveredResources(
    listBuiltInResources(release).filter(({ verbs }) => verbs.includes('delete') && verbs.includes('watch')),
  ),
)

/** The built-in kinds that the garbage collector watches. */
export const listGarbageCollectedKinds = (release: KubernetesVersion): readonly DiscoveredResource[] =>
  listDeletableKinds(release).filter(({ resource }) => !IGNORED_RESOURCES.has(resource))

const getApiGroup = (apiVersion: string): string =>
  apiVersion.includes('/') ? apiVersion.slice(0, apiVersion.indexOf('/')) : ''
const findKind = (
  kinds: readonly DiscoveredResource[],
  apiVersion: string,
  kind: string,
): DiscoveredResource | undefined => {
  const group = getApiGroup(apiVersion)
  return kinds.find((candidate) => candidate.kind === kind && candidate.group === group)
}

/**
 * Resolves a built-in or custom kind by group and name. Returns `undefined` if it is unknown.
 *
 * @param release Matters only where the kind may not be served.
 */
export const resolveOwnerKind = (
  customResources: readonly DiscoveredResource[],
  apiVersion: string,
  kind: string,
  release = NEWEST_KUBERNETES_VERSION,
): DiscoveredResource | undefined =>
  findKind(customResources, apiVersion, kind) ?? findKind(listDeletableKinds(release), apiVersion, kind)

/** Returns whether an object is a custom resource, which does not support strategic merge patch. */
export const isCustomResourceKind = (
  customResources: readonly DiscoveredResource[],
  { apiVersion, kind }: { apiVersion: string; kind: string },
): boolean => findKind(customResources, apiVersion, kind) !== undefined
