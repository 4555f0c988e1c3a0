/** Finds the objects that manifests need but do not define, and builds stand-ins for them. */

import { groupBy } from '#actor-model/base/collections'
import { POD_SPEC_PATHS } from '#api/assumptions/origin'
import { cleanPath } from '#base/clean-path'
import type { ManifestObject } from '#protocol/kubectl'
import type { ApiObject, core, PersistentVolume, PersistentVolumeClaim, StatefulSet } from '#protocol/objects'
import { findGeneratedSecret } from './generated-secrets.ts'
import { listInstalledManifests } from './hooks.ts'
import type { LocatedManifest } from './problems.ts'
import { getManifestId } from './source-position.ts'

/**
 * Marks a stand-in. One that is `requested` or `assumed` is created only if the cluster lacks the real object, and one
 * that is `encrypted` is applied like any other. All but the first are reported as assumptions.
 */
export const PLACEHOLDER_ANNOTATION = 'orrery.dev/placeholder'
export const PLACEHOLDER_VALUE = 'placeholder'
/** The StorageClass of the placeholders for claims. */
const PLACEHOLDER_CLASS = 'orrery-placeholder'
const MAX_CLAIMS_PER_TEMPLATE = 1_000
const SYSTEM_NAMESPACES = ['default', 'kube-system', 'kube-public', 'kube-node-lease']

/** The objects that every cluster creates for itself. */
const BUILT_IN_OBJECT =
  /^(ConfigMap\/.*\/kube-root-ca\.crt|ServiceAccount\/.*\/default|PriorityClass\/system-(cluster|node)-critical)$/

/** The resource of each kind of placeholder, and the fields that it needs. */
const KINDS = {
  Namespace: { resource: 'namespaces', apiVersion: 'v1' },
  ConfigMap: { resource: 'configmaps', apiVersion: 'v1' },
  Secret: { resource: 'secrets', apiVersion: 'v1' },
  ServiceAccount: { resource: 'serviceaccounts', apiVersion: 'v1' },
  PriorityClass: { resource: 'priorityclasses.scheduling.k8s.io', apiVersion: 'scheduling.k8s.io/v1', value: 1_000 },
  StorageClass: {
    resource: 'storageclasses.storage.k8s.io',
    apiVersion: 'storage.k8s.io/v1',
    provisioner: 'placeholder.orrery.dev',
    volumeBindingMode: 'WaitForFirstConsumer',
    allowVolumeExpansion: true,
  },
  RuntimeClass: { resource: 'runtimeclasses.node.k8s.io', apiVersion: 'node.k8s.io/v1', handler: 'placeholder' },
  PersistentVolume: { resource: 'persistentvolumes', apiVersion: 'v1' },
  PersistentVolumeClaim: {
    resource: 'persistentvolumeclaims',
    apiVersion: 'v1',
    // The access mode is unknown, and this one leads to no finding.
    spec: {
      accessModes: ['ReadWriteMany'],
      storageClassName: PLACEHOLDER_CLASS,
      resources: { requests: { storage: '1Gi' } },
    },
  },
} as const
const NAMESPACED_KINDS = ['ConfigMap', 'Secret', 'ServiceAccount', 'PersistentVolumeClaim']

interface Reference {
  readonly kind: keyof typeof KINDS
  readonly name: string
  readonly keys: readonly string[]
  /** Whether the keys are those of `subPath` mounts, which the kubelet does not require. */
  readonly areSubPaths?: boolean
  /** The spec that a volume needs in order to fit its claim. */
  readonly spec?: object
  readonly path: string
}
export interface MissingObject {
  readonly placeholder: ManifestObject
  /** The first object that needs it, and the field that refers to it. */
  readonly neededBy: LocatedManifest
  readonly path: string
}

