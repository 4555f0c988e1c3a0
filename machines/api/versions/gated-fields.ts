/** The fields that the API server drops while their gate is disabled (`dropDisabledFields` in pkg/api/pod and others). */
import { getOwnProperty } from '#base/collections/own-property'
import { dropImageVolumes, omitFields, omitNestedFields } from '../schema/omit-fields.ts'
import type { Schema } from '../schema/schema.ts'
import { type Feature, type FeatureGate, type Features, isEnabled } from './features.ts'

type Json = Readonly<Record<string, unknown>>

interface GatedField {
  /** The Go type, without `io.k8s.api.`. */
  readonly type: string
  /** A field of that type, or of one of its structs: `spec.volumeAttributesClassName`. */
  readonly path: string
  readonly gate: FeatureGate
  /** The change from which on the field is dropped. */
  readonly since?: Feature
  /** Restricts the gate to some values of the field. */
  readonly when?: (value: never) => boolean
  /** The value that means the same as omitting the field. */
  readonly neutral?: unknown
  /** Replaces the removal of the field. */
  readonly drop?: (object: Json) => Json
}

const fieldsOf = (types: readonly string[], gates: Readonly<Record<string, FeatureGate>>): readonly GatedField[] =>
  types.flatMap((type) => Object.entries(gates).map(([path, gate]) => ({ type, path, gate })))

const GATED_FIELDS: readonly GatedField[] = [
  { type: 'core.v1.PodSpec', path: 'hostUsers', gate: 'UserNamespacesSupport', neutral: true },
  ...fieldsOf(['core.v1.PodSpec'], {
    hostnameOverride: 'HostnameOverride',
    resources: 'PodLevelResources',
    resourceClaims: 'DynamicResourceAllocation',
  }),
  {
    type: 'core.v1.PodSpec',
    path: 'volumes',
    gate: 'ImageVolume',
    when: (volumes: readonly (Json | null)[]) => volumes.some((volume) => Boolean(volume?.image)),
    drop: dropImageVolumes,
  },
  {
    type: 'core.v1.PodSecurityContext',
    path: 'supplementalGroupsPolicy',
    gate: 'SupplementalGroupsPolicy',
    neutral: 'Merge',
  },
  ...fieldsOf(['core.v1.PodStatus', 'core.v1.PodCondition'], { observedGeneration: 'PodObservedGenerationTracking' }),
  ...fieldsOf(['core.v1.PodSecurityContext'], { seLinuxChangePolicy: 'SELinuxChangePolicy' }),
  ...fieldsOf(['core.v1.Container', 'core.v1.EphemeralContainer'], {
    resizePolicy: 'InPlacePodVerticalScaling',
    restartPolicyRules: 'ContainerRestartRules',
  }),
  {
    type: 'core.v1.SecurityContext',
    path: 'procMount',
    gate: 'ProcMountType',
    when: (type: string) => type !== '' && type !== 'Default',
    drop: (context) => ({ ...context, procMount: 'Default' }),
  },
  ...fieldsOf(['core.v1.ResourceRequirements'], { claims: 'DynamicResourceAllocation' }),
  ...fieldsOf(['core.v1.Lifecycle'], { stopSignal: 'ContainerStopSignals' }),
  ...fieldsOf(['core.v1.EnvVarSource'], { fileKeyRef: 'EnvFiles' }),
  ...fieldsOf(['core.v1.VolumeProjection'], {
    clusterTrustBundle: 'ClusterTrustBundleProjection',
    podCertificate: 'PodCertificateRequest',
  }),
  // Claim templates keep these fields.
  ...fieldsOf(['core.v1.PersistentVolume', 'core.v1.PersistentVolumeClaim'], {
    'spec.volumeAttributesClassName': 'VolumeAttributesClass',
  }),
  ...fieldsOf(['core.v1.PersistentVolumeClaim'], {
    'status.currentVolumeAttributesClassName': 'VolumeAttributesClass',
    'status.modifyVolumeStatus': 'VolumeAttributesClass',
  }),
  {
    type: 'core.v1.PersistentVolumeClaim',
    path: 'spec.dataSourceRef',
    gate: 'CrossNamespaceVolumeDataSource',
    when: ({ namespace }: Json) => Boolean(namespace),
  },
  ...fieldsOf(['apps.v1.RollingUpdateStatefulSetStrategy'], { maxUnavailable: 'MaxUnavailableStatefulSet' }),
  ...fieldsOf(['apps.v1.DeploymentStatus', 'apps.v1.ReplicaSetStatus'], {
    terminatingReplicas: 'DeploymentReplicaSetTerminatingReplicas',
  }),
  ...fieldsOf(['autoscaling.v2.HPAScalingRules'], { tolerance: 'HPAConfigurableTolerance' }),
  ...fieldsOf(['coordination.v1.LeaseSpec'], {
    strategy: 'CoordinatedLeaderElection',
    preferredHolder: 'CoordinatedLeaderElection',
  }),
  ...(['containers', 'initContainers'] as const).map((path): GatedField => {
    const isGated = ({ restartPolicy: policy }: Json) =>
      policy !== undefined && (path === 'containers' || policy !== 'Always')
    return {
      type: 'core.v1.PodSpec',
      path,
      gate: 'ContainerRestartRules',
      since: 'DropContainerRestartPolicy',
      when: (containers: readonly (Json | null)[]) =>
        Array.isArray(containers) && containers.some((each) => each && isGated(each)),
      drop: (spec) => ({
        ...spec,
        [path]: (spec[path] as Json[]).map((each) => (isGated(each) ? omitFields(each, 'restartPolicy') : each)),
      }),
    }
  }),
  {
    type: 'core.v1.ContainerStatus',
    path: 'allocatedResourcesStatus',
    gate: 'ResourceHealthStatus',
    since: 'DropResourceHealthStatus',
  },
  ...fieldsOf(['core.v1.PodStatus'], { extendedResourceClaimStatus: 'DRAExtendedResource' }),
  ...fieldsOf(['resource.v1.ResourceSliceSpec'], {
    sharedCounters: 'DRAPartitionableDevices',
    perDeviceNodeSelection: 'DRAPartitionableDevices',
  }),
  ...fieldsOf(['resource.v1.Device'], {
    consumesCounters: 'DRAPartitionableDevices',
    nodeName: 'DRAPartitionableDevices',
    nodeSelector: 'DRAPartitionableDevices',
    allNodes: 'DRAPartitionableDevices',
    taints: 'DRADeviceTaints',
    bindsToNode: 'DRADeviceBindingConditions',
    allowMultipleAllocations: 'DRAConsumableCapacity',
  }),
  ...fieldsOf(['resource.v1.Device', 'resource.v1.DeviceRequestAllocationResult'], {
    bindingConditions: 'DRADeviceBindingConditions',
    bindingFailureConditions: 'DRADeviceBindingConditions',
  }),
  ...fieldsOf(['resource.v1.AllocationResult'], { allocationTimestamp: 'DRADeviceBindingConditions' }),
  ...fieldsOf(['resource.v1.DeviceCapacity'], { requestPolicy: 'DRAConsumableCapacity' }),
  ...fieldsOf(['resource.v1.ExactDeviceRequest', 'resource.v1.DeviceSubRequest'], {
    capacity: 'DRAConsumableCapacity',
  }),
  ...fieldsOf(['resource.v1.DeviceRequestAllocationResult'], { consumedCapacity: 'DRAConsumableCapacity' }),
  ...fieldsOf(['resource.v1.DeviceRequestAllocationResult', 'resource.v1.AllocatedDeviceStatus'], {
    shareID: 'DRAConsumableCapacity',
  }),
  ...fieldsOf(['resource.v1.DeviceClassSpec'], { extendedResourceName: 'DRAExtendedResource' }),
  ...fieldsOf(['discovery.v1.EndpointHints'], { forNodes: 'PreferSameTrafficDistribution' }),
  ...fieldsOf(['storage.v1.CSIDriverSpec'], {
    nodeAllocatableUpdatePeriodSeconds: 'MutableCSINodeAllocatableCount',
  }),
  ...fieldsOf(['storage.v1.VolumeError'], { errorCode: 'MutableCSINodeAllocatableCount' }),
]

