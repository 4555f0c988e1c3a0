/**
 * The defaults that Kubernetes implements in Go (k8s.io/kubernetes/pkg/apis/…/defaults.go), by Go type. Constant
 * defaults are in tables; the others are functions that model upstream's `SetDefaults_*`.
 */

import { deepEqual } from '#base/collections/equality'
import type { JsonObject } from '#base/collections/records'
import { omitFields } from '../schema/omit-fields.ts'
import type { Schema } from '../schema/schema.ts'
import type { Features } from '../versions/features.ts'
import { isEnabled } from '../versions/features.ts'
import { findDisabledFieldDropper } from '../versions/gated-fields.ts'
import { applyPodDefaults, applyPodStatusDefaults, getDefaultImagePullPolicy } from './pod-defaults.ts'
import { applySecretDefaults } from './secret-defaults.ts'
import { applyServiceDefaults, applyServiceStatusDefaults } from './service-defaults.ts'
import {
  applyDaemonSetStrategyDefaults,
  applyDeploymentStrategyDefaults,
  applyJobDefaults,
  applyReplicationControllerDefaults,
  applyStatefulSetDefaults,
} from './workload-defaults.ts'

type Defaulter = (object: JsonObject, features: Features) => JsonObject

/** Returns the function that drops the disabled fields of a Go type and defaults the others, if it has one. */
export function findGoDefaulter(schema: Schema): ((object: JsonObject) => JsonObject) | undefined {
  const { definition, features } = schema
  if (definition === undefined || features === undefined) return undefined
  // A nested struct has a default. A claim that is nested in a StatefulSet does not pass the strategy that drops fields.
  const isClaimTemplate = definition === 'io.k8s.api.core.v1.PersistentVolumeClaim' && schema.default !== undefined
  const drop = isClaimTemplate ? undefined : findDisabledFieldDropper(definition, features)
  const applyDefaults = DEFAULTERS_BY_DEFINITION.get(definition)
  return applyDefaults === undefined ? drop : (object) => applyDefaults(drop?.(object) ?? object, features)
}

/** Fills in fields that are missing, null or an empty string. Returns the same object if there are none. */
export function withDefaultFields(object: JsonObject, fields: JsonObject): JsonObject {
  for (const key in fields) {
    if (needsDefault(object, key)) return { ...object, ...pickUnsetFields(object, fields) }
  }
  return object
}
const isUnset = (value: unknown): boolean => value === undefined || value === null || value === ''
/** These enumerations are pointers, so an empty string is a value, which validation rejects. */
const POINTER_ENUMS = new Set([
  'failurePolicy',
  'matchPolicy',
  'preemptionPolicy',
  'reinvocationPolicy',
  'scope',
  'volumeMode',
])
const needsDefault = (object: JsonObject, key: string): boolean =>
  object[key] === '' ? !POINTER_ENUMS.has(key) : isUnset(object[key])
const pickUnsetFields = (object: JsonObject, fields: JsonObject): JsonObject =>
  Object.fromEntries(Object.entries(fields).filter(([key]) => needsDefault(object, key)))

const EMPTY: JsonObject = {}
const MATCH_ALL_DEFAULTS: JsonObject = { matchPolicy: 'Equivalent', namespaceSelector: EMPTY, objectSelector: EMPTY }
const WEBHOOK_DEFAULTS: JsonObject = { failurePolicy: 'Fail', ...MATCH_ALL_DEFAULTS, timeoutSeconds: 10 }
const RBAC_GROUP = 'rbac.authorization.k8s.io'

const POD_SPEC_DEFAULTS: JsonObject = {
  dnsPolicy: 'ClusterFirst',
  restartPolicy: 'Always',
  securityContext: EMPTY,
  terminationGracePeriodSeconds: 30,
  schedulerName: 'default-scheduler',
}

/**
 * Keeps the deprecated `serviceAccount` field equal to `serviceAccountName`, which takes precedence (conversion.go).
 */
function syncServiceAccountAlias(spec: JsonObject): JsonObject {
  const name = isUnset(spec.serviceAccountName) ? spec.serviceAccount : spec.serviceAccountName
  if (isUnset(name) || (spec.serviceAccountName === name && spec.serviceAccount === name)) return spec
  return { ...spec, serviceAccountName: name, serviceAccount: name }
}

