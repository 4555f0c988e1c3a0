/** The validators of each built-in resource. For a resource that is not listed, only metadata is validated. */

import type { ApiObject } from '#protocol/objects'
import type { ResourceInfo } from '../schema/schema.ts'
import { isEnabled } from '../versions/features.ts'
import {
  validateControllerRevision,
  validateControllerRevisionUpdate,
  validatePodTemplate,
} from './apps/controller-revisions.ts'
import { validateDaemonSet, validateDaemonSetStatus, validateDaemonSetUpdate } from './apps/daemon-sets.ts'
import {
  validateDeployment,
  validateDeploymentStatus,
  validateReplicaSet,
  validateReplicaSetStatus,
  validateSelectorUpdate,
} from './apps/deployments.ts'
import { validateStatefulSet, validateStatefulSetStatus, validateStatefulSetUpdate } from './apps/stateful-sets.ts'
import {
  validateHorizontalPodAutoscaler,
  validateHorizontalPodAutoscalerStatus,
} from './autoscaling/horizontal-pod-autoscalers.ts'
import { validateCronJob, validateCronJobUpdate } from './batch/cron-jobs.ts'
import { validateJobStatus } from './batch/job-status.ts'
import { validateJob, validateJobUpdate } from './batch/jobs.ts'
import {
  validateDns1035Label,
  validateDns1123Label,
  validateDns1123Subdomain,
  validatePathSegmentName,
} from './common/formats.ts'
import {
  getServiceNameValidator,
  type NameValidator,
  validateNamespaceFinalizers,
  validateObjectMeta,
} from './common/metadata.ts'
import { validateLease } from './coordination/leases.ts'
import {
  validateConfigMap,
  validateImmutableData,
  validateSecret,
  validateSecretUpdate,
} from './core/config-maps-and-secrets.ts'
import { validateEndpointSlice, validateEndpoints } from './core/endpoints.ts'
import { validateCoreEvent, validateEventsV1Event, validateEventsV1EventUpdate } from './core/events.ts'
import { validateLimitRange } from './core/limit-ranges.ts'
import { validateNode, validateNodeSpecUpdate, validateNodeUpdate } from './core/nodes.ts'
import { validatePodCreate, validatePodMetadataAndSpec } from './core/pod/pod.ts'
import { validatePodResize } from './core/pod/pod-resize.ts'
import { validateEphemeralContainersUpdate, validatePodStatusUpdate, validatePodUpdate } from './core/pod/pod-update.ts'
import { validatePodSecurityLabels, validatePodSecurityLabelsUpdate } from './core/pod-security-labels.ts'
import { validateReplicationController } from './core/replication-controllers.ts'
import {
  validateResourceQuota,
  validateResourceQuotaStatus,
  validateResourceQuotaUpdate,
} from './core/resource-quotas.ts'
import { validateService } from './core/service.ts'
import { validateServiceStatus, validateServiceUpdate } from './core/service-update.ts'
import { type ErrorList, fieldInvalid } from './field-errors.ts'
import {
  validateIngress,
  validateIngressClass,
  validateIngressClassUpdate,
  validateIngressSpec,
  validateIngressStatus,
} from './networking/ingresses.ts'
import { validateNetworkPolicy } from './networking/network-policies.ts'
import { SERVICE_ADDRESS_VALIDATORS } from './networking/service-addresses.ts'
import { validateRuntimeClass, validateRuntimeClassUpdate } from './node/runtime-classes.ts'
import { validatePodDisruptionBudget, validatePodDisruptionBudgetStatus } from './policy/disruption-budgets.ts'
import { validateRole, validateRoleBinding, validateRoleBindingUpdate } from './rbac/roles.ts'
import type { ResourceValidators } from './resource-validators.ts'
import { validatePriorityClass, validatePriorityClassUpdate } from './scheduling/priority-classes.ts'
import { API_SERVER_AND_CSI_VALIDATORS } from './server-rules.ts'
import {
  validatePersistentVolume,
  validatePersistentVolumeClaim,
  validatePersistentVolumeClaimStatus,
  validatePersistentVolumeClaimUpdate,
  validatePersistentVolumeUpdate,
  validateStorageClass,
  validateStorageClassUpdate,
} from './storage/persistent-volumes.ts'

