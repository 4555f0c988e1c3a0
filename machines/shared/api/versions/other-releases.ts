/** Recognizes fields and kinds that only other releases have, so that errors can name those releases. */

import { memoize } from '#base/collections/memoize'
import { getOwnProperty } from '#base/collections/own-property'
import { guessPlural } from '../meta/plural.ts'
import { formatApiVersion, type Schema, type SchemaWithUnresolvedRefs } from '../schema/schema.ts'
import { definitions } from './data/definitions.generated.ts'
import { describeGateDefault, type Features, isEnabled, resolveFeatures } from './features.ts'
import { listGatedFields } from './gated-fields.ts'
import { selectRelease } from './marks.ts'
import { listBuiltInResources } from './profile.ts'
import { isAtLeast, KUBERNETES_VERSIONS, type KubernetesVersion, NEWEST_KUBERNETES_VERSION } from './releases.ts'

export const describeSimulatedVersion = (release: KubernetesVersion): string =>
  `the simulated Kubernetes version is ${release}`

/** @param releases Consecutive releases, oldest first. */
function describeReleases(releases: readonly KubernetesVersion[], simulated: KubernetesVersion): string {
  const [first, last] = [releases[0], releases.at(-1)]
  if (last !== undefined && !isAtLeast(last, simulated))
    return `was removed after Kubernetes ${last}, and ${describeSimulatedVersion(simulated)}`
  const upTo = last === NEWEST_KUBERNETES_VERSION ? ' or later' : first === last ? '' : ` to ${last}`
  return `needs Kubernetes ${first}${upTo}, and ${describeSimulatedVersion(simulated)}`
}

