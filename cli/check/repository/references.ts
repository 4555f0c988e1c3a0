/**
 * Finds the objects of a repository that `orrery check` must simulate together with a change. For example, a changed
 * ConfigMap brings in the Deployment that mounts it, and that Deployment brings in its Service and its Secrets. Start
 * with `collectRelatedObjects`.
 *
 * Most references are guessed from a name that occurs among an object's values. A false match only costs time.
 */

import { POD_SPEC_PATHS } from '#api/assumptions/origin'
import { CRD_RESOURCE, type CustomResourceDefinition } from '#api/crd/crd'
import { isBuiltInGroup } from '#api/versions/other-releases'
import { deepEqual } from '#base/collections/equality'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { listScalars } from '#base/collections/scalars'
import { findGeneratedSecret } from '#manifests/generated-secrets'
import { findPodSpec } from '#manifests/placeholders'
import type { LocatedManifest } from '#manifests/problems'
import { getManifestId } from '#manifests/source-position'
import type { ApiObject, ConfigMap } from '#protocol/objects'
import { getTemplatePod } from '#runtime/cluster-state/queries/pod-templates'
import { hasPodTemplate } from '#runtime/cluster-state/queries/settings'
import { isUsedBy } from '#runtime/cluster-state/queries/usage'
import { definesApplication } from '../../input/gitops/applications.ts'

/** Kinds that affect their whole namespace, or the whole cluster, without being referenced. */
const POLICY_KIND = /^(LimitRange|ResourceQuota|NetworkPolicy|StorageClass|\w+AdmissionPolicy(Binding)?)$/
/** Maps each kind that attaches itself to other objects to the kinds that it can target. */
const TARGET_KINDS_BY_KIND: ReadonlyMap<string, RegExp> = new Map([
  ['HorizontalPodAutoscaler', /^(Deployment|StatefulSet|ReplicaSet)$/],
  ['RoleBinding', /^ServiceAccount$/],
  ['ClusterRoleBinding', /^ServiceAccount$/],
  ['PersistentVolume', /^PersistentVolumeClaim$/],
])

/** Returns the words in an object's values. `db.shop.svc` is included both whole and split at its dots. */
const listWords = memoizeByIdentity(({ apiVersion, kind, metadata, ...content }: ApiObject): ReadonlySet<string> => {
  const encoded = kind === 'Secret' ? Object.values((content as ConfigMap).data ?? {}) : []
  const decoded = encoded.map((value) => Buffer.from(String(value), 'base64').toString())
  const text = listScalars([content, decoded]).join(' ')
  return new Set([...text.split(/[^\w.:-]+/), ...text.split(/[^\w.-]+/), ...text.split(/[^\w-]+/)])
})

/**
 * Whether `object` mentions the target's namespace. If the target is named like its namespace, the word alone is
 * ambiguous, so it must appear in a host name (`name.namespace`) or in a `namespace` field.
 */
function mentionsNamespaceOf(object: ApiObject, { metadata: { name, namespace = '' } }: ApiObject): boolean {
  const words = listWords(object)
  if (!words.has(namespace)) return false
  if (name !== namespace) return true
  const hasHost = [...words].some((word) => `.${word}.`.includes(`.${name}.${namespace}.`))
  return hasHost || JSON.stringify(object).includes(`"namespace":"${namespace}"`)
}

function mentionsObject(object: ApiObject, target: ApiObject): boolean {
  const { name, namespace } = target.metadata
  const isInScope = !namespace || namespace === object.metadata.namespace || mentionsNamespaceOf(object, target)
  return isInScope && listWords(object).has(findGeneratedSecret(target)?.name ?? name)
}

const selectsPodsOf = (object: ApiObject, workload: ApiObject): boolean =>
  ['Service', 'PodDisruptionBudget'].includes(object.kind) &&
  hasPodTemplate(workload) &&
  findPodSpec(workload) !== undefined &&
  isUsedBy(object, getTemplatePod(workload))

