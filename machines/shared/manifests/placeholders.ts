/** Finds the objects that manifests need but do not define, and builds stand-ins for them. */

import { groupBy } from '#actor-model/base/collections'
import { formatObjectId } from '#api/assumptions/assumption'
import { POD_SPEC_PATHS } from '#api/assumptions/origin'
import { cleanPath } from '#base/clean-path'
import type { ManifestObject } from '#protocol/kubectl'
import type {
  ApiObject,
  core,
  networking,
  PersistentVolume,
  PersistentVolumeClaim,
  StatefulSet,
} from '#protocol/objects'
import { isIssuedForAny, listCertificates, TLS_KEYS } from './certificates.ts'
import { findGeneratedSecret } from './generated-secrets.ts'
import { isUpgradeOnlyHook, listInstalledManifests } from './hooks.ts'
import type { LocatedManifest } from './problems.ts'
import { getManifestId } from './source-position.ts'

/**
 * Marks a stand-in. One that is `requested`, `provided` or `assumed` is created only if the cluster lacks the real
 * object, and one that is `encrypted` is applied like any other. The last two are reported as assumptions.
 */
export const PLACEHOLDER_ANNOTATION = 'orrery.dev/placeholder'
export const PLACEHOLDER_VALUE = 'placeholder'
/** The StorageClass of the placeholders for claims. */
export const PLACEHOLDER_CLASS = 'orrery-placeholder'
/** The classes of Docker Desktop, MicroK8s and OpenEBS whose volumes are directories on a node, as those of k3s are. */
const HOST_PATH_CLASSES = ['hostpath', 'microk8s-hostpath', 'openebs-hostpath']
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
  IngressClass: { resource: 'ingressclasses.networking.k8s.io', apiVersion: 'networking.k8s.io/v1' },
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
export const PLACEHOLDER_KINDS = Object.keys(KINDS) as readonly (keyof typeof KINDS)[]
const NAMESPACED_KINDS = ['ConfigMap', 'Secret', 'ServiceAccount', 'PersistentVolumeClaim']

interface Reference {
  readonly kind: keyof typeof KINDS
  readonly name: string
  readonly keys: readonly string[]
  /** Whether the keys are those of `subPath` mounts, which the kubelet does not require. */
  readonly areSubPaths?: boolean
  /** The spec that a volume needs in order to fit its claim. */
  readonly spec?: object | undefined
  /** Whether a claim of this StorageClass is for several nodes, as with ReadWriteMany. */
  readonly isShared?: boolean
  readonly path: string
}
/** What one field of a manifest requires. */
export interface ManifestReference extends Reference {
  readonly neededBy: LocatedManifest
  /** The required object, as `Kind/namespace/name`. */
  readonly id: string
  readonly resource: string
  /** Undefined for a cluster-scoped object. */
  readonly namespace: string | undefined
  /**
   * Set if a simulated installation works without the object, as it does without an image pull Secret, a volume
   * driver's Secret, a Gateway's certificate, an IngressClass, and what only a custom resource's pods or the hook of an
   * upgrade need. Only the option `provided` demands such an object.
   */
  readonly isTolerated?: true
}
export interface MissingObject {
  readonly placeholder: ManifestObject
  /** The first object that needs it, and the field that refers to it. */
  readonly neededBy: LocatedManifest
  readonly path: string
}

function createPlaceholder(
  { kind, name, keys, spec, isShared }: Omit<Reference, 'path'>,
  namespace: string | undefined,
  reason: string,
) {
  const metadata = {
    name,
    ...(NAMESPACED_KINDS.includes(kind) && namespace !== undefined && { namespace }),
    annotations: { [PLACEHOLDER_ANNOTATION]: reason },
  }
  const { resource, ...fields } = KINDS[kind]
  // A claim that waits for its first pod would draw all replicas to that pod's node.
  const binding = isShared && { volumeBindingMode: 'Immediate' }
  // Unlike a disk, a local volume can be mounted by several pods, because they all get its node. Only the provisioner
  // of `local-path` is known to refuse a shared claim.
  const isLocal = name === 'local-path' || (HOST_PATH_CLASSES.includes(name) && !isShared)
  const provisioner = kind === 'StorageClass' && isLocal && { provisioner: 'rancher.io/local-path' }
  // A directory has no size of its own, so none of these classes can enlarge a claim.
  const isDirectory = kind === 'StorageClass' && (isLocal || HOST_PATH_CLASSES.includes(name))
  const expansion = isDirectory && { allowVolumeExpansion: false }
  return addKeys(
    {
      resource,
      object: { ...fields, ...binding, ...provisioner, ...expansion, ...(spec && { spec }), kind, metadata },
    },
    keys,
  )
}