/** Default values of missing fields, by Go type. */
const FIELD_DEFAULTS: Readonly<Record<string, JsonObject>> = {
  'core.v1.EndpointPort': { protocol: 'TCP' },
  'core.v1.SecretVolumeSource': { defaultMode: 420 },
  'core.v1.ConfigMapVolumeSource': { defaultMode: 420 },
  'core.v1.DownwardAPIVolumeSource': { defaultMode: 420 },
  'core.v1.ProjectedVolumeSource': { defaultMode: 420 },
  'core.v1.ServiceAccountTokenProjection': { expirationSeconds: 3_600 },
  'core.v1.HTTPGetAction': { path: '/', scheme: 'HTTP' },
  'core.v1.ObjectFieldSelector': { apiVersion: 'v1' },
  'core.v1.ISCSIVolumeSource': { iscsiInterface: 'default' },
  'core.v1.ISCSIPersistentVolumeSource': { iscsiInterface: 'default' },
  'core.v1.RBDVolumeSource': { pool: 'rbd', user: 'admin', keyring: '/etc/ceph/keyring' },
  'core.v1.RBDPersistentVolumeSource': { pool: 'rbd', user: 'admin', keyring: '/etc/ceph/keyring' },
  'core.v1.AzureDiskVolumeSource': { cachingMode: 'ReadWrite', fsType: 'ext4', readOnly: false, kind: 'Shared' },
  'core.v1.ScaleIOVolumeSource': { storageMode: 'ThinProvisioned', fsType: 'xfs' },
  'core.v1.ScaleIOPersistentVolumeSource': { storageMode: 'ThinProvisioned', fsType: 'xfs' },
  'core.v1.PersistentVolumeSpec': { persistentVolumeReclaimPolicy: 'Retain', volumeMode: 'Filesystem' },
  'core.v1.PersistentVolumeStatus': { phase: 'Pending' },
  'core.v1.PersistentVolumeClaimSpec': { volumeMode: 'Filesystem' },
  'core.v1.PersistentVolumeClaimStatus': { phase: 'Pending' },
  'core.v1.NamespaceStatus': { phase: 'Active' },
  'apps.v1.DeploymentSpec': { replicas: 1, revisionHistoryLimit: 10, progressDeadlineSeconds: 600 },
  'apps.v1.ReplicaSetSpec': { replicas: 1 },
  'apps.v1.DaemonSetSpec': { revisionHistoryLimit: 10 },
  'batch.v1.CronJobSpec': {
    concurrencyPolicy: 'Allow',
    suspend: false,
    successfulJobsHistoryLimit: 3,
    failedJobsHistoryLimit: 1,
  },
  'batch.v1.PodFailurePolicyOnPodConditionsPattern': { status: 'True' },
  'discovery.v1.EndpointPort': { protocol: 'TCP' },
  'networking.v1.NetworkPolicyPort': { protocol: 'TCP' },
  'networking.v1.IngressClassParametersReference': { scope: 'Cluster' },
  'rbac.v1.RoleRef': { apiGroup: RBAC_GROUP },
  'scheduling.v1.PriorityClass': { preemptionPolicy: 'PreemptLowerPriority' },
  'storage.v1.StorageClass': { reclaimPolicy: 'Delete', volumeBindingMode: 'Immediate' },
  'storage.v1.CSIDriverSpec': {
    attachRequired: true,
    podInfoOnMount: false,
    storageCapacity: false,
    fsGroupPolicy: 'ReadWriteOnceWithFSType',
    requiresRepublish: false,
    seLinuxMount: false,
    volumeLifecycleModes: ['Persistent'],
  },
  'autoscaling.v1.HorizontalPodAutoscalerSpec': { minReplicas: 1 },
  'admissionregistration.v1.ValidatingWebhook': WEBHOOK_DEFAULTS,
  'admissionregistration.v1.MutatingWebhook': { ...WEBHOOK_DEFAULTS, reinvocationPolicy: 'Never' },
  'admissionregistration.v1.RuleWithOperations': { scope: '*' },
  'admissionregistration.v1.NamedRuleWithOperations': { scope: '*' },
  'admissionregistration.v1.ServiceReference': { port: 443 },
  'apiregistration.v1.ServiceReference': { port: 443 },
  'admissionregistration.v1.MutatingAdmissionPolicySpec': { failurePolicy: 'Fail' },
  'admissionregistration.v1.ValidatingAdmissionPolicySpec': { failurePolicy: 'Fail' },
  'admissionregistration.v1.MatchResources': MATCH_ALL_DEFAULTS,
  'flowcontrol.v1.ExemptPriorityLevelConfiguration': { nominalConcurrencyShares: 0, lendablePercent: 0 },
  'flowcontrol.v1.LimitedPriorityLevelConfiguration': { nominalConcurrencyShares: 30, lendablePercent: 0 },
}

/** Defaults of non-pointer numeric fields, for which zero means unset. */
const NON_POINTER_DEFAULTS: Readonly<Record<string, Readonly<Record<string, number>>>> = {
  'core.v1.Probe': { timeoutSeconds: 1, periodSeconds: 10, successThreshold: 1, failureThreshold: 3 },
  'flowcontrol.v1.FlowSchemaSpec': { matchingPrecedence: 1_000 },
  'flowcontrol.v1.QueuingConfiguration': { handSize: 8, queues: 64, queueLengthLimit: 50 },
}

