/** Per-resource create and update behavior: each resource's strategy.go in kubernetes/pkg/registry. */

import { computePodQosClass } from '#api/scheduling/quality-of-service'
import type { ResourceInfo } from '#api/schema/schema'
import { isEnabled } from '#api/versions/features'
import { deepEqual } from '#base/collections/equality'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { WORKLOAD_LOAD_ANNOTATION } from '#protocol/metrics'
import type { ApiObject, ObjectMeta, Pod, ResourceName } from '#protocol/objects'
import { getManagedFields, withManagedFields } from './field-managers.ts'
import { apiServiceStrategy, crdStrategy } from './resources/api-extensions.ts'
import { applyAppArmorVersionSkew } from './resources/app-armor.ts'
import { withTemplateGeneration } from './resources/daemon-sets.ts'
import { withTaintTime } from './resources/device-taint-rules.ts'
import { jobStrategy } from './resources/jobs.ts'
import { applyAffinityLabelKeys, applySpreadLabelKeys } from './resources/label-keys.ts'
import { namespaceStrategy } from './resources/namespaces.ts'
import { withoutDisabledNodeFields } from './resources/nodes.ts'
import { withPreservedObservedGeneration } from './resources/observed-generation.ts'
import { withNormalizedDataSources } from './resources/persistent-volume-claims.ts'
import { withVolumePhaseTransitionTime } from './resources/persistent-volumes.ts'
import { withPreservedQosClass } from './resources/quality-of-service.ts'
import type { RegistryStrategy } from './resources/registry-strategy.ts'
import { serviceStrategy } from './resources/services.ts'

type ObjectWithSpecAndStatus = ApiObject & { readonly spec?: unknown; readonly status?: unknown }

export const getRegistryStrategy = memoizeByIdentity((resourceInfo: ResourceInfo): RegistryStrategy => {
  const base = { ...createDefaultStrategy(resourceInfo), ...STRATEGY_OVERRIDES[resourceInfo.name] }
  return { ...base, ...STRATEGY_EXTENSIONS[resourceInfo.name]?.(base, resourceInfo) }
})
/** Strategies that wrap the default behavior instead of replacing it. */
const STRATEGY_EXTENSIONS: Readonly<
  Record<ResourceName, (base: RegistryStrategy, resourceInfo: ResourceInfo) => Partial<RegistryStrategy>>
> = {
  'daemonsets.apps': withTemplateGeneration,
  'devicetaintrules.resource.k8s.io': withTaintTime,
  nodes: withoutDisabledNodeFields,
  persistentvolumeclaims: withNormalizedDataSources,
  persistentvolumes: withVolumePhaseTransitionTime,
  pods: (base, { features }) => ({
    ...withPreservedObservedGeneration({ ...base, ...withPreservedQosClass(base) }),
    prepareForCreate: (object) =>
      base.prepareForCreate(applyAppArmorVersionSkew(applySpreadLabelKeys(object as Pod, features), features)),
  }),
}

function createDefaultStrategy(resourceInfo: ResourceInfo): RegistryStrategy {
  const hasStatus = resourceInfo.subresources.includes('status')
  return {
    hasGeneration:
      resourceInfo.custom === true ||
      WITH_GENERATION.has(resourceInfo.name) ||
      (resourceInfo.name === 'pods' && isEnabled(resourceInfo.features, 'PodGeneration')) ||
      (resourceInfo.kind === 'HorizontalPodAutoscaler' && isEnabled(resourceInfo.features, 'HPAGeneration')),
    allowsUnconditionalUpdate: resourceInfo.custom !== true && !REQUIRES_RESOURCE_VERSION.has(resourceInfo.name),
    allowsCreateOnUpdate: CREATED_BY_UPDATE.has(resourceInfo.name),
    returnsDeleted: RETURNS_DELETED_OBJECT.has(resourceInfo.name),
    prepareForCreate: (object) =>
      hasStatus ? withStatus(object, INITIAL_STATUS[resourceInfo.name], resourceInfo) : object,
    prepareForUpdate: (next, previous) =>
      hasStatus ? withStatus(next, (previous as ObjectWithSpecAndStatus).status, resourceInfo) : next,
    prepareForStatus: (next, previous) =>
      prepareStatusUpdate(next as ObjectWithSpecAndStatus, previous as ObjectWithSpecAndStatus, resourceInfo),
    shouldBumpGeneration: resourceInfo.custom === true ? hasContentChanged : hasSpecChanged,
  }
}