function createPlaceholder({ kind, name, keys, spec }: Omit<Reference, 'path'>, namespace: string, reason: string) {
  const metadata = {
    name,
    ...(NAMESPACED_KINDS.includes(kind) && { namespace }),
    annotations: { [PLACEHOLDER_ANNOTATION]: reason },
  }
  const { resource, ...fields } = KINDS[kind]
  // A claim that waits for its first pod would draw all replicas to that pod's node.
  const binding = name === PLACEHOLDER_CLASS && { volumeBindingMode: 'Immediate' }
  return addKeys({ resource, object: { ...fields, ...binding, ...(spec && { spec }), kind, metadata } }, keys)
}

type WithData = ApiObject & Partial<Record<'data' | 'binaryData' | 'stringData', object>>
export const getKeys = ({ data, binaryData, stringData }: WithData) =>
  Object.keys({ ...data, ...binaryData, ...stringData })

/** Gives a ConfigMap or Secret those of the keys that it lacks, with the value `placeholder`. */
export function addKeys({ resource, object }: ManifestObject, keys: readonly string[]): ManifestObject {
  const added = keys.filter((key) => !getKeys(object).includes(key)).map((key) => [key, PLACEHOLDER_VALUE])
  const field = object.kind === 'Secret' ? 'stringData' : 'data'
  const entries = { ...(object as WithData)[field], ...Object.fromEntries(added) }
  return { resource, object: added.length > 0 ? { ...object, [field]: entries } : object }
}

/** Adds the StorageClass that the placeholders for claims need. */
export const withPlaceholderClass = (manifests: readonly LocatedManifest[]): readonly LocatedManifest[] =>
  manifests.some(({ object }) => (object as PersistentVolumeClaim).spec?.storageClassName === PLACEHOLDER_CLASS)
    ? [createPlaceholder({ kind: 'StorageClass', name: PLACEHOLDER_CLASS, keys: [] }, '', 'assumed'), ...manifests]
    : manifests

export const getPlaceholderReason = (object: ApiObject | undefined): string | undefined =>
  object?.metadata.annotations?.[PLACEHOLDER_ANNOTATION]

/** Returns the placeholder for a namespace that the user has asked for, or nothing if every cluster has that namespace. */
export const listNamespacePlaceholders = (name: string): readonly ManifestObject[] =>
  SYSTEM_NAMESPACES.includes(name) ? [] : [createPlaceholder({ kind: 'Namespace', name, keys: [] }, '', 'requested')]

/** Adds the target namespace unless the manifests define it, as `helm install --create-namespace` does. */
export function withTargetNamespace(manifests: readonly LocatedManifest[], name: string): readonly LocatedManifest[] {
  const isDefined = manifests.some((manifest) => getManifestId(manifest) === `Namespace/${name}`)
  if (manifests.length === 0 || isDefined) return manifests
  return [...listNamespacePlaceholders(name), ...manifests]
}

/** Builds the Secrets that ExternalSecrets, SealedSecrets and Certificates name, unless the manifests define them. */
export function listGeneratedSecrets(manifests: readonly LocatedManifest[]): readonly ManifestObject[] {
  const installed = listInstalledManifests(manifests)
  const defined = new Set(installed.map(getManifestId))
  return installed.flatMap(({ object }) => {
    const secret = findGeneratedSecret(object)
    const { namespace = '' } = object.metadata
    if (secret === undefined || defined.has(`Secret/${namespace}/${secret.name}`)) return []
    const readers = secret.hasOtherKeys ? installed.filter((each) => each.object.metadata.namespace === namespace) : []
    const referenced = readers
      .flatMap((each) => listPodReferences(each.object))
      .flatMap(({ kind, name, keys }) => (kind === 'Secret' && name === secret.name ? keys : []))
    return createPlaceholder(
      { kind: 'Secret', name: secret.name, keys: [...secret.keys, ...referenced] },
      namespace,
      'assumed',
    )
  })
}