function defaultZeroFields(object: JsonObject, fields: Readonly<Record<string, number>>): JsonObject {
  const zeroKeys = Object.keys(fields).filter((key) => (object[key] ?? 0) === 0)
  return zeroKeys.length === 0
    ? object
    : { ...object, ...Object.fromEntries(zeroKeys.map((key) => [key, fields[key]])) }
}

const DEFAULTERS: Readonly<Record<string, Defaulter>> = {
  'core.v1.PodSpec': applyPodSpecDefaults,
  'core.v1.PodStatus': applyPodStatusDefaults,
  'core.v1.NodeSpec': applyNodeSpecDefaults,
  // The registry keeps only the name of each reference (`cleanSecretReferences`).
  'core.v1.ServiceAccount': (account) =>
    Array.isArray(account.secrets)
      ? { ...account, secrets: account.secrets.map(({ name }: JsonObject) => (name === undefined ? EMPTY : { name })) }
      : account,
  'core.v1.Secret': applySecretDefaults,
  'core.v1.Pod': applyPodDefaults,
  'core.v1.Container': applyContainerDefaults,
  'core.v1.EphemeralContainer': applyContainerDefaults,
  'core.v1.Volume': applyVolumeDefaults,
  'core.v1.ImageVolumeSource': (image) =>
    withDefaultFields(image, { pullPolicy: getDefaultImagePullPolicy(image.reference) }),
  'core.v1.HostPathVolumeSource': (source) => ('type' in source ? source : { ...source, type: '' }),
  'core.v1.Namespace': applyNamespaceDefaults,
  'core.v1.NodeStatus': applyNodeStatusDefaults,
  'core.v1.LimitRangeItem': applyLimitRangeItemDefaults,
  'core.v1.ServiceSpec': applyServiceDefaults,
  'core.v1.ServiceStatus': applyServiceStatusDefaults,
  'core.v1.ReplicationController': applyReplicationControllerDefaults,
  'apps.v1.DeploymentStrategy': applyDeploymentStrategyDefaults,
  'apps.v1.DaemonSetUpdateStrategy': applyDaemonSetStrategyDefaults,
  'apps.v1.StatefulSetSpec': applyStatefulSetDefaults,
  // Writes in discovery.k8s.io/v1 cannot set this field.
  'discovery.v1.Endpoint': (endpoint) => omitFields(endpoint, 'deprecatedTopology'),
  'batch.v1.Job': applyJobDefaults,
  'discovery.v1.EndpointPort': (port) =>
    withDefaultFields('name' in port ? port : { ...port, name: '' }, { protocol: 'TCP' }),
  'networking.v1.NetworkPolicySpec': applyNetworkPolicyDefaults,
  'rbac.v1.Subject': (subject) =>
    subject.kind === 'User' || subject.kind === 'Group'
      ? withDefaultFields(subject, { apiGroup: RBAC_GROUP })
      : subject,
  'autoscaling.v2.HorizontalPodAutoscalerSpec': applyHpaDefaults,
  'resource.v1.ExactDeviceRequest': applyDeviceRequestDefaults,
  'resource.v1.DeviceSubRequest': applyDeviceRequestDefaults,
}

function applyPodSpecDefaults(spec: JsonObject): JsonObject {
  return syncServiceAccountAlias(withDefaultFields(spec, POD_SPEC_DEFAULTS))
}

function applyContainerDefaults(input: JsonObject, features: Features): JsonObject {
  // Dropping a disabled stop signal also removes a lifecycle that is empty.
  const dropsLifecycle =
    deepEqual(input.lifecycle, EMPTY) &&
    isEnabled(features, 'DropEmptyLifecycle') &&
    !isEnabled(features, 'ContainerStopSignals')
  const object = dropsLifecycle ? omitFields(input, 'lifecycle') : input
  if (
    object.imagePullPolicy !== undefined &&
    object.terminationMessagePath !== undefined &&
    object.terminationMessagePolicy !== undefined
  ) {
    return object
  }
  return withDefaultFields(object, {
    imagePullPolicy: getDefaultImagePullPolicy(object.image),
    terminationMessagePath: '/dev/termination-log',
    terminationMessagePolicy: 'File',
  })
}

function applyDeviceRequestDefaults(input: JsonObject): JsonObject {
  const request = withDefaultFields(input, { allocationMode: 'ExactCount' })
  return request.allocationMode === 'ExactCount' ? defaultZeroFields(request, { count: 1 }) : request
}

/** A volume without any source is an emptyDir. */
function applyVolumeDefaults(object: JsonObject): JsonObject {
  return Object.keys(object).every((key) => key === 'name') ? { ...object, emptyDir: EMPTY } : object
}