/** Replaces the status. A missing status becomes `{}`, except for custom resources. */
function withStatus(object: ApiObject, status: unknown, resourceInfo: ResourceInfo): ApiObject {
  const { status: _, ...rest } = object as ObjectWithSpecAndStatus
  if (status === undefined && resourceInfo.custom === true) return rest as ApiObject
  return { ...rest, status: status ?? {} } as ApiObject
}

/** A status update cannot change the spec or, for some kinds, parts of the metadata. For a custom resource it changes nothing else. */
function prepareStatusUpdate(
  next: ObjectWithSpecAndStatus,
  previous: ObjectWithSpecAndStatus,
  resourceInfo: ResourceInfo,
): ApiObject {
  if (resourceInfo.custom === true)
    return withStatus(withManagedFields(previous, getManagedFields(next) ?? []), next.status, resourceInfo)
  const metadata = (METADATA_KEPT_BY_STATUS_UPDATE[resourceInfo.name] ?? []).reduce(
    (result, field) => restoreField(result, previous.metadata, field),
    next.metadata,
  )
  if (metadata === next.metadata && next.spec === previous.spec) return next
  return { ...next, metadata, ...(previous.spec === undefined ? {} : { spec: previous.spec }) } as ApiObject
}
function restoreField(next: ObjectMeta, previous: ObjectMeta, field: keyof ObjectMeta): ObjectMeta {
  if (next[field] === previous[field]) return next
  const { [field]: _, ...rest } = next
  return (previous[field] === undefined ? rest : { ...rest, [field]: previous[field] }) as ObjectMeta
}

const hasSpecChanged = (next: ApiObject, previous: ApiObject): boolean =>
  !deepEqual((next as ObjectWithSpecAndStatus).spec, (previous as ObjectWithSpecAndStatus).spec)
/** A change to anything except metadata counts, including a status that is not a subresource. */
function hasContentChanged(next: ApiObject, previous: ApiObject): boolean {
  const getComparedFields = ({ metadata: _, ...rest }: ObjectWithSpecAndStatus) => rest
  return !deepEqual(
    getComparedFields(next as ObjectWithSpecAndStatus),
    getComparedFields(previous as ObjectWithSpecAndStatus),
  )
}