const FIELDS_BY_DEFINITION = new Map<string | undefined, readonly GatedField[]>(
  GATED_FIELDS.map(({ type }) => [`io.k8s.api.${type}`, GATED_FIELDS.filter((field) => field.type === type)]),
)

function isUsed({ path, when }: GatedField, object: Json): boolean {
  const value = path.split('.').reduce<unknown>((parent, name) => (parent as Json | undefined)?.[name], object)
  return value !== undefined && value !== null && when?.(value as never) !== false
}

function dropField(object: Json, field: GatedField): Json {
  if (!isUsed(field, object)) return object
  if (field.drop !== undefined) return field.drop(object)
  const [name = '', nested] = field.path.split('.')
  return nested === undefined ? omitFields(object, name) : omitNestedFields(object, name, nested)
}

/** Returns the function that drops the disabled fields of a Go type, or undefined if it has none. */
export function findDisabledFieldDropper(definition: string, features: Features): ((object: Json) => Json) | undefined {
  const disabled = FIELDS_BY_DEFINITION.get(definition)?.filter(
    ({ gate, since }) => !isEnabled(features, gate) && (since === undefined || isEnabled(features, since)),
  )
  return disabled?.length ? (object) => disabled.reduce(dropField, object) : undefined
}

interface GatedFieldUse {
  /** Such as `spec.template.spec.containers[0].resizePolicy`. */
  readonly field: string
  readonly gate: FeatureGate
  /** The value means the same as omitting the field. */
  readonly isNeutral: boolean
}

/** Lists the gated fields that an object or a merge patch sets, whether or not their gates are enabled. */
export function listGatedFieldUses(schema: Schema, value: unknown, path = ''): GatedFieldUse[] {
  if (typeof value !== 'object' || value === null) return []
  const { items, properties, definition } = schema
  if (Array.isArray(value))
    return items ? value.flatMap((item, i) => listGatedFieldUses(items, item, `${path}[${i}]`)) : []
  const prefix = path === '' ? '' : `${path}.`
  const own = (FIELDS_BY_DEFINITION.get(definition) ?? []).filter((field) => isUsed(field, value as Json))
  const nested = Object.entries(value).flatMap(([name, child]) => {
    const property = name === 'metadata' ? undefined : getOwnProperty(properties, name)
    return property ? listGatedFieldUses(property, child, prefix + name) : []
  })
  return [
    ...own.map(({ path: name, gate, neutral }) => ({
      field: prefix + name,
      gate,
      isNeutral: neutral !== undefined && (value as Json)[name] === neutral,
    })),
    ...nested,
  ]
}