/** Whether a StorageClass is a placeholder whose real counterpart may bind claims at another time. */
export const hasGuessedBindingMode = (storageClass: ApiObject & { readonly provisioner: string }): boolean =>
  getPlaceholderReason(storageClass) !== undefined &&
  (storageClass.provisioner === KINDS.StorageClass.provisioner ||
    HOST_PATH_CLASSES.includes(storageClass.metadata.name))

/** Builds the placeholder for an entry of the option `provided`. Returns undefined for a kind that has none. */
export function createProvidedPlaceholder(
  resource: string,
  entry: Pick<Reference, 'name' | 'keys' | 'spec' | 'isShared'> & { readonly namespace?: string | undefined },
): ManifestObject | undefined {
  const kind = PLACEHOLDER_KINDS.find((each) => KINDS[each].resource === resource)
  if (kind === undefined) return undefined
  // A volume that no claim names still needs a valid spec.
  const { resources } = KINDS.PersistentVolumeClaim.spec
  const claim = { volumeName: entry.name, accessModes: ['ReadWriteMany'], resources }
  const spec = kind === 'PersistentVolume' ? (entry.spec ?? buildVolumeSpec(claim)) : undefined
  return createPlaceholder({ ...entry, kind, spec }, entry.namespace, 'provided')
}

/**
 * Whether a placeholder is only a name, and is never created. An IngressClass would have to name its controller, which
 * is unknown, and which decides how the simulator serves an Ingress.
 */
export const isOnlyName = ({ object }: ManifestObject): boolean => object.kind === 'IngressClass'

export const isBuiltInObject = (manifest: ManifestObject): boolean => isBuiltInObjectId(getManifestId(manifest))

/** Like `isBuiltInObject`, for an ID such as `ServiceAccount/shop/default`. */
export const isBuiltInObjectId = (id: string): boolean => BUILT_IN_OBJECT.test(id)

type WithData = ApiObject & Partial<Record<'data' | 'binaryData' | 'stringData', object>>
export const getKeys = ({ data, binaryData, stringData }: WithData) =>
  Object.keys({ ...data, ...binaryData, ...stringData })

/** Gives a ConfigMap or Secret those of the keys that it lacks, with the value `placeholder`. */
export function addKeys({ resource, object }: ManifestObject, keys: readonly string[]): ManifestObject {
  const added = keys.filter((key) => !getKeys(object).includes(key)).map((key) => [key, PLACEHOLDER_VALUE])
  return setValues({ resource, object }, Object.fromEntries(added))
}

/** Sets keys of a ConfigMap or Secret, whether or not it has them. */
export function setValues(
  { resource, object }: ManifestObject,
  values: Readonly<Record<string, string>>,
): ManifestObject {
  if (Object.keys(values).length === 0) return { resource, object }
  const field = object.kind === 'Secret' ? 'stringData' : 'data'
  return { resource, object: { ...object, [field]: { ...(object as WithData)[field], ...values } } }
}

/** Adds the StorageClass that the placeholders for claims need. */
export const withPlaceholderClass = (
  manifests: readonly LocatedManifest[],
  reason = 'assumed',
): readonly LocatedManifest[] =>
  manifests.some(({ object }) => (object as PersistentVolumeClaim).spec?.storageClassName === PLACEHOLDER_CLASS)
    ? [
        createPlaceholder({ kind: 'StorageClass', name: PLACEHOLDER_CLASS, keys: [], isShared: true }, '', reason),
        ...manifests,
      ]
    : manifests