const WITH_GENERATION: ReadonlySet<ResourceName> = new Set([
  'deviceclasses.resource.k8s.io',
  'devicetaintrules.resource.k8s.io',
  'resourceslices.resource.k8s.io',
  'deployments.apps',
  'replicasets.apps',
  'daemonsets.apps',
  'statefulsets.apps',
  'replicationcontrollers',
  'podtemplates',
  'jobs.batch',
  'cronjobs.batch',
  'poddisruptionbudgets.policy',
  'networkpolicies.networking.k8s.io',
  'ingresses.networking.k8s.io',
  'ingressclasses.networking.k8s.io',
  'endpointslices.discovery.k8s.io',
  'priorityclasses.scheduling.k8s.io',
  'flowschemas.flowcontrol.apiserver.k8s.io',
  'prioritylevelconfigurations.flowcontrol.apiserver.k8s.io',
  'validatingwebhookconfigurations.admissionregistration.k8s.io',
  'mutatingwebhookconfigurations.admissionregistration.k8s.io',
  'validatingadmissionpolicies.admissionregistration.k8s.io',
  'validatingadmissionpolicybindings.admissionregistration.k8s.io',
  'mutatingadmissionpolicies.admissionregistration.k8s.io',
  'mutatingadmissionpolicybindings.admissionregistration.k8s.io',
  'customresourcedefinitions.apiextensions.k8s.io',
])
const REQUIRES_RESOURCE_VERSION: ReadonlySet<ResourceName> = new Set([
  'poddisruptionbudgets.policy',
  'leases.coordination.k8s.io',
  'runtimeclasses.node.k8s.io',
  'customresourcedefinitions.apiextensions.k8s.io',
  'apiservices.apiregistration.k8s.io',
  'validatingwebhookconfigurations.admissionregistration.k8s.io',
  'mutatingwebhookconfigurations.admissionregistration.k8s.io',
  'validatingadmissionpolicies.admissionregistration.k8s.io',
  'validatingadmissionpolicybindings.admissionregistration.k8s.io',
  'mutatingadmissionpolicies.admissionregistration.k8s.io',
  'mutatingadmissionpolicybindings.admissionregistration.k8s.io',
  'csidrivers.storage.k8s.io',
  'csinodes.storage.k8s.io',
  'csistoragecapacities.storage.k8s.io',
  'volumeattachments.storage.k8s.io',
])
const CREATED_BY_UPDATE: ReadonlySet<ResourceName> = new Set([
  'leases.coordination.k8s.io',
  'endpoints',
  'events',
  'limitranges',
  'runtimeclasses.node.k8s.io',
  'services',
  'clusterroles.rbac.authorization.k8s.io',
  'clusterrolebindings.rbac.authorization.k8s.io',
  'roles.rbac.authorization.k8s.io',
  'rolebindings.rbac.authorization.k8s.io',
])
const RETURNS_DELETED_OBJECT: ReadonlySet<ResourceName> = new Set([
  'deviceclasses.resource.k8s.io',
  'resourceclaims.resource.k8s.io',
  'resourceclaimtemplates.resource.k8s.io',
  'resourceslices.resource.k8s.io',
  'volumeattributesclasses.storage.k8s.io',
  'pods',
  'services',
  'serviceaccounts',
  'persistentvolumes',
  'persistentvolumeclaims',
  'podtemplates',
  'resourcequotas',
  'storageclasses.storage.k8s.io',
  'csinodes.storage.k8s.io',
  'csidrivers.storage.k8s.io',
  'volumeattachments.storage.k8s.io',
])
/** The fields of `ResetObjectMetaForStatus`. */
const CLIENT_METADATA = ['labels', 'annotations', 'finalizers', 'ownerReferences'] as const
const ALL_METADATA = [
  ...CLIENT_METADATA,
  'generateName',
  'uid',
  'deletionTimestamp',
  'deletionGracePeriodSeconds',
] as const
export const METADATA_KEPT_BY_STATUS_UPDATE: Readonly<Record<ResourceName, readonly (keyof ObjectMeta)[]>> = {
  pods: ['ownerReferences', 'deletionTimestamp'],
  'deployments.apps': ['labels'],
  'apiservices.apiregistration.k8s.io': CLIENT_METADATA,
  'validatingadmissionpolicies.admissionregistration.k8s.io': [...CLIENT_METADATA, 'deletionTimestamp'],
  'volumeattachments.storage.k8s.io': [...CLIENT_METADATA, 'deletionTimestamp'],
  'servicecidrs.networking.k8s.io': [...CLIENT_METADATA, 'deletionTimestamp'],
  'resourceclaims.resource.k8s.io': [...CLIENT_METADATA, 'deletionTimestamp'],
  'flowschemas.flowcontrol.apiserver.k8s.io': ALL_METADATA,
  'prioritylevelconfigurations.flowcontrol.apiserver.k8s.io': ALL_METADATA,
}