/** @param path The path of an unknown field below `schema`, such as `spec.containers[0].restartPolicyRules`. */
export function getFieldReleaseHint(schema: Schema, path: string): string | undefined {
  const segments = path.split(/\.|(?=\[)/)
  const field = segments.pop() ?? ''
  const parent = segments.reduce<Schema | undefined>(
    (outer, name) =>
      name.startsWith('[') ? outer?.items : (getOwnProperty(outer?.properties, name) ?? outer?.additionalProperties),
    schema,
  )
  const releases = parent && describeFieldReleases(parent, field)
  return releases && `"${path}" ${releases}`
}

/** Says which releases have a field that `parent` lacks, or returns undefined if none has. */
export function describeFieldReleases({ definition, features }: Schema, field: string): string | undefined {
  if (definition === undefined || features === undefined) return undefined
  const releases = KUBERNETES_VERSIONS.filter((release) => listFieldNames(definition)(release).includes(field))
  const [first] = releases
  if (first === undefined) return undefined
  const gate = listGatedFields(definition).find(({ path }) => path === field)?.gate
  const isNewer = isAtLeast(first, features.release)
  const isDroppedAtFirst =
    isNewer && gate !== undefined && !isEnabled(resolveFeatures({ kubernetesVersion: first }), gate)
  return (
    describeReleases(releases, features.release) + (isDroppedAtFirst ? `; ${describeGateDefault(features, gate)}` : '')
  )
}

const listFieldNames = memoize((definition: string) =>
  memoize((release: KubernetesVersion) => {
    const { schema } = selectRelease<SchemaWithUnresolvedRefs>({ schema: definitions[definition] }, release)
    return Object.keys(schema?.properties ?? {})
  }),
)

/** Says where a subresource exists that the cluster does not serve. */
export const getSubresourceReleaseHint = (
  features: Features,
  resource: string,
  subresource: string,
): string | undefined =>
  resource === 'pods' && subresource === 'resize'
    ? `pods/resize is not served: ${describeGateDefault(features, 'InPlacePodVerticalScaling')}`
    : undefined

/** The kinds that no supported release serves by default, by API group. */
const PRERELEASE_KINDS: Readonly<Record<string, readonly string[]>> = {
  'coordination.k8s.io': ['LeaseCandidate'],
  'lifecycle.k8s.io': ['Eviction', 'EvictionRequest'],
  'resource.k8s.io': ['ResourcePoolStatusRequest'],
  'scheduling.k8s.io': ['CompositePodGroup', 'PodGroup', 'Workload'],
}

/** Groups that have only ever had alpha versions, besides those above. */
const ALPHA_GROUPS = ['auditregistration.k8s.io', 'internal.apiserver.k8s.io', 'settings.k8s.io']

/** Whether Kubernetes itself defines an API group, in any release. */
export const isBuiltInGroup = (group: string): boolean =>
  ALPHA_GROUPS.includes(group) ||
  Object.hasOwn(PRERELEASE_KINDS, group) ||
  listBuiltInResources(NEWEST_KUBERNETES_VERSION).some((each) => each.group === group)

/**
 * Returns undefined if the simulated release has the kind, in whatever API version, or if no release has it.
 *
 * @param name A kind or its plural resource name.
 */
export function getKindReleaseHint(simulated: KubernetesVersion, group: string, name: string): string | undefined {
  const findResource = (release: KubernetesVersion) =>
    listBuiltInResources(release).find((each) => each.group === group && [each.kind, each.plural].includes(name))
  if (findResource(simulated) !== undefined) return undefined
  const releases = KUBERNETES_VERSIONS.filter(findResource)
  const resource = releases[0] && findResource(releases[0])
  if (resource !== undefined)
    return `${resource.kind} (${formatApiVersion(group, resource.version)}) ${describeReleases(releases, simulated)}`
  const kind = getOwnProperty(PRERELEASE_KINDS, group)?.find((each) => each === name || guessPlural(each) === name)
  return kind && `${kind} has only alpha or beta API versions, which are not simulated`
}

/**
 * The release that removed each beta version, from https://kubernetes.io/docs/reference/using-api/deprecation-guide/.
 * An entry with a kind takes precedence over that of its API version.
 */
const REMOVED_VERSIONS: Readonly<Record<string, string>> = {
  'admissionregistration.k8s.io/v1beta1 MutatingWebhookConfiguration': '1.22',
  'admissionregistration.k8s.io/v1beta1 ValidatingWebhookConfiguration': '1.22',
  'apiextensions.k8s.io/v1beta1': '1.22',
  'apiregistration.k8s.io/v1beta1': '1.22',
  'apps/v1beta1': '1.16',
  'apps/v1beta2': '1.16',
  'autoscaling/v2beta1': '1.25',
  'autoscaling/v2beta2': '1.26',
  'batch/v1beta1': '1.25',
  'certificates.k8s.io/v1beta1 CertificateSigningRequest': '1.22',
  'coordination.k8s.io/v1beta1 Lease': '1.22',
  'discovery.k8s.io/v1beta1': '1.25',
  'events.k8s.io/v1beta1': '1.25',
  'extensions/v1beta1': '1.16',
  'extensions/v1beta1 Ingress': '1.22',
  'flowcontrol.apiserver.k8s.io/v1beta1': '1.26',
  'flowcontrol.apiserver.k8s.io/v1beta2': '1.29',
  'flowcontrol.apiserver.k8s.io/v1beta3': '1.32',
  'networking.k8s.io/v1beta1 Ingress': '1.22',
  'networking.k8s.io/v1beta1 IngressClass': '1.22',
  'node.k8s.io/v1beta1': '1.25',
  'policy/v1beta1': '1.25',
  'rbac.authorization.k8s.io/v1beta1': '1.22',
  'scheduling.k8s.io/v1beta1 PriorityClass': '1.22',
  'storage.k8s.io/v1beta1 CSIDriver': '1.22',
  'storage.k8s.io/v1beta1 CSINode': '1.22',
  'storage.k8s.io/v1beta1 CSIStorageCapacity': '1.27',
  'storage.k8s.io/v1beta1 StorageClass': '1.22',
  'storage.k8s.io/v1beta1 VolumeAttachment': '1.22',
}

/** Returns the release, such as `1.22`, since which Kubernetes no longer serves a kind in this API version. */
export const findRemovingRelease = (apiVersion: string, kind: string): string | undefined =>
  getOwnProperty(REMOVED_VERSIONS, `${apiVersion} ${kind}`) ?? getOwnProperty(REMOVED_VERSIONS, apiVersion)