const VALIDATORS: Readonly<Record<string, ResourceValidators>> = {
  ...API_SERVER_AND_CSI_VALIDATORS,
  ...SERVICE_ADDRESS_VALIDATORS,
  pods: {
    create: validatePodCreate,
    update: validatePodUpdate,
    status: validatePodStatusUpdate,
    ephemeralcontainers: validateEphemeralContainersUpdate,
    resize: (errors, next, previous, features) => {
      validatePodMetadataAndSpec(errors, next, features)
      validatePodResize(errors, next, previous, features)
    },
  },
  services: {
    create: validateService,
    update: (errors, next, previous, features) => {
      validateServiceUpdate(errors, next, previous)
      if (!isEnabled(features, 'SkipRepeatedValidation')) revalidateMetadata(errors, next, validateDns1035Label)
      validateService(errors, next, features)
    },
    status: validateServiceStatus,
  },
  configmaps: {
    create: validateConfigMap,
    update: (errors, next, previous) => {
      validateImmutableData(errors, next, previous)
      revalidateMetadata(errors, next, validateDns1123Subdomain)
      validateConfigMap(errors, next)
    },
  },
  secrets: {
    create: validateSecret,
    update: (errors, next, previous) => {
      validateSecretUpdate(errors, next, previous)
      revalidateMetadata(errors, next, validateDns1123Subdomain)
      validateSecret(errors, next)
    },
  },
  namespaces: {
    name: validateDns1123Label,
    create: (errors, namespace: ApiObject & { spec?: { finalizers?: readonly string[] } }) => {
      validateNamespaceFinalizers(errors, namespace.spec?.finalizers)
      if (errors.length === 0) validatePodSecurityLabels(errors, namespace)
    },
    update: validatePodSecurityLabelsUpdate,
    status: validateNamespaceStatus,
  },
  nodes: { create: validateNode, update: validateNodeSpecUpdate, status: validateNodeUpdate },
  endpoints: { create: validateEndpoints },
  events: { skipsMetadata: true, create: validateCoreEvent },
  'events.events.k8s.io': { skipsMetadata: true, create: validateEventsV1Event, update: validateEventsV1EventUpdate },
  replicationcontrollers: { create: validateReplicationController, status: validateReplicaSetStatus },
  resourcequotas: {
    create: validateResourceQuota,
    update: validateResourceQuotaUpdate,
    status: validateResourceQuotaStatus,
  },
  limitranges: { create: validateLimitRange },
  persistentvolumes: {
    create: validatePersistentVolume,
    update: validatePersistentVolumeUpdate,
    status: () => undefined,
  },
  persistentvolumeclaims: {
    create: validatePersistentVolumeClaim,
    update: validatePersistentVolumeClaimUpdate,
    status: validatePersistentVolumeClaimStatus,
  },
  'deployments.apps': {
    create: validateDeployment,
    update: (errors, next: { spec: { selector?: never } }, previous: { spec: { selector?: never } }, features) => {
      validateDeployment(errors, next as never, features)
      validateSelectorUpdate(errors, next.spec?.selector, previous.spec?.selector)
    },
    status: validateDeploymentStatus,
  },
  'replicasets.apps': {
    create: validateReplicaSet,
    update: (errors, next: { spec: { selector?: never } }, previous: { spec: { selector?: never } }, features) => {
      validateReplicaSet(errors, next as never, features)
      validateSelectorUpdate(errors, next.spec?.selector, previous.spec?.selector)
    },
    status: validateReplicaSetStatus,
  },
  'endpointslices.discovery.k8s.io': {
    create: validateEndpointSlice,
    update: (errors, next: { addressType: string }, previous: { addressType: string }, features) => {
      validateEndpointSlice(errors, next as never, features)
      if (next.addressType !== previous.addressType)
        errors.push(fieldInvalid('addressType', next.addressType, 'field is immutable'))
    },
  },
  'leases.coordination.k8s.io': { create: validateLease },
  'controllerrevisions.apps': { create: validateControllerRevision, update: validateControllerRevisionUpdate },
  podtemplates: { create: validatePodTemplate },
  'statefulsets.apps': {
    name: validateDns1123Label,
    create: validateStatefulSet,
    update: validateStatefulSetUpdate,
    status: validateStatefulSetStatus,
  },
  'daemonsets.apps': { create: validateDaemonSet, update: validateDaemonSetUpdate, status: validateDaemonSetStatus },
  'jobs.batch': { create: validateJob, update: validateJobUpdate, status: validateJobStatus },
  'cronjobs.batch': {
    create: validateCronJob,
    update: (errors, next, _, features) => validateCronJobUpdate(errors, next, features),
  },
  'ingresses.networking.k8s.io': {
    create: validateIngress,
    update: (errors, next, _, features) => validateIngressSpec(errors, next, features),
    status: validateIngressStatus,
  },
  'networkpolicies.networking.k8s.io': { create: validateNetworkPolicy },
  'ingressclasses.networking.k8s.io': { create: validateIngressClass, update: validateIngressClassUpdate },
  'storageclasses.storage.k8s.io': { create: validateStorageClass, update: validateStorageClassUpdate },
  'priorityclasses.scheduling.k8s.io': { create: validatePriorityClass, update: validatePriorityClassUpdate },
  'poddisruptionbudgets.policy': {
    name: validatePathSegmentName,
    create: validatePodDisruptionBudget,
    status: validatePodDisruptionBudgetStatus,
  },
  'horizontalpodautoscalers.autoscaling': {
    create: validateHorizontalPodAutoscaler,
    status: validateHorizontalPodAutoscalerStatus,
  },
  'runtimeclasses.node.k8s.io': { create: validateRuntimeClass, update: validateRuntimeClassUpdate },
  'roles.rbac.authorization.k8s.io': { create: validateRole },
  'clusterroles.rbac.authorization.k8s.io': { create: validateRole },
  'rolebindings.rbac.authorization.k8s.io': { create: validateRoleBinding, update: validateRoleBindingUpdate },
  'clusterrolebindings.rbac.authorization.k8s.io': { create: validateRoleBinding, update: validateRoleBindingUpdate },
}
const NO_VALIDATORS: ResourceValidators = {}
export const getResourceValidators = ({ name, custom }: ResourceInfo): ResourceValidators =>
  custom === true ? NO_VALIDATORS : (VALIDATORS[name] ?? NO_VALIDATORS)