const NAME_LABEL = 'kubernetes.io/metadata.name'
function applyNamespaceDefaults(object: JsonObject): JsonObject {
  const metadata = (object.metadata ?? EMPTY) as { name?: string; labels?: JsonObject }
  if (metadata.name === undefined || metadata.labels?.[NAME_LABEL] === metadata.name) return object
  return { ...object, metadata: { ...metadata, labels: { ...metadata.labels, [NAME_LABEL]: metadata.name } } }
}

/** Derives `podCIDRs` from `podCIDR` (`Convert_v1_NodeSpec_To_core_NodeSpec`). */
function applyNodeSpecDefaults(object: JsonObject): JsonObject {
  return object.podCIDR === undefined ? object : withDefaultFields(object, { podCIDRs: [object.podCIDR] })
}

function applyNodeStatusDefaults(object: JsonObject): JsonObject {
  return object.capacity === undefined ? object : withDefaultFields(object, { allocatable: object.capacity })
}

function applyLimitRangeItemDefaults(object: JsonObject): JsonObject {
  if (object.type !== 'Container') return object
  const limits = { ...(object.max as JsonObject), ...(object.default as JsonObject) }
  const requests = { ...(object.min as JsonObject), ...limits, ...(object.defaultRequest as JsonObject) }
  return {
    ...object,
    ...(Object.keys(limits).length === 0 ? {} : { default: limits }),
    ...(Object.keys(requests).length === 0 ? {} : { defaultRequest: requests }),
  }
}

function applyNetworkPolicyDefaults(object: JsonObject): JsonObject {
  const egress = object.egress as readonly unknown[] | undefined
  return withDefaultFields(object, {
    policyTypes: egress === undefined || egress.length === 0 ? ['Ingress'] : ['Ingress', 'Egress'],
  })
}

const DEFAULT_CPU_METRIC = {
  type: 'Resource',
  resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization: 80 } },
}
const SCALE_UP: JsonObject = {
  stabilizationWindowSeconds: 0,
  selectPolicy: 'Max',
  policies: [
    { type: 'Pods', value: 4, periodSeconds: 15 },
    { type: 'Percent', value: 100, periodSeconds: 15 },
  ],
}
const SCALE_DOWN: JsonObject = { selectPolicy: 'Max', policies: [{ type: 'Percent', value: 100, periodSeconds: 15 }] }

function applyHpaDefaults(object: JsonObject): JsonObject {
  const spec = withDefaultFields(object, { minReplicas: 1, metrics: [DEFAULT_CPU_METRIC] })
  const behavior = spec.behavior as { scaleUp?: JsonObject; scaleDown?: JsonObject } | undefined
  if (behavior === undefined) return spec
  const { scaleUp = EMPTY, scaleDown = EMPTY } = behavior
  return {
    ...spec,
    behavior: { scaleUp: withDefaultFields(scaleUp, SCALE_UP), scaleDown: withDefaultFields(scaleDown, SCALE_DOWN) },
  }
}

const APIEXTENSIONS_PREFIX = 'io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.'
const CRD_DEFAULTERS: readonly (readonly [string, Defaulter])[] = [
  [`${APIEXTENSIONS_PREFIX}CustomResourceDefinitionSpec`, applyCrdSpecDefaults],
  [`${APIEXTENSIONS_PREFIX}ServiceReference`, (service) => withDefaultFields(service, { port: 443 })],
]

/** Models `SetDefaults_CustomResourceDefinitionSpec`. Only `spec.names` is defaulted, not `status.acceptedNames`. */
function applyCrdSpecDefaults(spec: JsonObject): JsonObject {
  const names = (spec.names ?? EMPTY) as JsonObject
  const kind = String(names.kind ?? '')
  const missing = { singular: kind.toLowerCase(), ...(kind === '' ? {} : { listKind: `${kind}List` }) }
  return withDefaultFields({ ...spec, names: withDefaultFields(names, missing) }, { conversion: { strategy: 'None' } })
}

const DEFAULTERS_BY_DEFINITION: ReadonlyMap<string, Defaulter> = new Map([
  ...Object.entries(FIELD_DEFAULTS).map(
    ([type, fields]) => [toDefinitionName(type), (object: JsonObject) => withDefaultFields(object, fields)] as const,
  ),
  ...Object.entries(NON_POINTER_DEFAULTS).map(
    ([type, fields]) => [toDefinitionName(type), (object: JsonObject) => defaultZeroFields(object, fields)] as const,
  ),
  ...CRD_DEFAULTERS,
  ...Object.entries(DEFAULTERS).map(([type, defaults]) => [toDefinitionName(type), defaults] as const),
])
function toDefinitionName(type: string): string {
  if (type.startsWith('apiregistration.')) return `io.k8s.kube-aggregator.pkg.apis.${type}`
  return `io.k8s.api.${type}`
}