export const getPlaceholderReason = (object: ApiObject | undefined): string | undefined =>
  object?.metadata.annotations?.[PLACEHOLDER_ANNOTATION]

/** Whether the real object may have keys that its placeholder lacks, which `envFrom` would turn into variables. */
export const hasUnknownKeys = (object: ApiObject | undefined): boolean =>
  ['assumed', 'provided'].includes(getPlaceholderReason(object) ?? '')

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

/** Lists the references of the manifests: those of `listObjectReferences`, and those to certificates, credentials and IngressClasses. */
export function listReferences(manifests: readonly LocatedManifest[]): ManifestReference[] {
  const sources = [...listInstalledManifests(manifests), ...manifests.filter(isUpgradeOnlyHook)]
  const certificates = sources.flatMap(({ object }) => listCertificates(object))
  return sources.flatMap((neededBy) => {
    const { object } = neededBy
    const tls = listCertificates(object)
      .filter((use) => !isIssuedForAny(certificates, use))
      .map((use) => toSecretReference(use, TLS_KEYS, neededBy))
    const references = [
      ...listObjectReferences(neededBy),
      ...(object.kind === 'Gateway' ? tls.map(tolerate) : tls),
      ...listCredentials(object).map((use) => tolerate(toSecretReference(use, [], neededBy))),
      ...listIngressClassReferences(neededBy).map(tolerate),
      ...listCustomPodReferences(neededBy).map(tolerate),
    ]
    return isUpgradeOnlyHook(neededBy) ? references.map(tolerate) : references
  })
}

/** The older annotation `kubernetes.io/ingress.class` names no object. */
function listIngressClassReferences(neededBy: LocatedManifest): ManifestReference[] {
  if (neededBy.resource !== 'ingresses.networking.k8s.io') return []
  const name = (neededBy.object as Pick<networking.Ingress, 'spec'>).spec?.ingressClassName
  return referTo('IngressClass', name, 'spec.ingressClassName').map((each) => toObjectReference(each, neededBy))
}

/** Lists the references of a custom resource that has a pod template where a Deployment has it, such as Argo's Rollout. */
function listCustomPodReferences(neededBy: LocatedManifest): ManifestReference[] {
  if (getPodSpecPath(neededBy.object) !== undefined) return []
  const object = { ...neededBy.object, kind: 'Deployment' }
  if (!Array.isArray(findPodSpec(object)?.containers)) return []
  return listReferences([{ ...neededBy, object }])
    .filter(({ kind }) => kind !== 'Namespace')
    .map((reference) => ({ ...reference, neededBy }))
}

/** Lists the references that count even without the option `provided`. */
export const listRequiredReferences = (manifests: readonly LocatedManifest[]): ManifestReference[] =>
  listReferences(manifests).filter(({ isTolerated }) => !isTolerated)

const tolerate = (reference: ManifestReference): ManifestReference => ({ ...reference, isTolerated: true })

interface SecretUse {
  readonly name: string
  readonly namespace: string | undefined
  readonly path: string
}

const toSecretReference = ({ name, namespace, path }: SecretUse, keys: readonly string[], neededBy: LocatedManifest) =>
  toObjectReference({ kind: 'Secret', name, keys, path }, neededBy, namespace)

/** Lists the Secrets with which a node pulls images, or with which a driver mounts a volume. */
function listCredentials(object: ApiObject): SecretUse[] {
  const { namespace } = object.metadata
  if (object.kind === 'PersistentVolume') return listVolumeSecrets((object as PersistentVolume).spec, 'spec', undefined)
  const isAccount = object.kind === 'ServiceAccount'
  const spec = isAccount ? (object as Pick<Partial<core.PodSpec>, 'imagePullSecrets' | 'volumes'>) : findPodSpec(object)
  const prefix = isAccount ? '' : `${getPodSpecPath(object)}.`
  return [
    ...listEntries(spec?.imagePullSecrets).flatMap(([i, { name }]) =>
      name ? { name, namespace, path: `${prefix}imagePullSecrets[${i}]` } : [],
    ),
    ...listEntries(spec?.volumes).flatMap(([i, volume]) =>
      listVolumeSecrets(volume, `${prefix}volumes[${i}]`, namespace),
    ),
  ]
}