/** Names default to DNS subdomains, except that RBAC names may be any valid path segment. */
export function getNameValidator(
  { group, name, features }: ResourceInfo,
  validators: ResourceValidators,
): NameValidator {
  if (name === 'services') return getServiceNameValidator(features)
  return validators.name ?? (group === 'rbac.authorization.k8s.io' ? validatePathSegmentName : validateDns1123Subdomain)
}

/** The resources, by their plural, whose updates repeat the metadata validation of a create. */
const REVALIDATED: ReadonlySet<string> = new Set(
  `pods serviceaccounts namespaces endpoints limitranges nodes persistentvolumes persistentvolumeclaims
  replicationcontrollers controllerrevisions jobs ipaddresses ingressclasses ingresses networkpolicies endpointslices
  csinodes csistoragecapacities storageclasses volumeattachments volumeattributesclasses runtimeclasses apiservices
  mutatingwebhookconfigurations validatingwebhookconfigurations validatingadmissionpolicies
  validatingadmissionpolicybindings deviceclasses resourceclaims resourceclaimtemplates flowschemas
  prioritylevelconfigurations`.split(/\s+/),
)
export const revalidatesMetadata = ({ plural, features }: ResourceInfo): boolean =>
  REVALIDATED.has(plural) ||
  (['replicasets', 'daemonsets'].includes(plural) && !isEnabled(features, 'SkipRepeatedValidation'))

export function revalidateMetadata(errors: ErrorList, object: ApiObject, name: NameValidator): void {
  validateObjectMeta(errors, object.metadata, { namespaced: true, name, standardFinalizers: true })
}

function validateNamespaceStatus(errors: ErrorList, next: ApiObject & { status?: { phase?: string } }): void {
  const phase = next.status?.phase ?? ''
  const isTerminating = next.metadata.deletionTimestamp !== undefined
  if (!isTerminating && phase !== 'Active') {
    errors.push(fieldInvalid('status.Phase', phase, "may only be 'Active' if `deletionTimestamp` is empty"))
  } else if (isTerminating && phase !== 'Terminating') {
    errors.push(fieldInvalid('status.Phase', phase, "may only be 'Terminating' if `deletionTimestamp` is not empty"))
  }
}