/** The status of a new object: the fields that are always serialized, with their initial values. */
const INITIAL_STATUS: Readonly<Record<ResourceName, unknown>> = {
  'replicasets.apps': { replicas: 0 },
  replicationcontrollers: { replicas: 0 },
  'statefulsets.apps': { replicas: 0, availableReplicas: 0 },
  'daemonsets.apps': { currentNumberScheduled: 0, numberMisscheduled: 0, desiredNumberScheduled: 0, numberReady: 0 },
  'poddisruptionbudgets.policy': { disruptionsAllowed: 0, currentHealthy: 0, desiredHealthy: 0, expectedPods: 0 },
  'horizontalpodautoscalers.autoscaling': { desiredReplicas: 0, currentMetrics: null },
  'ingresses.networking.k8s.io': { loadBalancer: {} },
  services: { loadBalancer: {} },
  persistentvolumeclaims: { phase: 'Pending' },
  'volumeattachments.storage.k8s.io': { attached: false },
}

/** A negative terminationGracePeriodSeconds becomes 1 (`Convert_v1_Pod_To_core_Pod`). */
function normalizeGracePeriod(pod: Pod): Pod {
  if ((pod.spec?.terminationGracePeriodSeconds ?? 0) >= 0) return pod
  return { ...pod, spec: { ...pod.spec, terminationGracePeriodSeconds: 1 } } as Pod
}

/** Models `applySchedulingGatedCondition`. */
function buildSchedulingGatedCondition({ metadata, spec }: Pod): object | undefined {
  const { schedulingGates = [] } = spec as { readonly schedulingGates?: readonly unknown[] }
  if (schedulingGates.length === 0) return undefined
  return {
    type: 'PodScheduled',
    status: 'False',
    lastProbeTime: null,
    lastTransitionTime: metadata.creationTimestamp,
    reason: 'SchedulingGated',
    message: 'Scheduling is blocked due to non-empty scheduling gates',
  }
}

type Templated = ApiObject & { readonly template?: unknown }

function getAnnotationsWithoutLoad({ metadata }: ApiObject): Readonly<Record<string, string>> {
  const { [WORKLOAD_LOAD_ANNOTATION]: _, ...others } = metadata.annotations ?? {}
  return others
}

const STRATEGY_OVERRIDES: Readonly<Record<ResourceName, Partial<RegistryStrategy>>> = {
  pods: {
    prepareForCreate: (object) => {
      const gated = buildSchedulingGatedCondition(object as Pod)
      const conditions = gated === undefined ? {} : { conditions: [gated] }
      const status = { phase: 'Pending', qosClass: computePodQosClass(object as Pod), ...conditions }
      return {
        ...applyAffinityLabelKeys(normalizeGracePeriod(object as Pod)),
        status,
      } as ApiObject
    },
  },
  namespaces: namespaceStrategy,
  services: serviceStrategy,
  'jobs.batch': jobStrategy,
  'customresourcedefinitions.apiextensions.k8s.io': crdStrategy,
  'apiservices.apiregistration.k8s.io': apiServiceStrategy,
  /** A CSR's spec is immutable, and its status changes only through subresources. */
  'certificatesigningrequests.certificates.k8s.io': {
    prepareForUpdate: (next, previous) =>
      ({
        ...next,
        spec: (previous as ObjectWithSpecAndStatus).spec,
        status: (previous as ObjectWithSpecAndStatus).status,
      }) as ApiObject,
  },
  'validatingwebhookconfigurations.admissionregistration.k8s.io': { shouldBumpGeneration: hasContentChanged },
  'mutatingwebhookconfigurations.admissionregistration.k8s.io': { shouldBumpGeneration: hasContentChanged },
  podtemplates: {
    shouldBumpGeneration: (next, previous) =>
      !deepEqual((next as Templated).template, (previous as Templated).template),
  },
  'deployments.apps': {
    shouldBumpGeneration: (next, previous) =>
      hasSpecChanged(next, previous) ||
      !deepEqual(getAnnotationsWithoutLoad(next), getAnnotationsWithoutLoad(previous)),
  },
  'endpointslices.discovery.k8s.io': {
    shouldBumpGeneration: (next, previous) => {
      const getComparedFields = ({ metadata: _, ...rest }: ApiObject) => rest
      return (
        !deepEqual(getComparedFields(next), getComparedFields(previous)) ||
        !deepEqual(next.metadata.labels, previous.metadata.labels)
      )
    },
  },
}