function dependsOn({ object, resource, source }: LocatedManifest, other: LocatedManifest): boolean {
  const { kind, metadata } = other.object
  if (definesApplication(other.object)) return source?.application === getManifestId(other)
  if (other.resource === CRD_RESOURCE) {
    const { spec } = other.object as CustomResourceDefinition
    return spec?.names?.kind === object.kind && object.apiVersion.startsWith(`${spec.group}/`)
  }
  // CRDs depend on nothing. Nothing depends on a route, although its name often matches that of an application.
  if (resource === CRD_RESOURCE || kind === 'Ingress' || kind === 'HTTPRoute') return false
  if (kind === 'Namespace') return metadata.name === object.metadata.namespace
  if (POLICY_KIND.test(kind)) return !metadata.namespace || metadata.namespace === object.metadata.namespace
  if (TARGET_KINDS_BY_KIND.get(kind)?.test(object.kind) && mentionsObject(other.object, object)) return true
  if (selectsPodsOf(object, other.object) || selectsPodsOf(other.object, object)) return true
  // A workload's name counts as a reference only together with its kind, as in an autoscaler's `scaleTargetRef`.
  if (POD_SPEC_PATHS.has(kind) && (POD_SPEC_PATHS.has(object.kind) || !listWords(object).has(kind))) return false
  return mentionsObject(object, other.object)
}

/** Whether simulated controllers read the object's API group. They ignore others, such as Traefik's. */
const isSimulated = ({ apiVersion }: ApiObject): boolean =>
  apiVersion === 'v1' ||
  apiVersion.startsWith('gateway.networking.k8s.io/') ||
  isBuiltInGroup(apiVersion.split('/')[0] ?? '')

/** Returns the pod labels and container ports of a workload, which are what its Services depend on. */
const getPodLabelsAndPorts = ({ object }: LocatedManifest) => [
  getTemplatePod(object).metadata.labels,
  findPodSpec(object)?.containers?.map(({ ports }) => ports),
]

/** Whether a change to `source` also affects the users of `relay`, as a changed Role does through a RoleBinding. */
function propagatesChange(
  relay: LocatedManifest,
  source: LocatedManifest,
  changed: readonly LocatedManifest[],
): boolean {
  const { kind } = relay.object
  if (kind === 'ConfigMap' || kind === 'Secret') return source.object.kind === 'Service' && changed.includes(source)
  if (kind !== 'Service') return /^(ServiceAccount|(Cluster)?RoleBinding|PersistentVolumeClaim)$/.test(kind)
  const isSameEndpoint = (other: LocatedManifest) =>
    other !== source &&
    getManifestId(other) === getManifestId(source) &&
    deepEqual(getPodLabelsAndPorts(other), getPodLabelsAndPorts(source))
  return selectsPodsOf(relay.object, source.object) && !changed.some(isSameEndpoint)
}

/**
 * Returns the objects to simulate: the changed applications, the objects that refer to a changed object, and the
 * dependencies of both. Other users of a dependency, such as a shared Gateway, are not included.
 *
 * @param own The objects of the changed applications, which include `changed`.
 */
export function collectRelatedObjects(
  changed: readonly LocatedManifest[],
  own: readonly LocatedManifest[],
  all: readonly LocatedManifest[],
): ReadonlySet<LocatedManifest> {
  // Both loops below also visit the objects that they add to their sets.
  const [sources, related] = [new Set(changed), new Set(own)]
  for (const source of sources)
    for (const user of all.filter((each) => dependsOn(each, source))) {
      related.add(user)
      if (propagatesChange(user, source, changed)) sources.add(user)
    }
  const services = all.filter(({ object }) => object.kind === 'Service')
  const withoutServices = all.filter(({ object }) => object.kind !== 'Service')
  for (const each of related) {
    // An unchanged policy does not pull in the Services that it mentions, because it works without them.
    const isPolicy = POLICY_KIND.test(each.object.kind) && !changed.includes(each)
    // Neither does a custom resource, except for those that only one of its versions names, which are compared.
    const versions = changed.filter((other) => getManifestId(other) === getManifestId(each))
    const edited = services.filter((service) => versions.some((version) => !dependsOn(version, service)))
    const candidates = isPolicy || !isSimulated(each.object) ? [...withoutServices, ...edited] : all
    for (const other of candidates) if (!related.has(other) && dependsOn(each, other)) related.add(other)
  }
  return related
}