/** Lists the objects that exist once the manifests are installed, each with its keys. */
export function listDefinitions(manifests: readonly LocatedManifest[]): ReadonlyMap<string, readonly string[]> {
  const installed = listInstalledManifests(manifests)
  const objects = [...installed.flatMap((each) => listGeneratedSecrets([each])), ...installed]
  const defined = new Map(objects.map((each) => [getManifestId(each), getKeys(each.object)]))
  for (const { resource, object } of installed) {
    // The class of a volume that was provisioned by hand is only a name.
    if (resource === 'persistentvolumes')
      defined.set(`StorageClass/${(object as PersistentVolume).spec?.storageClassName}`, [])
    const { name, namespace } = object.metadata
    for (const [, { metadata }] of listClaimTemplates(object))
      for (let i = 0; i < Math.min((object as StatefulSet).spec.replicas ?? 1, MAX_CLAIMS_PER_TEMPLATE); i++)
        defined.set(`PersistentVolumeClaim/${namespace}/${metadata?.name}-${name}-${i}`, [])
  }
  return defined
}

/** Lists the references to objects that a cluster does not create for itself. Optional references do not count. */
export const listReferences = (manifests: readonly LocatedManifest[]) =>
  listInstalledManifests(manifests).flatMap((neededBy) => {
    const { namespace } = neededBy.object.metadata
    if (!namespace) return []
    const parent = referTo('Namespace', namespace, 'metadata.namespace')
    return [...parent, ...listPodReferences(neededBy.object), ...listClaimReferences(neededBy)]
      .map((each) => ({
        ...each,
        namespace,
        neededBy,
        id: getManifestId(createPlaceholder(each, namespace, 'assumed')),
      }))
      .filter(({ id }) => !BUILT_IN_OBJECT.test(id))
  })

/** Lists the objects that the manifests require and lack. */
export function findMissingObjects(manifests: readonly LocatedManifest[]): readonly MissingObject[] {
  const defined = listDefinitions(manifests)
  const unmet = listReferences(manifests).filter(({ id }) => !defined.has(id))
  return groupBy(unmet, ({ id }) => id).map((references) => {
    const [{ namespace, neededBy, path, ...first }] = references
    const keys = references.flatMap((each) => each.keys)
    return { neededBy, path, placeholder: createPlaceholder({ ...first, keys }, namespace, 'assumed') }
  })
}

const referTo = (kind: Reference['kind'], name: string | undefined, path: string): Reference[] =>
  name ? [{ kind, name, keys: [], path }] : []

/** Refers to the volume that a claim names, or else to its class. */
function referToStorage(claim: { readonly spec?: core.PersistentVolumeClaimSpec } | undefined, prefix: string) {
  const { volumeName, storageClassName, accessModes, volumeMode, resources } = claim?.spec ?? {}
  if (!volumeName) return referTo('StorageClass', storageClassName, `${prefix}spec.storageClassName`)
  // The real source is unknown. Every node can mount this one, so it leads to no finding.
  const nfs = { server: 'placeholder.orrery.dev', path: `/${volumeName}` }
  const spec = { storageClassName, accessModes, volumeMode, capacity: resources?.requests, nfs }
  return referTo('PersistentVolume', volumeName, `${prefix}spec.volumeName`).map((each) => ({ ...each, spec }))
}

const listClaimTemplates = (object: ApiObject) =>
  listEntries(object.kind === 'StatefulSet' ? (object as StatefulSet).spec?.volumeClaimTemplates : [])

function listClaimReferences({ resource, object }: ManifestObject): readonly Reference[] {
  if (resource === 'persistentvolumeclaims') return referToStorage(object as PersistentVolumeClaim, '')
  return listClaimTemplates(object).flatMap(([i, claim]) => referToStorage(claim, `spec.volumeClaimTemplates[${i}].`))
}

type Selector = Partial<core.SecretKeySelector & core.SecretVolumeSource>