/** Finds `secretRef` of the older volume types, the fields of a CSI volume such as `nodePublishSecretRef`, and `azureFile`. */
function listVolumeSecrets(volume: object | undefined, prefix: string, ownNamespace: string | undefined): SecretUse[] {
  return Object.entries(volume ?? {}).flatMap(([type, source]) => {
    const { secretName, secretNamespace } = Object(source)
    const references: [string, unknown][] =
      type === 'azureFile'
        ? [['secretName', { name: secretName, namespace: secretNamespace }]]
        : Object.entries(Object(source)).filter(([field]) => /secretRef$/i.test(field))
    return references.flatMap(([field, reference]) => {
      const { name, namespace = ownNamespace } = Object(reference)
      return name && namespace ? { name, namespace, path: `${prefix}.${type}.${field}` } : []
    })
  })
}

/**
 * Lists an object's namespace, and what its pods and claims require. Optional references do not count, and neither do
 * those to objects that a cluster creates for itself.
 */
export function listObjectReferences(neededBy: LocatedManifest): ManifestReference[] {
  const { namespace } = neededBy.object.metadata
  if (!namespace) return []
  const parent = referTo('Namespace', namespace, 'metadata.namespace')
  return [...parent, ...listPodReferences(neededBy.object), ...listClaimReferences(neededBy)]
    .map((each) => toObjectReference(each, neededBy))
    .filter(({ id }) => !BUILT_IN_OBJECT.test(id))
}

function toObjectReference(
  reference: Reference,
  neededBy: LocatedManifest,
  targetNamespace = neededBy.object.metadata.namespace,
): ManifestReference {
  const { kind, name } = reference
  const namespace = NAMESPACED_KINDS.includes(kind) ? targetNamespace : undefined
  const id = formatObjectId(kind, { name, namespace: namespace ?? '' })
  return { ...reference, neededBy, id, resource: KINDS[kind].resource, namespace }
}

/** Lists the objects that the manifests require and lack. */
export function findMissingObjects(manifests: readonly LocatedManifest[]): readonly MissingObject[] {
  const defined = listDefinitions(manifests)
  return toMissingObjects(listRequiredReferences(manifests).filter(({ id }) => !defined.has(id)))
}

/** Builds one placeholder for each object that the references name, with all the keys that they use. */
export const toMissingObjects = (unmet: readonly ManifestReference[]): readonly MissingObject[] =>
  groupBy(unmet, ({ id }) => id).map((references) => {
    const [{ namespace, neededBy, path, ...first }] = references
    const keys = references.flatMap((each) => each.keys)
    const isShared = references.some((each) => each.isShared)
    return { neededBy, path, placeholder: createPlaceholder({ ...first, keys, isShared }, namespace, 'assumed') }
  })

const referTo = (kind: Reference['kind'], name: string | undefined, path: string): Reference[] =>
  name ? [{ kind, name, keys: [], path }] : []

/** Refers to the volume that a claim names, or else to its class. */
function referToStorage(
  claim: { readonly spec?: core.PersistentVolumeClaimSpec } | undefined,
  prefix: string,
): Reference[] {
  const { volumeName, storageClassName, accessModes } = claim?.spec ?? {}
  const isShared = listEntries(accessModes).some(([, mode]) => mode === 'ReadWriteMany' || mode === 'ReadOnlyMany')
  if (!volumeName)
    return referTo('StorageClass', storageClassName, `${prefix}spec.storageClassName`).map((each) => ({
      ...each,
      isShared,
    }))
  const spec = buildVolumeSpec(claim?.spec ?? {})
  return referTo('PersistentVolume', volumeName, `${prefix}spec.volumeName`).map((each) => ({ ...each, spec }))
}

function buildVolumeSpec(claim: core.PersistentVolumeClaimSpec): object {
  const { volumeName, storageClassName, accessModes, volumeMode, resources } = claim
  // The real source is unknown. Every node can mount this one, so it leads to no finding.
  const nfs = { server: 'placeholder.orrery.dev', path: `/${volumeName}` }
  return { storageClassName, accessModes, volumeMode, capacity: resources?.requests, nfs }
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