/** The objects are not validated yet, so a list or any of its items may be null. */
export const listEntries = <T>(list: readonly T[] | undefined) =>
  Array.isArray(list) ? [...(list as T[]).entries()].filter(([, item]) => item) : []

const getPodSpecPath = ({ kind }: ApiObject) => (kind === 'Pod' ? 'spec' : POD_SPEC_PATHS.get(kind))

export const findPodSpec = (object: ApiObject) =>
  getPodSpecPath(object)
    ?.split('.')
    .reduce<unknown>((value, key) => (value as Record<string, unknown> | undefined)?.[key], object) as
    | core.PodSpec
    | undefined

export const listMounts = ({ volumeMounts }: core.Container): core.VolumeMount[] =>
  listEntries(volumeMounts).map(([, mount]) => mount)

/** Lists what the pods of an object require. Optional references do not count. */
export function listPodReferences(object: ApiObject): readonly Reference[] {
  const specPath = getPodSpecPath(object)
  const spec = findPodSpec(object)
  const references = [
    ...referTo('ServiceAccount', spec?.serviceAccountName || spec?.serviceAccount, `${specPath}.serviceAccountName`),
    ...referTo('PriorityClass', spec?.priorityClassName, `${specPath}.priorityClassName`),
    ...referTo('RuntimeClass', spec?.runtimeClassName, `${specPath}.runtimeClassName`),
  ]
  const add = (path: string, configMap?: Selector, secret?: Selector, subPaths: readonly string[] = []): void => {
    const { secretName, name = secretName, optional, key, items } = configMap ?? secret ?? {}
    const keys = key ? [key] : items?.length ? listEntries(items).map(([, item]) => item.key) : subPaths
    if (name && !optional)
      references.push({
        kind: configMap ? 'ConfigMap' : 'Secret',
        name,
        keys,
        areSubPaths: keys === subPaths,
        path: `${specPath}.${path}`,
      })
  }
  const mounts = listEntries(spec?.ephemeralContainers).flatMap(([, container]) => listMounts(container))
  for (const list of ['initContainers', 'containers'] as const)
    for (const [i, container] of listEntries(spec?.[list])) {
      const { env, envFrom } = container
      mounts.push(...listMounts(container))
      for (const [j, { valueFrom }] of listEntries(env))
        add(`${list}[${i}].env[${j}]`, valueFrom?.configMapKeyRef, valueFrom?.secretKeyRef)
      for (const [j, source] of listEntries(envFrom))
        add(`${list}[${i}].envFrom[${j}]`, source.configMapRef, source.secretRef)
    }
  for (const [i, volume] of listEntries(spec?.volumes)) {
    // A claim template replaces the volume of the same name.
    const isReplaced = listClaimTemplates(object).some(([, { metadata }]) => metadata?.name === volume.name)
    const claimName = isReplaced ? undefined : volume.persistentVolumeClaim?.claimName
    references.push(
      ...referTo('PersistentVolumeClaim', claimName, `${specPath}.volumes[${i}]`),
      ...referToStorage(
        volume.ephemeral?.volumeClaimTemplate,
        `${specPath}.volumes[${i}].ephemeral.volumeClaimTemplate.`,
      ),
    )
    const ownMounts = mounts.filter(({ name }) => name === volume.name)
    // The scheduler needs the claim of a volume that nothing mounts, but the kubelet does not need its other sources.
    if (ownMounts.length === 0) continue
    const subPaths = ownMounts.map(({ subPath }) => cleanPath(String(subPath ?? '')).slice(1))
    const keys = subPaths.filter((path) => path !== '' && !path.includes('/') && !path.startsWith('..'))
    add(`volumes[${i}]`, volume.configMap, volume.secret, keys)
    for (const [j, source] of listEntries(volume.projected?.sources))
      add(`volumes[${i}].projected.sources[${j}]`, source.configMap, source.secret)
  }
  return references
}
